import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlineWithin } from '../data/outline.ts';
import { unmovedPlaces } from '../modalities/placement.ts';
import { objectiveOf } from '../tasks.ts';
import { assertNear } from '../testing/assert-near.ts';
import { moments } from './action-detection/moments.ts';
import { oneClass } from './classification/one-class.ts';
import { outlines } from './instance-segmentation/outlines.ts';
import { points } from './keypoints/points.ts';
import { tagSet, unlabelled } from './label.ts';
import { manyLabels } from './multi-label/many-labels.ts';
import { type Asked, type Seen, unscaled as scale } from './objective.ts';
import { oneAnswer } from './question-answering/one-answer.ts';
import { oneNumber } from './regression/one-number.ts';
import { classPerPlace } from './semantic-segmentation/class-per-place.ts';
import { classPerToken } from './token-classification/class-per-token.ts';

/** A target of so many numbers, after a label was added with half of its weight. */
function targetOf(
  task: Pick<typeof oneClass, 'learning'> | unknown,
  length: number,
  label: unknown,
  more: object = {},
): number[] {
  const { learning } = task as typeof oneClass;
  const row = new Float32Array(length);
  learning.addTarget?.(row, label as number, { outputs: 2, share: 0.5, scale, ...more } as never);
  return [...row];
}

test('a number is learned in deviations from the mean, and given back in its own unit', () => {
  const output = (...values: readonly number[]) => oneNumber.output({ names: [], values } as never, { kind: 'mse' });
  assert.deepEqual(output(1, 3, 1, 3)[1], { kind: 'rescaling', scale: 1, offset: 2 });
  assert.throws(() => output(2, 2), { code: 'DataInvalid', message: /found the label 2 for every training sample/ });
  assert.deepEqual(targetOf(oneNumber, 1, 7, { scale: { scale: 2, offset: 1 } }), [1.5]);
  const { answer } = oneNumber.answers;
  assert.deepEqual(answer('a', Float32Array.of(2.5), [], undefined).fields, { value: 2.5 });
  assert.throws(() => answer('a', Float32Array.of(Number.NaN), [], undefined), { code: 'NonFinite' });
});

test('a target has the share of a label at its class, or at each of its places', () => {
  assert.deepEqual(targetOf(oneClass, 3, 2), [0, 0, 0.5]);
  assert.deepEqual(
    [
      oneClass.learning.isRight?.(Float32Array.of(1, 3, 2), 1),
      oneClass.learning.isRight?.(Float32Array.of(1, 3, 2), 2),
    ],
    [true, false],
  );
  // Four tokens, of which the answer begins at the second and ends at the last.
  assert.deepEqual(targetOf(oneAnswer, 8, { first: 1, last: 3 }), [0, 0.5, 0, 0, 0, 0, 0, 0.5]);
  const words = { kind: 'mask', width: 3, height: 1, classes: Uint8Array.of(unlabelled, 1, 0) };
  assert.deepEqual(targetOf(classPerToken, 6, words), [0, 0, 0, 0.25, 0.25, 0]);
});

test('a sample has each label by itself, and is told those above their thresholds', () => {
  assert.deepEqual(targetOf(manyLabels, 3, tagSet([2, 0])), [0.5, 0, 0.5]);
  const { answer } = manyLabels.answers;
  const names = ['run', 'jump', 'fly'];
  const told = (thresholds: readonly number[]) =>
    answer('a', Float32Array.of(0.25, 0.75, 0.5), names, { thresholds } as unknown as Seen);
  assert.deepEqual(told([0.25, 0.8, 0.4]).fields.labels, ['fly', 'run']);
  assert.deepEqual(told([0.3, 0.8, 0.6]).shown, []);
  assert.throws(() => answer('a', Float32Array.of(Number.NaN, 0, 0), names), {
    code: 'NonFinite',
    message: /^a: the probability of "run" is NaN/,
  });
});

test('a mask is learned at four times as many places a side as the network answers for', () => {
  const asked = { outputs: 2, grid: { height: 1, width: 1 }, scale } as Asked;
  assert.equal(classPerPlace.learning.targetSize?.(asked as never), 32);
  const classes = new Uint8Array(32);
  classes[0] = 1;
  classes[31] = unlabelled;
  const target = targetOf(classPerPlace, 32, { kind: 'mask', width: 8, height: 4, classes }, asked);
  // Two pixels make a place, and each has a quarter of it.
  assert.deepEqual(
    [target.slice(0, 4), target.slice(-4)],
    [
      [0.25, 0.25, 0.5, 0],
      [0.5, 0, 0.25, 0],
    ],
  );
});

test('the shares of classes in a picture are the means over its places, the largest first', () => {
  const outputs = Float32Array.of(0.75, 0.25, 0.25, 0.75, 0.25, 0.75, 0.25, 0.75);
  const { fields, shown } = classPerPlace.answers.answer('a', outputs, ['sky', 'sea'], undefined);
  assert.deepEqual(fields, { shares: { sea: 0.625, sky: 0.375 } });
  assert.deepEqual(shown, [
    ['sea', '0.625'],
    ['sky', '0.375'],
  ]);
});

test('a task gives small micro-batches where its answers have places, and no others', () => {
  const sizes = (['imageClassification', 'objectDetection', 'tokenClassification', 'regression'] as const).map(
    (task) => objectiveOf(task).grid?.microBatch,
  );
  assert.deepEqual(sizes, [undefined, 2, 4, undefined]);
});

const skeleton = { names: ['nose', 'tail'], mirrored: [0, 1], sigmas: [1, 1], links: [] };

test('a network ends in as many numbers as its task tells of three classes, with the activation that its loss expects', () => {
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
    const found = [last.kind === 'dense' ? last.units : last.filters, last.activation, learning.ending({ kind: '' })];
    assert.deepEqual(found, [numbers, activation, activation], task);
  }
});

test('the last layer of a network for points names them, and there is none without them', () => {
  const ending = (more: object) => points.output({ names: ['a'], values: [], ...more }, { kind: '' })[0];
  assert.deepEqual(ending({ skeleton }), { ...ending({ skeleton }), skeleton });
  assert.throws(() => ending({}), { code: 'ModelInvalid', message: /names no points/ });
  assert.throws(() => points.learning.targetSize?.({ outputs: 15, scale, skeleton }), { code: 'HeadMismatch' });
});

test("places of an object guess its points, by the object's size, and places near a point learn the way there", () => {
  // The object has two by two places, and its nose in the middle of the first. Nobody labelled the tail.
  const pose = { area: 64, points: [[2, 2, 1], [6, 6, 0]] }; // biome-ignore format: a table
  const label = { width: 16, height: 16, boxes: [{ label: 0, isIgnored: false, edges: [0, 0, 8, 8], pose }] };
  const target = targetOf(points, 16 * (7 + 2 * 8), label, { grid: { height: 4, width: 4 }, skeleton });
  const at = (place: number, point: number) => target.slice(16 * 7 + 8 * (2 * place + point)).slice(0, 8);
  // Three places are near the nose, and four learn the way.
  assertNear(at(1, 0), [-1 / 4, 0, 1 / 4, 1, 1 / 3, -1, 0, 1 / 4]);
  assertNear(at(5, 0), [-1 / 4, -1 / 4, 1 / 4, 0, 1 / 3, -1, -1, 1 / 4]);
  assertNear(at(5, 1), [0, 0, 0, 0, 1 / 3, 0, 0, 0]);
  assertNear(at(2, 0), [0, 0, 0, 0, 1 / 3, 0, 0, 0]);
});

test("a cell learns how much of it an object covers, and the object's edges by that share", () => {
  const edges = [0, 0, 3, 2] as const;
  const object = { label: 0, isIgnored: false, edges, outline: outlineWithin(edges, 8, () => true) };
  const label = { width: 8, height: 8, boxes: [object] };
  const cells = targetOf(outlines, 7 + 16 * 7, label, { grid: { height: 1, width: 1 } }).slice(7);
  assertNear(cells.slice(0, 7), [1, 1 / 16, 1 / 8, 1 / 8, 1 / 4, 1 / 8, 2 / 3]);
  assertNear(cells.slice(7, 14), [1 / 2, 1 / 16, 3 / 8, 1 / 8, 0.05, 1 / 8, 1 / 3]);
  assertNear(cells.slice(14, 21), [0, 1 / 16, 1, 1, 1, 1, 0]);
});

test('moments are told in the order of their start, in seconds, and end with the video', () => {
  const own = [Math.log(0.5 / 4), Math.log(0.5 / 4)];
  const outputs = Float32Array.from([4, -30, -30, 9].flatMap((logit) => [logit, ...own]));
  const placement = { width: 40, height: 1, map: unmovedPlaces };
  const seen = { outputs: 3, scale, grid: { height: 1, width: 4 }, size: { width: 35, height: 1 }, placement };
  assert.deepEqual(moments.answers.answer('a', outputs, ['run'], seen).shown, [
    ['0:00.0 to 0:10.0 run', '0.50'],
    ['0:30.0 to 0:35.0 run', '0.99'],
  ]);
});

test('an answer with a NaN is refused with the name of its sample', () => {
  for (const task of [
    'objectDetection',
    'actionDetection',
    'semanticSegmentation',
    'tokenClassification',
    'questionAnswering',
  ] as const) {
    const asking = () => objectiveOf(task).answers.answer('a.png', Float32Array.of(1, Number.NaN), ['x', 'y']);
    assert.throws(asking, { code: 'NonFinite', message: /^a\.png: the answer is / }, task);
  }
});
