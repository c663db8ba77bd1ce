import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Report, StageReport } from '@thaw/results/report.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';
import { resolvedTinyJob } from '../../../test/support/fixtures/resolved-tiny-job.ts';
import { adviceFor } from './advice.ts';

const stages = (trainable: string, epochs = 3) => [{ name: 'only', trainable: [trainable], epochs }];
const job = (trainable: string, spec: object = {}): ResolvedJob =>
  resolvedTinyJob({ spec: { train: { schedule: { stages: stages(trainable) } }, ...spec } });

/** Makes a stage of epochs, each with accuracy in training, loss and accuracy in validation. The last is the best. */
function trained(
  epochs: readonly (readonly [number, number, number])[],
  best = epochs.length,
): { stages: StageReport[]; samples: Report['samples'] } {
  const history = epochs.map(([accuracy, loss, validation], i) => {
    return {
      epoch: i + 1,
      accuracy,
      loss,
      validation: { loss, accuracy: validation, count: 100 },
    } as unknown as EpochRecord;
  });
  const stage = { name: 'only', epochs: epochs.length, best: { epoch: best, metric: 'loss', value: 0 }, history };
  return { stages: [stage as unknown as StageReport], samples: { train: 800, validation: 100, test: 100 } };
}

test('the report suggests augmentation for overfitting, or more data if augmentation is already on', () => {
  const figures = trained([[0.6, 1, 0.6], [0.99, 0.9, 0.7]]); // biome-ignore format: a table
  const advice = adviceFor(job('**'), figures);
  assert.match(advice?.reason ?? '', /overfitting.* 29 points/);
  assert.deepEqual(advice?.set, ['data.augment=[{crop: {}}, {flip: {}}]']);
  const varied = adviceFor(job('**', { data: { augment: [{ flip: {} }] } }), figures);
  assert.match(varied?.reason ?? '', /more training data/);
  assert.equal(varied?.set, undefined);
});

test('the report suggests no flip for videos or mirrored classes', () => {
  const metrics = trained([[0.99, 0.9, 0.7]]);
  const forVideos = adviceFor({ ...job('**'), task: 'videoClassification' }, metrics);
  const forArrows = adviceFor(job('**'), { ...metrics, classes: ['left', 'right'] });
  for (const advice of [forVideos, forArrows]) assert.deepEqual(advice?.set, ['data.augment=[{crop: {}}]']);
});

test('the report warns that nine validation samples are too few, instead of diagnosing overfitting', () => {
  const { stages, samples } = trained([[0.9, 1, 0.7], [0.95, 1, 0.78]]); // biome-ignore format: a table
  for (const { validation } of stages[0]?.history ?? []) Object.assign(validation ?? {}, { count: 9 });
  assert.match(adviceFor(job('**'), { stages, samples })?.reason ?? '', /^only 9 validation samples/);
});

test('more epochs are suggested for a stage that is still improving', () => {
  const rising = trained([[0.5, 2, 0.5], [0.6, 1.5, 0.6], [0.7, 1, 0.7]]); // biome-ignore format: a table
  assert.deepEqual(adviceFor(job('**'), rising)?.set, ['epochs=6']);
  const settled = trained([[0.5, 2, 0.5], [0.7, 1.001, 0.7], [0.7, 1, 0.7]]); // biome-ignore format: a table
  assert.equal(adviceFor(job('**'), settled), null);
});

test('the report suggests unfreezing the last blocks after head-only training, unless the model is perfect', () => {
  const settled = trained([[0.8, 0.5, 0.8], [0.8, 0.5, 0.8]]); // biome-ignore format: a table
  assert.deepEqual(adviceFor(job('head/**'), settled)?.set, ['train.schedule={preset: last-blocks}']);
  const perfect = trained([[1, 0.01, 1], [1, 0.01, 1]]); // biome-ignore format: a table
  assert.equal(adviceFor(job('head/**'), perfect), null);
  const tested = { ...perfect, test: { accuracy: 0.9 } };
  assert.deepEqual(adviceFor(job('head/**'), tested)?.set, ['train.schedule={preset: last-blocks}']);
});

test('full fine-tuning is suggested for a small text dataset', () => {
  const settled = trained([[0.8, 0.5, 0.8], [0.8, 0.5, 0.8]]); // biome-ignore format: a table
  const texts = { ...job('head/**'), task: 'textClassification' } as ResolvedJob;
  const after = (train: number) => adviceFor(texts, { ...settled, samples: { train, validation: 10, test: 10 } })?.set;
  assert.deepEqual(after(80), ['train.schedule={preset: lp-ft, epochs: 4}']);
  assert.deepEqual(after(8000), ['train.schedule={preset: last-blocks}']);
});

test('perfect accuracy on only 20 held-out samples is reported as possibly due to chance', () => {
  const perfect = trained([[1, 0.01, 1], [1, 0.01, 1]]); // biome-ignore format: a table
  const after = (heldOut: number) =>
    adviceFor(job('head/**'), { ...perfect, samples: { train: 80, validation: heldOut, test: heldOut } });
  assert.match(after(10)?.reason ?? '', / 20 held-out .*chance: only the head/);
  assert.equal(after(50), null);
});

test('the report points out likely label errors rather than overfitting if there are signs of both', () => {
  const byHeart = trained([[0.6, 1, 0.6], [0.99, 0.9, 0.7]]); // biome-ignore format: a table
  const confusedPairs = [{ truth: '4', prediction: '9', count: 6, share: 0.3 }, { truth: '1', prediction: '7', count: 2, share: 0.1 }]; // biome-ignore format: a table
  const test = { classes: [...'0123456789'], confusedPairs };
  assert.match(adviceFor(job('**'), { ...byHeart, test })?.reason ?? '', /^6 of 8 .* "4" and "9"/);
});

test('if no other advice applies, the two most confused classes are named', () => {
  const { stages, samples } = trained([[0.8, 0.5, 0.8], [0.8, 0.5, 0.8]]); // biome-ignore format: a table
  const pair = (truth: string, prediction: string, count: number) => ({ truth, prediction, count, share: 0.1 });
  const confusedPairs = [pair('cat', 'dog', 5), pair('owl', 'cat', 4), pair('dog', 'cat', 3)];
  const test = { classes: ['cat', 'dog', 'owl'], confusedPairs };
  const { reason, set } = adviceFor(job('**'), { stages, samples, test }) ?? {};
  assert.match(reason ?? '', /^8 of 12 .* "cat" and "dog"/);
  assert.equal(set, undefined);
  const two = { classes: ['cat', 'dog'], confusedPairs: [pair('cat', 'dog', 9)] };
  assert.equal(adviceFor(job('**'), { stages, samples, test: two }), null);
  const spread = [pair('a', 'b', 3), pair('b', 'c', 3), pair('a', 'c', 3)];
  assert.equal(
    adviceFor(job('**'), { stages, samples, test: { classes: ['a', 'b', 'c'], confusedPairs: spread } }),
    null,
  );
});

test('the report suggests more epochs for the last stage, unless that stage stopped early', () => {
  const rising = trained([[0.5, 2, 0.5], [0.6, 1.5, 0.6], [0.7, 1, 0.7]]); // biome-ignore format: a table
  const figures = { ...rising, stages: [...rising.stages, ...rising.stages] };
  const twoStages = (epochs: number) =>
    job('**', { train: { schedule: { stages: [...stages('head/**'), { name: 'all', trainable: ['**'], epochs }] } } });
  assert.deepEqual(adviceFor(twoStages(3), figures)?.set, ['train.schedule.stages[1].epochs=6']);
  assert.deepEqual(adviceFor(twoStages(3), figures, true)?.set, ['epochs=6']);
  assert.equal(adviceFor(twoStages(4), figures), null);
});

const [ofAll, ofHead] = [job('**'), job('head/**')];

/** Two epochs with the same metrics, after which nothing speaks for a third. */
function level(accuracy: number, validation: object = { accuracy }) {
  const figures = trained([[accuracy, 1, 0], [accuracy, 1, 0]]); // biome-ignore format: a table
  const history = figures.stages[0]?.history.map((one) => ({
    ...one,
    validation: { loss: 1, count: 100, ...validation },
  }));
  return { ...figures, stages: [{ ...figures.stages[0], history } as StageReport] };
}

function withStages(...changes: readonly Partial<ResolvedStage>[]): ResolvedJob {
  return { ...ofHead, stages: changes.map((one) => ({ ...(ofHead.stages[0] as ResolvedStage), ...one })) };
}

const falling = (from: number, to: number) => trained([[0.5, 99, 0.5], [0.5, from, 0.5], [0.5, to, 0.5]]); // biome-ignore format: a table
const [overfit] = level(0.95, { accuracy: 0.8 }).stages as [StageReport];
const undone = { ...overfit, rolledBack: { drop: 0.3, maxDrop: 0.1, toEpoch: null } };
const unjudged = { ...overfit, history: overfit.history.map((one) => ({ ...one, validation: null })) };
const stagesOf = (...all: StageReport[]) => ({ ...level(0.8), stages: all });
const ofTexts = { ...ofHead, task: 'textClassification' } as const;
const inSteps = withStages({ select: ['**'], length: { kind: 'steps', steps: 9 } });

for (const [what, given, figures, reason] of [
  ['a significant train-validation gap', ofAll, stagesOf(overfit), /overfitting.* 15 points/],
  ['a train-validation gap at 90% training accuracy', ofAll, level(0.9, { accuracy: 0.6 }), /overfitting.* 30 points/],
  ['a train-validation gap below 90% training accuracy', ofAll, level(0.89, { accuracy: 0.6 }), null],
  ['a train-validation gap of less than ten points', ofAll, level(1, { accuracy: 0.91 }), null],
  ['a train-validation gap on texts, which cannot be augmented', ofTexts, stagesOf(overfit), /more training data/],
  ['a stage without validation', ofHead, stagesOf(unjudged), null],
  ['a single stage that was rolled back', ofHead, stagesOf(undone), null],
  ['a second stage that was rolled back', withStages({}, {}), stagesOf(overfit, undone), /rolled back.*previous task/],
  ['a small loss that falls by a tenth', ofAll, falling(0.1, 0.09), /still falling/],
  ['a large loss that falls by a hundredth', ofAll, falling(10, 9.9), null],
  ['a stage whose length is in steps', inSteps, falling(2, 1), null],
  [
    'a best epoch that is not the last',
    ofAll,
    trained(
      [
        [0.5, 1, 0.5],
        [0.5, 2, 0.5],
        [0.5, 3, 0.5],
      ],
      1,
    ),
    null,
  ],
  ['head-only training with a lower-is-better metric', ofHead, level(0, { perplexity: 20 }), /^only the head/],
  ['head-only training at 99.5% accuracy', ofHead, level(0.995), /^only the head/],
  ['head-only training for action detection', { ...ofHead, task: 'actionDetection' }, level(0.8), null],
  ['head-only training in the second of two stages', withStages({}, {}), stagesOf(overfit, ...level(0.8).stages), null],
  [
    'training the head with a part of the backbone',
    withStages({ select: ['head/**', 'backbone/head/**'] }),
    level(0.8),
    null,
  ],
  ['head-only training on 1,000 texts', ofTexts, { ...level(0.8), samples: { train: 1000 } }, /all layers$/],
  ['29 samples for validation', ofAll, level(0.8, { accuracy: 0.995, count: 29 }), /^only 29 validation/],
  ['30 samples for validation', ofAll, level(0.8, { accuracy: 0.8, count: 30 }), null],
  ['nine validation samples that are all predicted correctly', ofAll, level(1, { accuracy: 1, count: 9 }), null],
] as const) {
  test(`the report gives ${reason ? '' : 'no '}advice for ${what}`, () => {
    assert.match(adviceFor(given, figures)?.reason ?? '', reason ?? /^$/);
  });
}

test('the report suspects label errors only if two classes are confused much more often than other pairs', () => {
  const isNamed = (figures: ReturnType<typeof level>, classes: number, count: number, total: number) => {
    const others = Array.from({ length: total - count }, (_, i) => ({
      truth: `${i}`,
      prediction: 'x',
      count: 1,
      share: 0,
    }));
    const confusedPairs = [...others, { truth: 'a', prediction: 'b', count, share: 0 }];
    const advice = adviceFor(ofAll, { ...figures, test: { classes: Array(classes).fill(''), confusedPairs } });
    return advice?.reason.includes('"a" and "b"') ?? false;
  };
  const byHeart = stagesOf(overfit);
  // Eight times the share of one of the 15 pairs of six classes, and three tenths at least.
  assert.deepEqual([isNamed(byHeart, 6, 9, 16), isNamed(byHeart, 6, 8, 16)], [true, false]);
  assert.deepEqual([isNamed(byHeart, 10, 4, 13), isNamed(byHeart, 10, 4, 14)], [true, false]);
  // A quarter is enough where there is no other advice.
  assert.deepEqual([isNamed(level(0.8), 6, 4, 16), isNamed(level(0.8), 6, 4, 17)], [true, false]);
});

/** Ten epochs whose losses change linearly. */
function sloped(from: number, to: number, { accuracy = 0.5, steps = 500 } = {}): StageReport {
  const epochs = Array.from({ length: 10 }, (_, i) => [accuracy, from + ((to - from) * i) / 9, 0.5] as const);
  return { ...(trained(epochs).stages[0] as StageReport), steps };
}

test('the report names a likely cause, such as divergence, if a model does not beat the baseline', () => {
  const concerns = [{ kind: 'noBetterThanBaseline', reason: '' }] as const;
  for (const [stage, cause, set] of [
    [sloped(1, 2), /diverged/, undefined],
    [sloped(1, 1, { steps: 10 }), /too few steps/, ['epochs=300']],
    [sloped(2, 1), /not converged/, ['epochs=30']],
    [sloped(1, 1), /no longer helps.*features/, undefined],
    [sloped(1, 1, { steps: 10, accuracy: 1 }), /not generalize.*features/, undefined],
  ] as const) {
    const advice = adviceFor(ofHead, { ...stagesOf(stage), concerns });
    assert.match(advice?.reason ?? '', cause);
    assert.deepEqual(advice?.set, set);
  }
});

test('the advice for an unconverged head is more epochs rather than more samples', () => {
  assert.deepEqual(adviceFor(ofHead, stagesOf(sloped(3, 2, { accuracy: 0.92 })))?.set, ['epochs=30']);
});

test('after a rollback, the report suggests augmentation if the model overfitted, and a lower learning rate if not', () => {
  const after = (loss: number) =>
    adviceFor(withStages({}, {}), stagesOf(sloped(1, 1), { ...sloped(1, loss), rolledBack: { toEpoch: 10 } }));
  assert.match(after(0.5)?.set?.join() ?? '', /^data.augment/);
  assert.match(after(1.5)?.reason ?? '', /learning rate/);
});

test("the report suggests no epochs for the video recipe's head, because they would go to the LoRA stage", () => {
  const stages = stagesOf(...falling(2, 1).stages, { ...overfit, rolledBack: { toEpoch: 3 } });
  const unconverged = { ...stages, concerns: [{ kind: 'noBetterThanBaseline' }] } as typeof stages;
  assert.match(adviceFor(withStages({}, {}), unconverged, true)?.set?.join() ?? '', /^epochs=/);
  assert.equal(adviceFor(withStages({}, { mayRestart: true }), unconverged, true)?.set, undefined);
});
