// The norms of blocks against gradients that are summed by hand, sample by sample.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import type { SampleRef } from '../cache/level.ts';
import { tensorSetOf } from '../collective/announce.ts';
import { singleMemberCollective, singleMemberGeneration } from '../collective/single-member.ts';
import { Superseded } from '../link/inbox.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import type { JobContext } from '../stage/job-context.ts';
import { randomPixels, randomWeights, smallClasses, smallGraph, smallPreprocessing } from '../testing/small-model.ts';
import { measureBlocks, type RankBlocksWork } from './rank-blocks.ts';

/** The image size does not matter here, and the JavaScript engine is slow per pixel. */
const side = 4;
const preprocessing = { ...smallPreprocessing, height: side, width: side };
const graph = smallGraph(side);
const source = randomWeights(graph);
/** The third shard has no sample. */
const shards = [Uint32Array.from({ length: 20 }, (_, i) => i), Uint32Array.of(20, 21, 22), new Uint32Array(0)];
const ids = Array.from({ length: 23 }, (_, i) => `sample ${i}`);
const labels = ids.map((_, i) => i % smallClasses);

const context = {
  job: {
    model: { preprocessing: {} },
    task: 'imageClassification',
    train: { seed: 3, loss: plainCrossEntropy, classWeights: [1, 2, 1, 0.5] },
  },
  graph,
  source,
  manifest: { classes: ['a', 'b', 'c', 'd'], sets: { train: { ids, labels } } },
  shards,
} as unknown as JobContext;

const rowBytes = side * side * 3;
const pixelsOf = (refs: readonly SampleRef[], bad: number): Uint8Array => {
  const input = new Uint8Array(blockSize * rowBytes);
  for (const [row, { index }] of refs.entries()) {
    if (index !== bad) input.set(randomPixels(ids[index] as string).subarray(0, rowBytes), row * rowBytes);
  }
  return input;
};

async function measured(model: EngineModel, bad = -1, changes: Partial<RankBlocksWork> = {}) {
  const collective = singleMemberCollective();
  const generation = singleMemberGeneration(shards.length, 'alone');
  const link = {
    board: progressBoard(newBoardBuffer()),
    check: () => {},
    interruptible: <T>(work: Promise<T>) => work,
  };
  try {
    const ranked = await measureBlocks({
      revision: 1,
      owned: [0, 1, 2],
      context,
      model,
      loadBlock: async (refs) => ({ input: pixelsOf(refs, bad), present: refs.map(({ index }) => index !== bad) }),
      collective,
      open: (layout) =>
        collective.open({
          generation,
          stage: 1,
          rank: 0,
          layout,
          tensorSet: tensorSetOf(layout),
          shards: shards.length,
        }),
      link: link as unknown as RankBlocksWork['link'],
      ...changes,
    });
    return { ...ranked, ticks: link.board.get('ticks') };
  } finally {
    await collective.close();
  }
}

/** Norms of the mean gradient, by block, from batches of one sample. */
function byHand(model: EngineModel, bad: number): Map<string, number> {
  const blocks = rankableBlocks(graph);
  const trainable = (layers: readonly string[]) => selectTrainable(graph, [...layers]).tensors.map(({ name }) => name);
  const program = model.stageProgram({
    trainable: blocks.flatMap(({ layers }) => trainable(layers)),
    seed: 3,
    blockSize,
    microBatch: 1,
    task: 'imageClassification',
    loss: plainCrossEntropy,
  });
  const sum = new Float64Array(program.layout.length);
  const used = ids.flatMap((_, index) => (index === bad ? [] : [index]));
  for (const index of used) {
    const features = program.features(pixelsOf([{ set: 'train', index, view: 0 }], -1));
    const label = labels[index] as number;
    const { gradient } = program.gradients({
      features: features.slice(0, features.length / blockSize),
      labels: Float32Array.of(label),
      weights: Float32Array.of(context.job.train.classWeights?.[label] ?? 1),
      sampleIds: [ids[index] as string],
      epoch: 0,
    });
    for (const [i, value] of gradient.entries()) sum[i] = (sum[i] as number) + value;
  }
  const norms = new Map<string, number>();
  for (const { name, layers } of blocks) {
    const names = new Set(trainable(layers));
    const entries = program.layout.entries.filter((entry) => names.has(entry.name));
    const parts = entries.flatMap(({ offset, length }) => [...sum.subarray(offset, offset + length)]);
    norms.set(name, Math.hypot(...parts) / used.length);
  }
  program.dispose();
  return norms;
}

for (const [what, bad] of [
  ['over all samples of every shard', -1],
  ['excluding an unreadable sample', 4],
] as const) {
  test(`layers are ranked by the norm of their mean gradient, ${what}`, async () => {
    const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
    const model = engine.loadModel(graph, source, imageInput(preprocessing));
    const { blocks, count, ticks } = await measured(model, bad);
    assert.equal(count, bad < 0 ? 23 : 22);
    assert.equal(ticks, 3, 'a sign of life for each micro-batch, not for each shard');
    const expected = byHand(model, bad);
    assert.deepEqual(
      blocks.map(({ block }) => block),
      rankableBlocks(graph).map(({ name }) => name),
    );
    for (const { block, gradient, weights } of blocks) {
      const wanted = expected.get(block) ?? 0;
      assert.ok(wanted > 0 && Math.abs(gradient - wanted) < 1e-4 * wanted, `${block}: ${gradient}, by hand ${wanted}`);
      const layers = rankableBlocks(graph).find(({ name }) => name === block)?.layers ?? [];
      const values = selectTrainable(graph, [...layers]).tensors.flatMap(({ name }) => [
        ...(source.get(name)?.data ?? []),
      ]);
      assert.ok(Math.abs(weights - Math.hypot(...values)) < 1e-6 * weights, block);
    }
  });
}

/** A model of two numbers, in which every micro-batch has this gradient. */
function withGradient(...gradient: number[]): EngineModel {
  const program = {
    layout: tensorLayout(['a', 'b'].map((name) => ({ name, shape: [1] }))),
    features: () => new Float32Array(blockSize),
    gradients(_: unknown, target: Float32Array) {
      target.set(gradient);
      return { loss: 1 };
    },
    dispose: () => undefined,
  };
  return { stageProgram: () => program, readWeights: () => source } as unknown as EngineModel;
}

const reading =
  (isPresent: boolean): RankBlocksWork['loadBlock'] =>
  async (refs) => ({ input: new Uint8Array(), present: refs.map(() => isPresent) });

test('layer ranking uses at most one batch of samples from each shard', async () => {
  const large = { ...context, shards: [new Uint32Array(blockSize + 8), ...shards.slice(1)] };
  const { count } = await measured(withGradient(1, 1), -1, { context: large, loadBlock: reading(true) });
  assert.equal(count, blockSize + 3);
});

test('layer ranking fails on a non-finite gradient or without a readable sample', async () => {
  await assert.rejects(measured(withGradient(1, Number.NaN), -1, { loadBlock: reading(true) }), {
    code: 'NonFinite',
    message: /^ranking .*gradient of b .*NaN/,
    data: { tensor: 'b' },
  });
  await assert.rejects(measured(withGradient(1, Number.NaN), -1, { loadBlock: reading(false) }), {
    code: 'TooManyBadSamples',
    message: /^ranking .*no sample/,
  });
});

test('ranking layers for unfreezing reads the samples in the same order as the first training epoch', async () => {
  const loaded: (readonly SampleRef[])[] = [];
  const loadBlock: RankBlocksWork['loadBlock'] = (refs) => {
    loaded.push(refs);
    return reading(true)(refs);
  };
  await measured(withGradient(1, 1), -1, { loadBlock });
  const orders = shards.slice(0, 2).map((rows, shard) => epochOrder({ seed: 3, epoch: 0, shard, rows }));
  assert.deepEqual(
    loaded,
    orders.map((order) => Array.from(order, (index) => ({ set: 'train', index, view: 0 }))),
  );
});

test('the coordinator can interrupt layer ranking while samples are still loading', async () => {
  const link = {
    board: progressBoard(newBoardBuffer()),
    interruptible: () => Promise.reject(new Superseded()),
  } as never;
  await assert.rejects(measured(withGradient(1, 1), -1, { link, loadBlock: () => new Promise(() => {}) }), Superseded);
});

test('a canceled layer ranking stops and frees its resources', async ({ mock }) => {
  const model = withGradient(1, 1);
  const dispose = mock.method(model.stageProgram({} as never), 'dispose');
  const board = progressBoard(newBoardBuffer());
  const link = {
    board,
    interruptible: (work: unknown) => work,
    check: (revision: number) => assert.fail(`${revision} is superseded`),
  } as never;
  await assert.rejects(measured(model, -1, { link, loadBlock: reading(true) }), /1 is superseded/);
  assert.deepEqual([dispose.mock.callCount(), board.phase(), board.get('total')], [1, 'compute', 23]);
});
