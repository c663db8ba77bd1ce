// The comms thread of a trainer: session, heartbeats, blobs, metrics and the collective's NATS side live here, so that
// they go on while the compute thread computes. Everything is wired in this file and decided elsewhere.

import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from 'node:worker_threads';
import { hostOf } from '@thaw/common/environment/address.ts';
import { invariant, ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { createRegistry, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import { heedNetwork } from '@thaw/common/network/outside-fetch.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { weightFindings } from '@thaw/common/tensors/weight-findings.ts';
import { digestInSlices, fetchBlob, keepBlob, type Patience } from '@thaw/common/wire/client/blob-client.ts';
import {
  connectBlobs,
  connectFeatures,
  connectSamples,
  connectSession,
  thawProto,
} from '@thaw/common/wire/client/connect.ts';
import type { FetchedSample, WantedSamples } from '@thaw/common/wire/client/sample-client.ts';
import { reachedAt } from '@thaw/common/wire/client/server-address.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import { startCollectiveHost } from '../collective/host.ts';
import { loadMemoryFiles } from '../collective/memory-file.ts';
import { trainerMetrics } from '../metrics.ts';
import { blobCache } from './blobs/blob-cache.ts';
import { type BlobExchange, openBlobExchange } from './blobs/blob-exchange.ts';
import { featureBucket } from './feature-bucket.ts';
import { buffersAmong, type CommsOptions, type CommsRequests, type FromComms, type ToComms } from './messages.ts';
import { progressBoard } from './progress-board.ts';
import { sampleFetcher } from './sample-fetcher.ts';
import { createSession } from './session.ts';
import { keepSessionOpen } from './session-stream.ts';

const heartbeatMilliseconds = 1000;
/**
 * How long a trainer that was let in waits without a coordinator before it gives up, unless a launcher watches over
 * both.
 */
const memberPatienceSeconds = 600;
const strangerPatienceSeconds = 10;
/** How long a lost broker is tried again: longer than the coordinator waits for it, so that the coordinator decides. */
const brokerPatienceMilliseconds = 60_000;
/**
 * How long a broker is tried again that is restarted when it ends: its pod may have to wait for its volume. A trainer
 * that cannot reach a running broker reports that.
 */
const launchedBrokerPatienceMilliseconds = 600_000;

invariant(parentPort !== null, 'worker.ts runs in a worker thread only');
const compute: MessagePort = parentPort;
// The options are the first message. They may come only when the coordinator listens, so all is loaded before.
thawProto();
Atomics.wait(workerData as Int32Array, 0, 0);
const options = receiveMessageOnPort(compute)?.message as CommsOptions;
heedNetwork(options.network);
const log = createLogger({ name: `${options.name}/comms`, file: options.logFile, level: options.logLevel });
const board = progressBoard(options.board);
const fence = new Int32Array(options.fence);
const registry = createRegistry({ trainer: options.name });
const metrics = trainerMetrics(registry, board);
const blobs = connectBlobs(options.coordinator, options);
const samples = connectSamples(options.coordinator, options);
const readSamples = sampleFetcher(samples, {
  unreachable: (host, reason) =>
    log.warn(
      { host, reason },
      'samples come through the coordinator for a minute, because their own server cannot be reached',
    ),
});
const features = connectFeatures(options.coordinator, options);
const bucket = featureBucket(features, patience);
const tell = (message: FromComms, transfer: ArrayBuffer[] = []): void => compute.postMessage(message, transfer);
const fail = ({ code, message }: ThawError): void => {
  log.error({ code }, message);
  tell({ kind: 'fatal', code, message });
};

/** The blob exchange, which begins once it is known which job's trainers it serves. */
let exchange: Promise<BlobExchange> | null = null;
let waitingFor = '';
let closeCollective = (): Promise<void> => Promise.resolve();

const session = createSession(
  { incarnation: options.incarnation, name: options.name, pid: process.pid, isGuest: options.isGuest },
  {
    welcome(welcome) {
      registry.setDefaultLabels({ finetunejob: welcome.name, trainer: options.name });
      exchange = startBlobExchange(welcome.uid);
      tell({ kind: 'welcome', welcome });
    },
    directive(directive) {
      log.info({ term: directive.term, revision: directive.revision, work: directive.work }, 'directive');
      Atomics.store(fence, 0, directive.revision);
      tell({ kind: 'directive', directive });
    },
    plan(plan) {
      log.info({ term: plan.term, number: plan.number, change: plan.change }, 'plan');
      tell({ kind: 'plan', plan });
    },
    fatal: fail,
  },
);
const stream = keepSessionOpen(connectSession(options.coordinator, options), session, {
  patienceSeconds,
  lost(reason) {
    log.warn({ reason }, 'the session to the coordinator broke; trying again');
  },
  givenUp(seconds, reason) {
    const message = `the coordinator at ${options.coordinator} was not reachable for ${seconds} s: ${reason}`;
    fail(new ThawError('CoordinatorLost', message));
  },
  denied: (reason) => fail(new ThawError('AccessDenied', `the coordinator refused this trainer: ${reason}`)),
});

/**
 * How long a coordinator is waited for. One that is restarted goes on with the trainers that wait for it, holding the
 * state.
 */
function patienceSeconds(): number {
  if (options.launched) return Number.POSITIVE_INFINITY;
  return session.isWelcome() ? memberPatienceSeconds : strangerPatienceSeconds;
}

function patience(): Patience {
  return { patienceSeconds: patienceSeconds() };
}

const heartbeats = setInterval(() => {
  if (session.connected()) session.send({ heartbeat: heartbeat() });
}, heartbeatMilliseconds);

function heartbeat() {
  const accuracy = board.get('accuracy');
  return {
    generation: board.get('generation'),
    step: board.get('step'),
    phase: board.phase(),
    ticks: board.get('ticks'),
    waitingFor,
    metrics: { loss: board.get('loss'), ...(!Number.isNaN(accuracy) && { accuracy }) },
    learningRate: board.get('learningRate'),
    gradientNorm: board.get('gradientNorm'),
    samplesPerSecond: board.get('samplesPerSecond'),
    stepSeconds: board.get('stepSeconds'),
    done: board.get('done'),
    total: board.get('total'),
    phaseSeconds: board.phaseSeconds(),
    waitedSeconds: board.get('waitedSeconds'),
    ownSeconds: board.get('ownSeconds'),
    exchangeSeconds: board.get('exchangeSeconds'),
    gradientBytes: board.get('gradientBytes'),
  };
}

function startBlobExchange(job: string): Promise<BlobExchange> {
  const { incarnation, name, listen, certificates, token } = options;
  const opening = openBlobExchange({
    ...{ coordinator: blobs, incarnation, name, listen },
    access: { job, certificates, token },
    patienceSeconds,
    cache: blobCache(`${options.cacheDirectory}/blobs`, weightFindings(options)),
    observer: {
      received: (bytes, from) => metrics.received(bytes, from === null ? 'coordinator' : 'trainer'),
      served: metrics.served,
      dropped(peer, reason, message) {
        log.warn(
          { peer: peer.name, address: peer.address, reason, message },
          'no more of a blob is asked of a trainer',
        );
        metrics.peerDropped(peer.name, reason);
      },
      unreachable: (reason) =>
        log.warn({ reason }, 'states are sent to the coordinator, which cannot fetch them (THAW_TRAINER_LISTEN)'),
    },
  });
  opening.catch((thrown: unknown) => fail(toThawError(thrown)));
  return opening;
}

async function fetchFile(digest: string): Promise<string> {
  invariant(exchange !== null, 'a blob is fetched once this trainer was let in');
  const start = performance.now();
  const file = await (await exchange).fetch(digest);
  metrics.fetched((performance.now() - start) / 1000);
  return file;
}

async function store(bytes: Uint8Array) {
  invariant(exchange !== null, 'a state is stored once this trainer was let in');
  return (await exchange).store(bytes);
}

async function fetch(digest: string): Promise<Uint8Array<ArrayBuffer>> {
  const start = performance.now();
  const bytes = await fetchBlob(blobs, digest, patience());
  metrics.received(bytes.length, 'coordinator');
  metrics.fetched((performance.now() - start) / 1000);
  return bytes;
}

async function fetchSamples(wanted: WantedSamples): Promise<readonly FetchedSample[]> {
  const found = await readSamples(wanted, patience());
  for (const sample of found) if (sample instanceof Uint8Array) metrics.sampleFetched(sample.length);
  return found;
}

function startCollectives(ports: readonly MessagePort[], welcome: Welcome__Output): void {
  if (!loadMemoryFiles()) {
    log.warn('no memory files on this system: to trainers of this machine too, gradients go through the broker');
  }
  startCollectiveHost(ports, {
    natsUrl: reachedAt(welcome.natsUrl, hostOf(options.coordinator)),
    certificates: options.certificates,
    reconnectMilliseconds: options.launched ? launchedBrokerPatienceMilliseconds : brokerPatienceMilliseconds,
    uid: welcome.uid,
    runToken: welcome.runToken,
    incarnation: options.incarnation,
    name: options.name,
    onWaiting: (who: string) => {
      waitingFor = who;
    },
    onRefused: (reason: string, count: number) => metrics.framesRefused(reason, count),
  }).then(
    (host) => {
      closeCollective = () => host.close();
    },
    (thrown: unknown) => fail(toThawError(thrown, 'BrokerLost')),
  );
}

const requests: CommsRequests = {
  async askToLeave(reason) {
    session.send({ leaving: { reason } });
    return session.takesPart();
  },
  fetch,
  fetchFile,
  fetchSamples,
  store,
  keep: (digest) => keepBlob(blobs, digest, patience()),
  digest: digestInSlices,
  listFeatures: bucket.list,
  readFeatures: bucket.read,
  writeFeatures: bucket.write,
};

/** Answers a request with its result, or with why there is none. */
function answer(id: number, work: Promise<unknown>): void {
  work.then(
    (value) => tell({ kind: 'answered', id, value }, buffersAmong([value])),
    (thrown: unknown) => {
      const { code, message } = toThawError(thrown);
      tell({ kind: 'refused', id, code, message });
    },
  );
}

async function close(): Promise<void> {
  clearInterval(heartbeats);
  await closeCollective();
  await (await exchange?.catch(() => null))?.close();
  await stream.close();
  blobs.close();
  samples.close();
  features.close();
  tell({ kind: 'closed' });
}

compute.on('message', (message: ToComms) => {
  switch (message.kind) {
    case 'send':
      session.send(message.message);
      return;
    case 'startCollectives':
      startCollectives(message.ports, message.welcome);
      return;
    case 'request': {
      const work = requests[message.name] as (...given: readonly unknown[]) => Promise<unknown>;
      answer(message.id, work(...message.given));
      return;
    }
    case 'observe':
      metrics.observe(message.observation);
      return;
    case 'close':
      void close();
      return;
  }
});

startMetricsServer({ registry, listen: options.metricsListen, unready: () => session.unready() }).then(
  ({ port, address }) => tell({ kind: 'started', metricsPort: port, metricsAddress: address }),
  (thrown: unknown) => fail(toThawError(thrown)),
);
