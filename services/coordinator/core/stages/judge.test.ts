// An epoch's judgment against a second implementation that knows no state: it looks at all values of the stage, from
// the first one, every time. Values are eighths, so that ties and steps of exactly minDelta are met, and are exact.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { StagePlan } from '@thaw/job/job-plan.ts';
import type { AdvanceRule } from '@thaw/schedule/resolved-stage.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { isLowerBetter, metricNames } from '@thaw/tasks/tasks.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import type { StageRecord } from '../state/stage-record.ts';
import { type Judgment, judgeEpoch } from './judge.ts';

interface Verdict {
  /** The epoch whose weights are the stage's best. */
  readonly best: number;
  /** Epochs since the one that patience counts from; null without a rule. */
  readonly stale: number | null;
  readonly ended: 'forgotten' | 'plateau' | 'all steps' | null;
}

interface Validation {
  readonly metrics: Metrics;
  /** What the previous task has lost; absent if nobody watches it. */
  readonly drop?: number;
}

const eighths = fc.integer({ min: 0, max: 8 }).map((n) => n / 8);
const maxDrop = 0.5;

const validations = fc.array(
  fc.record({
    metrics: fc.record({
      ...Object.fromEntries(metricNames.map((name) => [name, eighths])),
      loss: eighths,
      count: fc.constant(8),
    }),
    drop: eighths,
  }),
  { minLength: 1, maxLength: 12 },
);

const rules: fc.Arbitrary<AdvanceRule> = fc.record({
  metric: fc.constantFrom(...metricNames),
  mode: fc.constantFrom('min', 'max'),
  patience: fc.integer({ min: 1, max: 4 }),
  minDelta: fc.constantFrom(0, 0.125, 0.25),
});

const stagePlans: fc.Arbitrary<StagePlan> = fc
  .record({
    stepsPerEpoch: fc.integer({ min: 1, max: 3 }),
    steps: fc.integer({ min: 1, max: 30 }),
    metric: fc.constantFrom(...metricNames),
    advanceOn: fc.option(rules),
  })
  .map(aStage);

/** Judgments of a stage's epochs up to the one that ends it, each with the record that the ones before have left. */
function judged(plan: StagePlan, epochs: readonly Validation[], watched: boolean): Judgment[] {
  const judgements: Judgment[] = [];
  let record = { best: null, plateau: null } as unknown as StageRecord;
  for (const [epoch, { metrics, drop = 0 }] of epochs.entries()) {
    const retention = watched ? { retention: { drop, maxDrop } } : {};
    const judgement = judgeEpoch(plan, record, { epoch, epochInStage: epoch, validation: metrics, ...retention });
    judgements.push(judgement);
    if (judgement.ended !== null) break;
    record = { ...record, best: judgement.best, plateau: judgement.plateau };
  }
  return judgements;
}

/** The oracle's judgment of the last of these epochs. */
function verdictOn(plan: StagePlan, epochs: readonly Validation[], watched: boolean): Verdict {
  const last = epochs.length - 1;
  const forgotten = watched && (epochs[last]?.drop ?? 0) > maxDrop;
  const { advanceOn } = plan;
  const stale = advanceOn ? last - lastImprovement(epochs.map(inTermsOf(advanceOn.metric)), advanceOn) : null;
  const ended = forgotten
    ? 'forgotten'
    : advanceOn && stale === advanceOn.patience
      ? 'plateau'
      : (last + 1) * plan.stepsPerEpoch >= plan.steps
        ? 'all steps'
        : null;
  return { best: bestOf(plan.metric, forgotten && last > 0 ? epochs.slice(0, -1) : epochs), stale, ended };
}

/** The first epoch that no other one beats. */
function bestOf(metric: string, epochs: readonly Validation[]): number {
  const values = epochs.map(inTermsOf(metric));
  return values.indexOf(isLowerBetter(metric) ? Math.min(...values) : Math.max(...values));
}

/** The first value, and each one that is better by more than minDelta than the last improvement before it. */
function lastImprovement(values: readonly number[], { mode, minDelta }: AdvanceRule): number {
  const gain = (from: number, to: number): number => (mode === 'min' ? from - to : to - from);
  const next = (since: number): number => {
    const found = values.findIndex((value, i) => i > since && gain(values[since] as number, value) > minDelta);
    return found < 0 ? since : next(found);
  };
  return next(0);
}

function inTermsOf(metric: string): (epoch: Validation) => number {
  return ({ metrics }) => metrics[metric] as number;
}

/** The message at the end of a stage, by reason. */
const words = ({ advanceOn }: StagePlan) =>
  [
    ['forgotten', /previous task fell by /],
    [
      'plateau',
      new RegExp(` has not improved${advanceOn?.minDelta ? ` by ${advanceOn.minDelta}` : ''} for \\d epochs?$`),
    ],
    ['all steps', /^all \d+ steps are done$/],
  ] as const;

function verdictOf({ best, plateau, ended }: Judgment, plan: StagePlan): Verdict {
  const why = words(plan).find(([, text]) => ended !== null && text.test(ended))?.[0] ?? null;
  assert.equal(why === null, ended === null, `${ended}`);
  return { best: best.epoch, stale: plateau?.stale ?? null, ended: why };
}

describe('judgeEpoch', () => {
  it('matches a reference implementation on best epoch, patience and stop reason for every metric', () => {
    fc.assert(
      fc.property(stagePlans, validations, fc.boolean(), (plan, epochs, watched) => {
        for (const [i, judgement] of judged(plan, epochs, watched).entries()) {
          const history = epochs.slice(0, i + 1);
          assert.deepEqual(verdictOf(judgement, plan), verdictOn(plan, history, watched));
          assert.equal(judgement.isBest, judgement.best.epoch === i);
          const best: Metrics | undefined = history[judgement.best.epoch]?.metrics;
          assert.equal(judgement.best.value, best?.[plan.metric]);
        }
      }),
      { numRuns: 2000 },
    );
  });
});

describe('the best epoch', () => {
  for (const metric of metricNames) {
    it(`is the earlier of two epochs with equal ${metric}`, () => {
      const better = isLowerBetter(metric) ? 0.25 : 0.75;
      const epochs = [0.5, better, better].map((value) => withMetric(metric, value));
      const judgements = judged(aStage({ metric, steps: 40 }), epochs, false);
      assert.deepEqual(
        judgements.map(({ isBest }) => isBest),
        [true, true, false],
      );
      assert.deepEqual(judgements.at(-1)?.best, { epoch: 1, value: better, stored: null });
    });
  }

  it('is updated by any improvement, even one too small to reset the early-stopping patience', () => {
    const advanceOn = { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0.25 } as const;
    const epochs = [0.5, 0.625, 0.75].map((value) => withMetric('accuracy', value));
    const judgements = judged(aStage({ advanceOn, steps: 40 }), epochs, false);
    assert.deepEqual(
      judgements.map(({ isBest, plateau }) => [isBest, plateau?.stale]),
      [
        [true, 0],
        [true, 1],
        [true, 2],
      ],
    );
    assert.match(judgements.at(-1)?.ended ?? '', /^accuracy has not improved by 0.25 for 2 epochs$/);
  });
});

describe('a new stage', () => {
  const advanceOn = { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0 } as const;
  const stages = [
    aStage({ name: 'good', steps: 40, advanceOn }),
    aStage({ name: 'worse', steps: 40, advanceOn, onEnter: 'restoreBest' }),
  ];
  // Correct predictions of ten: epoch 1 is the first stage's best, and epoch 2 ties it. The second stage is always
  // worse.
  const script = [5, 9, 9, 8, 3, 4, 4, 4];

  it('picks its own best epoch, even if all of its epochs score worse than the previous stage', () => {
    const play = new JobDriver(aPlan({ stages })).gather(2).runToEnd(script);
    const [good, worse] = play.state.stages;
    assert.deepEqual([good?.epochsDone, good?.best?.epoch, good?.best?.value], [4, 1, 0.9]);
    assert.deepEqual([worse?.epochsDone, worse?.best?.epoch, worse?.best?.value], [4, 5, 0.4]);
    assert.equal(play.state.test?.epoch, 5);
  });

  it("starts from the previous stage's best epoch if the restoreBest option is set", () => {
    const play = new JobDriver(aPlan({ stages })).gather(2);
    while (play.state.cursor.stage === 0) play.reportAll(script);
    assert.equal(play.work('train').train.restoreDigest, `sha256:${(1).toString(16).padStart(64, 'e')}`);
  });
});

function withMetric(metric: string, value: number): Validation {
  return { metrics: { loss: 1, accuracy: 0, macroF1: 0, auc: 0, count: 8, [metric]: value } };
}

it('an epoch before minEpochs is not selected as the best epoch, even if it has the lowest loss', () => {
  const advanceOn = { metric: 'loss', mode: 'min', patience: 2, minDelta: 0, minEpochs: 3 } as const;
  const epochs = [1, 2, 5, 4, 6, 7, 0].map((loss) => ({ metrics: { loss, count: 8 } }));
  const judgments = judged(aStage({ stepsPerEpoch: 1, steps: 9, metric: 'loss', advanceOn }), epochs, false);
  assert.deepEqual(
    judgments.map(({ best }) => best.epoch),
    [0, 1, 2, 3, 3, 3],
  );
});
