import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { StagePlan } from '@thaw/job/job-plan.ts';
import { stopStepOf } from '@thaw/schedule/rounds.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import { stageGain } from '../../output/stage-gain.ts';
import { aPlan, aStage, aTrained, JobDriver, stateOfEpoch } from '../../testing/builders.ts';
import { checkpointIn, resumeFrom } from '../../testing/stopped-job.ts';
import { rewound } from '../checkpoints/rewind.ts';
import type { StageRecord } from '../state/stage-record.ts';
import { currentStage } from '../state/state.ts';
import { isWorse } from './judge.ts';
import { judgeLoss } from './rate-check.ts';

const lora = aStage({
  name: 'lora',
  stepsPerEpoch: 12,
  steps: 24,
  onEnter: 'restoreBest',
  onWorse: 'rollbackTies',
  validatesStart: true,
  rateCheck: { initialSteps: 2, everySteps: 2, withinSteps: 11, learningRate: 0.016 },
});

/** A job whose head has trained steps 1 to 4 to 90%, and whose second stage starts with `correct` of ten. */
function started(correct = 5, changes: Partial<StagePlan> = {}): JobDriver {
  const play = new JobDriver(aPlan({ stages: [aStage({ steps: 4 }), { ...lora, ...changes }] })).gather(2);
  while (play.state.stages.length < 2) play.reportAll([9]);
  return withLosses(play, 0).reportAll([correct]);
}

/** Trains up to the next stop once for each loss, with one sample per step. */
function withLosses(play: JobDriver, ...losses: number[]): JobDriver {
  for (const loss of losses) {
    const { train } = play.work('train');
    const [steps, { count, totals }] = [stopStepOf(train) - train.firstStep + 1, train.priorSums ?? noSums];
    const sums = {
      ...noSums,
      count: count + steps,
      totals: { loss: (totals.loss ?? 0) + steps * loss * fixedPointScale },
    };
    for (const [from, report] of play.reports())
      play.dispatch({ kind: 'report', from, report: { ...report, trained: aTrained(stopStepOf(train), { sums }) } });
  }
  return play;
}

const restartSteps = ({ state }: JobDriver) => (state.stages[1]?.restarts ?? []).map(({ step }) => step);

for (const [losses, expected] of [
  [[10, 13, 16, 15, 11], []],
  [[10, 20, 10, 20, 10], []],
  [[10, 20, 20], [10]],
  [[10, 10, 10, 20, 20], [14]],
  [
    [10, 20, 20, 10, 20, 20, 10],
    [10, 16],
  ],
  [[0.001, 0.01, 0.01], []],
] as const) {
  it(`the losses ${losses.join(', ')} restart the stage after the steps [${expected}]`, () => {
    assert.deepEqual(restartSteps(withLosses(started(), ...losses)), expected);
  });
}

for (const [labelEntropy, samples, losses, expected] of [
  [5.16, 1000, [4, 5.16, 5.16], true],
  [5.16, 1000, [4, 4.5, 4.5], false],
  [5.16, 1000, [1, 1.8, 1.8], true],
  [0.69, 1000, [0.62, 0.69, 0.69], false],
  [2.3, 1000, [1.8, 2.3, 2.3], true],
  [2.3, 32, [1.8, 2.3, 2.3], false],
] as const) {
  it(`with an entropy of ${labelEntropy}, losses of ${losses} on ${samples} samples each are strikes: ${expected}`, () => {
    const plan = { ...lora, rateCheck: { ...(lora.rateCheck ?? assert.fail()), labelEntropy } };
    let [stage, total] = [{} as StageRecord, 0];
    for (const [step, loss] of losses.entries()) {
      total += loss * samples * fixedPointScale;
      const sums = { ...noSums, count: (step + 1) * samples, totals: { loss: total } };
      stage = { ...stage, losses: judgeLoss(plan, stage, { step, sums }) };
    }
    assert.equal(stage.losses?.strikes, expected ? 2 : 0);
  });
}

/** Reports divergence in the current directive: in the sums of its steps, or from the last member of its validation. */
function diverged(play: JobDriver): JobDriver {
  const { work } = play.state.directive ?? assert.fail();
  const reports = [...play.reports()];
  for (const [from, report] of reports) {
    const sums = { ...noSums, count: 1, hasDiverged: true };
    const trained = work.kind === 'train' && { trained: aTrained(stopStepOf(work.train), { sums }) };
    const isLast = from === reports.at(-1)?.[0];
    play.dispatch({ kind: 'report', from, report: { ...report, ...(trained || (isLast && { diverged: {} })) } });
  }
  return play;
}

it('divergence restarts the stage at the next stop', () => {
  const { state } = diverged(withLosses(started(), 10));
  assert.deepEqual(state.stages[1]?.restarts, [
    { step: 8, steps: 4, initialLoss: 10, learningRate: 0.016, nextLearningRate: 0.004 },
  ]);
});

it('a first epoch whose validation is not finite is abandoned, and a later one fails the job', () => {
  const play = diverged(withLosses(started(), 10, 10, 10, 10, 10, 10));
  const { epoch, firstStep, restoreDigest } = play.work('train').train;
  assert.deepEqual([restartSteps(play), epoch, firstStep, restoreDigest], [[16], 1, 17, stateOfEpoch(0)]);
  withLosses(play, 10, 10, 10, 10, 10, 10).reportAll([8]);
  assert.deepEqual([play.state.stages[1]?.epochsDone, play.work('train').train.mayDiverge], [1, undefined]);
  assert.equal(withLosses(play, 10).work('evaluate').mayDiverge, undefined);
});

it('a stage that diverges at every rate ends on its initial weights, and is rolled back', () => {
  const play = diverged(diverged(diverged(started())));
  const { firstStep, lastStep, restoreDigest, mayDiverge } = play.work('train').train;
  assert.deepEqual([firstStep, lastStep, restoreDigest, mayDiverge], [21, 20, stateOfEpoch(0), undefined]);
  const { phase, stages } = play.runToEnd([8]).state;
  assert.deepEqual([phase, stages[1]?.epochsDone, stages[1]?.rolledBack], ['Exporting', 1, { toEpoch: 0 }]);
});

it('a restart trains the whole stage from its initial state, at a quarter of the rate', () => {
  const play = withLosses(started(), 10, 20, 20);
  const { restoreDigest, resetOptimizer, priorSums, epoch, stageFirstStep, restarts } = play.work('train').train;
  assert.deepEqual(
    [restoreDigest, resetOptimizer, priorSums, epoch, stageFirstStep, restarts],
    [stateOfEpoch(0), true, null, 1, 11, { abandonedSteps: 6, abandonedRounds: 6, rateFactor: 0.25 }],
  );
  const { stages, cursor } = withLosses(play, 10, 9, 8, 7, 6).runToEnd([8]).state;
  const restart = { step: 10, steps: 6, initialLoss: 10, loss: 20, learningRate: 0.016, nextLearningRate: 0.004 };
  assert.deepEqual([stages[1]?.restarts, stages[1]?.steps, stages[1]?.epochsDone, cursor.step], [[restart], 24, 2, 34]);
});

it('a stage that has restarted twice trains on without checks', () => {
  const { train } = withLosses(started(), 10, 20, 20, 10, 20, 20).work('train');
  assert.deepEqual(
    [train.stopStep, train.restarts],
    [undefined, { abandonedSteps: 12, abandonedRounds: 12, rateFactor: 1 / 16 }],
  );
});

it('a run that resumes from the checkpoint before a restart repeats it', () => {
  const play = withLosses(started(), 10, 20);
  const sums = { ...noSums, count: 6, totals: { loss: 100 * fixedPointScale } };
  resumeFrom(play, { ...checkpointIn(play, 1, [1]), step: 10, sums }, { replicas: 1 });
  assert.deepEqual(restartSteps(withLosses(play, 0)), [10]);
});

it('a learning rate that is corrected after a restart applies as it is, and is checked again', () => {
  const play = withLosses(started(), 10, 20, 20, 10, 20);
  const corrections = [{ field: 'learningRate', stage: 'lora', from: 0.016, to: 0.002, step: 11 }];
  resumeFrom(play, rewound(checkpointIn(play, 1, [1]), lora) ?? assert.fail(), { replicas: 1, corrections });
  const { firstStep, stopStep, restarts } = play.work('train').train;
  assert.deepEqual([firstStep, stopStep, restarts], [11, 12, { abandonedSteps: 6, abandonedRounds: 6, rateFactor: 1 }]);
});

it('the whole validation set, the subset and the loss are each checked at their own steps', () => {
  const { outbox } = started(5, { subset: { everySteps: 6, samples: 20, parts: 2 } }).runToEnd([8]).state;
  const validations = outbox.flatMap(({ entry }) =>
    entry.kind === 'subsetEvaluated' ? [`${entry.step}`] : entry.kind === 'stageStartEvaluated' ? ['start'] : [],
  );
  assert.deepEqual(validations, ['start', '4', '10', '22']);
});

it('a harmful first epoch restarts the stage twice, and then ends it', () => {
  const play = started(9, { subset: { everySteps: 2, samples: 20, parts: 2 } })
    .reportAll()
    .reportAll([9]);
  const { stages } = play.runToEnd([1]).state;
  assert.deepEqual([restartSteps(play), stages[1]?.steps, stages[1]?.rolledBack], [[10, 16], 6, { toEpoch: 0 }]);
});

it('a stage is compared with its own initial model, and not with the head on other pixels', () => {
  const { state } = started(5).runToEnd([8]);
  assert.deepEqual(
    [state.stages[1]?.rolledBack, stageGain(state, currentStage(state))?.change],
    [undefined, 0.8 - 0.5],
  );
  assert.deepEqual(started(10).runToEnd([10]).state.stages[1]?.rolledBack, { toEpoch: 0 });
});

for (const [accuracy, loss, expected] of [
  [0.49, 0.5, true],
  [0.5, 0.5, true],
  [0.54, 1.1, true],
  [0.54, 0.9, false],
  [0.56, 1.1, false],
] as const) {
  it(`from 50% of 100 samples and a loss of 1, ${accuracy} at ${loss} is ${expected ? 'rolled back' : 'accepted'}`, () => {
    const stage = {
      start: { accuracy: 0.5, loss: 1, count: 100 },
      best: { epoch: 1, value: accuracy },
      epochs: [{ epoch: 1, validation: { accuracy, loss, count: 100 } }],
    } as unknown as StageRecord;
    assert.equal(isWorse(lora, [stage]), expected);
  });
}

it('members are told that no validation follows a check of the loss', () => {
  const { stopStep, stopSamples } = started().work('train').train;
  assert.deepEqual([stopStep, stopSamples], [6, 0]);
});
