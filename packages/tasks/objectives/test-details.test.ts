import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ignoreIndex, tagSet } from '@thaw/common/labels/label.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import type { EvaluationSums } from '../evaluation/evaluation-sums.ts';
import { newTally, type Tally } from '../evaluation/totals.ts';
import { chat } from './chat/chat.ts';
import { confidenceBin } from './classification/confidence-bins.ts';
import { classActivation } from './classification/losses.ts';
import { classDetails } from './classification/test-details.ts';
import { multiLabel } from './multi-label/multi-label.ts';
import { iouThresholds, matchBoxes } from './object-detection/match-boxes.ts';
import { objectDetection } from './object-detection/object-detection.ts';
import type { EvaluationRequest } from './objective.ts';
import { maskAccumulator, maskDetails, maskMetrics } from './semantic-segmentation/mean-iou.ts';
import { evaluated } from './testing/evaluated.ts';
import { decodeEntities } from './token-classification/decode-entities.ts';
import { tokenClassification } from './token-classification/token-classification.ts';

const ids = { at: (row: number) => ['a.png', 'b.png'][row] as string };

function sumsOf(count: number, fill: (part: Tally) => void): EvaluationSums {
  const tally = newTally();
  fill(tally);
  return { ...tally.totals(), count, badSamples: 0 };
}

test('detections are matched greedily by confidence at each IoU threshold', () => {
  const truths = [
    { box: [0, 0, 10, 10], isIgnored: false },
    { box: [20, 0, 10, 10], isIgnored: true },
  ] as const;
  const found = [
    { box: [0, 0, 10, 6], score: 0.7 },
    { box: [0, 0, 10, 10], score: 0.6 },
    { box: [22, 2, 4, 4], score: 0.5 },
    { box: [40, 0, 5, 5], score: 0.9 },
  ] as const;
  const results = matchBoxes(found, truths);
  const counted = results.map(({ score, right, ignored }) => [score, right.toString(2), ignored.toString(2)]);
  // The box with score 0.7 has IoU 0.6, so it matches at 0.5, 0.55 and 0.6. The next box matches at the higher
  // thresholds.
  const [low, high] = ['111', '1111111000'];
  assert.deepEqual(counted, [
    [0.9, '0', '0'],
    [0.7, low, '0'],
    [0.6, high, '0'],
    [0.5, '0', '1111111111'],
  ]);
  assert.deepEqual([iouThresholds.length, iouThresholds[0], iouThresholds.at(-1)], [10, 0.5, 0.95]);
});

test("multi-label test metrics use each label's own threshold", () => {
  const { evaluation } = multiLabel;
  const network = { outputs: 2, scale, thresholds: [0.5, 0.25] };
  const counting = evaluation.accumulator({ ...network, temperatures: [], isTest: true, samples: 2 });
  const sums = sumsOf(2, (part) => {
    counting.add(part, { sample: 0, label: tagSet([0]), loss: 0.1, outputs: Float32Array.of(0.75, 0.125) });
    counting.add(part, { sample: 1, label: tagSet([]), loss: 0.9, outputs: Float32Array.of(0.5, 0.125) });
  });
  const all = { ...sums, counts: counting.counts() };
  const { worstMistakes, tables } = evaluation.details(all, { ...network, names: ['run', 'fly'], ids });
  assert.deepEqual(worstMistakes, [{ id: 'b.png', truth: 'no label', prediction: 'run' }]);
  assert.deepEqual(tables?.[0]?.rows, [
    ['run', 1, 0.5, 1, 0.667, 0.5, 1],
    ['fly', '–', '–', '–', '–', 0.25, 0],
  ]);
});

test('an image without detections counts every object as missed, and is listed as a mistake', () => {
  const lossPositions = { outputs: 6, grid: { height: 1, width: 1 }, isTest: true } as EvaluationRequest;
  const label = {
    kind: 'boxes',
    width: 10,
    height: 10,
    boxes: [{ label: 1, edges: [0, 0, 5, 5], isIgnored: false }],
  } as const;
  const outputs = new Float32Array(6).fill(-30);
  const sums = sumsOf(1, (part) =>
    objectDetection.evaluation.accumulator(lossPositions).add(part, { sample: 1, label, outputs, loss: 0 }),
  );
  const { worstMistakes, tables = [] } = objectDetection.evaluation.details(sums, {
    names: ['cat', 'dog'],
    ids,
    outputs: 6,
    scale,
  });
  assert.equal(worstMistakes?.[0]?.id, 'b.png');
  assert.match(String(worstMistakes?.[0]?.prediction), /^1 object missed/);
  assert.deepEqual(tables[0]?.rows, [
    ['cat', 0, '–', '–', '–', '–'],
    ['dog', 1, 0, 0, '–', 0],
  ]);
  const { map, map50 } = objectDetection.evaluation.metrics(sums, { outputs: 6, scale });
  assert.deepEqual([map, map50], [0, 0]);
});

test('masks are evaluated on labeled pixels only', () => {
  const lossPositions = { outputs: 3, grid: { height: 1, width: 4 }, isTest: true } as EvaluationRequest;
  const classes = Uint8Array.of(0, 1, 1, ignoreIndex);
  const outputs = Float32Array.of(1, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1);
  const label = { kind: 'mask', width: 4, height: 1, classes } as const;
  const sums = sumsOf(1, (part) => {
    part.add('loss', 0.5);
    maskAccumulator(lossPositions).add(part, { sample: 0, label, outputs, loss: 0.5 });
  });
  // Class 0: one of the two that were found; class 1: one of two that there are.
  assert.deepEqual(maskMetrics(sums, { outputs: 3, scale }), {
    loss: 0.5,
    meanIou: 0.5,
    pixelAccuracy: 2 / 3,
    count: 1,
  });
  const { worstMistakes, tables = [] } = maskDetails(sums, { names: ['sky', 'sea', 'sun'], ids, outputs: 3, scale });
  assert.match(worstMistakes?.[0]?.prediction ?? '', /^33\.3 % /);
  assert.deepEqual(tables[0]?.rows, [
    ['sky', 0.5],
    ['sea', 0.5],
    ['sun', '–'],
  ]);
});

test('predicted entities are spans of the text, with the mean confidence of their words', () => {
  const names = ['O', 'B-person', 'I-person'];
  const words = [
    { text: 'Ada', start: 4, end: 7, token: 1 },
    { text: 'Byron', start: 8, end: 13, token: 2 },
    { text: ',', start: 13, end: 14, token: 4 },
  ];
  const outputs = Float32Array.of(1, 0, 0, 0, 0.75, 0.25, 0, 0.5, 0.5, 1, 0, 0, 0, 0, 1);
  outputs.set([0, 0.25, 0.75], 6);
  assert.deepEqual(decodeEntities(outputs, names, words), [
    { class: 'person', text: 'Ada Byron,', start: 4, end: 14, score: 2.5 / 3 },
  ]);
});

test("a classifier's report has per-class sample counts, and the worst mistakes with class names", () => {
  const confusion = { cells: [0, 2], counts: [3, 1] };
  const kept = {
    mistakes: { samples: [{ sample: 1, rank: 0.9, about: { truth: 1, prediction: 0, probability: 0.9 } }] },
  };
  const sums = { sums: {}, counts: { confusion }, kept, count: 4, badSamples: 0 };
  const samples = { train: [5, 6], validation: [1, 2], test: [3, 1] };
  const details = classDetails(sums, { names: ['cat', 'dog'], ids, outputs: 2, scale, samples });
  assert.deepEqual(
    details.perClass?.map((one) => one.samples),
    [
      { train: 5, validation: 1, test: 3 },
      { train: 6, validation: 2, test: 1 },
    ],
  );
  assert.deepEqual(details.worstMistakes, [{ id: 'b.png', truth: 'dog', prediction: 'cat', probability: 0.9 }]);
});

test('confidence bins are 0.1 wide, and a probability of 1 falls into the last bin', () => {
  assert.deepEqual([0, 0.0999, 0.1, 0.95, 1].map(confidenceBin), [0, 0, 1, 9, 9]);
  const losses = ['crossEntropy', 'binaryCrossEntropy', 'mse'] as const;
  assert.deepEqual(
    losses.map((kind) => classActivation({ kind, labelSmoothing: 0 })),
    ['softmax', 'sigmoid', 'softmax'],
  );
});

test('the chat loss is computed only at positions that predict a reply token', () => {
  const mask = { kind: 'mask', width: 6, height: 1, classes: Uint8Array.of(0, 0, 1, 1, 0, 1) } as const;
  assert.deepEqual(chat.learning.lossPositions?.(mask), [1, 2, 4]);
  assert.equal(chat.learning.weightOf?.(mask), 3);
  const few = { ...mask, classes: Uint8Array.of(0, 1) };
  const counting = chat.evaluation.accumulator({ outputs: 1, isTest: false } as EvaluationRequest);
  const sums = sumsOf(2, (part) => {
    counting.add(part, { sample: 0, label: mask, outputs: Float32Array.of(1), loss: 1 });
    counting.add(part, { sample: 1, label: few, outputs: Float32Array.of(0), loss: 5 });
  });
  // Four tokens in all, three of which have the loss 1 and were right.
  const { loss, nextTokens } = chat.evaluation.metrics(sums, { outputs: 1, scale }) as {
    loss: number;
    nextTokens?: number;
  };
  assert.deepEqual([loss, nextTokens], [2, 0.75]);
});

const aRow = (...classes: number[]) =>
  ({ kind: 'mask', width: classes.length, height: 1, classes: Uint8Array.from(classes) }) as const;

test('a falsely predicted entity lowers NER precision but not recall', () => {
  const [outside, begin] = [[1, 0, 0], [0, 1, 0]]; // biome-ignore format: a table
  const answers = [
    { label: aRow(1, 0), outputs: [...begin, ...outside], loss: 1 },
    { label: aRow(1, 0), outputs: [...begin, ...begin], loss: 2 },
  ];
  const { metrics, details } = evaluated(tokenClassification, { outputs: 3, scale }, answers);
  assert.deepEqual(metrics, { loss: 1.5, entityF1: 0.8, tokenAccuracy: 0.75, count: 2 });
  const { worstMistakes, tables } = details(['O', 'B-person', 'I-person']);
  assert.match(worstMistakes.map(({ id, prediction }) => `${id}: ${prediction}`).join('\n'), /^b: 1 entity missed.*$/);
  assert.deepEqual(tables?.[0]?.rows, [['person', 2, 0.667, 1, 0.8]]);
  assert.deepEqual(evaluated(tokenClassification, { outputs: 3, scale, isTest: false }, answers).sums.kept, {});
});
