import assert from 'node:assert/strict';
import { it } from 'node:test';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { evaluated } from '../testing/evaluated.ts';
import { classification } from './classification.ts';
import { isBlank, unknownThreshold } from './unknown.ts';

/** The top probabilities are 0.5005, 0.5055, 0.5105 and so on. */
const samples = (length: number) =>
  Array.from({ length }, (_, i) => ({ label: 0, outputs: [0.5005 + i / 200, 0.4995 - i / 200] }));
const tuned = (length: number, request = {}) =>
  evaluated(classification, { outputs: 2, isTest: false, isForThresholds: true, ...request } as never, samples(length));

for (const [length, threshold] of [
  [18, undefined],
  [19, 0.5],
  [39, 0.505],
  [99, 0.52],
] as const) {
  it(`the threshold for unknown samples is ${threshold} on ${length} validation samples`, () =>
    assert.deepEqual([unknownThreshold(tuned(length).sums), tuned(length).problem], [threshold, null]));
}

it("a calibrated model's threshold applies to its scaled probabilities", () => {
  const sharpened = 0.5205 ** 2 / (0.5205 ** 2 + 0.4795 ** 2);
  assert.equal(unknownThreshold(tuned(99, { temperatures: [0.5] }).sums), Math.floor(1000 * sharpened) / 1000);
});

it('the report counts the same test samples as unknown as the predictions mark', () => {
  const names = ['a', 'b'];
  const { details } = evaluated(classification, { outputs: 2, scale: unscaled }, samples(8));
  const marks = samples(8).map(
    ({ outputs }) =>
      classification.predictions.format('', Float32Array.from(outputs), names, { scoreMin: 0.515 } as never).fields
        .unknown,
  );
  assert.deepEqual(marks, [true, true, true, false, false, false, false, false]);
  assert.deepEqual(details(names, { confidenceThreshold: 0.515 }).unknown, { threshold: 0.515, count: 3 });
  assert.equal(details(names).unknown, undefined);
});

it('black and white pixels are blank, but a color or a dim detail is not', () => {
  const pixels = [
    [0, 0, 0, 2, 1, 3],
    [255, 255, 255],
    [255, 0, 0],
    [0, 0, 0, 9, 9, 9],
  ];
  assert.deepEqual(
    pixels.map((one) => isBlank(Uint8Array.from(one))),
    [true, true, false, false],
  );
});
