import assert from 'node:assert/strict';
import { test } from 'node:test';
import { evaluated } from '../testing/evaluated.ts';
import { errorProblem, errorsAtScale } from './metrics.ts';
import { regression } from './regression.ts';

const scale = { scale: 250, offset: 1000 };
const network = { outputs: 1, scale };
const answering = (label: number, answer: number, loss = 0) => ({ label, outputs: [answer], loss });

test('R² is 0 if all labels are equal, and an empty split has metrics of 0', () => {
  const { metrics } = evaluated(regression, network, [answering(1250, 1000, 1), answering(1250, 1375, 2)]);
  assert.deepEqual(metrics, { loss: 1.5, mae: (250 + 125) / 2, r2: 0, count: 2 });
  const empty = evaluated(regression, network, []);
  assert.deepEqual([empty.metrics, empty.problem], [{ loss: 0, mae: 0, r2: 0, count: 0 }, null]);
  assert.deepEqual(empty.details([]).tables?.[0]?.rows, []);
});

test('the report lists the 50%, 90% and 99% error quantiles', () => {
  const errors = [62.5, -62.5, 62.5, 62.5, 62.5, 250, 250, -250, 250, -500];
  const answers = errors.map((error) => answering(1000, 1000 + error));
  const { tables, worstMistakes } = evaluated(regression, network, answers).details([], { ids: [] });
  assert.deepEqual(tables?.[0]?.rows, [
    ['50 % of the samples', '62.500'],
    ['90 % of the samples', '250.00'],
    ['99 % of the samples', '500.00'],
  ]);
  assert.deepEqual(worstMistakes[0], { id: 'sample 9', truth: '1000', prediction: '500.00' });
  const { counts, kept } = evaluated(regression, { ...network, isTest: false }, answers).sums;
  assert.deepEqual([counts, kept], [{}, {}]);
});

test('regression evaluation fails if a label or an error exceeds 1,024 standard deviations of the labels', () => {
  const far = 1000 + 1024 * 250;
  assert.equal(evaluated(regression, network, [answering(far, 1000)]).problem, null);
  for (const [label, answer] of [
    [1000, far + 1],
    [far + 1, far],
  ] as const) {
    assert.throws(() => evaluated(regression, network, [answering(label, answer)]), {
      code: 'NonFinite',
      message: new RegExp(`^sample 0 .*label ${label} .*prediction ${answer}; .* 1024 standard`),
    });
  }
});

test('regression results can be converted to another label mean and scale without evaluating again', () => {
  const to = { scale: 500, offset: 500 };
  const answers = [answering(750, 1000), answering(1500, 1000)];
  const moved = errorsAtScale(evaluated(regression, network, answers).sums, { from: scale, to });
  const counted = evaluated(regression, { outputs: 1, scale: to }, answers).sums;
  assert.deepEqual([moved.sums, moved.counts], [counted.sums, counted.counts]);
});

test('rescaling the histogram of regression errors preserves the total sample count', () => {
  const errors = { cells: [0, 3, 80, 159, 160], counts: [1, 2, 3, 4, 5] };
  const sums = { sums: {}, counts: { errors }, kept: {}, count: 15, badSamples: 0 };
  const at = (unit: number) => errorsAtScale(sums, { from: scale, to: { ...scale, scale: unit } }).counts.errors;
  assert.deepEqual(at(500), { cells: [0, 72, 151, 152], counts: [3, 3, 4, 5] });
  assert.deepEqual(at(250 / 1.05), { cells: [1, 4, 81, 160], counts: [1, 2, 3, 9] });
});

test("a trainer's regression report is rejected if it is incomplete or inconsistent", () => {
  const { sums } = evaluated(regression, network, [answering(1, 2), answering(3, 4)]).sums;
  const problem = (changes: object) => {
    const parts = [{ part: 4, count: 2, badSamples: 0, sums, counts: {}, kept: {}, ...changes }];
    return errorProblem({ parts, counts: {} }, { outputs: 1, samples: 2, temperatures: [] }) ?? '';
  };
  const counting = (cell: number, times: number) => ({ counts: { errors: { cells: [cell], counts: [times] } } });
  assert.match(problem(counting(160, 3)), /part 4, .* 3 errors .* 2 samples/);
  assert.match(problem(counting(161, 1)), /expected cells below 161$/);
  assert.match(problem({ kept: { mistakes: { samples: [{ sample: 2, rank: 1, about: {} }] } } }), /invalid sample/);
  assert.match(problem({ sums: { loss: 1 } }), /has no sum of absoluteError$/);
});
