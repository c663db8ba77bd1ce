// The coordinator process: prepares the job, serves it, decides, and writes the result. It reads the environment. On
// stdout it writes one line of JSON for each thing that a launcher has to know: what it fetches (`fetching`), how far
// it has cut texts (`cutting`), that it has claimed the output folder (`claimed`), that it listens or why it cannot
// (`ready`), and last how the job ended (`ended`).
// A launcher (THAW_LAUNCHED=1) answers `claimed` with the broker's address on stdin, so that the broker too can keep
// its files in the claimed folder, and ends this process by closing stdin. Exit status: 0 succeeded, 1 failed, 130
// cancelled.
// On a cluster (THAW_REPLACED=1) the job outlives this process: it takes over what an earlier one has begun, leaves it
// to the next one on SIGTERM, and answers after the job's end until then.

import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { everyAddress } from '@thaw/common/environment/every-address.ts';
import { type HubEnvironment, hubEnvironment } from '@thaw/common/environment/hub-environment.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { type MlflowEnvironment, mlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { type S3Environment, s3Environment } from '@thaw/common/environment/s3-environment.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PausePoint } from '@thaw/common/job/job-plan.ts';
import { metricsListen } from '@thaw/common/metrics/metrics-listen.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { heedNetwork } from '@thaw/common/network/outside-fetch.ts';
import type { JobEnd } from '@thaw/common/results/phase.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { leadsOut } from '@thaw/common/system/leads-out.ts';
import { createLogger, type LogLevel, logLevelOf } from '@thaw/common/system/logger.ts';
import { ulid } from 'ulid';
import { stageBytesDefault } from './adapters/kept-stages/kept-stages.ts';
import type { JobState } from './core/state/state.ts';
import { pageListen } from './live/page-listen.ts';
import { adoptFolder } from './output/adopt-folder.ts';
import type { JobText } from './output/given-job.ts';
import { orNotUploaded, requireUploads } from './require-uploads.ts';
import type { NatsUrls, Secured, WaysToEnd } from './run-job.ts';
import { type ServeOptions, serveJob } from './serve-job.ts';
import { untilUploaded, waitingAt } from './waiting.ts';

export const exitStatus = { succeeded: 0, failed: 1, cancelled: 130 } as const;

interface Environment {
  /** Path of the job file; null for a run that is resumed with the job file in its output folder. */
  readonly jobFile: string | null;
  readonly out: string;
  /** Addresses of the broker; null when a launcher will send them. */
  readonly natsUrls: NatsUrls | null;
  readonly launched: boolean;
  readonly overrides: {
    readonly trainers?: number;
    readonly set?: readonly string[];
    readonly overwrite?: boolean;
    /** True trains every stage; a time in milliseconds since 1970 those that were trained before it. */
    readonly fresh?: boolean | number;
    readonly resume?: boolean;
    readonly takeOver?: boolean;
    readonly pause?: PausePoint;
    readonly finish?: boolean;
  };
  readonly logFile: string | undefined;
  readonly logLevel: LogLevel | undefined;
  readonly cacheDirectory: string;
  readonly s3: S3Environment;
  readonly hub: HubEnvironment;
  /** Where runs are shown in MLflow; null where they are not. */
  readonly mlflow: MlflowEnvironment | null;
  readonly stageBytes: number;
  /** host:port that gRPC listens on. */
  readonly listen: string;
  /** host:port that metrics are served at. */
  readonly metricsListen: string;
  /**
   * Address on the loopback interface, as host:port, where everybody may see the job's status; null serves it nowhere.
   */
  readonly viewListen: string | null;
  /** Address where the live page is served, as host:port. */
  readonly pageListen: string;
  /** Folder of certificates; null connects in the clear. */
  readonly certificates: string | null;
  readonly isPlaintextAllowed: boolean;
  /** True when another process is started whenever this one ends, whatever the reason. */
  readonly isReplaced: boolean;
  /** Uid of the job; null makes one. */
  readonly uid: string | null;
  /** Token of the job; null makes one. */
  readonly token: string | null;
  /** Folder where relative `file:` sources begin; null takes the job file's folder. */
  readonly sources: string | null;
  /** Number of trainers that there is room for; undefined where it is unknown. */
  readonly trainerPlaces: number | undefined;
}

function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const required = (name: string, what: string): string => {
    const value = env[name];
    if (!value) throw new ThawError('SetupMissing', `${name} is not set; expected ${what}`);
    return value;
  };
  const overrides = JSON.parse(env.THAW_JOB_OVERRIDES || '{}') as Environment['overrides'];
  const isReplaced = env.THAW_REPLACED === '1';
  const isGiven = env.THAW_JOB_FILE || !(overrides.resume || overrides.takeOver);
  return {
    jobFile: isGiven ? path.resolve(required('THAW_JOB_FILE', 'the path of a job file')) : null,
    out: path.resolve(required('THAW_OUT', 'the path of the output folder')),
    launched: env.THAW_LAUNCHED === '1',
    natsUrls: env.THAW_LAUNCHED === '1' ? null : natsUrls(required('THAW_NATS_URL', 'the address of nats-server'), env),
    overrides,
    logFile: env.THAW_LOG_FILE,
    logLevel: logLevelOf(env.THAW_LOG_LEVEL),
    cacheDirectory: cacheDirectory(env),
    s3: s3Environment(env),
    hub: hubEnvironment(env),
    mlflow: mlflowEnvironment(env),
    stageBytes: byteLimitIn('THAW_STAGE_BYTES', env.THAW_STAGE_BYTES, stageBytesDefault),
    listen: everyAddress(env.THAW_LISTEN || '127.0.0.1:0'),
    metricsListen: metricsListen(env),
    viewListen: env.THAW_VIEW_LISTEN || null,
    pageListen: pageListen(env),
    certificates: env.THAW_CERTS ? path.resolve(env.THAW_CERTS) : null,
    isPlaintextAllowed: env.THAW_INSECURE_PLAINTEXT === '1',
    isReplaced,
    // Without the job's uid, a result in the folder could be another job's, and would be overwritten.
    uid: isReplaced ? required('THAW_JOB_UID', "the job's own, as THAW_REPLACED is 1") : env.THAW_JOB_UID || null,
    token: env.THAW_TOKEN?.trim() || null,
    sources: env.THAW_SOURCES ? path.resolve(env.THAW_SOURCES) : null,
    trainerPlaces: trainerPlacesIn(env.THAW_TRAINER_PLACES),
  };
}

function natsUrls(coordinator: string, { THAW_TRAINERS_NATS_URL }: NodeJS.ProcessEnv): NatsUrls {
  return { coordinator, trainer: THAW_TRAINERS_NATS_URL || coordinator };
}

function trainerPlacesIn(text = ''): number | undefined {
  if (text === '') return undefined;
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new ThawError('SetupMissing', `THAW_TRAINER_PLACES: found "${text}"; expected a whole number from 1 on`);
}

function byteLimitIn(name: string, text: string | undefined, otherwise: number): number {
  if (!text) return otherwise;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new ThawError('SetupMissing', `${name}: found "${text}"; expected a whole number of bytes`);
}

/**
 * How long a broker's pod may have to wait for a node, its volume and its image. After that, the next coordinator waits
 * for it.
 */
const podMilliseconds = 600_000;

async function main(): Promise<number> {
  heedNetwork(networkEnvironment(process.env));
  const { jobFile, logFile, logLevel, overrides, certificates: folder, ...environment } = readEnvironment(process.env);
  const { isReplaced, uid, out } = environment;
  const secured = await readSecured(folder);
  requireSafeListening({ ...environment, hasCertificates: secured !== null });
  const launcher = environment.launched ? readLauncher() : null;
  const isTakenOver = isReplaced && uid !== null && (await adoptFolder(out, uid));
  const given = jobFile === null ? null : await readJobFile(jobFile, environment.sources, overrides.set);
  const options: ServeOptions = {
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
    fetching: (what) => say({ fetching: what }),
    cutting: (how) => say({ cutting: how }),
    warn: (message) => say({ warning: message }),
    openLog: () => createLogger({ name: 'coordinator', file: logFile, copy: keptLog(environment), level: logLevel }),
    async openNats() {
      say({ claimed: true });
      const urls = launcher ? await launcher.natsUrls : environment.natsUrls;
      invariant(urls !== null, 'the environment or a launcher says where nats-server is');
      return urls;
    },
    ready: (announcement) => say({ ready: true, ...announcement }),
    onEndable: (ways) => (isReplaced ? undefined : endWhenAsked(ways, launcher)),
  };
  const final = await (isReplaced && uid !== null ? serveOnCluster(options, uid) : serveJob(options));
  say({ ended: { phase: final.phase, failure: final.failure } satisfies JobEnd });
  if (final.phase === 'Succeeded') return exitStatus.succeeded;
  if (final.failure) process.stderr.write(`error [${final.failure.code}] ${final.failure.message}\n`);
  return final.phase === 'Cancelled' ? exitStatus.cancelled : exitStatus.failed;
}

/** How often a coordinator looks for files that are missing, and asks a hub that it could not reach. */
const [lookMilliseconds, askMilliseconds] = [2000, 30_000];

/** Serves the job once all that it names is there. */
async function serveOnCluster(options: ServeOptions, uid: string): Promise<JobState> {
  const { given, takeOver, cacheDirectory, listen, token, secured } = options;
  leaveToNextOne();
  const access = { job: uid, token, certificates: secured?.certificates ?? null };
  const waiting = waitingAt({ ...access, listen, say: (wait) => say({ waiting: wait.message }) });
  if (given && !takeOver) await untilUploaded(waiting, lookMilliseconds, () => requireUploads(given, cacheDirectory));
  await waiting.over();
  return untilUploaded(waiting, askMilliseconds, () =>
    serveJob({ ...options, waiting }).catch((thrown: unknown) => Promise.reject(orNotUploaded(thrown))),
  );
}

/** File that keeps a copy of the log, because a pod takes its log with it when it ends. */
function keptLog({ isReplaced, out }: Pick<Environment, 'isReplaced' | 'out'>): string | undefined {
  return isReplaced ? path.join(resultFiles(out).logs, 'coordinator.jsonl') : undefined;
}

async function readSecured(folder: string | null): Promise<Secured | null> {
  const certificates = await readCertificates(folder, 'coordinator');
  return folder !== null && certificates ? { folder, certificates } : null;
}

async function readJobFile(jobFile: string, sources: string | null, set?: readonly string[]): Promise<JobText> {
  const jobText = await readFile(jobFile, 'utf8').catch((cause: unknown) => {
    throw new ThawError('SourceNotFound', `cannot read the job file ${jobFile}: ${cause}`, { cause });
  });
  return { jobText, fileName: asTyped(jobFile), baseDir: sources ?? path.dirname(jobFile), ...(set && { set }) };
}

/** The job file's path, relative to the current folder where it lies below it, as its user typed it. */
function asTyped(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return leadsOut(relative) ? file : relative;
}

function say(line: object): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

interface Launcher {
  /** Addresses of the broker, from the first line of stdin. */
  readonly natsUrls: Promise<NatsUrls>;
  /** Resolves when stdin is closed, because the process that started this one is gone. */
  readonly gone: Promise<void>;
}

function readLauncher(): Launcher {
  const lines = createInterface({ input: process.stdin });
  return {
    natsUrls: new Promise((resolve) => {
      lines.once('line', (line) => resolve((JSON.parse(line) as { natsUrls: NatsUrls }).natsUrls));
    }),
    gone: new Promise((resolve) => lines.once('close', () => resolve())),
  };
}

/**
 * Ends the job in good order on SIGTERM and SIGINT, and at once on a second signal. When the launcher is gone, so are
 * the trainers that it had started, and nobody could take a snapshot; then the job is cancelled.
 */
function endWhenAsked({ stop, cancel }: WaysToEnd, launcher: Launcher | null): void {
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      if (signals > 0) process.exit(exitStatus.cancelled);
      signals += 1;
      stop(signal);
    });
  }
  void launcher?.gone.then(() => cancel('the launcher is gone'));
}

/**
 * Exits at once on a signal. All decisions are stored and trainers go on meanwhile, so there is nothing to put in
 * order.
 */
function leaveToNextOne(): void {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(exitStatus.succeeded));
}

main().then(
  (status) => process.exit(status),
  (thrown: unknown) => {
    const { code, message } = toThawError(thrown);
    say({ ready: false, code, message });
    process.stderr.write(`error [${code}] ${message}\n`);
    process.exit(code === 'Cancelled' ? exitStatus.cancelled : exitStatus.failed);
  },
);
