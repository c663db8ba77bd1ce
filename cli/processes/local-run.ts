// Starts the processes of a local run (coordinator and trainers, then the broker), provides functions to restart them,
// and stops them in order (trainers, coordinator, broker). Supervision and all decisions about the job happen
// elsewhere.

import path from 'node:path';
import { addressOf, hostOf, localDialAddress, portOf } from '@thaw/common/environment/address.ts';
import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { coordinatorMemory } from '@thaw/common/system/glibc-memory.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { readJobMarker } from '@thaw/results/output-folder/claim-folder.ts';
import { readToken } from '@thaw/results/output-folder/job-token.ts';
import type { JobEnd } from '@thaw/results/phase.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { engineComponents, ensureComponents } from '@thaw/terminal/command/ensure-components.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { assignGpus } from '@thaw/terminal/command/trainer-gpus.ts';
import type { Spawn } from '@thaw/terminal/command/world.ts';
import { startBroker } from './broker.ts';
import { type Child, type ChildOptions, startChild } from './child.ts';
import { type CoordinatorChild, type ReadyCoordinator, startCoordinator } from './coordinator.ts';
import { operatorAccess } from './operator-access.ts';
import { startTrainers } from './start-trainers.ts';
import type { Started } from './supervise-process.ts';

export interface LocalRunOptions {
  /** The job file, or null to resume the job stored with the run. */
  readonly jobFile: string | null;
  readonly out: string;
  readonly overwrite: boolean;
  /** Stages cached before this Unix time in milliseconds are retrained. */
  readonly stagesSince: number;
  readonly resume: boolean;
  /** The point at which the run pauses. Default: it runs to completion. */
  readonly pause?: PausePoint | undefined;
  /** Whether to skip the remaining training and export the best epoch so far. */
  readonly finish?: boolean | undefined;
  /** Whether the run may continue on an engine with different results. */
  readonly allowEngineChange?: boolean | undefined;
  /** The value of --trainers, if given. */
  readonly trainersOverride: number | undefined;
  /** Field overrides from the command line. */
  readonly set: readonly string[];
  /** Initial number of trainers. */
  readonly trainers: number;
  /** Threads of the engine in each trainer. */
  readonly threads: number;
  /** GPUs of each trainer. */
  readonly gpus: number;
  /** The engine that the job names. */
  readonly engine: EngineKind | 'auto';
  readonly wire: WireOptions;
  readonly env: NodeJS.ProcessEnv;
  readonly cacheDirectory: string;
  readonly spawn?: Spawn | undefined;
  /** Called with a description of each startup step. */
  readonly starting: (activity: string) => void;
  readonly warn: (message: string) => void;
  /** No process is started after a stop request. */
  readonly stopping: Pick<Stopping, 'isRequested'>;
}

/** The listen address and TLS settings of a run. */
export interface WireOptions {
  /** Address that the coordinator listens on, host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Certificate folder, or null for unencrypted connections. */
  readonly certificates: string | null;
  /** Whether the user has allowed connections without encryption. */
  readonly isPlaintextAllowed: boolean;
}

export interface LocalRun {
  /** The coordinator's host:port, which stays the same across restarts. */
  readonly address: string;
  /** The live page's host:port, which stays the same across restarts. */
  readonly pageAddress: string;
  /** This process's credentials for the coordinator. */
  readonly access: ClientAccess;
  readonly coordinator: Started;
  /** Starts another coordinator, which takes over from one that has ended. */
  startCoordinator(): Promise<Started>;
  /** The job's outcome from the current coordinator's last message, or null if it has not reported one. */
  jobEnd(): JobEnd | null;
  startTrainer(name: string): Child;
  readonly broker: Started;
  /** Restarts the broker with the same store and address. Throws BrokerLost. */
  startBroker(): Promise<Started>;
}

export interface LostProcess {
  readonly child: Child;
  readonly code: ErrorCode;
  readonly message: string;
}

/**
 * Starts the run's processes, adding each to `children` as soon as it is spawned. Throws EngineUnavailable if there are
 * too few GPUs, the coordinator's startup error (JobInvalid, DataInvalid, OutputConflict, …), or Cancelled after a stop
 * request, to avoid leaving an orphan process.
 */
export async function startLocalRun(options: LocalRunOptions, children: Child[]): Promise<LocalRun> {
  const { out, starting, warn, stopping, wire } = options;
  const env = withoutSourceSecrets(options.env); // only the coordinator reads sources
  const gpuIds = options.gpus > 0 ? assignGpus(options.trainers, env) : null;
  const slots = gpuIds?.length ?? Math.max(1, Math.floor(usableCpuCores() / options.threads));
  const files = resultFiles(out);
  const start = (child: ChildOptions): Child => {
    if (stopping.isRequested) throw new ThawError('Cancelled', `asked to stop before ${child.name} was started`);
    const started = startChild(child, options.spawn);
    children.push(started);
    return started;
  };
  const reading = 'reading the model and the data';
  starting(reading);
  const busy = (doing: string): void => starting(`${reading}: ${doing}`);
  const first = startCoordinator(start, coordinatorEnv(options, slots), { busy, warn });
  const { certificates, isPlaintextAllowed } = wire;
  const startTrainer = startTrainers({
    ...options,
    start,
    env,
    slots,
    gpuIds,
    certificates,
    isPlaintextAllowed,
    logs: files.logs,
  });
  await first.claimed;
  await ensureComponents(['natsServer', ...engineComponents(options.engine, options.gpus)], options.env, starting);
  const token = await readToken(out);
  starting('starting nats-server');
  const logFile = path.join(files.logs, 'nats-server.log');
  const uid = (await readJobMarker(files.jobMark))?.uid ?? '';
  const host = hostOf(wire.listen);
  const brokerOptions = { start, directory: files.broker, logFile, env, uid, host, certificates };
  const broker = await startBroker(brokerOptions);
  const sendBrokerUrls = ({ child }: CoordinatorChild): void =>
    child.writeLine(JSON.stringify({ natsUrls: broker.urls }));
  sendBrokerUrls(first);
  starting('starting the coordinator');
  const listening = await first.ready;
  const { grpcPort, pageAddress } = listening;
  const address = localDialAddress(wire.listen, grpcPort);
  let newest = first;
  return {
    address,
    pageAddress,
    access: await operatorAccess(out, wire.certificates),
    coordinator: first,
    async startCoordinator() {
      const next = startCoordinator(start, takeOverEnv(options, slots, listening), { busy: () => undefined, warn });
      newest = next;
      next.claimed.then(
        () => sendBrokerUrls(next),
        () => undefined,
      );
      return next;
    },
    jobEnd: () => newest.jobEnd(),
    startTrainer: (name) => startTrainer(name, { address, token }),
    broker: { child: broker.child, ready: Promise.resolve() },
    async startBroker() {
      const { child } = await startBroker({ ...brokerOptions, port: broker.port });
      return { child, ready: Promise.resolve() };
    },
  };
}

/** Stops the trainers, then the coordinator, then the broker. Processes of one kind stop concurrently. */
export async function stopInOrder(children: readonly Child[], milliseconds: number): Promise<void> {
  const isTrainer = ({ name }: Child): boolean => name.startsWith('trainer-');
  await Promise.all(children.filter(isTrainer).map((child) => child.stop(milliseconds)));
  for (const name of ['coordinator', 'nats-server']) {
    await Promise.all(children.filter((child) => child.name === name).map((child) => child.stop(milliseconds)));
  }
}

/** Returns the coordinator's environment. `slots` is the number of trainers that fit on this machine. */
function coordinatorEnv(options: LocalRunOptions, slots: number): NodeJS.ProcessEnv {
  const { trainersOverride: trainers, jobFile, overwrite, stagesSince, resume, pause, finish, wire } = options;
  const given = {
    overwrite,
    fresh: stagesSince,
    resume,
    pause,
    finish,
    allowEngineChange: options.allowEngineChange,
    ...(options.set.length > 0 && { set: options.set }),
  };
  return {
    ...coordinatorMemory,
    ...options.env,
    THAW_LAUNCHED: '1',
    THAW_JOB_FILE: jobFile ?? '',
    THAW_OUT: options.out,
    THAW_TRAINER_PLACES: String(slots),
    THAW_LISTEN: wire.listen,
    THAW_CERTS: wire.certificates ?? '',
    THAW_INSECURE_PLAINTEXT: wire.isPlaintextAllowed ? '1' : '',
    THAW_JOB_OVERRIDES: JSON.stringify({ ...(trainers !== undefined && { trainers }), ...given }),
    THAW_LOG_FILE: path.join(resultFiles(options.out).logs, 'coordinator.jsonl'),
    THAW_CACHE: options.cacheDirectory,
  };
}

/**
 * Returns the environment of a restarted coordinator. It uses the job stored in the output folder, because the job file
 * may have changed.
 */
function takeOverEnv(
  options: LocalRunOptions,
  slots: number,
  { grpcPort, pageAddress }: ReadyCoordinator,
): NodeJS.ProcessEnv {
  const { trainersOverride: trainers, stagesSince, pause, finish, allowEngineChange, wire } = options;
  const overrides = { trainers, fresh: stagesSince, pause, finish, allowEngineChange, takeOver: true };
  return {
    ...coordinatorEnv(options, slots),
    THAW_JOB_FILE: '',
    THAW_LISTEN: addressOf(hostOf(wire.listen), grpcPort),
    THAW_PAGE_LISTEN: addressOf(hostOf(options.env.THAW_PAGE_LISTEN || pageAddress), portOf(pageAddress)),
    THAW_JOB_OVERRIDES: JSON.stringify(overrides),
  };
}
