// The trainer process: reads the environment, starts the comms thread, trains until told to finish. The exit status is
// 0 when the coordinator ended the job or let the trainer go, 1 after an error of its own, and 143 when it left without
// being let go. On a cluster (THAW_REPLACED=1) a trainer that is done waits for SIGTERM, because it would only be
// started again.

import { randomBytes } from 'node:crypto';
import os from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import v8 from 'node:v8';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { cacheDirectory } from '@thaw/common/environment/cache-directory.ts';
import { everyAddress } from '@thaw/common/environment/every-address.ts';
import { requireSafeListening } from '@thaw/common/environment/listening.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { metricsListen } from '@thaw/common/metrics/metrics-listen.ts';
import { type NetworkEnvironment, networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { createLogger, type LogLevel, logLevelOf } from '@thaw/common/system/logger.ts';
import { programFlags } from '@thaw/common/system/program-list.ts';
import { yieldProcessor } from '@thaw/common/system/yield-processor.ts';
import { awaitLauncher } from './await-launcher.ts';
import { type CommsLink, commsThread } from './comms/comms-link.ts';
import { flipBitAfter } from './train/state/flipped-bit.ts';
import { runTrainer } from './train/trainer.ts';

/** Share of the memory that this process may use, kept for boundary features unless THAW_FEATURE_BYTES says else. */
const featureMemoryShare = 0.25;

/** Seconds between SIGTERM and SIGKILL, as Kubernetes has it (terminationGracePeriodSeconds). */
const graceSecondsDefault = 30;
/** Seconds of that time which a trainer keeps for its goodbye, or half if that is less. For the rest it waits to be let go. */
const goodbyeSeconds = 5;

/** How long a trainer waits for the end of its pod after it was let go. */
const letGoMilliseconds = 60_000;
/** How long a trainer whose job is over waits for the end of its pod; far longer than that takes. */
const doneMilliseconds = 86_400_000;

const exitStatus = { finished: 0, failed: 1, asked: 143 } as const;

interface Environment {
  readonly coordinator: string;
  /** Whether the process that started this one ends it by closing stdin. */
  readonly launched: boolean;
  readonly name: string;
  readonly logFile: string | undefined;
  readonly logLevel: LogLevel | undefined;
  readonly cacheDirectory: string;
  readonly featureBytes: number;
  /** Bytes of disk for the cache; undefined: as much as there is room for. */
  readonly diskBytes: number | undefined;
  readonly graceSeconds: number;
  /** Folder of certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
  /** The job's token; null where none is asked for. */
  readonly token: string | null;
  /** The step after which a bit of the weights flips, for tests; null otherwise. */
  readonly flipBitAfter: number | null;
  /** Address, host:port, at which blobs are served to other trainers. */
  readonly listen: string;
  /** Address, host:port, at which metrics are served. */
  readonly metricsListen: string;
  readonly isPlaintextAllowed: boolean;
  readonly isGuest: boolean;
  /** Where the job's data lies on this machine; null: where the coordinator says. */
  readonly dataFolder: string | null;
  /** How servers outside are reached. */
  readonly network: NetworkEnvironment;
  /** Whether another process is started when this one ends, whatever the reason. */
  readonly isReplaced: boolean;
}

function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const coordinator = env.THAW_COORDINATOR;
  if (!coordinator) {
    throw new ThawError('SetupMissing', 'THAW_COORDINATOR is not set; expected the host:port of a coordinator');
  }
  const memory = process.constrainedMemory();
  const available = memory && memory < os.totalmem() ? memory : os.totalmem();
  const name = env.THAW_TRAINER_NAME ?? `trainer-${process.pid}`;
  return {
    coordinator,
    launched: env.THAW_LAUNCHED === '1',
    name,
    logFile: env.THAW_LOG_FILE,
    logLevel: logLevelOf(env.THAW_LOG_LEVEL),
    cacheDirectory: cacheDirectory(env),
    certificates: env.THAW_CERTS || null,
    token: env.THAW_TOKEN?.trim() || null,
    flipBitAfter: flipBitAfter(env, name),
    graceSeconds: env.THAW_GRACE_SECONDS ? secondsIn(env.THAW_GRACE_SECONDS) : graceSecondsDefault,
    featureBytes: env.THAW_FEATURE_BYTES ? bytesIn(env, 'THAW_FEATURE_BYTES') : available * featureMemoryShare,
    diskBytes: env.THAW_DISK_BYTES ? bytesIn(env, 'THAW_DISK_BYTES') : undefined,
    listen: everyAddress(env.THAW_TRAINER_LISTEN || '127.0.0.1:0'),
    metricsListen: metricsListen(env),
    isPlaintextAllowed: env.THAW_INSECURE_PLAINTEXT === '1',
    isGuest: env.THAW_GUEST === '1',
    dataFolder: env.THAW_DATA || null,
    network: networkEnvironment(env),
    isReplaced: env.THAW_REPLACED === '1',
  };
}

function bytesIn(env: NodeJS.ProcessEnv, name: 'THAW_FEATURE_BYTES' | 'THAW_DISK_BYTES'): number {
  const text = env[name] ?? '';
  const bytes = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(bytes)) return bytes;
  throw new ThawError('SetupMissing', `${name}: found "${text}"; expected a whole number of bytes, 0 or more`);
}

function secondsIn(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new ThawError(
    'SetupMissing',
    `THAW_GRACE_SECONDS: found "${text}"; expected a whole number of seconds, 0 or more`,
  );
}

async function main(): Promise<void> {
  v8.setFlagsFromString(programFlags.trainer); // set here for a trainer that runs from its source
  const startComms = commsThread();
  const environment = readEnvironment((await awaitLauncher(process.env)) ?? process.exit(exitStatus.asked));
  const incarnation = randomBytes(8).toString('hex');
  const log = createLogger({ name: environment.name, file: environment.logFile, level: environment.logLevel });
  const certificates = await readCertificates(environment.certificates, 'trainer');
  requireSafeListening({ ...environment, hasCertificates: certificates !== null });
  // The first process of a container ignores a signal that it has no handler for, and would be waited for.
  const leaveEarly = (): never => process.exit(exitStatus.asked);
  if (environment.isReplaced) process.once('SIGTERM', leaveEarly);
  const launched = environment.launched || environment.isReplaced;
  const link = await startComms({ ...environment, launched, certificates, incarnation });
  process.stdout.write(`${JSON.stringify({ ready: true, ...link.metrics })}\n`);
  const wasAsked = leaveWhenAsked(link, environment);
  process.off('SIGTERM', leaveEarly);
  try {
    const outcome = await runTrainer(link, { ...environment, incarnation, log });
    log.info({ outcome }, 'finished');
    if (outcome === 'Released') yieldProcessor();
    await link.close();
    // A pod that has had its signal is being taken away already, and gets no other before it is killed.
    if (environment.isReplaced && !wasAsked()) await toBeTakenAway(outcome === 'Released');
    process.exit(exitStatus.finished);
  } catch (thrown) {
    const error = toThawError(thrown);
    log.error({ code: error.code, err: error }, error.message);
    process.stderr.write(`error [${error.code}] ${error.message}\n`);
    link.send({ failure: { code: error.code, message: error.message, ...momentOfFailure(error) } });
    await link.close();
    process.exit(exitStatus.failed);
  }
}

/**
 * Waits until the pod is taken away. A trainer that was let go may be wanted again before that: it then ends, and is
 * started anew.
 */
async function toBeTakenAway(isLetGo: boolean): Promise<void> {
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => process.exit(exitStatus.finished));
  await delay(isLetGo ? letGoMilliseconds : doneMilliseconds);
}

/** Stage, step and tensor of an error, as far as it names them. */
function momentOfFailure({ data }: ThawError): { stage?: number; step?: number; tensor?: string } {
  return {
    ...(typeof data.stage === 'number' && { stage: data.stage }),
    ...(typeof data.step === 'number' && { step: data.step }),
    ...(typeof data.tensor === 'string' && { tensor: data.tensor }),
  };
}

/**
 * Makes SIGTERM and SIGINT requests to leave: the coordinator is asked, and has this trainer finish as soon as the
 * others train without it, or what it holds is stored. The trainer leaves by itself before it takes part, without a
 * coordinator, and when it is not let go in time; when its launcher is gone, at once. A second signal ends it at once.
 * Returns a function that says whether a signal has come.
 */
function leaveWhenAsked(link: CommsLink, { launched, graceSeconds }: Environment): () => boolean {
  let isLeaving = false;
  const leave = async (reason: string): Promise<void> => {
    if (isLeaving) return;
    isLeaving = true;
    link.send({ goodbye: { appliedStep: link.board.get('step'), reason } });
    await link.close();
    process.exit(exitStatus.asked);
  };
  const ask = async (reason: string): Promise<void> => {
    const isHeard = await link.askToLeave(reason).catch(() => false);
    if (!isHeard) return leave(reason);
    const milliseconds = (graceSeconds - Math.min(goodbyeSeconds, graceSeconds / 2)) * 1000;
    setTimeout(() => void leave(`${reason}, not let go within ${milliseconds / 1000} s`), milliseconds).unref();
  };
  let signals = 0;
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.on(signal, () => {
      if (signals > 0) process.exit(exitStatus.asked);
      signals += 1;
      void ask(signal);
    });
  }
  if (launched) {
    const gone = (): void => void leave('the launcher is gone');
    if (process.stdin.closed) gone();
    else process.stdin.once('close', gone);
    process.stdin.resume();
  }
  return () => signals > 0;
}

main().catch((thrown: unknown) => {
  const error = toThawError(thrown);
  process.stderr.write(`error [${error.code}] ${error.message}\n`);
  process.exit(exitStatus.failed);
});
