// Builds the options of serveJob() from the environment: reads the referenced files and connects the job to the
// launcher and to process signals.

import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { escapesFolder } from '@thaw/common/system/leads-out.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import type { JobText } from '@thaw/results/output-folder/saved-job.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { ulid } from 'ulid';
import { folderOwner } from '../output/adopt-folder.ts';
import type { TlsSettings } from '../run-job.ts';
import type { ServeOptions } from '../serve-job.ts';
import type { Environment } from './environment.ts';
import { notifyLauncher, readLauncher } from './launcher.ts';
import { handleShutdown } from './signals.ts';

/**
 * How long to wait for the broker's pod to get a node, volume and image. After that, the next coordinator keeps
 * waiting.
 */
const podMilliseconds = 600_000;

/** Throws SettingInvalid, AccessDenied, SourceNotFound and StorageFailed. */
export async function serveOptions(
  nodeProcess: NodeJS.Process,
  found: Environment,
): Promise<Omit<ServeOptions, 'metrics'>> {
  const { jobFile, logFile, logLevel, overrides, certificates: folder, ...environment } = found;
  const { isReplaced, uid, out } = environment;
  const secured = await readSecured(folder);
  requireSafeListening({ ...environment, hasCertificates: secured !== null });
  const launcher = environment.launched ? readLauncher(nodeProcess.stdin) : null;
  const owner = isReplaced && uid !== null ? await folderOwner(out, uid) : 'none';
  const given = jobFile === null ? null : await readJobFile(nodeProcess, jobFile, environment.sources, overrides.set);
  return {
    ...environment,
    secured,
    given,
    ...(overrides.set && { set: overrides.set }),
    overrides,
    // On a cluster, any files in the folder are left over from an earlier attempt of this job.
    overwrite: isReplaced || (overrides.overwrite ?? false),
    stagesSince: overrides.fresh === true ? Date.now() : Number(overrides.fresh ?? 0),
    resume: overrides.resume ?? false,
    ...(owner === 'earlierJob' && { earlierJob: overrides.overwrite ? 'overwrite' : 'continue' }),
    takeOver: owner === 'thisJob' || (overrides.takeOver ?? false),
    pause: overrides.pause,
    finish: overrides.finish,
    allowEngineChange: overrides.allowEngineChange,
    ...(isReplaced && { brokerMilliseconds: podMilliseconds, dismissed: new Promise<void>(() => undefined) }),
    newUid: () => uid ?? ulid(),
    runToken: randomBytes(8).toString('hex'),
    coordinatorId: randomBytes(8).toString('hex'),
    fetching: (what) => notifyLauncher(nodeProcess, { fetching: what }),
    cutting: (how) => notifyLauncher(nodeProcess, { cutting: how }),
    warn: (message) => notifyLauncher(nodeProcess, { warning: message }),
    openLog: () =>
      createLogger({ name: 'coordinator', file: logFile, copy: logCopyPath(environment), level: logLevel }),
    async openNats() {
      notifyLauncher(nodeProcess, { claimed: true });
      const urls = launcher ? await launcher.natsUrls : environment.natsUrls;
      invariant(urls !== null, 'the environment or a launcher must provide the nats-server URL');
      return urls;
    },
    ready: (announcement) => notifyLauncher(nodeProcess, { ready: true, ...announcement }),
    onShutdownHandle: (shutdownHandle) =>
      isReplaced ? undefined : handleShutdown(nodeProcess, shutdownHandle, launcher),
  };
}

/** Path for a copy of the log, because a pod's log is deleted with the pod. */
function logCopyPath({ isReplaced, out }: Pick<Environment, 'isReplaced' | 'out'>): string | undefined {
  return isReplaced ? path.join(resultFiles(out).logs, 'coordinator.jsonl') : undefined;
}

async function readSecured(folder: string | null): Promise<TlsSettings | null> {
  const certificates = await readCertificates(folder, 'coordinator');
  return folder !== null && certificates ? { folder, certificates } : null;
}

async function readJobFile(
  nodeProcess: NodeJS.Process,
  jobFile: string,
  sources: string | null,
  set?: readonly string[],
): Promise<JobText> {
  const bytes = await readFile(jobFile).catch((cause: unknown) => {
    throw new ThawError('SourceNotFound', `cannot read the job file ${jobFile}: ${cause}`, { cause });
  });
  return {
    jobText: requireText(bytes, { file: jobFile, code: 'JobInvalid', expected: 'a job file (YAML)' }),
    fileName: displayPath(jobFile, nodeProcess.cwd()),
    baseDir: sources ?? path.dirname(jobFile),
    ...(set && { set }),
  };
}

/** The job file's path for messages: relative if the file is inside the working directory. */
function displayPath(file: string, cwd: string): string {
  const relative = path.relative(cwd, file);
  return escapesFolder(relative) ? file : relative;
}
