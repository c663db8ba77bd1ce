import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newBoardBuffer, progressBoard } from '@thaw/training/link/progress-board.ts';
import { Registry } from 'prom-client';
import { trainerMetrics } from './metrics.ts';

/** Reads one value as Prometheus would; undefined where it is not served. */
async function valueIn(registry: Registry, name: string): Promise<number | undefined> {
  const line = (await registry.metrics()).split('\n').find((one) => one.startsWith(`${name} `));
  return line === undefined ? undefined : Number(line.split(' ').at(-1));
}

test('each kind of trainer event, such as a step or a checkpoint, updates its Prometheus metrics', async () => {
  const registry = new Registry();
  const board = progressBoard(newBoardBuffer());
  const metrics = trainerMetrics(registry, board);
  const seconds = { data: 1, features: 2, compute: 3, exchange: 4, apply: 5 };
  metrics.observe({ kind: 'round', steps: 2, stepsNonFinite: 1, samples: 32, reducedBytes: 200, seconds });
  metrics.observe({ kind: 'checkpoint', pauseSeconds: 0.5, bytes: 7 } as never);
  metrics.observe({ kind: 'engine', tensors: 11, bytes: 12 });
  metrics.observe({ kind: 'badSample', set: 'test' });
  metrics.observe({
    kind: 'features',
    computed: [['pixels', 3]],
    hits: { memory: 4, disk: 5 },
    misses: 6,
    decoded: 8,
    corrupt: 9,
    bytes: { memory: 10, written: 13 },
  } as never);
  metrics.framesRefused('corrupt', 14);
  metrics.sent('a', 'direct', 99);
  metrics.fetched(15);
  metrics.received(17, 'trainer');
  metrics.served(18);
  metrics.sampleFetched(19);
  metrics.peerDropped('trainer-2', 'lost');
  const expected: Readonly<Record<string, number>> = {
    samples_total: 32,
    nonfinite_steps_total: 1,
    reduced_bytes_total: 200,
    'step_seconds_sum{part="exchange"}': 8,
    snapshots_total: 1,
    snapshot_pause_seconds_total: 0.5,
    snapshot_bytes: 7,
    engine_tensors: 11,
    engine_bytes: 12,
    'bad_samples_total{set="test"}': 1,
    'features_computed_total{from="pixels"}': 3,
    'feature_cache_hits_total{level="disk"}': 5,
    feature_cache_misses_total: 6,
    images_decoded_total: 8,
    feature_cache_corrupt_total: 9,
    feature_cache_bytes: 10,
    feature_cache_written_bytes: 13,
    'frames_refused_total{reason="corrupt"}': 14,
    'network_bytes_total{node="a",route="direct"}': 99,
    fetch_seconds_total: 15,
    'fetched_bytes_total{from="trainer"}': 17,
    blob_served_bytes_total: 18,
    samples_fetched_total: 1,
    sample_fetched_bytes_total: 19,
    'blob_peers_dropped_total{peer="trainer-2",reason="lost"}': 1,
  };
  for (const [name, value] of Object.entries(expected)) {
    assert.equal(await valueIn(registry, `thaw_trainer_${name}`), value, name);
  }
});

test('step metrics appear after the first step', async () => {
  const registry = new Registry();
  const board = progressBoard(newBoardBuffer());
  trainerMetrics(registry, board);
  board.set({ loss: 0.5, learningRate: 0.25, generation: 3, epoch: 4 });
  assert.equal(await valueIn(registry, 'thaw_trainer_loss'), undefined);
  board.set({ stepSeconds: 2, gradientNorm: 6, samplesPerSecond: 7, accuracy: 0.75, stage: 1, step: 9 });
  board.enter('exchange');
  const names = ['loss', 'learning_rate', 'generation', 'epoch', 'gradient_norm', 'samples_per_second', 'accuracy'];
  const found = await Promise.all(
    [...names, 'stage', 'step', 'phase'].map((name) => valueIn(registry, `thaw_trainer_${name}`)),
  );
  assert.deepEqual(found, [0.5, 0.25, 3, 4, 6, 7, 0.75, 1, 9, 4]);
});

test('feature extraction time and sample counts are exported as counters that never decrease', async () => {
  const registry = new Registry();
  const board = progressBoard(newBoardBuffer());
  let featureSeconds = 5;
  trainerMetrics(registry, { ...board, seconds: (phase) => (phase === 'features' ? featureSeconds : 1) });
  board.set({ ticks: 2, prepared: 64, featureWaitSeconds: 1.5 });
  const expected = {
    ticks: 2,
    samples_prepared_total: 64,
    sample_wait_seconds_total: 1.5,
    'features_computed_total{from="pixels"}': 0,
    'phase_seconds_total{phase="features"}': 5,
    'phase_seconds_total{phase="idle"}': 1,
  };
  for (const [name, value] of Object.entries(expected)) {
    assert.equal(await valueIn(registry, `thaw_trainer_${name}`), value, name);
    featureSeconds = 4;
  }
});

test("the trainer's Prometheus gauges show the latest value, while its counters accumulate", async () => {
  const registry = new Registry();
  const { observe } = trainerMetrics(registry, progressBoard(newBoardBuffer()));
  for (const n of [5, 3]) {
    observe({ kind: 'checkpoint', pauseSeconds: n, bytes: n });
    observe({ kind: 'engine', tensors: n, bytes: n });
    const counts = { hits: { memory: n, disk: 0, shared: 0, pixels: 0 }, misses: n, decoded: n, corrupt: n };
    observe({ kind: 'features', computed: [], ...counts, bytes: { memory: n, written: n } });
  }
  const sizes = [
    'snapshot_bytes',
    'engine_tensors',
    'engine_bytes',
    'feature_cache_bytes',
    'feature_cache_written_bytes',
  ];
  const sums = ['snapshot_pause_seconds_total', 'feature_cache_hits_total{level="memory"}', 'images_decoded_total'];
  for (const name of [...sizes, ...sums]) {
    assert.equal(await valueIn(registry, `thaw_trainer_${name}`), sizes.includes(name) ? 3 : 8, name);
  }
});
