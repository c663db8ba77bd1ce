// A trainer's comms thread. It runs the session, heartbeats, blobs, metrics and the collective's NATS side, so they
// continue while the compute thread is busy. This file only wires the components together.

import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { isBucketSource } from '@thaw/common/data/bucket-address.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { PackStore } from '@thaw/common/features/pack-store.ts';
import { createRegistry, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import { configureNetwork } from '@thaw/common/network/external-fetch.ts';
import { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import type { RetryWindow } from '@thaw/common/wire/client/calls.ts';
import { connectBlobs, connectFeatures, connectSamples, connectSession } from '@thaw/common/wire/client/connect.ts';
import { servedPacks } from '@thaw/common/wire/client/feature-client.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { thawProto } from '@thaw/proto/load.ts';
import { brokerFallbackText } from '@thaw/results/event-text.ts';
import { loadMemoryFiles } from '@thaw/training/collective/memory-file.ts';
import { startCollectiveServer } from '@thaw/training/collective/server.ts';
import { type DownloadSettings, type SampleDownloads, sampleDownloads } from '@thaw/training/data/sample-downloads.ts';
import { bucketClient } from '@thaw/training/link/bucket-client.ts';
import type { CommsOptions, FromComms, ToComms } from '@thaw/training/link/messages.ts';
import { PendingWork } from '@thaw/training/link/pending-work.ts';
import { presignedSamples } from '@thaw/training/link/presigned-samples.ts';
import { progressBoard } from '@thaw/training/link/progress-board.ts';
import { sampleFetcher } from '@thaw/training/link/sample-fetcher.ts';
import { bucketMetrics, gpuBusyMetric, resourceMetrics, trainerMetrics } from '../metrics.ts';
import { openGpuMonitor } from '../nvml.ts';
import { killProcess } from '../program/kill-process.ts';
import { type BlobExchange, openBlobExchange } from './blobs/blob-exchange.ts';
import { blobObserver, collectiveOptions, exchangeOptions } from './component-options.ts';
import { exitWatch } from './exit-watch.ts';
import { featureBucket } from './feature-bucket.ts';
import { type GpuClock, startGpuClock } from './gpu-clock.ts';
import { heartbeat, heartbeatMilliseconds, sourceWatch } from './heartbeat.ts';
import { coordinatorSeconds } from './reconnect-timeouts.ts';
import { commsRequests, handleRequest } from './requests.ts';
import { resourceLedger } from './resource-ledger.ts';
import { createSession } from './session.ts';
import { keepSessionOpen } from './session-stream.ts';

invariant(parentPort !== null, 'worker.ts runs in a worker thread only');
const compute: MessagePort = parentPort;
// The first message contains the options. It may not arrive until the coordinator is listening, so preload first.
thawProto();
Atomics.wait(workerData as Int32Array, 0, 0);
const options = receiveMessageOnPort(compute)?.message as CommsOptions;
configureNetwork(options.network);
const log = createLogger({ name: `${options.name}/comms`, file: options.logFile, level: options.logLevel });
const board = progressBoard(options.board);
const fence = new Int32Array(options.fence);
const registry = createRegistry({ trainer: options.name });
let gpuClock: GpuClock = () => null;
const metrics = trainerMetrics(registry, board, () => {
  const gpu = openGpuMonitor((reason) => log.warn({ reason }, 'GPU metrics are unavailable'));
  gpuClock = startGpuClock(gpu);
  return gpu;
});
const ledger = resourceLedger(board);
resourceMetrics(registry, ledger);
gpuBusyMetric(registry, () => gpuClock());
const blobs = connectBlobs(options.coordinator, options);
const bucketDeadline = new RetryDeadline((problem) =>
  problem === null ? log.info('no longer waiting for the bucket') : log.warn({ problem }, 'waiting for the bucket'),
);
bucketMetrics(registry, bucketDeadline);
const transfers = bucketClient(bucketDeadline);
const samples = connectSamples(options.coordinator, options);
const presigned = presignedSamples(samples, patience);
const fetchSample = sampleFetcher({
  presigned,
  client: samples,
  retryWindow: patience,
  bucket: transfers,
  onUnreachable: (reason) =>
    log.warn(
      { reason },
      'cannot reach the data server; downloading samples through the coordinator for the next minute',
    ),
  onFetched: metrics.sampleFetched,
});
/** Calls to the coordinator that the compute thread may be waiting for. */
const coordinatorCalls = new PendingWork();
const features = connectFeatures(options.coordinator, options);
const served = servedPacks(features, patience);
/** The job's feature store, which the welcome may replace with a bucket. */
let packs: PackStore = served;
const post = (message: FromComms, transfer: ArrayBuffer[] = []): void => compute.postMessage(message, transfer);
const exiting = exitWatch(board, killProcess);
const fail = ({ code, message }: ThawError): void => {
  log.error({ code }, message);
  exiting.start();
  post({ kind: 'fatal', code, message });
};

/** The blob exchange; it starts once the job's UID is known. */
let exchange: Promise<BlobExchange> | null = null;
let downloads: SampleDownloads | null = null;
let waitingFor = '';
let closeCollective = (): Promise<void> => Promise.resolve();

const session = createSession(
  {
    incarnation: options.incarnation,
    name: options.name,
    pid: process.pid,
    isGuest: options.isGuest,
    node: options.node,
  },
  {
    welcome(welcome) {
      registry.setDefaultLabels({ finetunejob: welcome.name, trainer: options.name });
      exchange = startBlobExchange(welcome.uid);
      if (isBucketSource(welcome.sharedFolder)) packs = featureBucket(served, transfers);
      post({ kind: 'welcome', welcome });
    },
    compilation: (choice) => post({ kind: 'compilation', choice }),
    directive(directive) {
      log.info({ term: directive.term, revision: directive.revision, work: directive.work }, 'directive');
      Atomics.store(fence, 0, directive.revision);
      if (directive.finish) exiting.start();
      post({ kind: 'directive', directive });
    },
    samplesRecovered: () => downloads?.forgetUnavailable(),
    syncPoint(syncPoint) {
      log.info({ term: syncPoint.term, number: syncPoint.number, change: syncPoint.change }, 'syncPoint');
      post({ kind: 'syncPoint', syncPoint });
    },
    chunks: (chunks) => post({ kind: 'chunks', chunks }),
    fatal: (error) => (error.code === 'TrainerHung' ? killProcess(error) : fail(error)),
  },
);
const stream = keepSessionOpen(connectSession(options.coordinator, options), session, {
  patienceSeconds,
  lost(reason) {
    log.warn({ reason }, 'lost the connection to the coordinator; reconnecting');
  },
  givenUp(seconds, reason) {
    const message = `the coordinator at ${options.coordinator} was not reachable for ${seconds} s: ${reason}`;
    fail(new ThawError('CoordinatorLost', message));
  },
  denied: (reason) => fail(new ThawError('AccessDenied', `the coordinator refused this trainer: ${reason}`)),
});

function patienceSeconds(): number {
  return coordinatorSeconds({ launched: options.launched, isWelcome: session.isWelcome() });
}

function patience(): RetryWindow {
  return { patienceSeconds: patienceSeconds() };
}

const awaitedSource = sourceWatch(board, () =>
  transfers.isBusy() ? 'the bucket' : coordinatorCalls.isBusy ? 'the coordinator' : '',
);
const heartbeats = setInterval(() => {
  exiting.beat();
  const source = awaitedSource();
  const facts = {
    waitingFor: waitingFor || source,
    bucketProblem: bucketDeadline.problem,
    revision: Atomics.load(fence, 0),
    resourceSeconds: ledger.seconds(),
    gpuBusySeconds: gpuClock(),
  };
  if (session.connected()) session.send({ heartbeat: heartbeat(board, facts) });
}, heartbeatMilliseconds);

function startBlobExchange(job: string): Promise<BlobExchange> {
  const observer = blobObserver(metrics, log);
  const opening = openBlobExchange({ ...exchangeOptions(options, job), coordinator: blobs, patienceSeconds, observer });
  opening.catch((thrown: unknown) => fail(toThawError(thrown)));
  return opening;
}

function startCollectives(ports: readonly MessagePort[], welcome: Welcome__Output): void {
  if (!loadMemoryFiles()) {
    log.warn('shared memory (memfd) is unavailable; gradients go through the broker even within this machine');
  }
  startCollectiveServer(ports, {
    ...collectiveOptions(options, welcome),
    onWaiting: (who: string) => {
      waitingFor = who;
    },
    onSent: (route, bytes) => metrics.sent(options.node, route, bytes),
    onFallback(peer, reason) {
      log.warn({ peer, reason }, brokerFallbackText);
    },
    onRefused: (reason: string, count: number) => metrics.framesRefused(reason, count),
  }).then(
    (host) => {
      closeCollective = () => host.close();
    },
    (thrown: unknown) => fail(toThawError(thrown, 'BrokerLost')),
  );
}

async function openDownloads(settings: DownloadSettings): Promise<void> {
  const fetch: typeof fetchSample = (sample) => coordinatorCalls.during(fetchSample(sample));
  downloads = await sampleDownloads(settings, fetch, log, ledger.setDownloading);
}

const requests = commsRequests({
  session,
  blobs,
  exchange: () => exchange,
  openDownloads,
  packs: () => packs,
  patience,
  metrics,
});

async function close(): Promise<void> {
  clearInterval(heartbeats);
  await closeCollective();
  await (await exchange?.catch(() => null))?.close();
  await stream.close();
  blobs.close();
  samples.close();
  features.close();
  await downloads?.close();
  post({ kind: 'closed' });
}

compute.on('message', (message: ToComms) => {
  switch (message.kind) {
    case 'send':
      session.send(message.message);
      return;
    case 'startCollectives':
      startCollectives(message.ports, message.welcome);
      return;
    case 'request':
      // The coordinator may itself be waiting for a bucket or a disk.
      if (message.name.endsWith('Features')) void coordinatorCalls.during(handleRequest(requests, message, post));
      else void handleRequest(requests, message, post);
      return;
    case 'presign':
      void presigned.presign(message.request);
      return;
    case 'download':
      invariant(downloads !== null, 'downloads are opened before samples are requested');
      downloads.request(message.request);
      return;
    case 'retryBucketFor':
      bucketDeadline.retrySeconds = message.seconds;
      return;
    case 'observe':
      metrics.observe(message.observation);
      return;
    case 'close':
      void close();
      return;
  }
});

startMetricsServer({ registry, listen: options.metricsListen, unready: () => session.unready() }).then(
  ({ port, address }) => post({ kind: 'started', metricsPort: port, metricsAddress: address }),
  (thrown: unknown) => fail(toThawError(thrown)),
);
