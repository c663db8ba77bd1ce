import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { baseDistance, priorBias } from '../object-detection/fcos.ts';
import { actionDetection } from './action-detection.ts';
import { addSegmentTargets, decodeSegments, targetChannels } from './targets.ts';

const classes = 3;
const grid = { height: 1, width: 64 };

interface Told {
  readonly label: number;
  readonly start: number;
  readonly end: number;
  readonly isIgnored?: boolean;
}

/** A target for a video of 32 windows, with two time steps each. */
function targetOf(told: readonly Told[]): Float32Array {
  const row = new Float32Array(targetChannels(classes) * grid.width);
  const boxes = told.map(({ label, start, end, isIgnored = false }) => {
    return { label, isIgnored, edges: [start, 0, end, 1] as const };
  });
  addSegmentTargets(row, { kind: 'boxes', width: 32, height: 1, boxes }, grid);
  return row;
}

/** The output of a model that fits the target perfectly. */
function learned(target: Float32Array): Float32Array {
  const answer = new Float32Array((classes + 2) * grid.width);
  for (let place = 0; place < grid.width; place++) {
    const own = target.subarray(place * (classes + 4), (place + 1) * (classes + 4));
    for (let label = 0; label < classes; label++) answer[place * (classes + 2) + label] = own[label] === 1 ? 12 : -12;
    for (const i of [0, 1])
      answer[place * (classes + 2) + classes + i] = Math.log((own[classes + i] as number) / baseDistance);
  }
  return answer;
}

const apart = fc
  .array(
    fc.tuple(fc.integer({ min: 0, max: classes - 1 }), fc.integer({ min: 1, max: 6 }), fc.integer({ min: 2, max: 8 })),
    {
      minLength: 1,
      maxLength: 4,
    },
  )
  .map((all) => {
    let at = 0;
    return all.flatMap(([label, gap, length]): Told[] => {
      const start = at + gap;
      at = start + length;
      return at <= 32 ? [{ label, start, end: at }] : [];
    });
  });

test('decoding a perfect model output reproduces the ground-truth action segments', () => {
  fc.assert(
    fc.property(apart, (told) => {
      const found = decodeSegments(learned(targetOf(told)), grid)
        .filter(({ score }) => score > 0.5)
        .map(({ label, box: [start, , length] }) =>
          [label, 32 * start, 32 * (start + length)].map((one) => Number(one.toFixed(3))),
        )
        .sort(([, a = 0], [, b = 0]) => a - b);
      assert.deepEqual(
        found,
        told.map(({ label, start, end }) => [label, start, end]),
      );
    }),
    { seed: 5, numRuns: 200 },
  );
});

test('time steps in an action segment marked as ignored have zero loss weight', () => {
  const target = targetOf([{ label: 0, start: 16, end: 32, isIgnored: true }]);
  const weightAt = (place: number): number => target[place * (classes + 4) + classes + 3] as number;
  assert.ok(weightAt(31) > 0);
  assert.deepEqual([weightAt(32), weightAt(63)], [0, 0]);
});

test("an action's training target keeps its true end time, even beyond the end of the clip", () => {
  const target = targetOf([{ label: 1, start: 30, end: 36 }]);
  const last = target.subarray(63 * (classes + 4), 64 * (classes + 4));
  assert.deepEqual([...last.subarray(0, classes + 2)], [0, 1, 0, 3.5, 8.5]);
});

test('action detection does not cap the number of segments predicted for a long video', () => {
  const [count, places] = [5000, 8];
  const answer = new Float32Array((classes + 2) * count * places).fill(-12);
  for (let moment = 0; moment < count; moment++) answer.set([12, -12, -12, -1, -1], moment * places * (classes + 2));
  assert.equal(decodeSegments(answer, { height: 1, width: count * places }).length, count);
});

test('predicted action segments are listed in time order', () => {
  const outputs = new Float32Array(5 * 20).fill(-12);
  const tell = (place: number, label: number, score: number): void => {
    outputs[place * 5 + label] = priorBias + Math.log(score / (1 - score));
    outputs.fill(Math.log(2 / baseDistance), place * 5 + 3, place * 5 + 5);
  };
  tell(15, 0, 0.9);
  tell(4, 2, 0.6);
  tell(10, 1, 0.1);
  // The windows cover 4000 s, which extends past the end of the video.
  const [size, placement] = [3500, 4000].map((width) => ({ width, height: 1 }));
  const seen = { grid: { height: 1, width: 20 }, size, outputs: 5, placement } as never;
  const { shown, fields } = actionDetection.predictions.format('match.mp4', outputs, ['jump', 'run', 'turn'], seen);
  assert.deepEqual(shown, [
    ['8:20.0 to 21:40.0 turn', '0.60'],
    ['45:00.0 to 58:20.0 jump', '0.90'],
  ]);
  assert.equal((fields.moments as unknown[]).length, 2);
});

/** Returns the target values of one time step. */
const numbersAt = (target: Float32Array, place: number) =>
  target.subarray(place * (classes + 4)).subarray(0, classes + 4);

test('action detection trains the time steps in the central half of an action to predict that action', () => {
  const target = targetOf([
    { label: 1, start: 13, end: 15 },
    { label: 0, start: 4, end: 20 },
  ]);
  const told = Array.from({ length: 20 }, (_, i) =>
    numbersAt(target, 14 + i)
      .subarray(0, classes)
      .join(''),
  );
  const signs: Readonly<Record<string, string>> = { '000': '.', '100': 'a', '010': 'b' };
  assert.equal(told.map((one) => signs[one] ?? '?').join(''), '..aaaaaaaaaabbbbaa..');
  assertNear(numbersAt(target, 14), [0, 0, 0, 1, 1, 0, 1 / 8]);
  assertNear(numbersAt(target, 16), [1, 0, 0, 8.5, 23.5, 1 / 8, 1 / 8]);
});

test('an action shorter than one time step is still assigned to a time step for training', () => {
  const target = targetOf([{ label: 2, start: 5.3, end: 5.45 }]);
  assertNear(numbersAt(target, 10), [0, 0, 1, 0.05, 0.4, 1 / 8, 1 / 8]);
  assertNear(numbersAt(target, 11), [0, 0, 0, 1, 1, 0, 1 / 8]);
});

test("predicted segments are limited to the video's duration, with times rounded to 0.01 s", () => {
  const own = Math.log(0.5 / baseDistance);
  const outputs = Float32Array.from([priorBias, -12, 12].flatMap((logit) => [logit, own, own]));
  const [size, placement] = [13, 20].map((width) => ({ width, height: 1 }));
  const seen = { grid: { height: 1, width: 3 }, size, placement, scoreMin: 0.5 } as never;
  const answer = actionDetection.predictions.format('a.mp4', outputs, ['jump'], seen);
  const expected = [{ class: 'jump', score: 0.5, start: 0, end: 6.67 }];
  assert.deepEqual([answer.fields, answer.moments], [{ moments: expected }, expected]);
});

test('a time step in two overlapping segments is assigned to the shorter segment', () => {
  for (const isIgnored of [false, true]) {
    const both = [
      { label: 1, start: 13, end: 15 },
      { label: 0, start: 4, end: 20, isIgnored },
    ];
    for (const told of [both, both.toReversed()])
      assertNear(numbersAt(targetOf(told), 27), [0, 1, 0, 1.5, 2.5, 1 / 8, 1 / 8]);
  }
});
