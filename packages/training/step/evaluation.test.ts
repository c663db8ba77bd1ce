import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evaluationParts } from '@thaw/common/data/evaluation-parts.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import type { StageProgram } from '@thaw/engine/engine.ts';
import type { Loss } from '@thaw/graph/output-spec.ts';
import type { EvaluatedPart__Output } from '@thaw/proto/gen/thaw/v1/EvaluatedPart.ts';
import { sumEvaluated } from '@thaw/tasks/evaluation/evaluation-sums.ts';
import { addSparse, denseOf, sparseOf, totalOf } from '@thaw/tasks/evaluation/sparse-counts.ts';
import { noCounts } from '@thaw/tasks/evaluation/totals.ts';
import { imageInput } from '@thaw/tasks/modalities/images/to-input.ts';
import type { TestViews } from '@thaw/tasks/modalities/test-views.ts';
import { classLosses, plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';
import type { SampleRef } from '../cache/level.ts';
import { programSource } from '../cache/program-source.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { randomPixels, randomWeights, smallClasses, smallGraph, smallPreprocessing } from '../testing/small-model.ts';
import { beginEvaluation, evaluateParts, inViews } from './evaluation.ts';

const blockSize = 8;
const samples = 21;
const bad = 10;
const badAtItsEnd = 3;
const labels = Array.from({ length: samples }, (_, i) => (i * 7) % smallClasses);
const parts = evaluationParts(samples, blockSize);

async function loadBlock(refs: readonly SampleRef[]) {
  const images = refs.map(({ index, framing }) =>
    randomPixels(`sample ${index}${framing ? JSON.stringify(framing) : ''}`),
  );
  const input = new Uint8Array(blockSize * (images[0]?.length ?? 0));
  input.set(Buffer.concat(images));
  return {
    input,
    present: refs.map(({ index, framing }) => index !== bad && !(index === badAtItsEnd && framing?.moment === 1)),
  };
}

async function aProgram(loss: Loss = plainCrossEntropy): Promise<StageProgram> {
  const small = smallGraph();
  const activation = loss.kind === 'binaryCrossEntropy' ? 'sigmoid' : 'softmax';
  const layers = small.layers.map((layer) =>
    layer.path === small.output ? { ...layer, config: { ...layer.config, activation } } : layer,
  );
  const graph = { ...small, layers };
  const engine = await createEngine({ kind: 'cpu', threads: 1, gpus: 0 });
  const model = engine.loadModel(graph, randomWeights(graph), imageInput(smallPreprocessing));
  const trainable = ['head/output/kernel', 'head/output/bias'];
  return model.stageProgram({
    trainable,
    seed: 1,
    blockSize,
    microBatch: 4,
    task: 'imageClassification',
    loss,
  });
}

interface Asked {
  readonly set?: 'validation' | 'test';
  readonly temperatures?: readonly number[];
  readonly views?: TestViews;
}

function evaluate(program: StageProgram, wanted: readonly number[], asked: Asked = {}) {
  return evaluateParts(optionsOf(program, wanted, asked));
}

function optionsOf(program: StageProgram, wanted: readonly number[], asked: Asked) {
  const { set = 'validation', temperatures = [], views } = asked;
  const board = progressBoard(newBoardBuffer());
  const checkCanceled = async () => {};
  const features = programSource({ program, blockSize, memoryBytes: 1e9, board, checkCanceled, loadBlock });
  const own = new Map(wanted.map((part) => [part, parts[part] as readonly number[]]));
  const labelsOf = (refs: readonly { readonly index: number }[]) => refs.map(({ index }) => labels[index] as number);
  const options = { set, parts: own, samples: labels.length, labels: labelsOf, temperatures, views } as const;
  return { ...options, blockSize, program, features, board, checkCanceled };
}

/** Evaluates every sample alone in a block, in plain arithmetic. */
async function naive(program: StageProgram, part: number) {
  const confusion = new Array<number>(smallClasses ** 2).fill(0);
  let [lossSum, count, topFive, badSamples] = [0, 0, 0, 0];
  for (const index of parts[part] ?? []) {
    if (index === bad) {
      badSamples += 1;
      continue;
    }
    const { input } = await loadBlock([{ set: 'validation', index, view: 0 }]);
    const truth = labels[index] as number;
    const alone = program.evaluate(program.features(input), new Float32Array(blockSize).fill(truth));
    const outputs = [...alone.outputs].slice(0, smallClasses);
    const loss = alone.losses[0] as number;
    assert.ok(Math.abs(loss + Math.log(outputs[truth] as number)) < 1e-5, 'cross-entropy by its definition');
    lossSum += Math.round(loss * fixedPointScale);
    const guess = outputs.indexOf(Math.max(...outputs));
    confusion[truth * smallClasses + guess] = (confusion[truth * smallClasses + guess] ?? 0) + 1;
    count += 1;
    if ([...outputs].sort((a, b) => b - a).indexOf(outputs[truth] as number) < 5) topFive += 1;
  }
  const sums = { loss: lossSum, topFive: topFive * fixedPointScale };
  return { part, count, badSamples, sums, counts: { confusion: sparseOf(confusion) }, kept: {} };
}

test('evaluation on one or several trainers gives the same totals as evaluating samples one at a time', async () => {
  const program = await aProgram();
  const expected = await Promise.all(parts.map((_, part) => naive(program, part)));
  assert.equal(
    expected.reduce((sum, { count }) => sum + count, 0),
    samples - 1,
  );
  const whole = await evaluate(program, [...parts.keys()]);
  assert.deepEqual(whole.parts, expected);
  const alone = await Promise.all([...parts.keys()].map((part) => evaluate(program, [part])));
  assert.deepEqual(
    alone.flatMap((one) => one.parts),
    expected,
  );
  for (const scores of ['positiveScores', 'negativeScores']) {
    assert.deepEqual(
      addSparse(alone.map(({ counts }) => counts[scores] ?? assert.fail(`no ${scores}`))),
      whole.counts[scores],
    );
  }
});

test('evaluation on the test set also reports confidence histograms and misclassified samples', async () => {
  const program = await aProgram();
  const own = [...parts.keys()];
  const [tested, validated] = [await evaluate(program, own, { set: 'test' }), await evaluate(program, own)];
  assert.deepEqual(
    tested.parts.map(({ counts: { confusion }, ...part }) => ({ ...part, counts: { confusion }, kept: {} })),
    validated.parts,
  );
  for (const { part, count, counts, kept } of tested.parts) {
    const cells = denseOf(counts.confusion ?? assert.fail('no confusion'), smallClasses ** 2);
    const right = labels.slice(0, smallClasses).reduce((sum, _, i) => sum + (cells[i * smallClasses + i] ?? 0), 0);
    assert.deepEqual([total(counts, 'confidence'), total(counts, 'confidenceRight')], [count, right]);
    const { samples: mistakes = [] } = kept.mistakes ?? {};
    assert.equal(mistakes.length, Math.min(8, count - right));
    for (const { sample, about } of mistakes) {
      assert.ok(parts[part]?.includes(sample) && labels[sample] === about.truth && about.prediction !== about.truth);
    }
  }
  assert.ok(
    tested.parts.some(({ kept }) => kept.mistakes),
    'an untrained model is wrong',
  );
});

test('evaluation reports a sample count and loss for each data partition, sorted by partition number', async () => {
  const asked: number[] = [];
  // A sample's only feature is its number, and so is its loss.
  const features = {
    fill: async () => undefined,
    prepare: async (refs: readonly SampleRef[]) => void asked.push(refs.length),
    rows: (refs: readonly SampleRef[]) => ({ features: refs.map(({ index }) => index), present: refs.map(() => true) }),
  };
  const program = {
    counting: () => ({ add: () => undefined, counts: () => ({}) }),
    evaluate: (losses: readonly number[]) => ({ outputs: new Float32Array(2), losses }),
  };
  const board = progressBoard(newBoardBuffer());
  const own = new Map([[10, [7]], [9, [1, 2, 3]]]); // biome-ignore format: a table
  const options = { set: 'test', parts: own, labels: () => [0], blockSize: 2, checkCanceled: async () => undefined };
  const found = await evaluateParts({ ...options, program, features, board } as never);
  const sums = found.parts.map(({ part, count, sums }) => [part, count, Number(sums.loss) / fixedPointScale]);
  assert.deepEqual(sums, [[9, 3, 6], [10, 1, 7]]); // biome-ignore format: a table
  assert.deepEqual([asked, board.phase(), board.get('done'), board.get('total')], [[2, 1, 1], 'evaluate', 4, 4]);
});

function total(counts: EvaluatedPart__Output['counts'], name: string): number {
  return totalOf(counts[name] ?? noCounts);
}

test('evaluation computes the loss for each softmax temperature that calibration tries', async () => {
  const program = await aProgram();
  const temperatures = [2, 0.5, 1];
  const own = [...parts.keys()];
  const { parts: found } = await evaluate(program, own, { set: 'test', temperatures });
  const { parts: plain } = await evaluate(program, own, { set: 'test' });
  for (const [part, { count, sums, counts }] of found.entries()) {
    const { loss = 0, crossEntropy0: soft = 0, crossEntropy1: sharp = 0, crossEntropy2: same = 0 } = sums;
    assert.ok(Math.abs(same - loss) < count * 4, 'at 1 the loss is the loss, to a few units of rounding');
    assert.ok(soft !== sharp && soft > 0 && sharp > 0);
    assert.equal(total(counts, 'temperedConfidence'), count);
    assert.equal(total(counts, 'temperedConfidenceRight'), total(counts, 'confidenceRight'));
    assert.ok(
      total(counts, 'temperedConfidenceSum') < total(counts, 'confidenceSum'),
      'less sure at a temperature of 2',
    );
    assert.deepEqual(counts.confidenceSum, plain[part]?.counts.confidenceSum);
  }
});

const spoilt: readonly (readonly [loss: number, said: RegExp])[] = [
  [Number.NaN, /^the output for validation sample 0 is NaN$/],
  [
    Number.POSITIVE_INFINITY,
    /^the loss of validation sample 0 is Infinity; expected at most 1048576: training has div/,
  ],
  [2 ** 20 + 1, /^the loss of validation sample 0 is 1048577; expected/],
];

for (const [loss, message] of spoilt) {
  test(`evaluation fails if a sample has the out-of-range loss ${loss}`, async () => {
    const program = await aProgram();
    const evaluated = {
      outputs: new Float32Array(blockSize * smallClasses),
      losses: new Float32Array(blockSize).fill(loss),
    };
    await assert.rejects(evaluate({ ...program, evaluate: () => evaluated }, [0]), { code: 'NonFinite', message });
  });
}

test('test-time augmentation computes the loss and confusion matrix from the averaged probabilities', async () => {
  const program = await aProgram();
  const views = { clips: 2, crops: 3 };
  for (const { part, count, badSamples, sums, counts } of (await evaluate(program, [0, 1, 2], { views })).parts) {
    const rows = parts[part] as number[];
    const sound = rows.filter((index) => index !== bad && index !== badAtItsEnd);
    const confusion = new Array<number>(smallClasses ** 2).fill(0);
    let loss = 0;
    for (const index of sound) {
      const { input } = await loadBlock(inViews([{ set: 'test', index, view: 0 }], views));
      const outputs = program.outputs(program.features(input));
      const mean = Array.from({ length: smallClasses }, (_, i) =>
        [0, 1, 2, 3, 4, 5].reduce((sum, view) => sum + (outputs[view * smallClasses + i] as number) / 6, 0),
      );
      const truth = labels[index] as number;
      loss -= Math.log(mean[truth] as number);
      (confusion[truth * smallClasses + mean.indexOf(Math.max(...mean))] as number) += 1;
    }
    assert.deepEqual([count, badSamples], [sound.length, rows.length - sound.length]);
    assert.deepEqual(counts.confusion, sparseOf(confusion));
    assert.ok(Math.abs((sums.loss as number) / fixedPointScale - loss) < 1e-4, `part ${part}`);
  }
});

for (const [kind, schema] of Object.entries(classLosses)) {
  test(`the ${kind} loss computed from probabilities equals that computed from logits`, async () => {
    const smoothed = schema.safeParse({ labelSmoothing: 0.1 }).data ?? schema.parse({});
    const program = await aProgram({ kind, ...smoothed });
    const refs = labels.slice(0, blockSize).map((_, index): SampleRef => ({ set: 'test', index, view: 0 }));
    const truths = labels.slice(0, blockSize);
    const { outputs, losses } = program.evaluate(program.features((await loadBlock(refs)).input), truths);
    const again = program.lossesOf(outputs, truths);
    for (const [row, loss] of losses.entries()) assert.ok(Math.abs(loss - (again[row] as number)) < 1e-5, `row ${row}`);
    const sure = outputs.map((_, i) => (i % smallClasses === 0 ? 1 : 0));
    assert.ok(program.lossesOf(sure, truths).every(Number.isFinite), 'a sure mistake has a finite loss');
  });
}

test('evaluation reads ahead across its parts and beyond them, and checks for cancellation after each batch', async () => {
  const did: string[] = [];
  const named = (refs: readonly SampleRef[]) => refs.map(({ index }) => index).join();
  const features = {
    fill: async (refs: readonly SampleRef[]) => void did.push(`fill ${named(refs)}`),
    prepare: async (refs: SampleRef[], upcoming: (count: number) => SampleRef[]) =>
      void did.push(`${named(refs)} then ${named(upcoming(3))}`),
    rows: () => ({ present: [false, false] }),
  };
  const program = { counting: () => ({ counts: () => ({}) }), evaluate: () => ({ outputs: [] }) };
  const options = {
    set: 'test',
    parts: new Map([
      [1, [3, 4, 5]],
      [0, [1, 2]],
    ]),
    later: () => [{ index: 9 }],
    labels: () => [0],
    blockSize: 2,
  };
  const checkCanceled = async () => void did.push('check');
  await evaluateParts({
    ...options,
    program,
    features,
    checkCanceled,
    board: progressBoard(newBoardBuffer()),
  } as never);
  assert.deepEqual(did, ['fill 1,2,3,4,5', '1,2 then 3,4,5', 'check', '3,4 then 5,9', 'check', '5 then 9', 'check']);
});

test('an evaluation that is canceled within a part continues with more parts, and computes no block twice', async () => {
  const options = { ...optionsOf(await aProgram(), [], { set: 'test' }), needsJackknife: true };
  const [first = [], ...others] = parts;
  const [own, all] = [new Map([[1, others.flat()]]), new Map([first, others.flat()].entries())];
  const expected = await evaluateParts({ ...options, parts: all });
  const [progress, ticks] = [beginEvaluation(options), options.board.get('ticks')];
  await assert.rejects(
    evaluateParts({ ...options, parts: own, checkCanceled: () => Promise.reject(new Error()) }, progress),
  );
  await evaluateParts({ ...options, parts: own }, progress);
  const found = await evaluateParts({ ...options, parts: all }, progress);
  assert.deepEqual(sumEvaluated([found]), sumEvaluated([expected]));
  assert.deepEqual([options.board.get('ticks') - ticks, options.board.get('done')], [3, samples]);
});
