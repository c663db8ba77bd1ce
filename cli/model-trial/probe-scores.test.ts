import assert from 'node:assert/strict';
import { it } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { spreadOf } from '@thaw/sweep/tested-metrics.ts';
import type { FeatureSample } from './extract-features.ts';
import { type ComparedMetric, comparedMetric, foldMetrics } from './probe-scores.ts';

interface Made {
  readonly width: number;
  /** How far the first four features move with the label, where their noise is 1 wide. */
  readonly signal: number;
  readonly labelOf?: (place: number) => number;
}

function samplesOf({ width, signal, labelOf = (place) => place % 2 }: Made): FeatureSample[] {
  const stream = keyedStream(1, 'initialise', 'features');
  return Array.from({ length: 200 }, (_, place) => {
    const label = labelOf(place);
    const features = Float32Array.from({ length: width }, (_, i) => stream.uniform() + (i < 4 ? signal * label : 0));
    return { features, label, fold: 1 + Math.floor(place / 40) };
  });
}

function figuresOf(samples: readonly FeatureSample[], metric: ComparedMetric = 'accuracy'): Promise<number[]> {
  return foldMetrics(samples, { metric, classes: metric === 'mae' ? 0 : 2, folds: 5 }, async () => undefined);
}

async function meanOf(samples: readonly FeatureSample[], metric?: ComparedMetric): Promise<number> {
  return spreadOf(await figuresOf(samples, metric)).mean;
}

function changed(samples: readonly FeatureSample[], change: (row: number[]) => number[]): FeatureSample[] {
  return samples.map((sample) => ({ ...sample, features: Float32Array.from(change([...sample.features])) }));
}

for (const width of [20, 300]) {
  it(`a linear probe on ${width}-dimensional features learns separable classes, but scores at chance on noise`, async () => {
    assert.ok((await meanOf(samplesOf({ width, signal: 2 }))) > 0.95);
    assert.ok(Math.abs((await meanOf(samplesOf({ width, signal: 0 }))) - 0.5) < 0.12);
  });
}

it('probe metrics are invariant to feature scale, feature offset and added constant features', async () => {
  const samples = samplesOf({ width: 20, signal: 0.3 });
  const scaled = changed(samples, (row) => [7, 0, ...row.map((value, i) => (value + 3) * (i < 4 ? 1e-4 : 1e3))]);
  assert.deepEqual(await figuresOf(scaled), await figuresOf(samples));
});

it("the linear probe's primal and dual solvers give the same metrics", async () => {
  const samples = samplesOf({ width: 20, signal: 0.3 });
  // Duplicating all features leaves the Gram matrix unchanged, and makes features outnumber samples.
  const wide = changed(samples, (row) => Array.from({ length: 12 }, () => row).flat());
  assert.deepEqual(await figuresOf(wide), await figuresOf(samples));
});

it('a linear probe on constant features has the accuracy of always predicting the majority class', async () => {
  const samples = samplesOf({ width: 3, signal: 0, labelOf: (place) => (place % 4 === 0 ? 0 : 1) });
  assert.equal(await meanOf(changed(samples, () => [1, 1, 1])), 0.75);
});

it('a linear probe reaches a balanced accuracy above 70% despite a 9:1 class imbalance', async () => {
  const samples = samplesOf({ width: 4, signal: 0.25, labelOf: (place) => (place % 10 === 0 ? 1 : 0) });
  assert.ok((await meanOf(samples, 'balancedAccuracy')) > 0.7);
});

it('a linear probe for regression is scored by the mean absolute error, in the units of the target', async () => {
  const samples = samplesOf({ width: 8, signal: 0.1, labelOf: (place) => 1000 + ((7 * place) % 100) });
  const error = await meanOf(samples, 'mae');
  assert.ok(error > 0.8 && error < 1.6, String(error));
});

it('cross-validation can be cancelled', async () => {
  const judging = { metric: 'accuracy', classes: 2, folds: 5 } as const;
  const stop = () => Promise.reject(new Error('stopped'));
  await assert.rejects(foldMetrics(samplesOf({ width: 4, signal: 1 }), judging, stop), /stopped/);
});

it('balanced accuracy counts a recall of zero for a class that occurs only in the validation fold', async () => {
  const samples = [[0, 1, 2], [1, 2], [1, 2]].flatMap((labels, i) =>
    labels.map((label) => ({ features: Float32Array.of(label === 2 ? 1 : 0), label, fold: i + 1 })),
  ); // biome-ignore format: a table
  // The only sample of class 0 looks like those of class 1.
  const figures = await foldMetrics(
    samples,
    { metric: 'balancedAccuracy', classes: 3, folds: 3 },
    async () => undefined,
  );
  assert.equal(figures[0], 2 / 3);
});

it("model comparison ranks by accuracy or MAE if the job's configured metric is the loss", () => {
  for (const [task, metric, compared] of [
    ['imageClassification', 'balancedAccuracy', 'balancedAccuracy'],
    ['textClassification', 'macroF1', 'macroF1'],
    ['imageClassification', 'loss', 'accuracy'],
    ['regression', 'loss', 'mae'],
    ['objectDetection', 'loss', null],
  ] as const) {
    assert.equal(comparedMetric({ task, output: { metric } as never }), compared);
  }
});
