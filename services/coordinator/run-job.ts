// Runs a prepared job: connects the adapters to each other and to the coordinator's loop, and closes everything again
// whatever happens.

import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection } from '@nats-io/transport-node';
import type { Certificates } from '@thaw/common/certificates/read-certificates.ts';
import { dialled } from '@thaw/common/environment/address.ts';
import type { MlflowEnvironment } from '@thaw/common/environment/mlflow-environment.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { createRegistry, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import { resultFiles } from '@thaw/common/results/result-files.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { weightFindings } from '@thaw/common/tensors/weight-findings.ts';
import { searchBeside } from '@thaw/datasets/near-duplicates/search-beside.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { placesIn, trainerNeeds } from '@thaw/plan/trainer-needs.ts';
import type { JobsHandlers } from '@thaw/proto/gen/thaw/v1/Jobs.ts';
import { createBlobService } from './adapters/blob-service.ts';
import { type BlobStore, diskBlobStore } from './adapters/blob-store.ts';
import { brokerPatienceMilliseconds, connectBroker, watchBroker } from './adapters/broker.ts';
import { type OpenEventStream, openEventStream } from './adapters/event-stream.ts';
import { createFeatureService } from './adapters/feature-service.ts';
import { isDiskFull, orFullDisk } from './adapters/full-disk.ts';
import { startGrpcServer, startViewServer } from './adapters/grpc-server.ts';
import { openJobKey } from './adapters/job-key.ts';
import { createJobsService } from './adapters/jobs-service.ts';
import { createSampleService } from './adapters/sample-service.ts';
import { createSessionService, type SessionService } from './adapters/session-service.ts';
import { findSnapshot, snapshotStore } from './adapters/snapshot-store.ts';
import { keptStages } from './adapters/stage-cache/kept-stages.ts';
import { isLostWithProcess } from './core/checkpoints/take-over.ts';
import { withPause } from './core/pauses/pause-point.ts';
import { continueLog } from './core/state/event-log.ts';
import { initialState } from './core/state/initial-state.ts';
import type { JobState } from './core/state/state.ts';
import { serveLivePage } from './live/serve-live-page.ts';
import { coordinatorMetrics } from './metrics/coordinator-metrics.ts';
import { blobMetrics, callMetrics, sampleMetrics } from './metrics/traffic-metrics.ts';
import { resultExporter } from './output/export-result.ts';
import { withdrawResult } from './output/output-folder.ts';
import { removeRunAddress, writeRunAddress } from './output/run-address.ts';
import { type Before, Coordinator, type CoordinatorPorts, type FirstEvent } from './runtime/coordinator.ts';
import type { TakenUp } from './runtime/ports.ts';
import { createSeenSamples } from './runtime/seen-samples.ts';
import { storeArtifacts } from './store-artifacts.ts';
import { startTracking } from './tracking/start-tracking.ts';
import { brokerWait, type Waiting } from './waiting.ts';

export interface RunOptions {
  /** The claimed output folder. */
  readonly out: string;
  readonly natsUrls: NatsUrls;
  /** How long to wait for a broker that is away; 30 s by default. */
  readonly brokerMilliseconds?: number;
  /** Where a coordinator on a cluster tells what it waits for. */
  readonly waiting?: Waiting | undefined;
  /** True when a launcher has started the broker for this run alone, in the output folder. */
  readonly launched: boolean;
  /** Folder of the cache, which holds stages that were trained before. */
  readonly cacheDirectory: string;
  /** Most bytes of the cache that kept stages may take; 0 uses none. */
  readonly stageBytes: number;
  /** Stages that were trained before this time are trained again, in milliseconds since 1970. */
  readonly stagesSince: number;
  /** Address that gRPC listens on, as host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Address where metrics are served, as host:port. */
  readonly metricsListen: string;
  /**
   * Address on the loopback interface, as host:port, where everybody may see the job's status; absent serves it
   * nowhere.
   */
  readonly viewListen?: string | null;
  /** Address where the live page is served, as host:port; absent serves it nowhere. */
  readonly pageListen?: string;
  /** The coordinator's certificates and the folder that they are from; null connects in the clear. */
  readonly secured: Secured | null;
  /** Token that every client has to show; null asks for none. */
  readonly token: string | null;
  readonly uid: string;
  /** 16 hex digits that differ in every run. */
  readonly runToken: string;
  /** 16 hex digits that differ in every process. */
  readonly reign: string;
  /** When true, resumes the run that the output folder and its broker hold, with new trainers. */
  readonly resume: boolean;
  /** When true, goes on with a run whose coordinator is gone or stands still, with the trainers that it has. */
  readonly takeOver: boolean;
  /** Trainers that there is room for where they are started; absent where as many may come as the job allows. */
  readonly trainerPlaces?: number | undefined;
  /** Called as soon as this process holds the job; before that, what is in the output folder may be another's. */
  readonly taken: () => Promise<void>;
  readonly log: Logger;
  /** Where runs are shown in MLflow; absent where they are not. */
  readonly mlflow?: MlflowEnvironment | null;
  /** Shows a warning to who has started the run. */
  readonly warn?: (message: string) => void;
  /** Called when all servers listen. */
  readonly ready: (announcement: Announcement) => void;
  /**
   * Gets the functions that end the job, before anything can happen to it. Throws when the job was cancelled a moment
   * ago.
   */
  readonly started: (ways: WaysToEnd) => void;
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

export interface Secured {
  readonly folder: string;
  readonly certificates: Certificates;
}

export interface WaysToEnd {
  /** Ends the job in good order: what was trained is stored first. */
  stop(reason: string): void;
  cancel(reason: string): void;
}

export interface Announcement {
  readonly grpcPort: number;
  readonly metricsPort: number;
  /** Address of the metrics for processes on the same machine, as host:port. */
  readonly metricsAddress: string;
  /** Address of the live page for processes on the same machine, as host:port; null where there is none. */
  readonly pageAddress: string | null;
  readonly uid: string;
}

/** How long storing what was trained may take once the job has to end. */
const stopMilliseconds = 15_000;
/** How long closing the broker's connection may take. */
const closingMilliseconds = 1000;

/**
 * Runs the job and resolves with its last state. Throws BrokerLost or StorageFailed before the start, or why another
 * process goes on with the job.
 */
export async function runJob(prepared: PreparedJob, options: RunOptions): Promise<JobState> {
  const blobs = diskBlobStore(resultFiles(options.out).blobs);
  // On a cluster a later release may take the job over, which could not make the blobs that this one has only offered.
  const plan = await storeArtifacts(prepared, { blobs, findings: weightFindings(options), offers: options.launched });
  const certificates = options.secured?.certificates ?? null;
  const patienceMilliseconds = options.brokerMilliseconds ?? brokerPatienceMilliseconds;
  const broker = await connectBroker({
    ...{ url: options.natsUrls.coordinator, name: 'thaw-coordinator', certificates },
    patienceMilliseconds: options.takeOver || options.replaced ? patienceMilliseconds : 0,
    failed: (error) => options.waiting?.tell(brokerWait(error)),
  });
  try {
    await options.waiting?.over();
    const { uid, runToken, reign, launched } = options;
    const monotonic = (): number => systemClock.monotonic();
    const store = await openJobKey(broker, {
      ...{ uid, monotonic, isAlone: launched, patienceMilliseconds },
      isFull: () => isDiskFull(options.out),
    });
    const stored = await store.take(initialState(plan, { uid, runToken, reign, term: 1 }));
    await options.taken();
    const stream = await openEventStream(broker, uid, resultFiles(options.out).events);
    if (stored.eventSequence === 0 && stream.written > 0) throw stateLost(options.out, stream.written);
    const logged = continueLog(stored, stream.written);
    const taken = options.takeOver ? withPause(logged, plan.pause) : logged;
    const begun = await beginWith(taken, { options, plan, blobs, lines: stream.lines });
    return await coordinate({ prepared, options, blobs, broker, store, stream, ...begun });
  } finally {
    await Promise.race([broker.close(), delay(closingMilliseconds, undefined, { ref: false })]);
  }
}

interface Begun {
  readonly taken: JobState;
  readonly firstEvent: FirstEvent;
  readonly before: Before;
}

interface Found {
  readonly options: RunOptions;
  readonly plan: JobPlan;
  readonly blobs: BlobStore;
  /** The last lines of the event log. */
  readonly lines: readonly string[];
}

async function beginWith(taken: JobState, { options, plan, blobs, lines }: Found): Promise<Begun> {
  const { runToken, resume, takeOver } = options;
  // A run that never came to its first event has nothing to resume: it begins, with the current plan.
  if (taken.eventSequence === 0 || !(resume || takeOver)) {
    const firstEvent: FirstEvent = { kind: 'started' };
    return { taken: { ...taken, plan, runToken }, firstEvent, before: { badSamples: [], lines: [] } };
  }
  if (!takeOver) {
    const firstEvent = await resumed(taken, { plan, runToken, blobs });
    return { taken, firstEvent, before: { badSamples: firstEvent.badSamples, lines: [] } };
  }
  if (isLostWithProcess(taken)) {
    const asIs = { plan: { ...taken.plan, replicas: taken.wanted }, runToken: taken.runToken, blobs };
    const firstEvent = await resumed(taken, asIs);
    return { taken, firstEvent, before: { badSamples: firstEvent.badSamples, lines } };
  }
  // A job that has succeeded has no states left.
  const { badSamples: met } = await findSnapshot(blobs, taken.phase === 'Succeeded' ? [] : taken.restorePoints);
  const badSamples = [...met, ...taken.badSamples.listed];
  return { taken, firstEvent: { kind: 'tookOver' }, before: { badSamples, lines } };
}

function stateLost(out: string, written: number): ThawError {
  const { events, broker } = resultFiles(out);
  const found = `${events} goes up to event ${written}, but the broker's files in ${broker} hold no state of the job`;
  return new ThawError('OutputConflict', `${found}; it cannot be taken up, --overwrite begins anew`);
}

async function resumed(
  taken: JobState,
  { plan, runToken, blobs }: { readonly plan: JobPlan; readonly runToken: string; readonly blobs: BlobStore },
): Promise<Extract<FirstEvent, { readonly kind: 'resumed' }>> {
  const found = await takeUp({ plan, restorePoints: taken.restorePoints }, blobs);
  // Some of these samples were met after the snapshot; they will be met again.
  const met = found.snapshot ? [...found.badSamples, ...taken.badSamples.listed] : [];
  const badSamples = createSeenSamples(met).all();
  return { kind: 'resumed', plan, runToken, isSameReign: false, ...found, badSamples };
}

/** Finds what the job can go on from. Every other blob in the store is left from before, and is removed. */
async function takeUp(
  { plan, restorePoints: before }: Pick<JobState, 'plan' | 'restorePoints'>,
  blobs: BlobStore,
): Promise<TakenUp> {
  const found = await findSnapshot(blobs, before);
  const { job, graph, oldGraph, manifest, weights, served } = plan.artifacts;
  const points = found.restorePoints.flatMap(({ digest, states }) => [digest, ...states]);
  const artifacts = [job, graph, manifest, oldGraph, served, ...weights].filter((digest) => digest !== undefined);
  await blobs.removeOthers(new Set([...artifacts, ...points]));
  return found;
}

interface Parts extends Begun {
  readonly prepared: PreparedJob;
  readonly options: RunOptions;
  readonly blobs: BlobStore;
  readonly broker: NatsConnection;
  readonly store: Awaited<ReturnType<typeof openJobKey>>;
  readonly stream: OpenEventStream;
}

async function coordinate({
  prepared,
  options,
  blobs,
  broker,
  store,
  stream,
  taken,
  firstEvent,
  before,
}: Parts): Promise<JobState> {
  const { out, natsUrls, log, cacheDirectory, stageBytes, stagesSince } = options;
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
  // This comes before any process is started, which would outlive a run that was cancelled a moment ago.
  options.started({ cancel, stop: stopOrCancel });
  // A trial that is paused to be compared has no report yet.
  const lookalikes = prepared.plan.pause
    ? null
    : searchBeside({
        ...{ ...prepared, task: prepared.job.task, cacheDirectory },
        failed: (reason) => log.warn({ reason }, 'nobody looked for samples that are alike in two sets'),
      });
  const needs = trainerNeeds(prepared);
  const ports: CoordinatorPorts = {
    clock: systemClock,
    log,
    store: { save: (state) => orFullDisk(out, () => store.save(state)) },
    stream: { append: (event) => orFullDisk(out, () => stream.append(event)), project: stream.project },
    sessions,
    natsUrl: natsUrls.trainer,
    trainerPlaces: options.trainerPlaces && placesIn(availableMemory(), needs, options.trainerPlaces),
    isReplaced: options.replaced !== undefined,
    exporter: resultExporter({ out, prepared, blobs, clock: systemClock, ...(lookalikes && { lookalikes }) }),
    withdraw: () => withdrawResult(out),
    stages: keptStages({ cacheDirectory, bytesMax: stageBytes, since: stagesSince, blobs, log, wall }),
    snapshots: snapshotStore(blobs),
    discard: (digest) => blobs.remover(digest),
    takeUp: (state) => takeUp(state, blobs),
  };
  const coordinator: Coordinator = new Coordinator(taken, ports, firstEvent, before);
  const patience = options.brokerMilliseconds ?? brokerPatienceMilliseconds;
  void watchBroker(broker, patience, (message) => coordinator.post({ kind: 'broken', code: 'BrokerLost', message }));
  if (firstEvent.kind === 'tookOver' && taken.stopping?.next === 'end') cancelLater(taken.stopping.reason);
  const jobs = createJobsService({
    status: () => ({ ...coordinator.status(), trainerNeeds: needs }),
    events: (from) => coordinator.eventLines(from),
    ended: () => coordinator.ended,
    cancel: stopOrCancel,
    scale: (replicas) => coordinator.scale(replicas),
    suspend: (reason) => coordinator.suspend(reason),
    resume: () => coordinator.resume(),
    exited: (exit) => coordinator.post({ kind: 'exited', ...exit }),
  });
  return serve(coordinator, { options, prepared, sessions, blobs, jobs }).finally(() => lookalikes?.close());
}

interface Services {
  readonly options: RunOptions;
  readonly prepared: PreparedJob;
  readonly sessions: SessionService;
  readonly blobs: BlobStore;
  readonly jobs: JobsHandlers;
}

async function serve(coordinator: Coordinator, services: Services): Promise<JobState> {
  const { options, prepared, sessions, blobs, jobs } = services;
  const { out, uid, listen, viewListen, metricsListen, pageListen, secured, token, log, ready, replaced } = options;
  const certificates = secured?.certificates ?? null;
  const registry = createRegistry({ finetunejob: prepared.job.name });
  coordinatorMetrics(registry, coordinator);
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
    features: createFeatureService(prepared.sharedBucket),
    jobs,
    healthy: () => coordinator.unhealthy === null,
  };
  const access = { job: uid, ...callMetrics(registry) };
  const opened: { close(): Promise<void> }[] = [];
  try {
    const grpc = await startGrpcServer(listen, served, { ...access, certificates, token });
    opened.push(grpc);
    if (viewListen) opened.push(await startViewServer(viewListen, served, access));
    // From here on the pod counts as ready for as long as the coordinator is healthy.
    const metrics = await startMetricsServer({
      registry,
      listen: metricsListen,
      unhealthy: () => coordinator.unhealthy,
    });
    opened.push(metrics);
    const page = pageListen
      ? await serveLivePage({
          ...{ job: coordinator, listen: pageListen, out, clock: systemClock, log },
          isOutElsewhere: replaced !== undefined,
        })
      : null;
    // The page is closed first, so that whoever watches sees the end at once.
    if (page) opened.unshift(page);
    const announcement = {
      ...{ grpcPort: grpc.port, metricsPort: metrics.port, metricsAddress: metrics.address, uid },
      pageAddress: page?.address ?? null,
    };
    const address = dialled(listen, grpc.port);
    await writeRunAddress(out, {
      ...{ address, pid: process.pid, uid },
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
      log.warn({ err: error }, 'where it listened stays in the output folder'),
    );
    for (const server of opened) await server.close();
  }
}

/** Runs the job, and tells TensorBoard and MLflow how it goes, up to its end. */
async function runTracked(coordinator: Coordinator, { options, prepared }: Services): Promise<JobState> {
  const { out, uid, log, mlflow = null, warn = () => undefined } = options;
  const told = { out, uid, log, mlflow, warn };
  const tracking = startTracking({ ...told, job: coordinator, prepared, clock: systemClock });
  try {
    return await coordinator.run();
  } finally {
    await tracking.close();
  }
}
