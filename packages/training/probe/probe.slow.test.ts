import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type {
  Engine,
  EngineModel,
  PrefixProgram,
  PrefixProgramOptions,
  StageProgram,
  StageProgramOptions,
} from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import type { SampleRef } from '../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';
import { randomPixels, randomWeights, smallClasses, smallGraph, smallPreprocessing } from '../testing/small-model.ts';
import { type ProbeOptions, probeSamples, runProbe, withWindows } from './probe.ts';

/** The image size does not matter here, and the JavaScript engine is slow per pixel. */
const side = 4;
const preprocessing = { ...smallPreprocessing, height: side, width: side };
const graph = smallGraph(side);
const source = randomWeights(graph);
const samples = 40;
let engine: Engine;

before(async () => {
  engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
});

interface Stage {
  readonly select: readonly string[];
  readonly microBatch: number;
  readonly batchNorm?: 'train' | 'adapt';
}

function aContext(stages: readonly Stage[]): JobContext {
  const rows = Array.from({ length: samples }, (_, i) => i);
  return {
    job: {
      task: 'imageClassification',
      model: { preprocessing },
      data: { augment: [] },
      train: { seed: 1, loss: plainCrossEntropy },
      stages: stages.map((stage) => ({ batchNorm: 'frozen', ...stage })),
    },
    graph,
    source,
    manifest: {
      classes: Array.from({ length: smallClasses }, (_, i) => `class ${i}`),
      sets: { train: { ids: rows.map((i) => `sample ${i}`), labels: rows.map((i) => i % smallClasses) } },
    },
    shards: [Uint32Array.from(rows)],
  } as unknown as JobContext;
}

async function loadBlock(refs: readonly SampleRef[]) {
  const rows = refs.map(({ index }) => randomPixels(`sample ${index}`).subarray(0, side * side * 3));
  return { input: Buffer.concat(rows), present: [] };
}

interface Seen {
  readonly opened: StageProgramOptions[];
  readonly boundaries: string[];
  readonly counts: number[];
  /** Blocks of pixels that ran through frozen layers. */
  passes: number;
  disposed: number;
}

/** The small model on the JavaScript engine, with its calls recorded; `spoil` modifies one of its programs. */
function aModel(spoil: (program: StageProgram) => Partial<StageProgram> = () => ({})): {
  model: EngineModel;
  seen: Seen;
} {
  const loaded = engine.loadModel(graph, source, imageInput(preprocessing));
  const seen: Seen = { opened: [], boundaries: [], counts: [], passes: 0, disposed: 0 };
  const stageProgram = (options: StageProgramOptions): StageProgram => {
    const program = loaded.stageProgram(options);
    seen.opened.push(options);
    seen.boundaries.push(program.partition.boundary.join());
    return {
      ...program,
      features(input) {
        seen.passes += hasPrefix(program) ? 1 : 0;
        return program.features(input);
      },
      gradients(batch) {
        seen.counts.push(batch.weights.filter((weight) => weight > 0).length);
        return program.gradients(batch);
      },
      dispose() {
        seen.disposed += 1;
        program.dispose();
      },
      ...spoil(program),
    };
  };
  const prefixProgram = (options: PrefixProgramOptions): PrefixProgram => {
    const program = loaded.prefixProgram(options);
    return {
      ...program,
      run(input) {
        seen.passes += 1;
        return program.run(input);
      },
    };
  };
  return { model: { ...loaded, stageProgram, prefixProgram }, seen };
}

/** Once a weight change has invalidated the cached programs, the tensor count is back to its initial value. */
function assertFreed(model: EngineModel, tensors: number): void {
  model.writeWeights(source);
  assert.equal(engine.memory().tensors, tensors);
}

const headThenAll: readonly Stage[] = [
  { select: ['head/**'], microBatch: 4 },
  { select: ['**'], microBatch: 2 },
  { select: ['head/**'], microBatch: 4 },
  { select: ['head/**'], microBatch: 1 },
];

const measuring: readonly Stage[] = [
  { select: ['head/**'], microBatch: 4, batchNorm: 'adapt' },
  { select: ['**'], microBatch: 4 },
  { select: ['**'], microBatch: 4, batchNorm: 'train' },
];

test('stages with the same trainable tensors and micro-batch size share one determinism check', async () => {
  const { model, seen } = aModel();
  const { tensors } = engine.memory();
  const probe = await runProbe({ model, context: aContext(headThenAll), loadBlock, tick: () => {} });
  assert.deepEqual(seen.boundaries, ['head/pool', 'backbone/input', 'head/pool']);
  assert.deepEqual(
    seen.opened.map(({ microBatch }) => microBatch),
    [4, 2, 1],
  );
  assert.deepEqual(seen.counts, [4, 4, 3, 3, 2, 2, 1, 1, 1, 1]);
  assert.equal(seen.disposed, 3);
  assertFreed(model, tensors);
  assert.match(probe.digest, /^[0-9a-f]{64}$/);
  assert.deepEqual(
    await runProbe({ model: aModel().model, context: aContext(headThenAll), loadBlock, tick: () => {} }),
    probe,
  );
});

test('the determinism check gives a stage the same hash whichever other stages the job has', async () => {
  const probed = (stages: readonly Stage[]) =>
    runProbe({ model: aModel().model, context: aContext(stages), loadBlock, tick: () => {} });
  const { digest, stageDigests } = await probed(headThenAll);
  const [head, all, again, single] = stageDigests;
  assert.equal(again, head);
  assert.equal(new Set([head, all, single]).size, 3);
  const shorter = await probed([headThenAll[1] as Stage, headThenAll[0] as Stage]);
  assert.deepEqual(shorter.stageDigests, [all, head]);
  assert.notEqual(shorter.digest, digest);
});

/** Boundaries at four depths, one of them twice, and a stage without frozen layers. */
const unfreezing: readonly Stage[] = [
  { select: ['head/output'], microBatch: 4 },
  { select: ['head/**'], microBatch: 4 },
  { select: ['head/**', 'last(1)'], microBatch: 4 },
  { select: ['head/**', 'last(2)'], microBatch: 2 },
  { select: ['**'], microBatch: 2 },
  { select: ['head/**'], microBatch: 2 },
];

test("all stages of a job share the determinism check's forward passes through the frozen layers", async () => {
  const { model, seen } = aModel();
  const { tensors } = engine.memory();
  const { stageDigests } = await runProbe({ model, context: aContext(unfreezing), loadBlock, tick: () => {} });
  assert.equal(seen.passes, 2);
  assert.equal(new Set(seen.boundaries).size, 5);
  assertFreed(model, tensors);
  for (const [i, stage] of unfreezing.entries()) {
    const alone = aModel();
    const probe = await runProbe({ model: alone.model, context: aContext([stage]), loadBlock, tick: () => {} });
    assert.deepEqual(probe.stageDigests, [stageDigests[i]], `stage ${i}`);
    assert.equal(alone.seen.passes, i === 4 ? 0 : 2, 'by its own program');
  }
});

test('a determinism check is skipped if and only if its result is cached', async () => {
  const proofs = new Map<string, string>();
  const cache = {
    keyOf: (facts: object) => JSON.stringify(facts),
    find: (key: string) => proofs.get(key),
    keep: (key: string, found: string) => void proofs.set(key, found),
  };
  const probed = async (stages: readonly Stage[], changes: Partial<JobContext> = {}) => {
    const { model, seen } = aModel();
    const context = { ...aContext(stages), ...changes };
    const probe = await runProbe({ model, context, loadBlock, cache, tick: () => {} });
    return { probe, opened: seen.opened.length, passes: seen.passes };
  };
  const first = await probed(headThenAll);
  assert.deepEqual(await probed(headThenAll), { probe: first.probe, opened: 0, passes: 0 });
  const longer = await probed([...headThenAll, { select: ['head/**', 'last(1)'], microBatch: 4 }]);
  assert.deepEqual([longer.opened, longer.passes], [1, 2]);
  assert.deepEqual(longer.probe.stageDigests.slice(0, -1), first.probe.stageDigests);
  const trained = new Map(source);
  for (const [name, tensor] of source) trained.set(name, { ...tensor, data: tensor.data.map((value) => value + 1) });
  assert.equal((await probed(headThenAll, { source: trained })).opened, 3, 'other weights');
  const { job } = aContext(headThenAll);
  const changes: Readonly<Record<string, object>> = {
    preprocessing: { ...job, model: { ...job.model, preprocessing: { ...preprocessing, scale: 'other' } } },
    seed: { ...job, train: { ...job.train, seed: 2 } },
    loss: { ...job, train: { ...job.train, loss: { ...job.train.loss, labelSmoothing: 0.1 } } },
  };
  for (const [what, changed] of Object.entries(changes)) {
    assert.equal((await probed(headThenAll, { job: changed as JobContext['job'] })).opened, 3, `another ${what}`);
  }
});

test('the determinism check gives the same results whether stages are checked together or separately', async () => {
  const { model, seen } = aModel();
  const apart = { ...model, canPass: () => false };
  const context = aContext(unfreezing.slice(0, 3));
  const { stageDigests } = await runProbe({ model: apart, context, loadBlock, tick: () => {} });
  assert.equal(seen.passes, 6);
  const shared = await runProbe({ model: aModel().model, context, loadBlock, tick: () => {} });
  assert.deepEqual(stageDigests, shared.stageDigests);
});

test('the determinism check rejects features at any layer that depend on the batch position', async () => {
  const { model } = aModel();
  const { tensors } = engine.memory();
  const prefixProgram = (options: PrefixProgramOptions): PrefixProgram => {
    const program = model.prefixProgram(options);
    const run: PrefixProgram['run'] = (input) =>
      program.run(input).map((features, i) => (i === 2 ? nudged(features, 3) : features));
    return { ...program, run };
  };
  const context = aContext(unfreezing);
  await assert.rejects(runProbe({ model: { ...model, prefixProgram }, context, loadBlock, tick: () => {} }), {
    code: 'EngineUnavailable',
    message: /on its position/,
  });
  assertFreed(model, tensors);
});

/** Programs with a frozen prefix; the one that trains all tensors has no prefix that could fail. */
const hasPrefix = ({ partition }: StageProgram): boolean => partition.boundary.join() !== 'backbone/input';

/** `values` with the first of them a little larger. */
function nudged(values: Float32Array, row = 0): Float32Array {
  const changed = Float32Array.from(values);
  const at = (changed.length / blockSize) * row;
  changed[at] = (changed[at] as number) + 1e-3;
  return changed;
}

const withLosses = (losses: Float32Array) => ({ outputs: new Float32Array(), losses });

let runs = 0;
const unstable: readonly {
  readonly what: string;
  readonly said: RegExp;
  readonly spoil: (program: StageProgram) => Partial<StageProgram>;
}[] = [
  {
    what: 'features that depend on the position in the batch',
    said: /on its position/,
    spoil: (program) => (hasPrefix(program) ? { features: (input) => nudged(program.features(input), 3) } : {}),
  },
  {
    what: 'features that depend on other samples in the batch',
    said: /on the other samples/,
    spoil: (program) => ({
      // Black images anywhere in the block change its first row.
      features(input) {
        const features = program.features(input);
        const imageBytes = input.length / blockSize;
        const isBlack = input.subarray(-imageBytes).every((byte) => byte === 0);
        return hasPrefix(program) && isBlack ? nudged(features) : features;
      },
    }),
  },
  {
    what: 'features that differ between two runs',
    said: /prefix differs/,
    spoil: (program) => ({
      features: (input) => (runs++ % 2 ? nudged(program.features(input)) : program.features(input)),
    }),
  },
  {
    what: 'a gradient of a short micro-batch that differs between two runs',
    said: /a gradient of 3 samples differs/,
    spoil: (program) => ({
      gradients(batch) {
        const found = program.gradients(batch);
        return batch.weights[3] === 0 && runs++ % 2 ? { ...found, gradient: nudged(found.gradient) } : found;
      },
    }),
  },
  {
    what: 'outputs that differ between two runs',
    said: /an evaluation batch differs/,
    spoil: (program) => ({
      evaluate(features, labels) {
        const { outputs, losses } = program.evaluate(features, labels);
        return { outputs: runs++ % 2 ? nudged(outputs) : outputs, losses };
      },
    }),
  },
];

for (const { what, said, spoil } of unstable) {
  test(`the determinism check rejects ${what}`, async () => {
    runs = 0;
    const { model, seen } = aModel(spoil);
    await assert.rejects(runProbe({ model, context: aContext(headThenAll), loadBlock, tick: () => {} }), {
      code: 'EngineUnavailable',
      message: said,
    });
    assert.equal(seen.disposed, seen.opened.length);
  });
}

test('the determinism check detects a tiny difference in a feature, loss or gradient', async () => {
  const digestOf = async (spoil?: (program: StageProgram) => Partial<StageProgram>) =>
    (await runProbe({ model: aModel(spoil).model, context: aContext(headThenAll), loadBlock, tick: () => {} })).digest;
  const honest = await digestOf();
  const spoilers: readonly ((program: StageProgram) => Partial<StageProgram>)[] = [
    (program) =>
      hasPrefix(program) ? { features: (input) => program.features(input).map((value) => value * 1.000001) } : {},
    (program) =>
      hasPrefix(program) ? {} : { evaluate: (...given) => withLosses(nudged(program.evaluate(...given).losses, 7)) },
    (program) => ({
      gradients(batch) {
        const found = program.gradients(batch);
        return batch.weights.length === 1 ? { ...found, gradient: nudged(found.gradient) } : found;
      },
    }),
  ];
  const digests = [honest];
  for (const spoil of spoilers) digests.push(await digestOf(spoil));
  assert.equal(new Set(digests).size, digests.length);
});

test("the determinism check's hash changes if batch norm statistics differ slightly", async () => {
  const { model, seen } = aModel();
  const { tensors } = engine.memory();
  const { digest } = await runProbe({ model, context: aContext(measuring), loadBlock, tick: () => {} });
  assert.deepEqual(
    seen.opened.map(({ statistics }) => statistics?.entries.length),
    [0, 0, 3],
  );
  assertFreed(model, tensors);
  const spoilers: readonly Partial<EngineModel>[] = [
    {
      momentsProgram: (options) => {
        const program = model.momentsProgram(options);
        return { ...program, moments: (input, present) => nudged(program.moments(input, present)) };
      },
    },
    {
      stageProgram(options) {
        const program = model.stageProgram(options);
        const gradients: StageProgram['gradients'] = (batch) => {
          const found = program.gradients(batch);
          return { ...found, moments: nudged(found.moments) };
        };
        return { ...program, gradients };
      },
    },
  ];
  const digests = [digest];
  for (const spoiled of spoilers) {
    digests.push(
      (await runProbe({ model: { ...model, ...spoiled }, context: aContext(measuring), loadBlock, tick: () => {} }))
        .digest,
    );
  }
  assert.equal(new Set(digests).size, 3);
});

test('the determinism check builds its input for a long-video model by concatenating short clips', () => {
  const rows = Float32Array.of(1, 10, 2, 20, 3, 30);
  assert.deepEqual([...withWindows(rows, { blockSize: 3, windows: 2 })], [1, 10, 2, 20, 2, 20, 3, 30, 3, 30, 1, 10]);
});

test('the cache key of a determinism check covers the samples, labels, model and training settings', async () => {
  const context = aContext([{ select: ['head/**'], microBatch: 4 }]);
  const keyOf = async (changes: object, options: Partial<ProbeOptions> = {}) => {
    const cache = { keyOf: (facts: object) => JSON.stringify(facts), find: (key: string) => key, keep: () => {} };
    const model = { graph } as EngineModel;
    const given = { model, context: { ...context, ...changes }, loadBlock, cache, tick: () => {}, ...options };
    return (await runProbe(given)).stageDigests[0];
  };
  const withTrain = (changes: object) => ({
    manifest: { sets: { train: { ...context.manifest.sets.train, ...changes } } },
  });
  const keys = [
    await keyOf({}),
    await keyOf({}, { hasFixedPositions: true }),
    await keyOf({}, { loadBlock: async () => ({ input: Uint8Array.of(1), present: [] }) }),
    await keyOf(withTrain({ ids: Array(samples).fill('other') })),
    await keyOf(withTrain({ labels: Array(samples).fill(0) })),
    await keyOf({ lossPositionsMax: 13 }),
    await keyOf({ lossPositionsMax: 17 }),
    await keyOf({ graph: smallGraph(side + 1) }),
    await keyOf({ job: { ...context.job, task: 'regression' } }),
    await keyOf(aContext([{ select: ['head/**'], microBatch: 4, batchNorm: 'adapt' }])),
  ];
  assert.deepEqual(
    keys.map((key) => keys.indexOf(key)),
    [...keys.keys()],
  );
});

test('a cached determinism check reads no samples unless the dataset or the augmentation has changed', async (t) => {
  const proofs = new Map<string, string>();
  const cache = { keyOf: JSON.stringify, find: proofs.get.bind(proofs), keep: proofs.set.bind(proofs) };
  const context = aContext(headThenAll);
  const probed = async ({ content = 'a', augment = [] as object[] } = {}) => {
    const { job, manifest } = context;
    const train = { ...manifest.sets.train, contents: Array.from({ length: samples }, (_, i) => `${content}${i}`) };
    const known = { ...context, job: { ...job, data: { augment } }, manifest: { ...manifest, sets: { train } } };
    const read = t.mock.fn(loadBlock);
    const given = {
      model: aModel().model,
      context: known as unknown as JobContext,
      loadBlock: read,
      cache,
      tick: () => {},
    };
    return { digest: (await runProbe(given)).digest, reads: read.mock.callCount() };
  };
  const { digest, reads } = await probed();
  assert.equal(reads, 1);
  assert.deepEqual(await probed(), { digest, reads: 0 });
  for (const other of [{ content: 'b' }, { augment: [{ kind: 'flip' }] }])
    assert.equal((await probed(other)).reads, 1, JSON.stringify(other));
});

test('the determinism check repeats samples to fill a batch if the first shard is too small', () => {
  const rows = Uint32Array.of(4, 5, 6, 7, 8);
  const order = epochOrder({ seed: 1, epoch: 0, shard: 0, rows });
  assert.deepEqual(
    probeSamples({ ...aContext([]), shards: [rows, Uint32Array.of(0)] }),
    Array.from({ length: blockSize }, (_, i) => ({ set: 'train', index: order[i % 5], view: 0 })),
  );
});
