// Makes the options of serveJob() from a coordinator's environment: it reads the files that are named there, and ties
// the job to the launcher and to the signals of the process.

import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { leadsOut } from '@thaw/common/system/leads-out.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { ulid } from 'ulid';
import { adoptFolder } from '../output/adopt-folder.ts';
import type { JobText } from '../output/given-job.ts';
import type { Secured } from '../run-job.ts';
import type { ServeOptions } from '../serve-job.ts';
import type { Environment } from './environment.ts';
import { readLauncher, say } from './launcher.ts';
import { endWhenAsked } from './signals.ts';

/**
 * How long a broker's pod may have to wait for a node, its volume and its image. After that, the next coordinator waits
 * for it.
 */
const podMilliseconds = 600_000;

/**
 * On a cluster this sets the result of an earlier job aside. Throws SetupMissing, AccessDenied, SourceNotFound and
 * StorageFailed.
 */
export async function serveOptions(own: NodeJS.Process, found: Environment): Promise<ServeOptions> {
  const { jobFile, logFile, logLevel, overrides, certificates: folder, ...environment } = found;
  const { isReplaced, uid, out } = environment;
  const secured = await readSecured(folder);
  requireSafeListening({ ...environment, hasCertificates: secured !== null });
  const launcher = environment.launched ? readLauncher(own.stdin) : null;
  const isTakenOver = isReplaced && uid !== null && (await adoptFolder(out, uid));
  const given = jobFile === null ? null : await readJobFile(own, jobFile, environment.sources, overrides.set);
  return {
    ...environment,
    secured,
    given,
    overrides,
    // What lies in the folder is left from an earlier attempt of this job.
    overwrite: isReplaced || (overrides.overwrite ?? false),
    stagesSince: overrides.fresh === true ? Date.now() : Number(overrides.fresh ?? 0),
    resume: overrides.resume ?? false,
    takeOver: isTakenOver || (overrides.takeOver ?? false),
    pause: overrides.pause,
    finish: overrides.finish,
    ...(isReplaced && { brokerMilliseconds: podMilliseconds, dismissed: new Promise<void>(() => undefined) }),
    newUid: () => uid ?? ulid(),
    runToken: randomBytes(8).toString('hex'),
    reign: randomBytes(8).toString('hex'),
    fetching: (what) => say(own, { fetching: what }),
    cutting: (how) => say(own, { cutting: how }),
    warn: (message) => say(own, { warning: message }),
    openLog: () => createLogger({ name: 'coordinator', file: logFile, copy: keptLog(environment), level: logLevel }),
    async openNats() {
      say(own, { claimed: true });
      const urls = launcher ? await launcher.natsUrls : environment.natsUrls;
      invariant(urls !== null, 'the environment or a launcher says where nats-server is');
      return urls;
    },
    ready: (announcement) => say(own, { ready: true, ...announcement }),
    onEndable: (ways) => (isReplaced ? undefined : endWhenAsked(own, ways, launcher)),
  };
}

/** File that keeps a copy of the log, because a pod takes its log with it when it ends. */
function keptLog({ isReplaced, out }: Pick<Environment, 'isReplaced' | 'out'>): string | undefined {
  return isReplaced ? path.join(resultFiles(out).logs, 'coordinator.jsonl') : undefined;
}

async function readSecured(folder: string | null): Promise<Secured | null> {
  const certificates = await readCertificates(folder, 'coordinator');
  return folder !== null && certificates ? { folder, certificates } : null;
}

async function readJobFile(
  own: NodeJS.Process,
  jobFile: string,
  sources: string | null,
  set?: readonly string[],
): Promise<JobText> {
  const jobText = await readFile(jobFile, 'utf8').catch((cause: unknown) => {
    throw new ThawError('SourceNotFound', `cannot read the job file ${jobFile}: ${cause}`, { cause });
  });
  return {
    jobText,
    fileName: asTyped(jobFile, own.cwd()),
    baseDir: sources ?? path.dirname(jobFile),
    ...(set && { set }),
  };
}

/** The job file's path, relative to the current folder where it lies below it, as its user typed it. */
function asTyped(file: string, cwd: string): string {
  const relative = path.relative(cwd, file);
  return leadsOut(relative) ? file : relative;
}
