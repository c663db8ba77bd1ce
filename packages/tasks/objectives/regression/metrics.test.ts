import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../../test/support/fast-check.ts';
import { sumEvaluated } from '../../evaluation/evaluation-sums.ts';
import { newTally } from '../../evaluation/totals.ts';
import { errorAccumulator, errorDetails, errorMetrics, errorProblem, errorsAtScale } from './metrics.ts';
import { regression } from './regression.ts';

const scale = { scale: 250, offset: 1000 };
const network = { outputs: 1, scale };

/** Counts errors in the way of a trainer. */
function evaluated(labels: readonly number[], answers: readonly number[]) {
  const part = newTally();
  const counting = errorAccumulator({ ...network, temperatures: [], isTest: true, samples: 1 });
  for (const [sample, label] of labels.entries()) {
    counting.add(part, { sample, label, loss: 0, outputs: Float32Array.of(answers[sample] as number) });
  }
  part.add('loss', 0);
  return { parts: [{ part: 0, count: labels.length, badSamples: 0, ...part.totals() }], counts: {} };
}

it('regression evaluation reports R² and the MAE in the original unit of the labels', () => {
  const value = fc.integer({ min: 0, max: 2000 });
  const pairs = fc.array(fc.tuple(value, value), { minLength: 2, maxLength: 40 });
  fc.assert(
    fc.property(pairs, (all) => {
      const [labels, answers] = [all.map(([label]) => label), all.map(([, answer]) => answer)];
      const sums = sumEvaluated([evaluated(labels, answers)]);
      const { mae = Number.NaN, r2 = Number.NaN } = errorMetrics(sums, network);
      const sum = (of: (label: number, answer: number) => number): number =>
        all.reduce((total, [label, answer]) => total + of(label, answer), 0);
      const mean = sum((label) => label) / all.length;
      const spread = sum((label) => (label - mean) ** 2);
      assert.ok(Math.abs(mae - sum((label, answer) => Math.abs(label - answer)) / all.length) < 1e-3);
      const expected = 1 - sum((label, answer) => (label - answer) ** 2) / spread;
      if (spread > 100)
        assert.ok(Math.abs(r2 - expected) < 1e-3 * Math.max(1, Math.abs(expected)), `${r2}, ${expected}`);
    }),
  );
});

it('MAE and R² do not depend on the mean and scale used to standardize the labels', () => {
  const [labels, answers] = [
    [900, 1000, 1400],
    [910, 1200, 1300],
  ];
  const sums = sumEvaluated([evaluated(labels, answers)]);
  for (const to of [
    { scale: 10, offset: 0 },
    { scale: 700, offset: 1200 },
  ]) {
    const { mae = 0, r2 = 0 } = errorMetrics(errorsAtScale(sums, { from: scale, to }), { outputs: 1, scale: to });
    const before = errorMetrics(sums, network);
    assert.ok(Math.abs(mae - (before.mae ?? 0)) < 1e-3 && Math.abs(r2 - (before.r2 ?? 0)) < 1e-4, `${mae}, ${r2}`);
    const { tables: [table] = [] } = errorDetails(errorsAtScale(sums, { from: scale, to }), {
      outputs: 1,
      scale: to,
      names: [],
      ids: [],
    });
    assert.ok(Math.abs(Number(table?.rows.at(-1)?.[1]) - 200) < 30, JSON.stringify(table?.rows));
  }
});

it('the regression report lists the samples with the largest errors first, and the error quantiles', () => {
  const sums = sumEvaluated([evaluated([1000, 1000, 1000], [1010, 1500, 1100])]);
  const { worstMistakes, tables } = errorDetails(sums, { ...network, names: [], ids: ['a', 'b', 'c'] });
  assert.deepEqual(worstMistakes[0], { id: 'b', truth: '1000', prediction: '1500.0' });
  const most = tables?.[0]?.rows.map(([, text]) => Number(text)) ?? [];
  assert.ok((most[0] as number) >= 100 && (most[0] as number) < 110, `half are at most ${most[0]} off`);
  assert.ok((most[2] as number) >= 500 && (most[2] as number) < 550, `nearly all are at most ${most[2]} off`);
});

it("regression evaluation rejects a NaN prediction or a trainer's report without a loss", () => {
  assert.throws(() => evaluated([1000], [Number.NaN]), { code: 'NonFinite', message: /^sample 0 has the label 1000/ });
  const good = evaluated([1, 2], [1, 2]);
  const expected = { outputs: 1, samples: 2, temperatures: [] };
  assert.equal(errorProblem(good, expected), null);
  const [part] = good.parts;
  assert.match(
    errorProblem({ ...good, parts: [{ ...part, sums: {} } as never] }, expected) ?? '',
    /has no sum of loss/,
  );
});

it('regression standardizes its labels, and rejects a dataset whose labels are all equal', () => {
  const [dense, rescaling] = regression.output({ names: [], values: [10, 20, 30, 40] }, { kind: 'mse' });
  assert.deepEqual(dense, { kind: 'dense', units: 1, activation: 'linear', useBias: true });
  assert.deepEqual(rescaling, { kind: 'rescaling', scale: Math.sqrt(125), offset: 25 });
  const target = new Float32Array(1);
  regression.learning.addTarget?.(target, 1250, { share: 0.5, scale });
  assert.equal(target[0], 0.5);
  assert.throws(() => regression.output({ names: [], values: [7, 7] }, { kind: 'mse' }), { code: 'DataInvalid' });
});
