// Starts the processes of one local run (coordinator and trainers, then the broker), ends them in order (trainers,
// coordinator, broker), and knows how each of them is started again. Other files keep them alive. It decides nothing
// about the job.

import path from 'node:path';
import { addressOf, dialled, hostOf, portOf } from '@thaw/common/environment/address.ts';
import { withoutSourceSecrets } from '@thaw/common/environment/without-source-secrets.ts';
import type { ErrorCode } from '@thaw/common/errors/catalogue.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PausePoint } from '@thaw/common/job/job-plan.ts';
import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import type { JobEnd } from '@thaw/common/results/phase.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { coordinatorMemory } from '@thaw/common/system/glibc-memory.ts';
import type { ClientAccess } from '@thaw/common/wire/client/connect.ts';
import { readToken } from '@thaw/coordinator/output/job-token.ts';
import { readMark } from '@thaw/coordinator/output/output-folder.ts';
import { startBroker } from './broker.ts';
import { type Child, type ChildOptions, startChild } from './child.ts';
import { type CoordinatorChild, type ReadyCoordinator, startCoordinator } from './coordinator.ts';
import type { Started } from './keep-process.ts';
import { engineParts, needParts } from './needed-parts.ts';
import { operatorAccess } from './operator-access.ts';
import { usableProcessors } from './processors.ts';
import type { Stopping } from './signals.ts';
import { startTrainers } from './start-trainers.ts';
import { assignGpus } from './trainer-gpus.ts';

export interface LocalRunOptions {
  /** The job file; null: the one that the run was begun with, for a run that is taken up again. */
  readonly jobFile: string | null;
  readonly out: string;
  readonly overwrite: boolean;
  /** Stages that were trained before this time are trained again, in milliseconds since 1970. */
  readonly stagesSince: number;
  readonly resume: boolean;
  /** Where the run stops by itself; undefined for one that goes on to its end. */
  readonly pause?: PausePoint | undefined;
  /** Whether the run trains no more, but makes a model of the best epoch so far. */
  readonly finish?: boolean | undefined;
  /** Number of trainers from --trainers; undefined where it was not given. */
  readonly trainersOverride: number | undefined;
  /** Fields that the command line gives in place of the file's. */
  readonly set: readonly string[];
  /** How many trainers are started at first. */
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
  readonly starting: (what: string) => void;
  readonly warn: (message: string) => void;
  /** Once a stop is asked for, no process starts any more. */
  readonly stopping: Pick<Stopping, 'asked'>;
}

export interface WireOptions {
  /** Address that the coordinator listens on, host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Folder of certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
  /** Whether the user has allowed connections without encryption. */
  readonly isPlaintextAllowed: boolean;
}

export interface LocalRun {
  /** Address of the coordinator, host:port, and of any that follows it. */
  readonly address: string;
  /** Address of the live page, host:port, which later coordinators keep. */
  readonly pageAddress: string;
  /** Credentials that this process shows to the coordinator. */
  readonly access: ClientAccess;
  readonly coordinator: Started;
  /** Starts another coordinator, which takes over from one that has ended. */
  startCoordinator(): Promise<Started>;
  /** How the job ended, by the newest coordinator's last message before it exits by itself; null without one. */
  jobEnd(): JobEnd | null;
  startTrainer(name: string): Child;
  readonly broker: Started;
  /** Starts another broker on the files and the address of the one before. Throws BrokerLost. */
  startBroker(): Promise<Started>;
}

export interface Lost {
  readonly child: Child;
  readonly code: ErrorCode;
  readonly message: string;
}

/**
 * Starts the run's processes. Every child is in `children` from the moment it runs. Throws EngineUnavailable where
 * there are too few GPUs, what the coordinator says when it cannot begin (JobInvalid, DataInvalid, OutputConflict, …),
 * and Cancelled instead of starting a process that nobody would stop.
 */
export async function startLocalRun(options: LocalRunOptions, children: Child[]): Promise<LocalRun> {
  const { out, starting, warn, stopping, wire } = options;
  const env = withoutSourceSecrets(options.env); // only the coordinator reads sources
  const gpuIds = options.gpus > 0 ? assignGpus(options.trainers, env) : null;
  const places = gpuIds?.length ?? Math.max(1, Math.floor(usableProcessors() / options.threads));
  const files = resultFiles(out);
  const start = (child: ChildOptions): Child => {
    if (stopping.asked) throw new ThawError('Cancelled', `asked to stop before ${child.name} was started`);
    const started = startChild(child);
    children.push(started);
    return started;
  };
  const reading = 'reading the model and the data';
  starting(reading);
  const busy = (doing: string): void => starting(`${reading}: ${doing}`);
  const first = startCoordinator(start, coordinatorEnv(options, places), { busy, warn });
  const { certificates } = wire;
  const startTrainer = startTrainers({ ...options, start, env, places, gpuIds, certificates, logs: files.logs });
  await first.claimed;
  await needParts(['natsServer', ...engineParts(options.engine, options.gpus)], options.env, starting);
  const token = await readToken(out);
  starting('starting nats-server');
  const logFile = path.join(files.logs, 'nats-server.log');
  const uid = (await readMark(files.jobMark))?.uid ?? '';
  const host = hostOf(wire.listen);
  const brokerOptions = { start, directory: files.broker, logFile, env, uid, host, certificates };
  const broker = await startBroker(brokerOptions);
  const tellBroker = ({ child }: CoordinatorChild): void => child.tell(JSON.stringify({ natsUrls: broker.urls }));
  tellBroker(first);
  starting('starting the coordinator');
  const listening = await first.ready;
  const { grpcPort, pageAddress } = listening;
  const address = dialled(wire.listen, grpcPort);
  let newest = first;
  return {
    address,
    pageAddress,
    access: await operatorAccess(out, wire.certificates),
    coordinator: first,
    async startCoordinator() {
      const next = startCoordinator(start, takeOverEnv(options, places, listening), { busy: () => undefined, warn });
      newest = next;
      next.claimed.then(
        () => tellBroker(next),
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

/** Ends trainers, then the coordinator, then the broker; processes of one kind at once. */
export async function stopInOrder(children: readonly Child[], milliseconds: number): Promise<void> {
  const isTrainer = ({ name }: Child): boolean => name.startsWith('trainer-');
  await Promise.all(children.filter(isTrainer).map((child) => child.stop(milliseconds)));
  for (const name of ['coordinator', 'nats-server']) {
    await Promise.all(children.filter((child) => child.name === name).map((child) => child.stop(milliseconds)));
  }
}

/** The coordinator's environment. `places`: how many trainers this machine has room for. */
function coordinatorEnv(options: LocalRunOptions, places: number): NodeJS.ProcessEnv {
  const { trainersOverride: trainers, jobFile, overwrite, stagesSince, resume, pause, finish, wire } = options;
  const given = {
    overwrite,
    fresh: stagesSince,
    resume,
    pause,
    finish,
    ...(options.set.length > 0 && { set: options.set }),
  };
  return {
    ...coordinatorMemory,
    ...options.env,
    THAW_LAUNCHED: '1',
    THAW_JOB_FILE: jobFile ?? '',
    THAW_OUT: options.out,
    THAW_TRAINER_PLACES: String(places),
    THAW_LISTEN: wire.listen,
    THAW_CERTS: wire.certificates ?? '',
    THAW_INSECURE_PLAINTEXT: wire.isPlaintextAllowed ? '1' : '',
    THAW_JOB_OVERRIDES: JSON.stringify({ ...(trainers !== undefined && { trainers }), ...given }),
    THAW_LOG_FILE: path.join(resultFiles(options.out).logs, 'coordinator.jsonl'),
    THAW_CACHE: options.cacheDirectory,
  };
}

/**
 * The environment of a coordinator that takes over. The job is the one in the output folder: the file may have changed
 * since.
 */
function takeOverEnv(
  options: LocalRunOptions,
  places: number,
  { grpcPort, pageAddress }: ReadyCoordinator,
): NodeJS.ProcessEnv {
  const { trainersOverride: trainers, stagesSince, pause, finish, wire } = options;
  const overrides = { ...(trainers !== undefined && { trainers }), fresh: stagesSince, pause, finish, takeOver: true };
  return {
    ...coordinatorEnv(options, places),
    THAW_JOB_FILE: '',
    THAW_LISTEN: addressOf(hostOf(wire.listen), grpcPort),
    THAW_PAGE_LISTEN: addressOf(hostOf(options.env.THAW_PAGE_LISTEN || pageAddress), portOf(pageAddress)),
    THAW_JOB_OVERRIDES: JSON.stringify(overrides),
  };
}
