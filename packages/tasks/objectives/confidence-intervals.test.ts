import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Label, tagSet } from '@thaw/common/labels/label.ts';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { unscaled } from '@thaw/graph/output-spec.ts';
import { sumEvaluated } from '../evaluation/evaluation-sums.ts';
import { uncertaintyOf, wilsonInterval } from './confidence-intervals.ts';
import { jackknifeTally } from './jackknife.ts';
import { multiLabel } from './multi-label/multi-label.ts';
import type { Objective } from './objective.ts';
import { regression } from './regression/regression.ts';
import { evaluated } from './testing/evaluated.ts';

const model = { outputs: 1, scale: unscaled, thresholds: [0.5] };
type Sample = { readonly label: Label; readonly outputs: readonly number[] };

function estimate(objective: Objective, all: readonly Sample[], members = 1, videos?: { rows: number[] }[]) {
  const request = { ...model, temperatures: [], isTest: false, samples: all.length, videos };
  const tallies = Array.from({ length: members }, () =>
    jackknifeTally(request, () => objective.evaluation.accumulator(request)),
  );
  for (const [sample, { label, outputs }] of all.entries())
    tallies[sample % members]?.add({ sample, label, loss: 0, outputs: Float32Array.from(outputs) });
  const groups = sumEvaluated(tallies.map((one) => ({ parts: [], counts: {}, jackknife: one.totals() })));
  return uncertaintyOf(objective, { ...groups, ...evaluated(objective, model, all).sums }, model) ?? assert.fail();
}

/** Exponential errors with mean 1. */
function errors(seed: number, length: number): Sample[] {
  const stream = keyedStream(seed, 'example');
  return Array.from({ length }, (_, i) => ({ label: i % 9, outputs: [(i % 9) - Math.log(1 - stream.uniform())] }));
}

/** Half are positives, and a fifth of the predictions are wrong, so F1 is 0.8. */
function tagged(seed: number, length: number, errorRate = 0.2): Sample[] {
  const stream = keyedStream(seed, 'example');
  return Array.from({ length }, () => {
    const [isPositive, isWrong] = [stream.uniform() < 0.5, stream.uniform() < errorRate];
    return { label: tagSet(isPositive ? [0] : []), outputs: [isPositive === isWrong ? 0.25 : 0.75] };
  });
}

test('about 95 % of confidence intervals from 20 samples contain the true value', (context) => {
  for (const [objective, draw, metric, truth] of [
    [regression, errors, 'mae', 1],
    [multiLabel, tagged, 'microF1', 0.8],
  ] as const) {
    const covered = Array.from(
      { length: 200 },
      (_, seed) => estimate(objective, draw(seed, 20)).intervals[metric],
    ).filter((one) => one && one[0] <= truth && truth <= one[1]).length;
    context.diagnostic(`${metric}: ${covered} of 200`);
    assert.ok(covered >= 180 && covered < 200);
  }
});

test('confidence intervals are identical for any number of trainers', () => {
  assert.deepEqual(estimate(multiLabel, tagged(1, 100), 3), estimate(multiLabel, tagged(1, 100)));
});

test('a confidence interval estimated from a subsample has the width expected for the whole split', () => {
  const [low = 0, high = 0] = estimate(regression, errors(1, 10_000)).intervals.mae ?? [];
  assert.ok(Math.abs(high - low - 0.04) < 0.012, `${low} to ${high}`);
});

test('a perfect score on few samples still has a wide confidence interval', () => {
  assert.deepEqual(
    estimate(multiLabel, tagged(1, 20, 0)).intervals.microF1?.map((end) => end.toFixed(3)),
    ['0.839', '1.000'],
  );
});

test('no confidence interval is reported if the samples are not independent, such as clips of one video', () => {
  const { units, intervals } = estimate(multiLabel, tagged(1, 4), 2, [{ rows: [0, 1, 2, 3] }]);
  assert.deepEqual([units, intervals], [1, {}]);
});

test('the Wilson confidence interval matches a published example', () => {
  assert.deepEqual(
    wilsonInterval(81 / 263, 263).map((end) => end.toFixed(4)),
    ['0.2553', '0.3662'],
  );
});
