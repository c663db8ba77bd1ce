// Every metric that a trainer serves.

import { callbackCounters, callbackGauges, labeledCallbackCounter } from '@thaw/common/metrics/callback-metrics.ts';
import type { RetryDeadline } from '@thaw/common/network/retry-deadline.ts';
import { resources } from '@thaw/results/outlook.ts';
import type { Observation } from '@thaw/training/link/messages.ts';
import { type BoardField, type ProgressBoard, phases } from '@thaw/training/link/progress-board.ts';
import { Counter, Gauge, Histogram, type Registry } from 'prom-client';
import type { GpuClock } from './comms/gpu-clock.ts';
import type { ResourceLedger } from './comms/resource-ledger.ts';
import type { GpuMonitor } from './nvml.ts';

export interface TrainerMetrics {
  observe(observation: Observation): void;
  /** Counts frames that the collective refused, by reason. */
  framesRefused(reason: string, count: number): void;
  /** Counts bytes of the collective that left for another node or for the job's broker. */
  sent(node: string, route: 'direct' | 'broker', bytes: number): void;
  /** Measures one blob that was read from the cache or fetched. */
  fetched(seconds: number): void;
  /** Counts downloaded blob bytes. */
  received(bytes: number, from: 'coordinator' | 'trainer'): void;
  /** Counts blob bytes sent to other trainers. */
  served(bytes: number): void;
  /** Counts a sample that came from another machine. */
  sampleFetched(bytes: number): void;
  peerDropped(peer: string, reason: string): void;
}

const stepBuckets = [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30];

/** `openGpu` is called only once the engine runs on a GPU, so CPU jobs load no NVIDIA library. */
export function trainerMetrics(
  registry: Registry,
  board: ProgressBoard,
  openGpu: () => GpuMonitor | null = () => null,
): TrainerMetrics {
  boardMetrics(registry, board);
  let gpu: GpuMonitor | null = null;
  gpuMetrics(registry, async () => gpu?.() ?? null);
  const registers = [registry];
  const steps = stepMetrics(registers);
  const features = featureMetrics(registers);
  // The counter starts at 0, so that its first increase is seen.
  features.computed.inc({ from: 'pixels' }, 0);
  const engine = engineMetrics(registers);
  const exchange = exchangeMetrics(registers);
  const blobs = blobMetrics(registers);
  const samples = sampleMetrics(registers);
  const checkpoints = checkpointMetrics(registers);
  return {
    observe(observation) {
      switch (observation.kind) {
        case 'round':
          for (const [part, seconds] of Object.entries(observation.seconds)) {
            for (let step = 0; step < observation.steps; step++) steps.seconds.observe({ part }, seconds);
          }
          steps.samples.inc(observation.samples);
          steps.reduced.inc(observation.reducedBytes);
          steps.nonFinite.inc(observation.stepsNonFinite);
          return;
        case 'features':
          for (const [from, samples] of observation.computed) features.computed.inc({ from }, samples);
          for (const [level, rows] of Object.entries(observation.hits)) features.hits.inc({ level }, rows);
          features.misses.inc(observation.misses);
          features.decoded.inc(observation.decoded);
          features.corrupt.inc(observation.corrupt);
          features.cacheBytes.set(observation.bytes.memory);
          features.writtenBytes.set(observation.bytes.written);
          return;
        case 'badSample':
          features.bad.inc({ set: observation.set });
          return;
        case 'checkpoint':
          checkpoints.seconds.inc(observation.pauseSeconds);
          checkpoints.taken.inc();
          checkpoints.bytes.set(observation.bytes);
          return;
        case 'gpuOpened':
          gpu = openGpu();
          return;
        case 'engine':
          engine.tensors.set(observation.tensors);
          engine.bytes.set(observation.bytes);
          return;
      }
    },
    framesRefused: (reason, count) => exchange.refused.inc({ reason }, count),
    sent: (node, route, bytes) => exchange.network.inc({ node, route }, bytes),
    fetched: (seconds) => blobs.seconds.inc(seconds),
    received: (bytes, from) => blobs.fetched.inc({ from }, bytes),
    served: (bytes) => blobs.served.inc(bytes),
    sampleFetched(bytes) {
      samples.fetched.inc();
      samples.bytes.inc(bytes);
    },
    peerDropped: (peer, reason) => blobs.dropped.inc({ peer, reason }),
  };
}

function stepMetrics(registers: Registry[]) {
  return {
    seconds: new Histogram({
      name: 'thaw_trainer_step_seconds',
      help: 'Step duration in seconds, by part: data, features, compute, exchange, apply.',
      labelNames: ['part'],
      buckets: stepBuckets,
      registers,
    }),
    samples: new Counter({
      name: 'thaw_trainer_samples_total',
      help: 'Samples whose gradient this trainer computed.',
      registers,
    }),
    nonFinite: new Counter({
      name: 'thaw_trainer_nonfinite_steps_total',
      help: 'Steps with NaN or infinity in the loss or gradient.',
      registers,
    }),
    reduced: new Counter({
      name: 'thaw_trainer_reduced_bytes_total',
      help: 'Gradient bytes sent and received.',
      registers,
    }),
  };
}

function featureMetrics(registers: Registry[]) {
  return {
    computed: new Counter({
      name: 'thaw_trainer_features_computed_total',
      help: 'Samples that ran through frozen layers, by starting point: pixels, or a cached boundary.',
      labelNames: ['from'],
      registers,
    }),
    hits: new Counter({
      name: 'thaw_trainer_feature_cache_hits_total',
      help: 'Feature cache hits by level: memory, disk or shared (another machine) for features, pixels for decoded samples.',
      labelNames: ['level'],
      registers,
    }),
    misses: new Counter({
      name: 'thaw_trainer_feature_cache_misses_total',
      help: 'Feature cache misses: samples computed for a single use because the cache was full.',
      registers,
    }),
    cacheBytes: new Gauge({
      name: 'thaw_trainer_feature_cache_bytes',
      help: 'Bytes that the feature cache holds in memory.',
      registers,
    }),
    writtenBytes: new Gauge({
      name: 'thaw_trainer_feature_cache_written_bytes',
      help: 'Bytes that this process wrote to the feature cache on disk.',
      registers,
    }),
    decoded: new Counter({ name: 'thaw_trainer_images_decoded_total', help: 'Samples decoded.', registers }),
    corrupt: new Counter({
      name: 'thaw_trainer_feature_cache_corrupt_total',
      help: 'Corrupt or incomplete feature cache entries found on disk; they are recomputed.',
      registers,
    }),
    bad: new Counter({
      name: 'thaw_trainer_bad_samples_total',
      help: 'Unreadable samples that this trainer encountered, by split.',
      labelNames: ['set'],
      registers,
    }),
  };
}

function checkpointMetrics(registers: Registry[]) {
  return {
    taken: new Counter({
      name: 'thaw_trainer_snapshots_total',
      help: 'Checkpoints taken of the training state.',
      registers,
    }),
    seconds: new Counter({
      name: 'thaw_trainer_snapshot_pause_seconds_total',
      help: 'Seconds that training paused for checkpoints.',
      registers,
    }),
    bytes: new Gauge({
      name: 'thaw_trainer_snapshot_bytes',
      help: 'Size of the latest checkpoint in bytes.',
      registers,
    }),
  };
}

function exchangeMetrics(registers: Registry[]) {
  return {
    network: new Counter({
      name: 'thaw_trainer_network_bytes_total',
      help: "All-reduce bytes sent from this trainer's node, by route: direct to other nodes, or through the job's broker.",
      labelNames: ['node', 'route'],
      registers,
    }),
    refused: new Counter({
      name: 'thaw_trainer_frames_refused_total',
      help: 'All-reduce frames dropped, by reason.',
      labelNames: ['reason'],
      registers,
    }),
  };
}

function blobMetrics(registers: Registry[]) {
  return {
    fetched: new Counter({
      name: 'thaw_trainer_fetched_bytes_total',
      help: 'Blob bytes downloaded, by source: coordinator, trainer.',
      labelNames: ['from'],
      registers,
    }),
    seconds: new Counter({
      name: 'thaw_trainer_fetch_seconds_total',
      help: 'Seconds spent waiting for blobs, including downloads by other trainers on this host.',
      registers,
    }),
    served: new Counter({
      name: 'thaw_trainer_blob_served_bytes_total',
      help: 'Blob bytes sent to other trainers.',
      registers,
    }),
    dropped: new Counter({
      name: 'thaw_trainer_blob_peers_dropped_total',
      help: 'Peers dropped during a blob download, by name and reason: lost (disconnected) or damaged (corrupt data).',
      labelNames: ['peer', 'reason'],
      registers,
    }),
  };
}

function sampleMetrics(registers: Registry[]) {
  return {
    fetched: new Counter({
      name: 'thaw_trainer_samples_fetched_total',
      help: 'Samples downloaded from the coordinator, a bucket or a web server because the data is not local.',
      registers,
    }),
    bytes: new Counter({
      name: 'thaw_trainer_sample_fetched_bytes_total',
      help: 'Bytes of downloaded samples.',
      registers,
    }),
  };
}

export function bucketMetrics(registry: Registry, deadline: Pick<RetryDeadline, 'retries' | 'waitSeconds'>): void {
  const counter = callbackCounters(registry);
  counter(
    'thaw_trainer_bucket_retries_total',
    'Requests for samples or features that were retried after a transient error.',
    () => deadline.retries,
  );
  counter(
    'thaw_trainer_bucket_wait_seconds_total',
    'Seconds spent waiting for a bucket that kept failing.',
    () => deadline.waitSeconds,
  );
}

export function resourceMetrics(registry: Registry, ledger: Pick<ResourceLedger, 'seconds'>): void {
  labeledCallbackCounter(registry, {
    name: 'thaw_trainer_resource_seconds_total',
    help: `Seconds spent computing or waiting, summing to the uptime, by resource: ${resources.join(', ')}.`,
    labelNames: ['resource'],
    read: () => Object.entries(ledger.seconds()).map(([resource, seconds]) => [{ resource }, seconds]),
  });
}

export function gpuBusyMetric(registry: Registry, clock: GpuClock): void {
  callbackCounters(registry)(
    'thaw_trainer_gpu_busy_seconds_total',
    "Seconds in which a kernel ran on this trainer's GPU, by NVML's samples; absent on a CPU and under MIG.",
    clock,
  );
}

function engineMetrics(registers: Registry[]) {
  return {
    tensors: new Gauge({ name: 'thaw_trainer_engine_tensors', help: 'Tensors alive in the engine.', registers }),
    bytes: new Gauge({
      name: 'thaw_trainer_engine_bytes',
      help: 'Bytes of the tensors alive in the engine.',
      registers,
    }),
  };
}

/** Gauges that query the GPU when metrics are scraped. They are absent if there is no value. */
function gpuMetrics(registry: Registry, gpu: GpuMonitor): void {
  const gauge = callbackGauges(registry);
  gauge(
    'thaw_trainer_gpu_memory_used_bytes',
    "Memory in use on this trainer's GPU, by all processes and the driver.",
    async () => (await gpu())?.memory?.usedBytes ?? null,
  );
  gauge(
    'thaw_trainer_gpu_memory_total_bytes',
    "Total memory of this trainer's GPU.",
    async () => (await gpu())?.memory?.totalBytes ?? null,
  );
  gauge(
    'thaw_trainer_gpu_utilization_ratio',
    "Fraction of NVML's last sample period in which a kernel ran on this trainer's GPU, 0..1; absent under MIG.",
    async () => (await gpu())?.utilization ?? null,
  );
}

/** Gauges that are read off the progress board when metrics are scraped. */
function boardMetrics(registry: Registry, board: ProgressBoard): void {
  const gauge = callbackGauges(registry);
  /** A gauge for a per-step metric; it is absent before the first step. */
  const stepMetric = (name: string, help: string, field: BoardField) =>
    gauge(name, help, () => (board.get('stepSeconds') > 0 ? board.get(field) : null));
  gauge('thaw_trainer_generation', 'Generation number of the current trainer group.', () => board.get('generation'));
  gauge('thaw_trainer_stage', 'Index of the stage, from 0.', () => board.get('stage'));
  gauge('thaw_trainer_epoch', 'Job-global epoch, from 0.', () => board.get('epoch'));
  gauge('thaw_trainer_step', 'Last applied step; with local steps, also the progress within a round.', () =>
    board.get('step'),
  );
  gauge('thaw_trainer_phase', `Current phase: ${phases.map((name, i) => `${i} ${name}`).join(', ')}.`, () =>
    phases.indexOf(board.phase()),
  );
  gauge('thaw_trainer_ticks', 'Micro-batches, blocks and chunks done; stops rising if the trainer hangs.', () =>
    board.get('ticks'),
  );
  stepMetric('thaw_trainer_loss', 'Training loss of the last step, penalty included.', 'loss');
  stepMetric('thaw_trainer_accuracy', 'Training accuracy of the last step, 0..1.', 'accuracy');
  stepMetric('thaw_trainer_learning_rate', 'Learning rate of the last step.', 'learningRate');
  stepMetric('thaw_trainer_gradient_norm', 'Global norm of the last gradient, before clipping.', 'gradientNorm');
  stepMetric(
    'thaw_trainer_samples_per_second',
    'Samples per second over all trainers in the last step.',
    'samplesPerSecond',
  );
  const counter = callbackCounters(registry);
  counter(
    'thaw_trainer_gpu_flops_total',
    "FLOPs of the GPU's matmuls and convolutions; absent on a CPU.",
    () => board.get('flops') || null,
  );
  counter(
    'thaw_trainer_samples_prepared_total',
    'Samples whose features were prepared ahead of training: computed by the frozen layers or found in the cache.',
    () => board.get('prepared'),
  );
  counter(
    'thaw_trainer_sample_wait_seconds_total',
    'Seconds of the features phase that the engine spent waiting for data loading.',
    () => board.get('featureWaitSeconds'),
  );
  // Another thread writes the board concurrently, so a phase's total may briefly appear to decrease.
  const maxSecondsByPhase = new Map<string, number>();
  labeledCallbackCounter(registry, {
    name: 'thaw_trainer_phase_seconds_total',
    help: 'Seconds in each phase, summing to the uptime. The exchange phase includes waiting for slower trainers.',
    labelNames: ['phase'],
    read: () =>
      phases.map((phase) => {
        maxSecondsByPhase.set(phase, Math.max(maxSecondsByPhase.get(phase) ?? 0, board.seconds(phase)));
        return [{ phase }, maxSecondsByPhase.get(phase) ?? 0] as const;
      }),
  });
}
