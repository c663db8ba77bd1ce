import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { MicroBatch } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { unpackMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import { noFeatureCounts, takeCounts } from '../cache/feature-counts.ts';
import { FeatureStore } from '../cache/feature-store.ts';
import type { SampleRef } from '../cache/level.ts';
import { memoryRows } from '../cache/tiers/memory-rows.ts';
import type { CommsLink } from '../link/comms-link.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { shardStatistics } from '../state/batch-statistics.ts';
import { readParts, writeParts } from '../state/state-parts.ts';
import { encodeState } from '../state/train-state.ts';
import { randomPixels, randomWeights, smallClasses, smallGraph, smallPreprocessing } from '../testing/small-model.ts';
import type { JobContext } from './job-context.ts';
import { stageFeatures } from './stage-features.ts';
import { createStages, type StageRuntime, type Stages } from './stage-runtime.ts';

const graph = smallGraph();
const source = randomWeights(graph);

function aStage(
  name: string,
  select: readonly string[],
  batchNorm: ResolvedStage['batchNorm'] = 'frozen',
): ResolvedStage {
  return {
    name,
    select,
    length: { kind: 'epochs', epochs: 1 },
    advanceOn: null,
    optimizer: { kind: 'sgd' },
    learningRate: 1,
    warmupSteps: 0,
    curve: 'constant',
    layerDecay: 0.5,
    batchNorm,
    optimizerState: 'keep',
    onEnter: 'continue',
    l2sp: 0,
    microBatch: 4,
    emaDecay: null,
  };
}

const headThenWhole = [aStage('head', ['head/**']), aStage('whole', ['**'])];

async function loadBlock(refs: readonly SampleRef[]) {
  const input = new Uint8Array(blockSize * randomPixels('').length);
  input.set(Buffer.concat(refs.map(({ index }) => randomPixels(`sample ${index}`))));
  return { input, present: refs.map(() => true) };
}

/** By default stage 0 trains the head, stage 1 everything. */
async function theStages(stages: readonly ResolvedStage[] = headThenWhole, featureBytes = 1e9, train: object = {}) {
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, source, imageInput(smallPreprocessing));
  const context = {
    job: {
      trainers: {},
      task: 'imageClassification',
      train: { seed: 1, microBatch: 4, loss: plainCrossEntropy, gradientClip: null, l2: 0, ...train },
      model: { preprocessing: smallPreprocessing, head: [] },
      stages,
    },
    graph,
    source,
    manifest: { classes: Array.from({ length: smallClasses }, (_, i) => `class ${i}`), sets: {} },
    shards: [new Uint32Array(5), new Uint32Array(9)],
  } as unknown as JobContext;
  const link = { board: progressBoard(newBoardBuffer()), check: () => {} } as unknown as CommsLink;
  const warnings: string[] = [];
  const say = (_fields: object, message: string) => warnings.push(message);
  const log = { warn: say, info: say } as unknown as Logger;
  const counts = noFeatureCounts();
  const store = new FeatureStore({ memory: memoryRows(featureBytes) });
  const { engineClass } = engine;
  const reader = { key: 'drawn', rowBytes: randomPixels('').length };
  const reading = { reader, loadBlock, board: link.board };
  const features = stageFeatures({ context, model, engineClass, store, counts, log, ...reading });
  return { model, warnings, store, counts, link, stages: createStages({ context, model, link, features, log }) };
}

/** The statistics that a shard with these moments announces. */
function measure({ program, backward, collect }: StageRuntime, moments: Float32Array, count: number): BigInt64Array {
  const gradient = new Float32Array(0);
  program.gradients = () => ({ gradient, loss: 0, metrics: { correct: 0 }, moments });
  const { shards } = collect(1, [backward({ shard: 0, batch: {} as MicroBatch, count }, () => gradient)]);
  return unpackMetrics(shards[0]?.statistics as BigInt64Array).statistics;
}

/** One update with the same gradient for every element. */
function apply(runtime: StageRuntime, gradient: number, { step = 1, rate = 1 } = {}): void {
  const { layout, statistics } = runtime;
  const sums = new Int32Array(layout.length).fill(gradient);
  const exponents = new Int32Array(layout.entries.length);
  const totals = { count: 1, weight: 1, loss: 0, nonFinite: [], acknowledgedSyncPoint: 0 };
  const moments = new Float32Array(statistics.moved.length).fill(2);
  const measured = { seconds: { announce: 0, reduce: 0 }, bytes: { sent: 0, received: 0 } };
  const said = measure(runtime, moments, 1);
  runtime.apply({ step, sums, exponents, ...totals, ...measured, statistics: said }, rate);
}

test('the EMA weights are used for evaluation and to start the next stage, but not for training steps', async () => {
  const name = 'head/output/bias';
  const { model, stages } = await theStages(headThenWhole.map((stage) => ({ ...stage, emaDecay: 0.5 })));
  const held = (): number => model.readWeights([name]).get(name)?.data[0] as number;
  const start = held();
  const runtime = stages.enter(0, { resetOptimizer: false, revision: 1 });
  for (const step of [1, 2]) apply(runtime, -1, { step });
  // After the updates the values are start + 1 and start + 2, so the average is start + 1.5.
  const near = (wanted: number): void => assert.ok(Math.abs(held() - start - wanted) < 1e-6, `${held()}, ${start}`);
  near(2);
  await stages.evaluating(null, async () => near(1.5));
  near(2);
  await assert.rejects(
    stages.evaluating(null, () => Promise.reject(new Error('superseded'))),
    /superseded/,
  );
  near(2);
  const stored = encodeState(stages.current());
  const digest = stages.digest();
  stages.enter(1, { resetOptimizer: false, revision: 2 });
  near(1.5);
  stages.assertFrozenIntact();
  // A state from the middle of stage 0 resumes with both, and always gives stage 1 the same state.
  stages.restore(stored, 'stored');
  assert.equal(stages.digest(), digest);
  stages.enter(0, { resetOptimizer: false, revision: 3 });
  near(2);
  await stages.evaluating(null, async () => near(1.5));
  stages.restore(stored, 'stored');
  stages.enter(1, { resetOptimizer: false, revision: 4 });
  near(1.5);
});

test('a layerDecay of 0.5 halves the learning rate with each block further from the output', async () => {
  const { model, stages } = await theStages();
  apply(stages.enter(1, { resetOptimizer: false, revision: 1 }), 16);
  const moved = (name: string): number => {
    const after = model.readWeights([name]).get(name)?.data[0] as number;
    return Math.round(((source.get(name)?.data[0] as number) - after) * 1000) / 1000;
  };
  const names = [
    'head/output/bias',
    'backbone/block3_bn/beta',
    'backbone/block2_depthwise/bias',
    'backbone/block1_conv/kernel',
  ];
  assert.deepEqual(names.map(moved), [16, 8, 4, 2]);
});

test('the error for non-finite weights names the stage by index and name', async () => {
  const { stages } = await theStages();
  const runtime = stages.enter(1, { resetOptimizer: false, revision: 1 });
  assert.throws(() => apply(runtime, 1, { step: 12, rate: 1e41 }), {
    code: 'NonFinite',
    message: /^stage "whole", step 12: backbone\/block1_bn\/beta became NaN/,
    data: { stage: 1, step: 12, tensor: 'backbone/block1_bn/beta' },
  });
});

test('a trainer detects that a frozen tensor was modified', async () => {
  const { model, stages } = await theStages();
  apply(stages.enter(0, { resetOptimizer: false, revision: 1 }), 1);
  assert.equal(stages.assertFrozenIntact(), true);
  const name = 'backbone/block1_bn/moving_mean';
  const { shape, data } = source.get(name) ?? { shape: [], data: new Float32Array() };
  model.writeWeights(new Map([[name, { shape, data: data.map((value) => value * 1.0000001) }]]));
  assert.throws(() => stages.assertFrozenIntact(), { name: 'ThawError(FrozenChanged)', message: new RegExp(name) });
});

test('restoring a checkpoint from before the backbone was unfrozen restores the pretrained backbone', async () => {
  const { model, stages } = await theStages();
  apply(stages.enter(0, { resetOptimizer: false, revision: 1 }), 1);
  const [bytes, digest] = [encodeState(stages.current()), stages.digest()];
  apply(stages.enter(1, { resetOptimizer: false, revision: 2 }), 1);
  assert.notEqual(stages.digest(), digest);
  stages.restore(bytes, 'the state');
  assert.equal(stages.digest(), digest);
  const names = [...source.keys()].filter((name) => name.startsWith('backbone/'));
  for (const [name, { data }] of model.readWeights(names)) assert.deepEqual(data, source.get(name)?.data, name);
  const bias = model.readWeights(['head/output/bias']).get('head/output/bias')?.data[0] as number;
  assert.equal(bias, Math.fround((source.get('head/output/bias')?.data[0] as number) - 1));
});

const trained = [
  aStage('head', ['head/**']),
  aStage('last', ['head/**', 'last(2)']),
  aStage('head again', ['head/**']),
  aStage('whole', ['**']),
  aStage('head at the end', ['head/**']),
];
const refs: readonly SampleRef[] = Array.from({ length: 6 }, (_, index) => ({ set: 'train', index, view: 0 }));

/** The stage's cached features must equal its program's current output. */
async function assertFresh({ features, program, stage }: StageRuntime): Promise<void> {
  await features.fill(refs);
  await features.prepare(refs);
  const { boundaryFloats } = program.partition;
  const fresh = program.features((await loadBlock(refs)).input).subarray(0, refs.length * boundaryFloats);
  assert.deepEqual(features.rows(refs, refs.length).features, Float32Array.from(fresh), stage.name);
}

test('cached features are never stale after layers are unfrozen or refrozen, or a checkpoint is restored', async () => {
  const { stages, counts } = await theStages(trained);
  const computed: [string, number][][] = [];
  const decoded: number[] = [];
  const held: Uint8Array[] = [];
  let revision = 0;
  const work = async (index: number): Promise<void> => {
    revision += 1;
    const runtime = stages.enter(index, { resetOptimizer: false, revision });
    await assertFresh(runtime);
    apply(runtime, 1, { step: revision, rate: 0.01 });
    await assertFresh(runtime);
    const taken = takeCounts(counts);
    computed.push([...taken.computed]);
    decoded.push(taken.decoded);
    held.push(encodeState(stages.current()));
  };
  for (const index of trained.keys()) await work(index);
  // 1 was stored on the way to 0. 2 starts from what 1 read, as only layers above it were trained. 3 computes no frozen
  // layer, and 4 has nothing left that was never trained but the pixels.
  const ofLast = 'backbone/block1_relu';
  assert.deepEqual(computed, [[['pixels', 6]], [], [[ofLast, 6]], [], [['pixels', 6]]]);
  assert.deepEqual(decoded, [6, 0, 0, 0, 0]);
  const states = [...held];
  // Into a stage with the boundary of the one before, over other blocks: as trained last, as trained once, untouched.
  for (const [after, index] of [
    [3, 4],
    [1, 2],
    [0, 0],
    [3, 4],
    [0, 0],
    [2, 3],
  ] as const) {
    stages.restore(states[after] as Uint8Array, `the state after stage ${after}`);
    await work(index);
  }
});

test('cached features are reused by a later stage that trains the same tensors', async () => {
  const { stages, counts } = await theStages([aStage('a', ['head/**']), aStage('b', ['head/**'])]);
  await assertFresh(stages.enter(0, { resetOptimizer: false, revision: 1 }));
  assert.deepEqual([...takeCounts(counts).computed], [['pixels', 6]]);
  await assertFresh(stages.enter(1, { resetOptimizer: false, revision: 2 }));
  assert.deepEqual([...takeCounts(counts).computed], []);
});

for (const { order, later } of [
  // The second set begins where the first one does: its features were stored by then.
  { order: ['block2', 'block3', 'block1'], later: [['pixels', 6]] },
  // The second set begins at the pixels.
  { order: ['block3', 'block1', 'block2'], later: [['pixels', 6]] },
  // The first set begins at the pixels, which are its features.
  { order: ['block1', 'block3', 'block2'], later: [] },
]) {
  test(`unfreezing blocks in the order ${order.join(', ')} never uses stale cached features`, async () => {
    const ranked = [1, 2].map((count) => aStage(`ranked-${count}`, ['head/**', `ranked(${count})`]));
    const { stages, counts } = await theStages([aStage('head', ['head/**']), ...ranked]);
    const work = async (index: number): Promise<readonly string[]> => {
      const runtime = stages.enter(index, { resetOptimizer: false, revision: index });
      await assertFresh(runtime);
      apply(runtime, 1, { step: index + 1, rate: 0.01 });
      await assertFresh(runtime);
      return runtime.layout.entries.map(({ name }) => name).filter((name) => name.startsWith('backbone/'));
    };
    assert.deepEqual(await work(0), []);
    stages.setBlockOrder(order);
    const first = takeCounts(counts);
    assert.deepEqual([[...first.computed], first.decoded], [[['pixels', 6]], 6]);
    for (const index of [1, 2]) {
      const names = selectTrainable(
        graph,
        order.slice(0, index).map((name) => `block(${name})`),
      ).tensors.map(({ name }) => name);
      assert.deepEqual((await work(index)).toSorted(), names.toSorted());
    }
    const rest = takeCounts(counts);
    assert.deepEqual([[...rest.computed], rest.decoded], [later, 0], 'no sample is decoded again');
  });
}

test('a feature cache that is too small causes one warning, which says how many samples are affected', async () => {
  const { stages, warnings } = await theStages(headThenWhole, 3 * 8 * 4);
  const runtime = stages.enter(0, { resetOptimizer: false, revision: 1 });
  await assertFresh(runtime);
  await assertFresh(runtime);
  assert.match(warnings.join('\n'), /^.* 3 of 6 samples .*\(0\.0 MB of 0\.0 MB\).*$/);
});

const mean = 'backbone/block3_bn/moving_mean';
const frozenMean = 'backbone/block1_bn/moving_mean';
const firstOf = (values: Weights, name: string): number => values.get(name)?.data[0] as number;

test('running batch norm statistics survive stage changes and checkpoint restores', async () => {
  const last = ['head/**', 'last(1)'];
  const { model, stages } = await theStages([aStage('a', last, 'train'), aStage('b', last)]);
  const engineMean = () => firstOf(model.readWeights([mean]), mean);
  const before = stages.digest();
  const runtime = stages.enter(0, { resetOptimizer: false, revision: 1 });
  apply(runtime, 0);
  const moved = Math.fround(firstOf(source, mean) * 0.99 + 2 * 0.01);
  assert.equal(engineMean(), moved);
  assert.notEqual(stages.digest(), before);
  const [held, digest] = [encodeState(stages.current()), stages.digest()];
  apply(runtime, 0);
  assert.notEqual(engineMean(), moved);
  apply(stages.enter(1, { resetOptimizer: true, revision: 2 }), 0);
  assert.equal(stages.assertFrozenIntact(), true);
  stages.restore(held, 'the best');
  assert.equal(engineMean(), moved);
  assert.equal(stages.digest(), digest);
  apply(stages.enter(1, { resetOptimizer: false, revision: 3 }), 0);
  assert.equal(engineMean(), moved);
});

test('adapting batch norm statistics invalidates the cached features', async () => {
  const { model, stages } = await theStages([aStage('a', ['head/**'], 'adapt'), aStage('b', ['head/**'])]);
  const entered = stages.enter(0, { resetOptimizer: false, revision: 1 });
  await assertFresh(entered);
  const old = entered.features.rows(refs, refs.length).features;
  const { adapted } = entered.statistics;
  const runtime = stages.adapt(new Float64Array(adapted.length).fill(0.5));
  assert.equal(firstOf(model.readWeights([frozenMean]), frozenMean), 0.5);
  await assertFresh(runtime);
  assert.notDeepEqual(runtime.features.rows(refs, refs.length).features, old);
  assert.equal(stages.assertFrozenIntact(), true);
  const held = encodeState(stages.current());
  await assertFresh(stages.enter(1, { resetOptimizer: false, revision: 2 }));
  assert.equal(firstOf(model.readWeights([frozenMean]), frozenMean), 0.5);
  stages.restore(held, 'the state');
  await assertFresh(stages.enter(1, { resetOptimizer: false, revision: 3 }));
});

test('a trainer detects corrupted batch norm running statistics', async () => {
  for (const batchNorm of ['train', 'adapt'] as const) {
    const { model, stages } = await theStages([aStage('a', ['head/**', 'last(1)'], batchNorm)]);
    const { adapted } = stages.enter(0, { resetOptimizer: false, revision: 1 }).statistics;
    apply(stages.adapt(new Float64Array(adapted.length).fill(0.5)), 0);
    assert.equal(stages.assertFrozenIntact(), true);
    const name = batchNorm === 'train' ? mean : frozenMean;
    const { shape, value } = stages.current().get(name) ?? assert.fail(name);
    // A frozen statistic changes in the state too, as it would in a faulty update.
    model.writeWeights(new Map([[name, { shape, data: (batchNorm === 'train' ? value.slice() : value).fill(7) }]]));
    assert.throws(() => stages.assertFrozenIntact(), { code: 'FrozenChanged', message: new RegExp(name) });
  }
});

const bias = 'head/output/bias';
const entering = { resetOptimizer: false, revision: 1 };

test('a weight update applies the configured gradient clipping, L2 penalty and L2-SP penalty', async () => {
  const kernel = 'head/output/kernel';
  const cases = [
    // The layer has 40 weights with the same gradient, which is cut to a norm of 1.
    {
      name: bias,
      gradient: 8,
      train: { gradientClip: { norm: 1 } },
      l2sp: 0,
      after: (value: number) => value - 40 ** -0.5,
    },
    { name: kernel, gradient: 0, train: { l2: 0.25 }, l2sp: 0, after: (value: number) => 0.75 * value },
    { name: bias, gradient: 0, train: {}, l2sp: 0.5, after: (value: number) => 0.5 * value },
    { name: 'backbone/block3_bn/beta', gradient: 0, train: {}, l2sp: 0.5, after: (value: number) => value },
  ];
  for (const { name, gradient, train, l2sp, after } of cases) {
    const { model, stages } = await theStages([{ ...aStage('a', [name.replace(/\/\w+$/, '')]), l2sp }], 1e9, train);
    apply(stages.enter(0, entering), gradient);
    assert.ok(Math.abs(firstOf(model.readWeights([name]), name) - after(firstOf(source, name))) < 1e-6, name);
  }
});

const withMomentum = headThenWhole.map((stage): ResolvedStage => {
  return { ...stage, optimizer: { kind: 'momentum', momentum: 0.5, nesterov: false } };
});

test("restarting the current stage keeps the optimizer's momentum unless a reset is requested", async () => {
  const { model, stages } = await theStages(withMomentum);
  const runtime = stages.enter(0, entering);
  apply(runtime, 1);
  assert.equal(stages.enter(0, entering), runtime);
  const before = model.readWeights([bias]);
  apply(stages.enter(0, { ...entering, resetOptimizer: true }), 0);
  assert.deepEqual(model.readWeights([bias]), before, 'no momentum is left');
});

function transfer(from: Stages, to: Stages): void {
  const part = new Int32Array(from.encodedLength());
  for (const _ of writeParts(from.current(), part)) assert.equal([...readParts(to.takeOver, part)].length, 1);
  to.arrived();
}

for (const [sent, open] of [
  [0, 0],
  [0, 1],
  [1, 0],
] as const) {
  test(`a trainer adopts a peer's weights through a state transfer (receiver in stage ${open}, sender in stage ${sent})`, async () => {
    const [sender, taker] = [await theStages(withMomentum), await theStages(withMomentum)];
    apply(sender.stages.enter(sent, entering), 1);
    const runtime = taker.stages.enter(open, entering);
    apply(runtime, 2);
    transfer(sender.stages, taker.stages);
    const [found, expected] = [taker, sender].map(({ stages, model }) => [
      stages.digest(),
      model.readWeights([...source.keys()]),
    ]);
    assert.deepEqual(found, expected);
    assert.equal(taker.stages.enter(open, entering) === runtime, sent === open, 'a stage that fits stays open');
  });
}

test('a state transfer also resets tensors that only the receiving trainer had trained', async () => {
  const [sender, taker] = [await theStages(), await theStages()];
  sender.stages.enter(0, entering);
  for (const index of [1, 0]) apply(taker.stages.enter(index, entering), 1);
  transfer(sender.stages, taker.stages);
  assert.equal(taker.stages.digest(), sender.stages.digest());
});

test('a weight update, a bit flip and a checkpoint restore each mark the training state as changed', async () => {
  const { model, stages } = await theStages([aStage('a', ['head/output'])]);
  const runtime = stages.enter(0, entering);
  const start = encodeState(stages.current());
  const held = () => model.readWeights([bias, 'head/output/kernel']);
  const changes = {
    update: () => apply(runtime, 1),
    flip: () => stages.flipBit(),
    restore: () => stages.restore(start, 'the start'),
  };
  for (const [what, change] of Object.entries(changes)) {
    const [count, values] = [stages.changes(), held()];
    change();
    assert.ok(stages.changes() > count, what);
    assert.notDeepEqual(held(), values, what);
  }
});

test('an optimizer reset and a transfer from a peer each mark the training state as changed', async () => {
  const { stages } = await theStages(withMomentum);
  const runtime = stages.enter(0, entering);
  apply(runtime, 1);
  const [count, digest] = [stages.changes(), stages.digest()];
  runtime.warmUp();
  assert.deepEqual([stages.changes(), stages.digest()], [count, digest]);
  for (const change of [() => stages.enter(0, { ...entering, resetOptimizer: true }), stages.arrived]) {
    const before = stages.changes();
    change();
    assert.ok(stages.changes() > before);
  }
});

test('a stage derives its step count, feature map shapes and batch norm settings from the job configuration', async ({
  mock,
}) => {
  const stage = aStage('a', ['head/**', 'last(1)'], 'train');
  const { model, stages } = await theStages([{ ...stage, length: { kind: 'epochs', epochs: 2 } }]);
  const opened = mock.method(model, 'stageProgram').mock;
  const runtime = stages.enter(0, entering);
  const { stepsPerEpoch, stageSteps, grids, statistics } = runtime;
  assert.deepEqual([stepsPerEpoch, stageSteps], [3, 6]);
  const grid = { offset: 0, height: 10, width: 10 };
  assert.deepEqual(grids, { input: [{ ...grid, channels: 3 }], boundary: [{ ...grid, channels: 6 }] });
  assert.deepEqual(opened.calls[0]?.arguments[0]?.statistics, statistics.moved);
  const rule = { layout: statistics.moved, reference: source, samplesMax: 2 * 4, contributionsMax: 2 };
  const moments = new Float32Array(statistics.moved.length).fill(2);
  assert.deepEqual(measure(runtime, moments, 3), shardStatistics(rule, moments, 3));
});

test('feature extraction can still be canceled after a trainer enters the same stage again', async ({ mock }) => {
  const { stages, link } = await theStages([aStage('whole', ['**'])]);
  mock.method(link, 'check', (revision: number) => assert.fail(`${revision} is superseded`));
  stages.enter(0, entering);
  await assert.rejects(stages.enter(0, { ...entering, revision: 7 }).features.prepare(refs), /7 is superseded/);
});
