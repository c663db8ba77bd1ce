import assert from 'node:assert/strict';
import { test } from 'node:test';
import { tagSet } from '@thaw/common/labels/label.ts';
import { assertNear } from '@thaw/common/testing/assert-near.ts';
import { unscaled as scale } from '@thaw/graph/output-spec.ts';
import { evaluated } from '../testing/evaluated.ts';
import { multiLabel } from './multi-label.ts';
import { storedThresholds, storedThresholdsSchema } from './stored-thresholds.ts';

const network = { outputs: 2, scale };
const names = ['run', 'fly'];
const answers = [
  { label: tagSet([0, 1]), outputs: [0.875, 0.75], loss: 1 },
  { label: tagSet([]), outputs: [0.75, 0.125], loss: 3 },
  { label: tagSet([0]), outputs: [0.25, 0.125], loss: 2 },
];

test('multi-label evaluation computes the expected loss, average precision, micro-F1 and macro-F1', () => {
  const { metrics, problem } = evaluated(multiLabel, { ...network, thresholds: [0.5, 0.75] }, answers);
  const { loss, averagePrecision, microF1, macroF1 } = metrics;
  assertNear([loss, averagePrecision, microF1, macroF1], [2, ((1 + 2 / 3) / 2 + 1) / 2, 2 / 3, (1 / 2 + 1) / 2]);
  assert.equal(problem, null);
});

test('the multi-label report lists the highest-loss mistakes first', () => {
  const { details } = evaluated(multiLabel, { ...network, thresholds: [0.5, 0.125] }, answers);
  const { worstMistakes, tables: [table] = [] } = details(names, { samples: { train: [40, 7] } });
  assert.deepEqual(worstMistakes, [
    { id: 'b', truth: 'no label', prediction: 'run, fly' },
    { id: 'c', truth: 'run', prediction: 'fly' },
  ]);
  assert.deepEqual([table?.columns.at(-1), table?.rows[1]], ['trained on', ['fly', 1, 0.333, 1, 0.5, 0.125, 1, 7]]);
});

test('a label with fewer than five positive samples uses the threshold tuned on all labels together', () => {
  const thresholdsWith = (flying: number) => {
    const all = Array.from({ length: 10 }, (_, i) => ({
      label: tagSet([...(i < 5 ? [0] : []), ...(i < flying ? [1] : [])]),
      outputs: [i < 5 ? 0.9 : 0.7, i < flying ? 0.3 : 0.1],
    }));
    return multiLabel.evaluation.thresholds?.(evaluated(multiLabel, network, all).sums, network) ?? [];
  };
  assert.deepEqual(storedThresholds(thresholdsWith(5), names).thresholds, { run: 0.8, fly: 0.2 });
  // Of all together, 0.2 has an F1 of 18/23, and 0.8 one of 10/14.
  assert.deepEqual(thresholdsWith(4), [0.8, 0.2]);
  // With two that fly, those are 14/19 and 10/12.
  assert.deepEqual(thresholdsWith(2), [0.8, 0.8]);
});

test('a multi-label output that is NaN or outside [0, 1] is rejected', () => {
  for (const odd of [Number.NaN, -0.5, 1.5]) {
    const counting = () => evaluated(multiLabel, network, [{ label: tagSet([]), outputs: [0, odd] }]);
    assert.throws(counting, { code: 'NonFinite', message: `the output for sample 0 is ${odd}` });
  }
});

test('a label without positive samples is excluded from mean average precision and macro-F1', () => {
  const certain = [{ label: tagSet([0]), outputs: [1, 0] }];
  const { metrics, details } = evaluated(multiLabel, { ...network, thresholds: [0.5, 0.5] }, certain);
  assert.deepEqual(metrics, { loss: 0, averagePrecision: 1, microF1: 1, macroF1: 1, count: 1 });
  assert.deepEqual(details(names).tables?.[0]?.columns, [
    'label',
    'AP',
    'precision',
    'recall',
    'F1',
    'threshold',
    'samples',
  ]);
});

test("a label's decision threshold is tuned to a round number that maximizes F1", () => {
  for (const [own, others, threshold] of [
    [[0.875, 0.5], [0.75, 0.625], 0.81],
    [[0.875, 0.75, 0.5], [0.625, 0.25], 0.38],
    [[0.75], [], 0.38],
    [[], [0.75], 0.5],
    [[0.501], [0.5], 0.5005],
    [[0.5], [0.499], 0.5],
    [[0.499], [0.497], 0.498],
  ] as const) {
    const all = [...own, ...others].map((one, i) => ({ label: tagSet(i < own.length ? [0] : []), outputs: [one] }));
    const single = { outputs: 1, scale };
    assert.deepEqual(multiLabel.evaluation.thresholds?.(evaluated(multiLabel, single, all).sums, single), [threshold]);
  }
});

test('decision thresholds are saved by label name, and are rejected on load if outside [0, 1]', () => {
  assert.deepEqual(storedThresholds([0.25, 1], names), { version: 1, thresholds: { run: 0.25, fly: 1 } });
  const isRead = (one: number): boolean => storedThresholdsSchema.safeParse(storedThresholds([one], ['run'])).success;
  assert.deepEqual([-0.1, 0, 1, 1.1].filter(isRead), [0, 1]);
});

test('the multi-label output is one sigmoid per label, with a default threshold of 0.5', () => {
  assert.deepEqual(multiLabel.output({ names, values: [] }, { kind: 'binaryCrossEntropy' }), [
    { kind: 'dense', units: 2, activation: 'sigmoid', useBias: true },
  ]);
  const { fields } = multiLabel.predictions.format('a', Float32Array.of(0.4921875, 0.5), names);
  assert.deepEqual(fields, { labels: ['fly'], probabilities: { run: 0.4921875, fly: 0.5 } });
});
