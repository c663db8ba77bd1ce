import assert from 'node:assert/strict';
import { test } from 'node:test';
import { blockSize } from '@thaw/common/model/block-size.ts';
import { stepsPerEpoch } from '@thaw/common/schedule/steps.ts';
import { refKey, type SampleRef } from '../../cache/level.ts';
import { probeSamples } from '../probe/probe.ts';
import { type FillWork, fillFeatures } from './epoch-data.ts';
import { assignedRefs } from './first-pass.ts';

const validation = 70;
const shards = [100, 90].map((length, i) => Uint32Array.from({ length }, (_, row) => 100 * i + row));
const perEpoch = stepsPerEpoch([100], 16);

interface Given {
  readonly lastStep?: number;
  readonly data?: object;
  /** Samples in a file. */
  readonly timeRanges?: number;
  readonly sampleBytes?: number;
  readonly runtime?: object;
}

/** A member's work in a stage over two shards, whose samples have two views by default. */
function workOf(rank: number, members: number, given: Given): FillWork {
  const { lastStep = perEpoch, data = { views: 2, augment: [] }, timeRanges = 1, sampleBytes } = given;
  const columns = (set: string, length: number) => ({
    ids: Array.from({ length }, (_, i) => String(i)),
    paths: Array.from({ length }, (_, i) => `${set}/${Math.floor(i / timeRanges)}.mp4`),
    byteLengths: sampleBytes ? Array<number>(length).fill(sampleBytes) : [],
  });
  const work = {
    context: {
      graph: { layers: [] },
      job: { task: 'imageClassification', trainers: { gpus: 0 }, train: { seed: 3, mixup: null, cutmix: null }, data },
      manifest: {
        sets: {
          train: columns('train', 190),
          validation: columns('validation', validation),
          test: columns('test', 100),
        },
      },
      shards,
    },
    runtime: {
      stage: { microBatch: 16 },
      stepsPerEpoch: perEpoch,
      stageSteps: 3 * perEpoch,
      grids: { input: [] },
      ...given.runtime,
    },
    directive: { epoch: 0, firstStep: 1, epochFirstStep: 1, stageFirstStep: 1, lastStep },
    generation: {
      shardOwners: [0, members - 1],
      members: Array.from({ length: members }, (_, i) => ({ incarnation: `member ${i}` })),
    },
    rank,
  };
  return work as unknown as FillWork;
}

/** The samples that the first pass assigns to the member. */
function dealt(rank: number, members: number, given: Given = {}): string[] {
  return assignedRefs(workOf(rank, members, given)).map(refKey);
}

test('each sample is assigned to one member, with all its views', () => {
  const alone = dealt(0, 1);
  assert.equal(new Set(alone).size, alone.length);
  assert.equal(alone.length, 2 * 190 + validation);
  for (const members of [2, 3, 7]) {
    const all = Array.from({ length: members }, (_, rank) => dealt(rank, members));
    assert.deepEqual(all.flat().sort(), [...alone].sort());
    const sizes = all.map(({ length }) => length);
    assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 2 * members, sizes.join());
  }
});

test('a flipped sample is assigned twice, however many views there are', () => {
  const data = { views: 8, augment: [{ kind: 'flip', axis: 'horizontal' }] };
  const of = (rank: number, members: number): string[] =>
    dealt(rank, members, { data }).filter((ref) => ref.startsWith('train'));
  const alone = of(0, 1);
  assert.equal(new Set(alone).size, alone.length);
  assert.equal(new Set(alone.map((ref) => ref.split('/')[1])).size, 190);
  // Of three epochs' views, all are alike for a quarter of the samples.
  assert.ok(alone.length > 1.6 * 190 && alone.length < 1.9 * 190, String(alone.length));
  assert.deepEqual([0, 1, 2].flatMap((rank) => of(rank, 3)).sort(), alone.sort());
});

test('a stage shorter than an epoch is assigned only the samples that it reads', () => {
  const train = dealt(0, 1, { lastStep: 2 }).filter((ref) => ref.startsWith('train'));
  assert.ok(Math.abs(train.length - (2 * 190 * 2) / perEpoch) < 4, String(train.length));
});

test('all time ranges and views of a file are computed by one member, close together', () => {
  const timeRanges = 5;
  const members = [0, 1, 2];
  const fileOf = (ref: string): string => {
    const [set, index] = ref.split('/');
    return `${set}/${Math.floor(Number(index) / timeRanges)}`;
  };
  const parts = members.map((rank) => dealt(rank, members.length, { timeRanges }).map(fileOf));
  assert.equal(parts.flat().length, 2 * 190 + validation);
  const held = parts.flatMap((files) => [...new Set(files)]);
  assert.ok(held.length < new Set(held).size + members.length, `${held.length} files are read`);
  for (const files of parts) {
    for (const file of new Set(files)) {
      const span = files.lastIndexOf(file) - files.indexOf(file);
      assert.ok(span <= 3 * blockSize, `${file}: ${span} samples from its first to its last`);
    }
  }
});

test('samples are processed view by view in groups of one block or 32 MiB', () => {
  const beforeSecondView = (sampleBytes: number) => dealt(0, 1, { sampleBytes }).findIndex((ref) => ref.endsWith('/1'));
  assert.deepEqual([1000, 2 ** 23, 2 ** 30].map(beforeSecondView), [blockSize, 4, 1]);
});

test('a stage that ends within an epoch has the view of that epoch too', () => {
  const given = { data: { views: 4, augment: [] }, runtime: { stageSteps: perEpoch + 1 } };
  assert.deepEqual(new Set(dealt(0, 1, given).map((ref) => ref.split('/')[2])), new Set(['0', '1']));
});

test('a member fills its cache with its own shard and parts, and spares room for one block of its test', async (context) => {
  const fill = context.mock.fn(async (_refs: readonly SampleRef[], _later: readonly SampleRef[]) => undefined);
  await fillFeatures(workOf(1, 2, { data: { views: 1, augment: [] }, runtime: { features: { fill } } }));
  const [refs = [], later = []] = fill.mock.calls[0]?.arguments ?? [];
  const rows = (set: string, from: number, length: number) => Array.from({ length }, (_, i) => `${set}/${from + i}/0`);
  assert.deepEqual(refs.map(refKey).sort(), [...rows('train', 100, 90), ...rows('validation', 64, 6)]);
  assert.deepEqual(later.map(refKey), rows('test', 64, blockSize));
});

test('the samples that every trainer has read for its probe come first', () => {
  const given = { sampleBytes: 1000 };
  assert.deepEqual(dealt(0, 1, given).slice(0, blockSize), probeSamples(workOf(0, 1, given).context).map(refKey));
});
