// The routes to a stage's features, with a stub engine whose weights never change.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PrefixPass, StageProgram } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { Graph, Partition } from '@thaw/graph/graph.ts';
import { stageCuts } from '@thaw/graph/stages/feature-levels.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { noFeatureCounts } from '../cache/feature-counts.ts';
import { FeatureStore } from '../cache/feature-store.ts';
import type { Level, SampleRef } from '../cache/level.ts';
import { memoryRows } from '../cache/tiers/memory-rows.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { randomWeights, smallGraph } from '../testing/small-model.ts';
import { type FeatureOptions, stageFeatures } from './stage-features.ts';

const weights = randomWeights(smallGraph());
/** What stages train, by the layer that their features come from. */
const behind = {
  input: ['**'],
  block1_relu: ['head/**', 'last(2)'],
  block2_add: ['head/**', 'last(1)'],
  pool: ['head/**'],
};
type Boundary = keyof typeof behind;
const sample: SampleRef = { set: 'train', index: 1, view: 0 };

interface Given {
  readonly job?: object;
  readonly graph?: Graph;
  readonly device?: string;
  readonly shards?: readonly Uint32Array[];
  readonly readerKey?: string;
  /** A boundary from which no pass gives bitwise identical features. */
  readonly noWayFrom?: Boundary;
}

const nameOf = (partition: Partition | null): string => partition?.boundary.join().replace(/.*\//, '') ?? 'pixels';

/** Takes a sample through one stage after the other. Every feature is 0.1. */
async function through(boundaries: readonly Boundary[], given: Given = {}) {
  const { job, graph = smallGraph(), device, noWayFrom, shards = [Uint32Array.of(0, 1, 2)], readerKey = '' } = given;
  const seen = {
    passes: [] as string[],
    loaded: [] as SampleRef[],
    levels: [] as readonly Level[],
    row: [] as number[],
    open: 0,
  };
  const run = ({ from, targets }: PrefixPass): Float32Array[] => {
    seen.passes.push(`${nameOf(from)}: ${targets.map(nameOf).join(' ')}`);
    return targets.map(({ boundaryFloats }) => new Float32Array(blockSize * boundaryFloats).fill(0.1));
  };
  const prefixProgram = (pass: PrefixPass) => {
    seen.open += 1;
    return { start: () => () => run(pass), dispose: () => seen.open-- };
  };
  const factory = stageFeatures({
    context: {
      job: {
        task: 'imageClassification',
        model: { preprocessing: {} },
        data: { augment: [] },
        train: { seed: 1 },
        trainers: {},
        ...job,
      },
      manifest: { sets: { train: { ids: ['a', 'b', 'c'], paths: ['a', 'b', 'c'] } } },
      graph,
      shards,
    },
    model: {
      graph,
      prefixProgram,
      readWeights: () => weights,
      canPass: ({ from }: PrefixPass) => nameOf(from) !== noWayFrom,
    },
    store: Object.assign(new FeatureStore({ memory: memoryRows(1e6) }), {
      retain: (levels: readonly Level[]) => Object.assign(seen, { levels }),
    }),
    async loadBlock(refs: readonly SampleRef[]) {
      seen.loaded.push(...refs);
      return { input: new Uint8Array(blockSize), present: refs.map(() => true) };
    },
    engineClass: { device },
    reader: { key: readerKey, rowBytes: 1 },
    counts: noFeatureCounts(),
    board: progressBoard(newBoardBuffer()),
  } as unknown as FeatureOptions);
  const stages = boundaries.map(
    (boundary) => ({ select: behind[boundary], batchNorm: 'frozen' }) as unknown as ResolvedStage,
  );
  for (const [index, { partition }] of stageCuts(graph, stages).entries()) {
    const program = {
      partition,
      features: () => run({ from: null, targets: [partition] })[0],
      startFeatures: () => () => run({ from: null, targets: [partition] }),
    } as unknown as StageProgram;
    const callbacks = { checkCanceled: async () => undefined, onFull: () => undefined };
    const { source, dispose } = factory.open(
      { index, stages, cuts: stageCuts(graph, stages) },
      { program, previousTask: null },
      callbacks,
    );
    await source.fill([sample]);
    await source.prepare([sample]);
    seen.row = [...source.rows([sample], 1).features];
    dispose();
  }
  return seen;
}

const routes: readonly (readonly [
  what: string,
  stages: readonly Boundary[],
  given: Given,
  passes: readonly string[],
])[] = [
  [
    'a stage computes its features from the deepest cached layer',
    ['block1_relu', 'block2_add', 'pool'],
    {},
    ['pixels: block1_relu', 'block1_relu: block2_add', 'block2_add: pool'],
  ],
  [
    'a stage does not start from a cached layer that would give different features',
    ['block1_relu', 'block2_add', 'pool'],
    { noWayFrom: 'block2_add' },
    ['pixels: block1_relu', 'block1_relu: block2_add', 'block1_relu: pool'],
  ],
  [
    'a pass from a cached layer also caches the later layers that future stages need',
    ['block1_relu', 'pool', 'block2_add'],
    {},
    ['pixels: block1_relu', 'block1_relu: pool block2_add'],
  ],
  [
    'a pass from a cached layer does not recompute that layer or earlier ones',
    ['block2_add', 'pool', 'block2_add', 'block1_relu'],
    {},
    ['pixels: block2_add block1_relu', 'block2_add: pool'],
  ],
  [
    'a pass also caches the layers that other jobs start from (cache.alsoFor)',
    ['pool'],
    { job: { trainers: { cache: { alsoFor: [behind.block1_relu] } } } },
    ['pixels: pool block1_relu'],
  ],
];

for (const [what, stages, given, passes] of routes) {
  test(what, async () => {
    const seen = await through(stages, given);
    assert.deepEqual([seen.passes, seen.open], [passes, 0]);
  });
}

test("the feature cache can store one layer's output as float16 and another's as float32", async () => {
  const plain = smallGraph();
  const layers = plain.layers.map((one) =>
    one.path === 'head/pool' ? { ...one, config: { ...one.config, stored_as: 'float16' } } : one,
  );
  const { row, levels } = await through(['pool'], { graph: { ...plain, layers } });
  assert.deepEqual(row, Array(8).fill(1638 / 2 ** 14));
  assert.deepEqual(
    levels.map(({ name, rowBytes }) => `${name} ${rowBytes}`),
    [`head/pool ${8 * 2}`, `backbone/block3_bn ${10 * 10 * 8 * 4}`, 'pixels 1'],
  );
});

test("on a GPU, computing a sample's features does not load extra samples to fill the batch", async () => {
  for (const boundary of ['pool', 'input'] as const) {
    assert.deepEqual(new Set((await through([boundary], { device: 'GPU' })).loaded), new Set([sample]));
  }
});

test("changing the number of clips per training sample does not change a video's feature cache key", async () => {
  const inWindows = (windows: number) => {
    const preprocessing = { frames: 4, framesPerSecond: 2, windows };
    return through(['pool'], { job: { task: 'actionDetection', model: { preprocessing } } });
  };
  const [three, four] = [await inWindows(3), await inWindows(4)];
  assert.deepEqual([three.loaded.map(({ window }) => window?.timeRange.start), three.row.length], [[0, 2, 4], 3 * 8]);
  assert.deepEqual(three.levels, four.levels);
});

const twoShards = [Uint32Array.of(0, 1), Uint32Array.of(2)];
const keyed: readonly (readonly [what: string, one: Given, other: Given, changed: readonly string[]])[] = [
  ['different preprocessing', {}, { job: { model: { preprocessing: { scale: 2 } } } }, ['head/pool']],
  ['another engine', {}, { device: 'CPU' }, ['head/pool']],
  ['another reader', {}, { readerKey: 'other' }, ['pixels']],
  ['other shards on a CPU', {}, { shards: twoShards }, []],
  ['other shards on a GPU', { device: 'GPU' }, { device: 'GPU', shards: twoShards }, []],
];

for (const [what, one, other, changed] of keyed) {
  test(`switching to ${what} invalidates ${changed.join() || 'nothing'} in the feature cache`, async () => {
    const [before, after] = [await through(['pool'], one), await through(['pool'], other)];
    assert.deepEqual(
      after.levels.filter(({ key }, i) => key !== before.levels[i]?.key).map(({ name }) => name),
      changed,
    );
  });
}
