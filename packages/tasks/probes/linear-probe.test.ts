import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { type HeadSample, outOfFoldPredictions } from './linear-probe.ts';
import { choleskySolve, matmulTransposed, transposed } from './matrix.ts';

const sumOf = (values: Iterable<number>): number => [...values].reduce((sum, value) => sum + value, 0);
const targetOf = ({ targets }: HeadSample): number => targets[0] as number;

/** Twelve samples in three folds. Their features are the target, or nothing of it, with noise and in many units. */
function samplesOf(width: number, signal: number): HeadSample[] {
  const stream = keyedStream(2, 'initialise', 'head');
  return Array.from({ length: 12 }, (_, place) => {
    const target = 5 + stream.uniform();
    const features = Float32Array.from({ length: width }, (_, i) => (i + 1) * (signal * target + stream.uniform()));
    return { features, targets: Float64Array.of(target), fold: place % 3 };
  });
}

/** The definition: a ridge regression of its own for each sample, learned from the other folds. */
function answersAt(samples: readonly HeadSample[], penalty: number): number[] {
  const columns = transposed(samples.map(({ features }) => Float64Array.from(features))).map((column, _, all) => {
    const centred = column.map((value) => value - sumOf(column) / samples.length);
    const squares = sumOf(centred.map((value) => value ** 2));
    return centred.map((value) => value * Math.sqrt(samples.length / all.length / squares));
  });
  const rows = transposed([...columns, new Float64Array(samples.length).fill(1)]);
  return samples.map(({ fold }, place) => {
    const x = transposed(rows.filter((_, other) => samples[other]?.fold !== fold));
    const y = Float64Array.from(
      samples.filter((other) => other.fold !== fold),
      targetOf,
    );
    const mean = sumOf(y) / y.length;
    const weights = choleskySolve(
      matmulTransposed(x, x),
      penalty,
      matmulTransposed([y.map((value) => value - mean)], x),
    );
    return mean + (matmulTransposed(rows.slice(place, place + 1), weights)[0]?.[0] as number);
  });
}

for (const [what, width, signal] of [
  ['few informative features', 2, 300],
  ['few uninformative features', 3, 0],
  ['more features than samples', 14, 5],
] as const) {
  it(`the linear probe matches ridge regression with the best penalty for ${what}`, async () => {
    const samples = samplesOf(width, signal);
    const errorOf = (predictions: readonly number[]): number =>
      sumOf(samples.map((sample, i) => ((predictions[i] as number) - targetOf(sample)) ** 2));
    const [best = []] = [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30]
      .map((penalty) => answersAt(samples, penalty))
      .sort((a, b) => errorOf(a) - errorOf(b));
    const found = await outOfFoldPredictions(samples, { pause: async () => undefined });
    assert.deepEqual(
      found.map(([answer]) => answer?.toFixed(7)),
      best.map((answer) => answer.toFixed(7)),
    );
  });
}

it('a probe on thousands of features, which are rounded, is within 0.0001 of ridge regression', async () => {
  const samples = samplesOf(1100, 5);
  const found = await outOfFoldPredictions(samples, { pause: async () => undefined, penalty: 0.3 });
  const errors = answersAt(samples, 0.3).map((expected, i) => Math.abs((found[i]?.[0] as number) - expected));
  assert.ok(Math.max(...errors) < 1e-4, `${errors}`);
});

it('the linear probe stops tuning the ridge penalty once the error stops improving', async () => {
  const samples = samplesOf(2, 0).map((sample) => ({ ...sample, targets: Float64Array.of(1) }));
  let pauses = 0;
  await outOfFoldPredictions(samples, { pause: async () => void pauses++ });
  // The three folds are posed, and then solved with the first penalty and its two neighbors.
  assert.equal(pauses, 3 * (1 + 3));
});
