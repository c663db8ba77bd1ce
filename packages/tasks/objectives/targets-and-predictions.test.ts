import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskWithinBox } from '@thaw/common/labels/instance-mask.ts';
import { ignoreIndex, tagSet } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { objectiveOf } from '../tasks.ts';
import { classification } from './classification/classification.ts';
import { instanceSegmentation } from './instance-segmentation/instance-segmentation.ts';
import { keypoints } from './keypoints/keypoints.ts';
import { multiLabel } from './multi-label/multi-label.ts';
import type { EvaluationRequest, PredictionContext } from './objective.ts';
import { questionAnswering } from './question-answering/question-answering.ts';
import { regression } from './regression/regression.ts';
import { semanticSegmentation } from './semantic-segmentation/semantic-segmentation.ts';
import { tokenClassification } from './token-classification/token-classification.ts';

/** Returns a target of the given size, after adding a label with weight 0.5. */
function targetOf(
  task: Pick<typeof classification, 'learning'> | unknown,
  length: number,
  label: unknown,
  more: object = {},
): number[] {
  const { learning } = task as typeof classification;
  const row = new Float32Array(length);
  learning.addTarget?.(row, label as number, { outputs: 2, share: 0.5, scale, ...more } as never);
  return [...row];
}

test('a regression target is standardized, and predictions are in the original unit', () => {
  const output = (...values: readonly number[]) => regression.output({ names: [], values } as never, { kind: 'mse' });
  assert.deepEqual(output(1, 3, 1, 3)[1], { kind: 'rescaling', scale: 1, offset: 2 });
  assert.throws(() => output(2, 2), { code: 'DataInvalid', message: /found the label 2 for every training sample/ });
  assert.deepEqual(targetOf(regression, 1, 7, { scale: { scale: 2, offset: 1 } }), [1.5]);
  const { format: answer } = regression.predictions;
  assert.deepEqual(answer('a', Float32Array.of(2.5), [], undefined).fields, { value: 2.5 });
  assert.throws(() => answer('a', Float32Array.of(Number.NaN), [], undefined), { code: 'NonFinite' });
});

test('classification, QA and token classification targets are one-hot, scaled by the sample weight', () => {
  assert.deepEqual(targetOf(classification, 3, 2), [0, 0, 0.5]);
  assert.deepEqual(
    [
      classification.learning.isCorrect?.(Float32Array.of(1, 3, 2), 1),
      classification.learning.isCorrect?.(Float32Array.of(1, 3, 2), 2),
    ],
    [true, false],
  );
  // Four tokens, of which the answer begins at the second and ends at the last.
  assert.deepEqual(targetOf(questionAnswering, 8, { first: 1, last: 3 }), [0, 0.5, 0, 0, 0, 0, 0, 0.5]);
  const words = { kind: 'mask', width: 3, height: 1, classes: Uint8Array.of(ignoreIndex, 1, 0) };
  assert.deepEqual(targetOf(tokenClassification, 6, words), [0, 0, 0, 0.25, 0.25, 0]);
});

test("a multi-label prediction contains each label whose probability reaches that label's threshold", () => {
  assert.deepEqual(targetOf(multiLabel, 3, tagSet([2, 0])), [0.5, 0, 0.5]);
  const { format: answer } = multiLabel.predictions;
  const names = ['run', 'jump', 'fly'];
  const told = (thresholds: readonly number[]) =>
    answer('a', Float32Array.of(0.25, 0.75, 0.5), names, { thresholds } as unknown as PredictionContext);
  assert.deepEqual(told([0.25, 0.8, 0.4]).fields.labels, ['fly', 'run']);
  assert.deepEqual(told([0.3, 0.8, 0.6]).shown, []);
  assert.throws(() => answer('a', Float32Array.of(Number.NaN, 0, 0), names), {
    code: 'NonFinite',
    message: /^a: the probability of "run" is NaN/,
  });
});

test("segmentation targets are built at four times the resolution of the model's output", () => {
  const lossPositions = { outputs: 2, grid: { height: 1, width: 1 }, scale } as EvaluationRequest;
  assert.equal(semanticSegmentation.learning.targetSize?.(lossPositions as never), 32);
  const classes = new Uint8Array(32);
  classes[0] = 1;
  classes[31] = ignoreIndex;
  const target = targetOf(semanticSegmentation, 32, { kind: 'mask', width: 8, height: 4, classes }, lossPositions);
  // Each cell covers two pixels, which add a quarter each.
  assert.deepEqual(
    [target.slice(0, 4), target.slice(-4)],
    [
      [0.25, 0.25, 0.5, 0],
      [0.5, 0, 0.25, 0],
    ],
  );
});

test("a segmentation prediction lists each class's share of the image, largest first", () => {
  const outputs = Float32Array.of(0.75, 0.25, 0.25, 0.75, 0.25, 0.75, 0.25, 0.75);
  const { fields, shown } = semanticSegmentation.predictions.format('a', outputs, ['sky', 'sea'], undefined);
  assert.deepEqual(fields, { shares: { sea: 0.625, sky: 0.375 } });
  assert.deepEqual(shown, [
    ['sea', '0.625'],
    ['sky', '0.375'],
  ]);
});

test('the default micro-batch size is 2 for object detection and 4 for token classification', () => {
  const sizes = (['imageClassification', 'objectDetection', 'tokenClassification', 'regression'] as const).map(
    (task) => objectiveOf(task).grid?.microBatch,
  );
  assert.deepEqual(sizes, [undefined, 2, 4, undefined]);
});

const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [1, 1], links: [] };

test("each task's output layer has the expected size and activation for a three-class dataset", () => {
  for (const [task, numbers, activation] of [
    ['objectDetection', 3 + 4, 'linear'],
    ['keypointDetection', 3 + 4 + 2 * 5, 'linear'],
    ['instanceSegmentation', 3 + 4 + 16 * 5, 'linear'],
    ['actionDetection', 3 + 2, 'linear'],
    ['semanticSegmentation', 3, 'softmax'],
    ['tokenClassification', 3, 'softmax'],
    ['questionAnswering', 2, 'linear'],
    ['videoTagging', 3, 'sigmoid'],
  ] as const) {
    const { output, learning } = objectiveOf(task);
    const [last] = output({ names: ['a', 'b', 'c'], values: [], skeleton }, { kind: '' });
    assert.ok(last?.kind === 'convolution' || last?.kind === 'dense');
    const found = [
      last.kind === 'dense' ? last.units : last.filters,
      last.activation,
      learning.outputActivation({ kind: '' }),
    ];
    assert.deepEqual(found, [numbers, activation, activation], task);
  }
});

test("a keypoint model's output layer requires a skeleton definition", () => {
  const ending = (more: object) => keypoints.output({ names: ['a'], values: [], ...more }, { kind: '' })[0];
  assert.deepEqual(ending({ skeleton }), { ...ending({ skeleton }), skeleton });
  assert.throws(() => ending({}), { code: 'ModelInvalid', message: /no keypoints/ });
  assert.throws(() => keypoints.learning.targetSize?.({ outputs: 15, scale, skeleton }), { code: 'HeadMismatch' });
});

test('a labeled keypoint sets training targets in the grid cells near it', () => {
  // The object covers 2 x 2 cells, with its nose at the center of the first. The tail is unlabeled.
  const pose = { area: 64, points: [[2, 2, 1], [6, 6, 0]] }; // biome-ignore format: a table
  const label = { width: 16, height: 16, boxes: [{ label: 0, isIgnored: false, edges: [0, 0, 8, 8], pose }] };
  const target = targetOf(keypoints, 16 * (7 + 2 * 8), label, { grid: { height: 4, width: 4 }, skeleton });
  const at = (place: number, point: number) => target.slice(16 * 7 + 8 * (2 * place + point)).slice(0, 8);
  // Three cells are heatmap positives for the nose, and four learn the offset.
  assertNear(at(1, 0), [-1 / 4, 0, 1 / 4, 1, 1 / 3, -1, 0, 1 / 4]);
  assertNear(at(5, 0), [-1 / 4, -1 / 4, 1 / 4, 0, 1 / 3, -1, -1, 1 / 4]);
  assertNear(at(5, 1), [0, 0, 0, 0, 1 / 3, 0, 0, 0]);
  assertNear(at(2, 0), [0, 0, 0, 0, 1 / 3, 0, 0, 0]);
});

test("a grid cell's instance segmentation target records how much of the cell an object's mask covers", () => {
  const edges = [0, 0, 3, 2] as const;
  const object = { label: 0, isIgnored: false, edges, instanceMask: maskWithinBox(edges, 8, () => true) };
  const label = { width: 8, height: 8, boxes: [object] };
  const cells = targetOf(instanceSegmentation, 7 + 16 * 7, label, { grid: { height: 1, width: 1 } }).slice(7);
  assertNear(cells.slice(0, 7), [1, 1 / 16, 1 / 8, 1 / 8, 1 / 4, 1 / 8, 2 / 3]);
  assertNear(cells.slice(7, 14), [1 / 2, 1 / 16, 3 / 8, 1 / 8, 0.05, 1 / 8, 1 / 3]);
  assertNear(cells.slice(14, 21), [0, 1 / 16, 1, 1, 1, 1, 0]);
});

test("a NaN output is reported with its sample's name", () => {
  for (const task of [
    'objectDetection',
    'actionDetection',
    'semanticSegmentation',
    'tokenClassification',
    'questionAnswering',
  ] as const) {
    const asking = () => objectiveOf(task).predictions.format('a.png', Float32Array.of(1, Number.NaN), ['x', 'y']);
    assert.throws(asking, { code: 'NonFinite', message: /^a\.png: .*(NaN|not finite)/ }, task);
  }
});
