import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { PredictionContext } from '../objective.ts';
import { classPredictions } from './classification.ts';

const labels = ['cat', 'dog', 'emu'];

it('predicted labels are sorted by probability, with ties in class order', () => {
  const { shown } = classPredictions.format('a.png', Float32Array.of(0.25, 0.5, 0.25), labels);
  assert.deepEqual(shown, [['dog', '50.0 %'], ['cat', '25.0 %'], ['emu', '25.0 %']]); // biome-ignore format: one pair a label
});

it('a prediction with a NaN probability fails with an error that names the file and the class', () => {
  const nan = Float32Array.of(0.5, Number.NaN, 0.5);
  assert.throws(() => classPredictions.format('a.png', nan, labels), {
    code: 'NonFinite',
    message: /a\.png: .* "dog" is NaN/,
  });
});

it('a prediction includes every class probability, even for labels such as "10" or "__proto__"', () => {
  const { fields } = classPredictions.format('a.png', Float32Array.of(0.25, 0.25, 0.5), ['10', '2', '__proto__']);
  const { label, probability, probabilities } = JSON.parse(JSON.stringify(fields)) as Record<string, unknown>;
  assert.deepEqual([label, probability], ['__proto__', 0.5]);
  assert.deepEqual(Object.entries(probabilities as object).sort(), [['10', 0.25], ['2', 0.25], ['__proto__', 0.5]]); // biome-ignore format: one pair a label
});

it('a suggested label is the top class, with an uncertainty of 1 minus the top-two probability margin', () => {
  assert.deepEqual(classPredictions.suggest?.(Float32Array.of(0.25, 0.625, 0.125), labels, {} as PredictionContext), {
    doubt: 1 - (0.625 - 0.25),
    label: { kind: 'classes', name: 'dog', score: 0.625 },
  });
});
