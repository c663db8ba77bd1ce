// The command `thaw join HOST:PORT`, which adds a trainer on this machine to a run that was started elsewhere, until
// the run ends or the user presses Ctrl-C. The trainer is started and supervised as in `thaw run`.

import { readFile, stat } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { programFile } from '@thaw/common/system/program-file.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import { type ClientAccess, connectJobs } from '@thaw/common/wire/client/connect.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobsClient } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { brokerFallbackText } from '@thaw/results/event-text.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import { loaderEnvironment } from '@thaw/tasks/modalities/loader-layout.ts';
import { ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import { connectAddress } from '@thaw/terminal/command/options.ts';
import { type Stopping, watchSignals } from '@thaw/terminal/command/signals.ts';
import { availableGpu } from '@thaw/terminal/command/trainer-gpus.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { callCoordinator } from '../job-control/running-job.ts';
import { watchJob } from '../job-control/watch-job.ts';
import { type Child, processLostError, startChild } from '../processes/child.ts';
import { reportedExitReason } from '../processes/exit-reason.ts';
import { withLargePages } from '../processes/large-pages.ts';
import { type Started, superviseProcess } from '../processes/supervise-process.ts';

interface JoinOptions {
  /** File with the run's token. */
  readonly token?: string;
  /** Folder of certificates. */
  readonly certs?: string;
  /** Folder with the job's data. */
  readonly data?: string;
  readonly insecurePlaintext: boolean;
}

/** Grace period for the trainer to leave: slightly longer than it waits for the coordinator to release it. */
const leaveMilliseconds = 20_000;
/** How long the coordinator may be unreachable before the run counts as ended. A restart takes less time. */
const unreachableMilliseconds = 30_000;
/** How long the trainer may take to exit after the job's last message. */
const endMilliseconds = 3000;

export function joinCommand(world: World): Command {
  return new Command('join')
    .description("add this machine's CPU or GPU to a run")
    .argument('<address>', "host:port of the run's coordinator (see thaw run --listen)", connectAddress)
    .option('--token <file>', "the job's token, copied from .thaw/token in the run's output folder")
    .option('--certs <folder>', 'TLS certificates for the trainer role (from thaw certs)')
    .option('--data <folder>', "local copy of the job's dataset, to avoid downloading it")
    .option('--insecure-plaintext', 'connect to another machine without TLS', false)
    .action(async (address: string, options: JoinOptions) => world.exitWith(await join(world, address, options)));
}

async function join(world: World, address: string, options: JoinOptions): Promise<number> {
  if (options.data) await requireFolder(world, options.data);
  const certificates = options.certs ?? world.env.THAW_CERTS;
  const folder = certificates ? path.resolve(world.cwd, certificates) : null;
  requireSecureConnection(address, folder !== null || options.insecurePlaintext);
  const token = options.token ? await readTokenFile(world, options.token) : (world.env.THAW_TOKEN?.trim() ?? null);
  const access: ClientAccess = { certificates: await readCertificates(folder, 'trainer'), token };
  const jobs = connectJobs(address, access);
  const stopping = watchSignals(world.env);
  try {
    const { name: job, state } = await statusOf(jobs, address);
    if (isTerminalPhase(state)) throw new ThawError('NotRunning', `${job} at ${address} has already ended: ${state}`);
    const hasGpu = availableGpu(world.env) !== null;
    await ensureComponents([hasGpu ? 'tensorflowGpu' : 'tensorflow'], world.env);
    await installNatsServer(world);
    const name = `${os.hostname()}-${process.pid}`;
    writeText(world.stdout, `${name} is joining ${job} at ${address}; press Ctrl-C to leave\n`);
    const start = (): Child => startTrainer(world, { address, name, token, folder, options, hasGpu });
    return await superviseTrainer(world, { jobs, job, start, stopping });
  } finally {
    stopping.release();
    jobs.close();
  }
}

/** A failure is only a warning, because a trainer without its own nats-server can still train. */
async function installNatsServer({ env, stderr }: World): Promise<void> {
  await ensureComponents(['natsServer'], env).catch((thrown: unknown) => {
    const consequence = "gradients will arrive through the job's broker, which is slower";
    writeText(stderr, `warning: cannot install nats-server: ${toThawError(thrown).message}; ${consequence}\n`);
  });
}

function requireSecureConnection(address: string, isAllowed: boolean): void {
  if (isAllowed || isLoopback(hostOf(address))) return;
  throw new ThawError(
    'AccessDenied',
    `${address} is on another machine and no certificates were given; pass --certs FOLDER with the run's ` +
      'certificates, or --insecure-plaintext',
  );
}

/** Throws if the folder does not exist. The trainer would otherwise silently download the dataset. */
async function requireFolder({ cwd }: World, folder: string): Promise<void> {
  const location = path.resolve(cwd, folder);
  if ((await stat(location).catch(() => null))?.isDirectory()) return;
  const expected = "expected a copy of the job's dataset; omit --data to download it from the run's machine";
  throw new ThawError('SourceNotFound', `--data ${folder}: found no folder ${location}; ${expected}`);
}

async function readTokenFile({ cwd }: World, file: string): Promise<string> {
  const expected = "a copy of .thaw/token from the run's output folder";
  const bytes = await readFile(path.resolve(cwd, file)).catch((cause: Error) => {
    throw new ThawError('SourceNotFound', `--token ${file}: ${cause.message}; expected ${expected}`, { cause });
  });
  return requireText(bytes, { file, code: 'AccessDenied', expected }).trim();
}

/** The status of the run. Throws NotRunning or AccessDenied. */
async function statusOf(jobs: JobsClient, address: string): Promise<JobStatus__Output> {
  try {
    return await callCoordinator<JobStatus__Output>((options, done) => jobs.get({}, options, done));
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotRunning') throw thrown;
    throw new ThawError(
      'NotRunning',
      `${address}: no coordinator responds; use the address that \`thaw run --listen\` prints`,
      {
        cause: thrown,
      },
    );
  }
}

interface TrainerConnection {
  readonly address: string;
  readonly name: string;
  readonly token: string | null;
  /** Certificate folder, or null for unencrypted connections. */
  readonly folder: string | null;
  readonly options: JoinOptions;
  readonly hasGpu: boolean;
}

function startTrainer(world: World, { address, name, token, folder, options, hasGpu }: TrainerConnection): Child {
  const file = fileURLToPath(programFile('trainer'));
  const env = {
    ...(hasGpu && loaderEnvironment),
    ...withoutSourceSecrets(withLargePages(world.env)),
    THAW_LAUNCHED: '1',
    THAW_GUEST: '1',
    THAW_COORDINATOR: address,
    THAW_TRAINER_NAME: name,
    THAW_TOKEN: token ?? '',
    THAW_GRACE_SECONDS: String(leaveMilliseconds / 1000),
    THAW_CERTS: folder ?? '',
    THAW_DATA: options.data ? path.resolve(world.cwd, options.data) : (world.env.THAW_DATA ?? ''),
    THAW_INSECURE_PLAINTEXT: options.insecurePlaintext ? '1' : '',
    // Other trainers download weights from this trainer if they can reach it.
    THAW_TRAINER_LISTEN: isLoopback(hostOf(address)) ? '127.0.0.1:0' : '0.0.0.0:0',
    THAW_LOG_LEVEL: world.env.THAW_LOG_LEVEL ?? 'warn',
    THAW_CACHE: world.cacheDirectory,
  };
  return startChild({ name, command: process.execPath, args: [...process.execArgv, file], env });
}

interface Supervision {
  readonly jobs: JobsClient;
  readonly job: string;
  readonly start: () => Child;
  readonly stopping: Stopping;
}

/** Supervises the trainer. Resolves with the exit status of the command. */
async function superviseTrainer(world: World, { jobs, job, start, stopping }: Supervision): Promise<number> {
  const watcher = watchRun(jobs);
  const reportFallback = fallbackReporter(world);
  const started = (): Started => {
    const child = start();
    child.onErrorLine(reportFallback);
    return { child, ready: Promise.resolve() };
  };
  const supervised = superviseProcess({
    first: started(),
    restart: async () => started(),
    // Exit status 0 means that the coordinator released the trainer because it is no longer needed.
    gaveReason: (child) => child.exit?.code === 0 || reportedExitReason(child) !== null,
    isOver: () => stopping.isRequested || watcher.isOver,
    warn: (message) => void writeText(world.stderr, `warning: ${message}\n`),
    monotonic: () => systemClock.monotonic(),
    wait: (milliseconds) => delay(milliseconds),
  });
  void stopping.requested.then(() => supervised.child.stop(leaveMilliseconds));
  // The trainer exits by itself when the coordinator ends the job, unless it was still joining.
  void watcher.over.then(async () => {
    await Promise.race([supervised.gone, delay(endMilliseconds)]);
    await supervised.child.stop(endMilliseconds);
  });
  const { child, how } = await supervised.gone;
  const wasOver = watcher.isOver;
  watcher.cancel();
  if (stopping.isRequested) {
    writeText(world.stdout, `${child.name} has left; ${job} continues without it\n`);
    return 0;
  }
  if (!wasOver && child.exit?.code !== 0) {
    const { code, message } = reportedExitReason(child) ?? processLostError(child.exit, 'TrainerLost', how);
    throw new ThawError(code, message);
  }
  writeText(world.stdout, `${child.name} is no longer training ${job}: ${watcher.last}\n`);
  return 0;
}

/** Returns a handler for the trainer's log lines that shows the first fallback to the broker. */
function fallbackReporter({ stderr }: World): (line: string) => void {
  let isReported = false;
  return (line) => {
    if (isReported || !line.includes(brokerFallbackText)) return;
    isReported = true;
    writeText(stderr, `warning: ${brokerFallbackText}${fallbackDetails(line)}\n`);
  };
}

function fallbackDetails(line: string): string {
  try {
    const { peer, reason } = JSON.parse(line) as { readonly peer: string; readonly reason: string };
    return ` (${peer}: ${reason})`;
  } catch {
    // Native libraries write to the same stream, and may have interrupted the line.
    return '';
  }
}

interface RunWatcher {
  /** Resolves when the job has ended or its coordinator has been unreachable for too long. */
  readonly over: Promise<void>;
  readonly isOver: boolean;
  /** The run's latest status, as text. */
  readonly last: string;
  cancel(): void;
}

function watchRun(jobs: JobsClient): RunWatcher {
  let last = 'no status was received';
  let unreachableSince: number | null = null;
  let isOver = false;
  const watching = watchJob(jobs, {
    show({ status }) {
      unreachableSince = null;
      if (status) last = `${status.state.toLowerCase()}, ${status.message}`;
    },
    isOver() {
      const now = systemClock.monotonic();
      unreachableSince ??= now;
      return isOver || now - unreachableSince > unreachableMilliseconds;
    },
  });
  const over = watching.ended.then(() => {
    isOver = true;
  });
  return {
    over,
    get isOver() {
      return isOver;
    },
    get last() {
      return last;
    },
    cancel() {
      isOver = true;
      watching.cancel();
    },
  };
}
