import assert from 'node:assert/strict';
import { test } from 'node:test';
import { epochOrder, microBatchRows } from '@thaw/common/data/epoch-order.ts';
import { fixedPointScale, notANumber } from '@thaw/common/wire/frames/announcement.ts';
import type { StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { StepResult } from '../collective/collective.ts';
import { anEpoch, haltingPlan, microBatch, noGradients, perEpoch, seed, shards } from './testing/recorded-epoch.ts';

test('an epoch resumed after any step uses the same samples and ends with the same metrics', async () => {
  const whole = anEpoch();
  const { appliedStep, sums } = await whole.trained;
  for (const { step, sums: priorSums } of whole.done) {
    const rest = anEpoch({ steps: [step + 1, perEpoch], priorSums: priorSums as EpochSums__Output });
    const found = await rest.trained;
    assert.deepEqual([found.appliedStep, found.sums], [appliedStep, sums]);
    const taken = shards.length * (perEpoch - step);
    assert.deepEqual(
      rest.seen.batches.map(({ sampleIds }) => sampleIds),
      taken === 0 ? [] : whole.seen.batches.slice(-taken).map(({ sampleIds }) => sampleIds),
    );
  }
  assert.equal(whole.done.length, perEpoch);
});

test('an epoch that is paused midway can be resumed and completed', async () => {
  const { trained, seen, done } = anEpoch({ plan: (step) => (step < 2 ? 0 : haltingPlan) });
  assert.equal((await trained).appliedStep, 2);
  assert.deepEqual(seen.applied, [1, 2]);
  const priorSums = done.at(-1)?.sums as EpochSums__Output;
  const { appliedStep, sums } = await anEpoch({ steps: [3, perEpoch], priorSums }).trained;
  assert.deepEqual([appliedStep, sums.count], [perEpoch, 19]);
});

test("a paused trainer precomputes the next step's gradients and uses them after resuming", async () => {
  const gradients = noGradients();
  const halted = anEpoch({ gradients, plan: () => haltingPlan });
  const { appliedStep, computeNext } = await halted.trained;
  assert.equal(appliedStep, 1);
  await computeNext();
  assert.deepEqual([halted.seen.batches.length, halted.contributed.length], [2 * shards.length, 1]);
  const priorSums = halted.done.at(-1)?.sums as EpochSums__Output;
  const rest = anEpoch({ gradients, steps: [2, perEpoch], priorSums });
  assert.equal((await rest.trained).sums.count, 19);
  const undisturbed = anEpoch({ steps: [2, perEpoch], priorSums });
  await undisturbed.trained;
  assert.deepEqual(rest.contributed, undisturbed.contributed);
  assert.deepEqual(rest.seen.batches, undisturbed.seen.batches.slice(shards.length));
  assert.deepEqual(rest.asked, ['fill', '0 then 7', '7 then 0']);
});

test('the end-of-epoch checkpoint is requested only after the last step of the epoch', async () => {
  const { trained, done } = anEpoch({ plan: (step) => (step < 2 ? 0 : 4) });
  await trained;
  assert.deepEqual(
    done.map(({ step, acknowledgedSyncPoint, endStoredBy }) => [step, acknowledgedSyncPoint, endStoredBy]),
    [
      [1, 0, null],
      [2, 4, null],
      [3, 4, 0],
    ].slice(0, perEpoch),
  );
});

test('an epoch records its step number and cumulative sample count after every step', async () => {
  const { trained, done, places } = anEpoch({ steps: [2, perEpoch] });
  await trained;
  assert.deepEqual(
    places,
    done.map(({ step, sums }) => [step, Number(sums.count)]),
  );
  assert.deepEqual(
    places.map(([step]) => step),
    Array.from({ length: perEpoch - 1 }, (_, i) => i + 2),
  );
  assert.equal(places.at(-1)?.[1], (await trained).sums.count);
});

/** Samples of the first `steps` steps, by the rule itself. */
function samplesOf(steps: number): number[] {
  return shards.flatMap((rows, shard) => {
    const order = epochOrder({ seed, epoch: 5, shard, rows });
    return Array.from({ length: steps }, (_, stepInEpoch) =>
      Array.from(microBatchRows({ order, stepInEpoch, stepsPerEpoch: perEpoch })),
    ).flat();
  });
}

const ascending = (a: number, b: number): number => a - b;

test('an epoch uses every sample once, in micro-batches padded with zero-weight rows', async () => {
  const { trained, seen } = anEpoch();
  const { sums, reducedBytes } = await trained;
  const { count, stepsSkipped, totals } = sums;
  assert.deepEqual(
    seen.batches.flatMap(({ sampleIds }) => sampleIds).sort(),
    samplesOf(perEpoch)
      .map((i) => `sample ${i}`)
      .sort(),
  );
  assert.ok(seen.batches.every(({ weights, labels }) => weights.length === microBatch && labels.length === microBatch));
  assert.deepEqual([count, stepsSkipped, reducedBytes], [19, 0, 3 * perEpoch]);
  const inUnits = { loss: 19 * 0.5, penalty: perEpoch * 0.25, correct: shards.length * perEpoch };
  assert.deepEqual(
    totals,
    Object.fromEntries(Object.entries(inUnits).map(([name, sum]) => [name, sum * fixedPointScale])),
  );
});

for (const steps of [1, 2]) {
  test(`an epoch shortened to ${steps} of ${perEpoch} steps loads only the samples of those steps`, async () => {
    const { trained, seen } = anEpoch({ steps: [1, steps] });
    await trained;
    assert.deepEqual(seen.loaded.sort(ascending), samplesOf(steps).sort(ascending));
    assert.ok(seen.loaded.length < 19);
  });
}

test('features of the training and validation samples are cached at the start of a stage', async () => {
  const { trained, seen } = anEpoch({ views: 3, stageEpochs: 2, validation: ['a', 'b'] });
  await trained;
  // Epoch 5 uses view 2, epoch 6 view 0; view 1 is left to later stages.
  assert.deepEqual([...new Set(seen.order)], ['train 2', 'train 0', 'validation 0']);
  assert.equal(seen.order.length, 19 + 2 + 19);
});

test('an unreadable sample stays in the batch with weight 0 and is not counted', async () => {
  const [bad = -1] = samplesOf(1);
  const { trained, seen, contributed } = anEpoch({ bad: [bad] });
  const { count } = (await trained).sums;
  assert.equal(count, 18);
  const batch = seen.batches.find(({ sampleIds }) => sampleIds.includes(`sample ${bad}`));
  assert.equal(batch?.sampleIds[0], `sample ${bad}`);
  assert.deepEqual([...(batch?.weights ?? [])], [0, 1, 1, 0]);
  const [ofFirstStep] = contributed;
  assert.deepEqual(
    ofFirstStep?.map(({ count, weight }) => [count, weight]),
    [
      [2, 2],
      [3, 3],
    ],
  );
});

test("class weights scale each sample's loss but not the sample count used for averaging", async () => {
  const classWeights = Array.from({ length: 19 }, (_, label) => 0.5 + label);
  const { trained, seen, contributed } = anEpoch({ classWeights });
  assert.equal((await trained).sums.count, 19);
  for (const { labels, weights, sampleIds } of seen.batches) {
    assert.deepEqual(
      [...weights.subarray(0, sampleIds.length)],
      Array.from(labels)
        .slice(0, sampleIds.length)
        .map((label) => 0.5 + Number(label)),
    );
    assert.ok(weights.subarray(sampleIds.length).every((weight) => weight === 0));
  }
  for (const { weight, count } of contributed.flat()) assert.equal(weight, count);
});

for (const at of ['boundary', 'pixels'] as const) {
  test(`mixup blends inputs, labels and sample weights with the same ratio (applied at the ${at})`, async () => {
    const [bad = -1] = samplesOf(1);
    const classWeights = Array.from({ length: 19 }, (_, label) => 1 + label);
    const { trained, seen } = anEpoch({ mixup: { alpha: 5, at }, bad: [bad], classWeights });
    assert.equal((await trained).sums.count, 18);
    let blended = 0;
    for (const { features, labels, weights, mixed, sampleIds } of seen.batches) {
      assert.ok(mixed);
      // The only feature of a sample is its number, and so is its class.
      for (const [row, id] of sampleIds.entries()) {
        const own = Number(labels[row] ?? -1);
        const other: number = Number(mixed.labels[row] ?? -1);
        assert.equal(id, `sample ${own}`);
        if (own === bad) assert.deepEqual([features[row], weights[row], other], [0, 0, bad]);
        else {
          assert.notEqual(other, bad);
          const mean = mixed.share * own + (1 - mixed.share) * other;
          assert.ok(Math.abs((features[row] as number) - mean) <= (at === 'pixels' ? 0.5 : 1e-5));
          assert.ok(Math.abs((weights[row] as number) - (1 + mean)) < 1e-5);
          blended += own === other ? 0 : 1;
        }
      }
    }
    assert.ok(blended > 5, `${blended} samples are blended`);
    const again = anEpoch({ mixup: { alpha: 5, at }, bad: [bad], classWeights });
    await again.trained;
    assert.deepEqual(again.seen.batches, seen.batches);
  });
}

test('CutMix on images does not cause any sample to be loaded twice in an epoch', async () => {
  const { trained, seen } = anEpoch({ mixup: { alpha: 1, at: 'boundary' }, cutmix: { alpha: 1, at: 'pixels' } });
  await trained;
  assert.deepEqual(
    seen.loaded.toSorted(ascending),
    Array.from({ length: 19 }, (_, i) => i),
  );
});

test('a micro-batch with only unreadable samples is skipped and adds nothing to the loss or gradient', async () => {
  const bad = samplesOf(1).slice(0, 3);
  const { trained, seen, contributed } = anEpoch({ bad });
  assert.equal((await trained).sums.count, 16);
  assert.deepEqual(contributed[0]?.[0], {
    shard: 0,
    gradient: null,
    count: 0,
    weight: 0,
    loss: 0,
    statistics: BigInt64Array.of(0n),
  });
  assert.equal(seen.batches.length, 2 * perEpoch - 1);
});

const normalization: StatisticsLayout = {
  entries: [
    {
      path: 'head/bn',
      mean: 'head/bn/moving_mean',
      variance: 'head/bn/moving_variance',
      channels: 1,
      offset: 0,
      valuesPerSample: 1,
      momentum: 0.9,
      epsilon: 1e-3,
    },
  ],
  length: 2,
};

test("a shard with no readable samples contributes zero to a step's metrics and batch norm statistics", async () => {
  const { trained, contributed } = anEpoch({ moved: normalization, bad: samplesOf(1).slice(0, 3) });
  await trained;
  assert.deepEqual(
    contributed[0]?.map(({ statistics }) => statistics),
    [BigInt64Array.of(0n, 0n, 0n), BigInt64Array.of(BigInt(fixedPointScale), 3n, 1n)],
  );
});

const unsound = { statistics: BigInt64Array.of(0n, notANumber, 1n) };

const notFinite: readonly {
  readonly what: string;
  readonly agreed: Partial<StepResult>;
  readonly said: RegExp;
  readonly tensor?: string;
}[] = [
  { what: 'loss (NaN)', agreed: { loss: Number.NaN }, said: /^stage "head", step 2: .*NaN.* the loss;/ },
  {
    what: 'loss (Infinity)',
    agreed: { loss: Number.POSITIVE_INFINITY },
    said: /^stage "head", step 2: .*NaN.* the loss;/,
  },
  {
    what: 'gradient',
    agreed: { nonFinite: [0] },
    said: /step 2: .*NaN.* gradient of head\/kernel;/,
    tensor: 'head/kernel',
  },
  {
    what: 'batch statistic',
    agreed: unsound,
    said: /^stage "head", step 2: .*NaN.* statistics of head\/bn;/,
    tensor: 'head/bn',
  },
  {
    what: 'gradient and loss',
    agreed: { nonFinite: [0], loss: Number.NaN },
    said: /step 2: .*NaN.* head\/kernel and 1 more;/,
    tensor: 'head/kernel',
  },
];

for (const { what, agreed, said, tensor } of notFinite) {
  const inStep2 = (step: number): Partial<StepResult> => (step === 2 ? agreed : {});

  test(`a non-finite ${what} stops training before the update, with an error that names the stage and step`, async () => {
    const { trained, seen } = anEpoch({ moved: normalization, agreed: inStep2 });
    await assert.rejects(trained, (thrown: { code?: string; message?: string; data?: object }) => {
      assert.equal(thrown.code, 'NonFinite');
      assert.match(thrown.message ?? '', said);
      assert.deepEqual(thrown.data, { stage: 2, step: 2, tensor });
      return true;
    });
    assert.deepEqual(seen.applied, [1]);
  });

  test(`with skipStep, a step with a non-finite ${what} is skipped`, async () => {
    const { trained, seen, contributed, board } = anEpoch({
      moved: normalization,
      onNonFinite: 'skipStep',
      agreed: inStep2,
    });
    const { count, totals, stepsSkipped } = (await trained).sums;
    const skipped = (contributed[1] ?? []).reduce((sum, contribution) => sum + contribution.count, 0);
    assert.deepEqual([count, totals.loss, stepsSkipped], [19 - skipped, ((19 - skipped) / 2) * fixedPointScale, 1]);
    assert.deepEqual(seen.applied, [1, 3]);
    assert.equal(board.get('loss'), 0.75);
  });
}

test('the displayed loss keeps its previous value when a step is skipped because of NaN', async () => {
  const agreed = (step: number): Partial<StepResult> => (step === perEpoch ? { loss: Number.NaN } : {});
  const { trained, board } = anEpoch({ onNonFinite: 'skipStep', agreed });
  await trained;
  assert.equal(board.get('loss'), 0.75);
});

test('skipRare skips one non-finite step of a short epoch, and fails at the second', async () => {
  const withNaN = (steps: number[]) =>
    anEpoch({ onNonFinite: 'skipRare', agreed: (step) => (steps.includes(step) ? { loss: Number.NaN } : {}) });
  const once = withNaN([2]);
  assert.deepEqual([(await once.trained).sums.stepsSkipped, once.seen.applied], [1, [1, 3]]);
  await assert.rejects(withNaN([1, 3]).trained, { code: 'NonFinite', data: { stage: 2, step: 3 } });
});

test('an epoch fails if all of its steps are skipped as non-finite', async () => {
  const { trained } = anEpoch({ onNonFinite: 'skipStep', agreed: () => ({ loss: Number.NaN }) });
  await assert.rejects(trained, {
    code: 'NonFinite',
    message: /^stage "head", steps 1 to 3: all 3 .*skipped.*NaN/,
  });
});

test('an epoch fails if all of its samples are unreadable', async () => {
  const { trained } = anEpoch({ bad: samplesOf(perEpoch) });
  await assert.rejects(trained, {
    code: 'TooManyBadSamples',
    message: /steps 1 to 3: all 3 .*skipped.*could be read/,
  });
});

test('an epoch can pause without an error even if all samples so far were unreadable', async () => {
  assert.equal((await anEpoch({ bad: samplesOf(1), plan: () => haltingPlan }).trained).appliedStep, 1);
});

test('an epoch fails if the loss is too large to accumulate, even though it is finite', async () => {
  const { trained } = anEpoch({ agreed: () => ({ loss: 2 ** 28 }) });
  await assert.rejects(trained, {
    code: 'NonFinite',
    message: /^stage "head", step 2: the loss .* 5\.4e\+8$/,
  });
});

test('the learning rate schedule counts steps from the start of the stage, also after a resume', async () => {
  const { trained, updates } = anEpoch({
    steps: [15, 16],
    directive: { stageFirstStep: 11, epochFirstStep: 14 },
    stageEpochs: 3,
    stage: { learningRate: 8, warmupSteps: 1, curve: 'linear' },
  });
  const { sums } = await trained;
  // Eight steps follow the warm-up, of which these are the fourth and the fifth.
  assert.deepEqual([updates.map(({ learningRate }) => learningRate), sums.learningRate], [[5, 4], 4]);
});
