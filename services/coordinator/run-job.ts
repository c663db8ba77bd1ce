// Runs a prepared job: wires the adapters to the coordinator's loop and always closes them afterward.

import { statfs } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { localDialAddress } from '@thaw/common/environment/address.ts';
import type { MlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { type PackFolder, packFolder } from '@thaw/common/features/pack-folder.ts';
import type { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import { readabilityCheck } from '@thaw/datasets/remote/object-faults.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { sharedFeatureFolder } from '@thaw/plan/feature-space.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { areManyMissing, canPreprocess, preprocessingPlan } from '@thaw/plan/preprocessing-pods.ts';
import { runEstimates } from '@thaw/plan/run-estimates.ts';
import { featureLevelBytes, trainerNeeds, trainerSlotsIn } from '@thaw/plan/trainer-needs.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { type BlobStore, diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { removeExport } from '@thaw/results/output-folder/claim-folder.ts';
import { removeRunAddress, writeRunAddress } from '@thaw/results/output-folder/run-address.ts';
import { recordingPacks } from '@thaw/results/output-folder/used-packs.ts';
import { pageToken } from '@thaw/results/page-url.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { fullBytes } from '../../packages/setup/storage-problem.mjs';
import { createBlobService } from './adapters/blob-service.ts';
import { brokerTimeoutMilliseconds, connectBroker, watchBroker } from './adapters/broker.ts';
import { checkpointStore } from './adapters/checkpoint-store.ts';
import { type OpenEventStream, openEventStream } from './adapters/event-stream.ts';
import { createFeatureService } from './adapters/feature-service.ts';
import { startGrpcServer, startViewServer } from './adapters/grpc-server.ts';
import { openJobKey } from './adapters/job-key.ts';
import { createJobsService } from './adapters/jobs-service.ts';
import { type PackBucket, packBucket } from './adapters/pack-bucket.ts';
import { createPreprocessingService } from './adapters/preprocessing-service.ts';
import { createSampleService } from './adapters/sample-service.ts';
import { createSessionService, type SessionService } from './adapters/session-service.ts';
import { createStageCache } from './adapters/stage-cache/stage-cache.ts';
import { withPause } from './core/pauses/pause-point.ts';
import { continueLog } from './core/state/event-log.ts';
import { initialState } from './core/state/initial-state.ts';
import type { JobState } from './core/state/state.ts';
import { serveLivePage } from './live/serve-live-page.ts';
import type { MetricsEndpoint } from './metrics/metrics-endpoint.ts';
import { blobMetrics, callMetrics, sampleMetrics } from './metrics/traffic-metrics.ts';
import { resultExporter } from './output/export-result.ts';
import { recoveredCheckpoints, recoveredState } from './resume/recover-state.ts';
import { readHistory } from './resume/run-history.ts';
import { loadCheckpoint, type StartOptions, type StartState, startState, stateLost } from './resume/start-state.ts';
import { Coordinator } from './runtime/coordinator.ts';
import { lostClassCheck } from './runtime/lost-class-check.ts';
import type { CoordinatorPorts } from './runtime/ports.ts';
import { type PreprocessorPool, preprocessorPool } from './runtime/preprocessor-pool.ts';
import { storeArtifacts } from './store-artifacts.ts';
import { startTracking } from './tracking/start-tracking.ts';
import { brokerWait, type WaitReporter } from './waiting.ts';
import { jobCopies, storedCopies } from './workspace/stored-copies.ts';
import { workspaceStore } from './workspace/workspace-store.ts';

export interface RunOptions extends StartOptions {
  /** The claimed output folder. */
  readonly out: string;
  /** The claimed folder of `output.modelUri`. */
  readonly modelBucket?: BucketRoot | undefined;
  readonly natsUrls: NatsUrls;
  /** How long to wait for an unreachable broker. Defaults to 30 s. */
  readonly brokerMilliseconds?: number;
  /** Reports what a coordinator on a cluster is waiting for. */
  readonly waiting?: WaitReporter | undefined;
  /** True when a launcher has started the broker for this run alone, in the output folder. */
  readonly launched: boolean;
  /** Folder of the cache, which holds stages that were trained before. */
  readonly cacheDirectory: string;
  /** Size limit of the stage cache in bytes. 0 disables it. */
  readonly stageBytes: number;
  /** Stages cached before this time (Unix milliseconds) are retrained. */
  readonly stagesSince: number;
  /** Address that gRPC listens on, as host:port; port 0 takes a free one. */
  readonly listen: string;
  /** The process's metrics port, which the caller closes. */
  readonly metrics: MetricsEndpoint;
  /** Loopback host:port of the unauthenticated status server. Omit to disable it. */
  readonly viewListen?: string | null;
  /** The live page's host:port. Omit to disable it. */
  readonly pageListen?: string;
  /** The coordinator's TLS certificates and their folder, or null for plaintext. */
  readonly secured: TlsSettings | null;
  /** Token that every client must present, or null to require none. */
  readonly token: string | null;
  readonly uid: string;
  /** 16 hex digits that differ in every process. */
  readonly coordinatorId: string;
  /** Number of trainer slots on this machine. Absent if only the job limits the number of trainers. */
  readonly trainerSlots?: number | undefined;
  /** Called once this process owns the job. Until then, the output folder may belong to another coordinator. */
  readonly taken: () => Promise<void>;
  readonly log: Logger;
  /** MLflow settings. Omit to disable MLflow logging. */
  readonly mlflow?: MlflowEnvironment | null;
  /** Set if the job's features do not fit in its shared store. */
  readonly cacheWarning?: string | undefined;
  /** Whether the job may only read its feature bucket. */
  readonly isBucketReadOnly?: boolean;
  /** Shows a warning to the user. */
  readonly warn?: (message: string) => void;
  /** Tracks this process's failing requests to a bucket. */
  readonly bucketDeadline?: RetryDeadline;
  /** Called when all servers listen. */
  readonly ready: (announcement: Announcement) => void;
  /** Receives the shutdown functions before the job starts. Throws if the job has already been cancelled. */
  readonly started: (shutdownHandle: ShutdownHandle) => void;
  /**
   * Set in a process that is restarted whenever it ends, as pods are. Such a process waits for a broker that has yet to
   * start.
   */
  readonly replaced?: {
    /** Called when the job is over; until it resolves, the job's last state is still served. */
    readonly afterEnd: (final: JobState) => Promise<void>;
  };
}

/** The broker's addresses, each with the password of the role that uses it. */
export interface NatsUrls {
  readonly coordinator: string;
  readonly trainer: string;
}

export interface TlsSettings {
  readonly folder: string;
  readonly certificates: Certificates;
}

export interface ShutdownHandle {
  /** Shuts down gracefully after saving a checkpoint. */
  stop(reason: string): void;
  cancel(reason: string): void;
}

export interface Announcement {
  readonly grpcPort: number;
  readonly metricsPort: number;
  /** Address of the metrics for processes on the same machine, as host:port. */
  readonly metricsAddress: string;
  /** Address of the live page for processes on the same machine, as host:port; null if there is none. */
  readonly pageAddress: string | null;
  readonly uid: string;
}

/** Time limit for the final checkpoint of a graceful shutdown. */
const stopMilliseconds = 15_000;
/** How long closing the broker's connection may take. */
const closingMilliseconds = 1000;

/**
 * Runs the job and resolves with its final state. Throws BrokerLost or StorageFailed at startup, and the reason if
 * another process takes over.
 */
export async function runJob(prepared: PreparedJob, options: RunOptions): Promise<JobState> {
  const blobs = diskBlobStore(resultFiles(options.out).blobs);
  // On a cluster, blobs are stored eagerly: a newer release may take over and could not reproduce lazily offered blobs.
  const plan = await storeArtifacts(prepared, {
    blobs,
    findings: weightDigestCache(options),
    offers: options.launched,
  });
  const certificates = options.secured?.certificates ?? null;
  const patienceMilliseconds = options.brokerMilliseconds ?? brokerTimeoutMilliseconds;
  const broker = await connectBroker({
    url: options.natsUrls.coordinator,
    name: 'thaw-coordinator',
    certificates,
    patienceMilliseconds: options.takeOver || options.replaced ? patienceMilliseconds : 0,
    failed: (error) => options.waiting?.report(brokerWait(error)),
  });
  try {
    await options.waiting?.over();
    const { uid, runToken, coordinatorId, launched } = options;
    const monotonic = (): number => systemClock.monotonic();
    const store = await openJobKey(broker, {
      uid,
      monotonic,
      isAlone: launched,
      patienceMilliseconds,
      isFull: () => isDiskFull(options.out),
    });
    const initial = initialState(plan, { uid, runToken, coordinatorId, term: 1 });
    const recovered = options.history ? recoveredState(initial, options.history) : initial;
    const claimed = await store.take(recovered);
    await options.taken();
    const stream = await openEventStream(broker, uid, resultFiles(options.out).events);
    const stored = claimed.eventSequence < stream.written ? await caughtUp(claimed, stream.written, options) : claimed;
    const logged = continueLog(stored, stream.written);
    const taken = options.takeOver ? withPause(logged, plan.pause) : logged;
    const begun = await startState(taken, {
      options,
      plan,
      blobs,
      lines: stream.lines,
      unavailable: prepared.unavailable ?? [],
    });
    const preprocessors = await preprocessorsOf(prepared, options, begun);
    return await coordinate({ prepared, options, blobs, broker, store, stream, preprocessors, ...begun });
  } finally {
    await Promise.race([broker.close(), delay(closingMilliseconds, undefined, { ref: false })]);
  }
}

/** Completes a state that lags behind the event log, because the broker's store is damaged or missed the last writes. */
async function caughtUp(claimed: JobState, written: number, { out, history }: RunOptions): Promise<JobState> {
  if (history) return recoveredState(claimed, history);
  if (claimed.eventSequence === 0) throw stateLost(out, written);
  // The trainers of a job that is taken over keep their directive.
  return { ...claimed, ...recoveredCheckpoints(await readHistory(out)) };
}

interface Parts extends StartState {
  readonly prepared: PreparedJob;
  readonly options: RunOptions;
  readonly blobs: BlobStore;
  readonly broker: NatsConnection;
  readonly store: Awaited<ReturnType<typeof openJobKey>>;
  readonly stream: OpenEventStream;
  readonly preprocessors: PreprocessorPool | undefined;
}

async function coordinate({
  prepared,
  options,
  blobs,
  broker,
  store,
  stream,
  preprocessors,
  taken,
  firstEvent,
  before,
}: Parts): Promise<JobState> {
  const { out, natsUrls, log, cacheDirectory, stageBytes, stagesSince, cacheWarning } = options;
  const wall = (): number => systemClock.wall();
  const sessions = createSessionService({
    message: (from, message) => coordinator.message(from, message),
    closed: (from) => coordinator.closed(from),
  });
  const cancel = (reason: string): void => coordinator.post({ kind: 'cancel', reason });
  const cancelLater = (reason: string): void => void setTimeout(() => cancel(reason), stopMilliseconds).unref();
  const stopOrCancel = (reason: string): void => {
    coordinator.stop(reason);
    cancelLater(reason);
  };
  // Must run before any child process starts, which would otherwise outlive a run that was just cancelled.
  options.started({ cancel, stop: stopOrCancel });
  const needs = trainerNeeds(prepared);
  const ports: CoordinatorPorts = {
    clock: systemClock,
    startedAt: systemClock.monotonic() - 1000 * process.uptime(),
    log,
    warn: options.warn,
    ownRequests: options.bucketDeadline,
    isReadable: prepared.remote && readabilityCheck(prepared.remote, prepared.manifest),
    lostClass: prepared.plan.lacksSamples
      ? undefined
      : lostClassCheck(prepared.manifest, objectiveOf(prepared.job.task).labels, prepared.job.data),
    store: { save: (state) => orFullDisk(out, () => store.save(state)) },
    stream: { append: (event) => orFullDisk(out, () => stream.append(event)), project: stream.project },
    sessions,
    natsUrl: natsUrls.trainer,
    preprocessors,
    trainerSlots: options.trainerSlots && trainerSlotsIn(availableMemory(), needs, options.trainerSlots),
    isReplaced: options.replaced !== undefined,
    exporter: resultExporter({ out, prepared, blobs, clock: systemClock, modelBucket: options.modelBucket }),
    replan: (head) => runEstimates(prepared, options, head),
    withdraw: () => removeExport(out),
    stages: createStageCache({ cacheDirectory, bytesMax: stageBytes, since: stagesSince, blobs, log, wall }),
    checkpoints: checkpointStore(blobs),
    discard: (digest) => blobs.remover(digest),
    loadCheckpoint: (state) => loadCheckpoint(state, blobs),
  };
  const coordinator: Coordinator = new Coordinator(taken, ports, firstEvent, before);
  const patience = options.brokerMilliseconds ?? brokerTimeoutMilliseconds;
  void watchBroker(broker, patience, (message) => coordinator.post({ kind: 'broken', code: 'BrokerLost', message }));
  if (firstEvent.kind === 'tookOver' && taken.stopping?.next === 'end') cancelLater(taken.stopping.reason);
  const jobs = createJobsService({
    status: () => ({ ...coordinator.status(), trainerNeeds: needs, ...(cacheWarning && { cacheWarning }) }),
    events: (from) => coordinator.eventLines(from),
    ended: () => coordinator.ended,
    cancel: stopOrCancel,
    scale: (replicas) => coordinator.scale(replicas),
    suspend: (reason) => coordinator.suspend(reason),
    resume: () => coordinator.resume(),
    exited: (exit) => coordinator.post({ kind: 'exited', ...exit }),
  });
  return serve(coordinator, { options, prepared, sessions, blobs, jobs, preprocessors });
}

/** A job on a cluster has preprocessing pods whenever it starts or resumes without many of its copies. */
async function preprocessorsOf(
  prepared: PreparedJob,
  options: RunOptions,
  { taken, firstEvent }: Pick<StartState, 'taken' | 'firstEvent'>,
): Promise<PreprocessorPool | undefined> {
  const { replaced, isBucketReadOnly, log } = options;
  // Trainers are waiting for this coordinator, and their copies are made.
  const isFailover = firstEvent.kind === 'tookOver' && taken.isPassOver && taken.suspended === null;
  if (!replaced || isBucketReadOnly || isFailover || isTerminalPhase(taken.phase)) return undefined;
  const plan = preprocessingPlan(prepared);
  const copies = plan && (await jobCopies(prepared));
  if (!plan || !copies) return undefined;
  const { missing } = await storedCopies(featureStore(prepared, options), copies).catch((err: unknown) => {
    log.warn({ err }, 'could not count the stored copies');
    return { missing: plan.samples };
  });
  return areManyMissing(prepared, plan, missing) ? preprocessorPool(plan, { clock: systemClock, log }) : undefined;
}

interface Services {
  readonly options: RunOptions;
  readonly prepared: PreparedJob;
  readonly sessions: SessionService;
  readonly blobs: BlobStore;
  readonly jobs: JobsHandlers;
  readonly preprocessors: PreprocessorPool | undefined;
}

async function serve(coordinator: Coordinator, services: Services): Promise<JobState> {
  const { options, prepared, sessions, blobs, jobs } = services;
  const { out, uid, listen, viewListen, metrics, pageListen, secured, token, log, ready, replaced } = options;
  const certificates = secured?.certificates ?? null;
  const { registry } = metrics;
  const traffic = {
    ...blobMetrics(registry),
    failed: ({ message }: Error) => coordinator.post({ kind: 'broken', code: 'StorageFailed', message }),
  };
  const served = {
    session: sessions.service,
    blobs: createBlobService(blobs, traffic, {
      monotonic: () => systemClock.monotonic(),
      access: { certificates, token },
    }),
    samples: createSampleService(prepared, sampleMetrics(registry)),
    features: createFeatureService(featureStore(prepared, options)),
    preprocessing: createPreprocessingService(coordinator.state, services.preprocessors),
    jobs,
    healthy: () => coordinator.unhealthy === null,
  };
  const access = { job: uid, ...callMetrics(registry) };
  const opened: { close(): Promise<void> }[] = [];
  try {
    const grpc = await startGrpcServer(listen, served, { ...access, certificates, token });
    opened.push(grpc);
    if (viewListen) opened.push(await startViewServer(viewListen, served, access));
    metrics.serving(prepared.job.name, coordinator);
    const isInPod = replaced !== undefined;
    const page = pageListen
      ? await serveLivePage({
          job: coordinator,
          listen: pageListen,
          token: isInPod || token === null ? null : pageToken(token),
          out,
          clock: systemClock,
          log,
          isOutElsewhere: isInPod,
        })
      : null;
    // The page is closed first, so that viewers see the outcome immediately.
    if (page) opened.unshift(page);
    const announcement = {
      grpcPort: grpc.port,
      metricsPort: metrics.port,
      metricsAddress: metrics.address,
      uid,
      pageAddress: page?.address ?? null,
    };
    const address = localDialAddress(listen, grpc.port);
    await writeRunAddress(out, {
      address,
      pid: process.pid,
      uid,
      ...(page && { page: page.address }),
      ...(secured && { certificates: secured.folder }),
    });
    const running = runTracked(coordinator, services);
    log.info(announcement, 'ready');
    ready(announcement);
    const final = await running;
    await replaced?.afterEnd(final);
    return final;
  } finally {
    await removeRunAddress(out, process.pid).catch((error: unknown) =>
      log.warn({ err: error }, 'could not remove the address file from the output folder'),
    );
    for (const server of opened) await server.close();
  }
}

function featureStore(
  prepared: PreparedJob,
  { out, cacheDirectory, replaced, isBucketReadOnly }: RunOptions,
): PackFolder | PackBucket {
  if (prepared.sharedBucket) return packBucket(prepared.sharedBucket, isBucketReadOnly);
  const { root, budget } = sharedFeatureFolder(prepared, { cacheDirectory, isWorkspace: replaced !== undefined });
  // Preprocessing pods may still be writing when the first trainer reserves room for only a few rows.
  const jobBytes = replaced && canPreprocess(prepared) ? sumOf(featureLevelBytes(prepared)) : 0;
  const isInWorkspaceCache = replaced && prepared.sharedFolder === undefined;
  const store = isInWorkspaceCache ? workspaceStore({ cacheDirectory, out, jobBytes }) : packFolder(root, budget);
  return replaced ? recordingPacks(store, out) : store;
}

/** Runs the job and logs its progress to TensorBoard and MLflow. */
async function runTracked(coordinator: Coordinator, { options, prepared }: Services): Promise<JobState> {
  const { out, uid, log, mlflow = null, warn = () => undefined } = options;
  const settings = { out, uid, log, mlflow, warn };
  const tracking = startTracking({ ...settings, job: coordinator, prepared, clock: systemClock });
  try {
    return await coordinator.run();
  } finally {
    await tracking.close();
  }
}

/** Detects a full disk as the cause of an otherwise unexplained failure. */
async function isDiskFull(folder: string): Promise<boolean> {
  const free = await statfs(folder)
    .then(({ bavail, bsize }) => bavail * bsize)
    .catch(() => Number.POSITIVE_INFINITY);
  return free <= fullBytes;
}

/**
 * Runs `work` and replaces its error with StorageFailed if the disk is full. A broker on a full disk just stops
 * responding.
 */
export async function orFullDisk<T>(folder: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (thrown) {
    if (!(await isDiskFull(folder))) throw thrown;
    throw storageFailed({ code: 'ENOSPC' }, folder, "storing the job's state");
  }
}
