import assert from 'node:assert/strict';
import { test } from 'node:test';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import type { Mixing } from '@thaw/job/resolved-job.ts';
import type { SampleRef } from '../cache/level.ts';
import { type EpochBatchesOptions, epochBatches } from './epoch-batches.ts';
import { mixOf, partnersOf } from './mix.ts';

const samples = Array.from({ length: 27 }, (_, i) => i);
const shards = [0, 9, 18].map((first) => Uint32Array.from(samples.slice(first, first + 9)));
const seed = 3;

/**
 * Shards 1 and 2 in epoch 5, which begins with step 11 and is cut short after step 12. The class of a sample is its
 * number, and its two features are that number and its negative.
 */
function batchesOf(mixup: Mixing | null) {
  const loaded: number[][] = [];
  const rows = (refs: readonly SampleRef[], length: number) => {
    const features = new Float32Array(2 * length);
    features.set(refs.flatMap(({ index }) => [index, -index]));
    return { features, present: refs.map(() => true) };
  };
  const loadBlock = async (refs: readonly SampleRef[]) => {
    loaded.push(refs.map(({ index }) => index));
    return { input: new Uint8Array(refs.length), present: refs.map(() => true) };
  };
  const options = {
    directive: { epoch: 5, stageFirstStep: 5, epochFirstStep: 11, firstStep: 12, lastStep: 12 },
    context: {
      job: {
        model: { preprocessing: {} },
        task: 'imageClassification',
        train: { seed, mixup, cutmix: null },
        data: { views: 3, augment: [] },
      },
      manifest: { sets: { train: { ids: samples.map(String), labels: samples } } },
      shards,
      graph: { layers: [] },
    },
    runtime: {
      stage: { microBatch: 4 },
      stepsPerEpoch: 3,
      features: { rows },
      loadBlock,
      interruptible: (work: Promise<unknown>) => work,
      grids: { input: [{ offset: 0, height: 1, width: 1, channels: 1 }], boundary: [] },
      program: { partition: { boundaryFloats: 1 }, features: (input: Uint8Array) => Float32Array.from(input) },
    },
  };
  return { ...epochBatches(options as unknown as EpochBatchesOptions, [1, 2]), loaded };
}

/** The three samples that a shard gives to a step. */
function takenAt(step: number, shard: number): number[] {
  const order = epochOrder({ seed, epoch: 5, shard, rows: shards[shard] as Uint32Array });
  return [...order].slice(3 * (step - 11), 3 * (step - 10));
}

test('a micro-batch contains the samples scheduled for the step, augmented for the current epoch', async () => {
  const { cached, make } = batchesOf(null);
  const taken = takenAt(12, 2);
  assert.deepEqual(
    cached(12),
    [...takenAt(12, 1), ...taken].map((index) => ({ set: 'train', index, view: 5 % 3 })),
  );
  const batch = {
    features: Float32Array.of(...taken.flatMap((index) => [index, -index]), 0, 0),
    labels: [...taken, taken[0]],
    weights: Float32Array.of(1, 1, 1, 0),
    sampleIds: taken.map(String),
    epoch: 5,
  };
  assert.deepEqual(await make(12, 2), { shard: 2, batch, count: 3 });
});

test('mixup on features blends each sample with a partner that is reproducible from the seed, step and shard', async () => {
  const rules = { seed, mixup: { alpha: 5, at: 'boundary' }, cutmix: null } as const;
  for (const place of [1, 2].map((shard) => ({ step: 12, shard }))) {
    const taken = takenAt(place.step, place.shard);
    const share = Math.fround(mixOf(rules, place)?.share as number);
    const others = Array.from(partnersOf(rules, place, [true, true, true]), (row) => taken[row] as number);
    const means = taken.map((own, row) => share * own + (1 - share) * (others[row] as number));
    const { features, mixed } = (await batchesOf(rules.mixup).make(place.step, place.shard)).batch;
    assert.deepEqual(features, Float32Array.of(...means.flatMap((mean) => [mean, -mean]), 0, 0));
    assert.deepEqual(mixed, { labels: [...others, taken[0]], share });
  }
});

test('with mixup on images, a trainer prefetches the next micro-batch and no more', async () => {
  const { make, loaded } = batchesOf({ alpha: 1, at: 'pixels' });
  const places = [[11, 1], [11, 2], [12, 1], [12, 2]] as const; // biome-ignore format: a table
  const all = places.map(([step, shard]) => takenAt(step, shard));
  for (const [i, [step, shard]] of places.entries()) {
    await make(step, shard);
    assert.deepEqual(loaded, all.slice(0, i + 2));
  }
});
