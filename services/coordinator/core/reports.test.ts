import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aPlan, aStage, aTrained, incarnationOf, JobDriver, someEvaluated, sumsAfter } from '../testing/builders.ts';
import { logged, lose } from '../testing/driver-actions.ts';
import { directiveMessage } from './membership/directive.ts';
import type { Work } from './state/state.ts';

/** A job whose two trainers have just received work of this kind. */
function at(kind: Work['kind'], plan: Partial<JobPlan> = {}): JobDriver {
  const play = new JobDriver(aPlan(plan)).gather(2);
  while (play.kind() !== kind) play.reportAll();
  return play;
}

/** Lets the members report as they should, but for these changes, which go by their numbers. */
function answer(play: JobDriver, ...changes: readonly Partial<Report__Output>[]): JobDriver {
  for (const [member, [from, report]] of [...play.reports()].entries()) {
    play.dispatch({ kind: 'report', from, report: { ...report, ...changes[member] } });
  }
  return play;
}

const nothing = { result: 'finished', trained: null, evaluated: null, stored: null, prepared: null } as const;

for (const [kind, changes, problem] of [
  ['pass', nothing, 'finished.*chunks'],
  ['train', nothing, 'finished.*trained'],
  ['train', { trained: aTrained(3) }, 'step 3 .* 4'],
  ['evaluate', nothing, 'finished.*evaluated'],
  ['evaluate', { evaluated: someEvaluated([0], 0, 5) }, '1 parts .1 .*expected 2'],
  ['train', { ...nothing, result: 'halted', halted: { appliedStep: 2, sums: sumsAfter(2) } }, 'halted.*trained'],
  ['store', nothing, 'finished.*stored'],
  ['store', { stored: { digest: '', bytes: 0 } }, 'no state.*'],
] as const) {
  it(`a job fails on an invalid ${kind} report: ${problem}`, () => {
    const { failure } = answer(
      at(kind, kind === 'pass' ? { chunks: 1 } : {}),
      changes as Partial<Report__Output>,
    ).state;
    assertMatches([failure?.code, failure?.message], ['ProtocolViolation', new RegExp(`^trainer-0 .*${problem}$`)]);
  });
}

it('a job fails if a trainer that was told to pause reports that it has finished instead', () => {
  const { failure } = answer(lose(at('train'), 0), { ...nothing, halted: null }).state;
  assertMatches(failure?.message, /^trainer-1 .*finished.*halted$/);
});

it('a job fails if frozen tensors have changed, and names the trainer and the step', () => {
  const { failure } = answer(at('train'), {}, { trained: aTrained(4, { frozenIntact: false }) }).state;
  const message = /step 4, frozen .* trainer-1$/;
  assertMatches(failure, { code: 'FrozenChanged', message, trainer: 'trainer-1', step: 4 });
});

it('feature cache statistics accumulate over all trainers and all their reports', () => {
  const computed = (count: number) => ({ features: { computed: count, choices: [] } as never });
  const play = answer(answer(at('train'), computed(1), computed(2)), computed(4));
  assert.equal(play.state.featureGain?.computed, 7);
});

it('an epoch has an accuracy in classification, but not in regression', () => {
  const accuracies = (['imageClassification', 'regression'] as const).map((task) => {
    const play = at('train', { task }).reportAll();
    return [play.state.stages[0]?.epochs[0], ...logged(play, 'epochTrained')].map((one) => one && 'accuracy' in one);
  });
  assert.deepEqual(accuracies, [
    [true, true],
    [false, false],
  ]);
});

it('the test evaluation skips reloading weights if the last epoch was the best', () => {
  const play = at('train', { calibrate: 'temperature' });
  while (!play.state.calibration) play.reportAll([5, 8]);
  assert.equal(play.work('evaluate').restoreDigest, '');
});

it('a report from a trainer that does not belong to the job is ignored', () => {
  const play = at('train');
  const { state } = play;
  const report = play.reports().get(incarnationOf(0)) as Report__Output;
  assert.deepEqual([play.dispatch({ kind: 'report', from: incarnationOf(7), report }), play.state], [[], state]);
});

it("an epoch's loss is the mean sample loss plus the mean regularization penalty", () => {
  const totals = { loss: 30 * fixedPointScale, penalty: 6 * fixedPointScale, correct: 45 * fixedPointScale };
  const sums = { count: 60, stepsSkipped: 1, learningRate: 0.01, totals };
  const one = { data: 1, features: 7, compute: 3, exchange: 9, apply: 5, reducedBytes: 100 };
  const other = { data: 6, features: 2, compute: 8, exchange: 4, apply: 10, reducedBytes: 20 };
  const play = answer(at('train'), ...[one, other].map((seconds) => ({ trained: aTrained(4, { sums, seconds }) })));
  const { loss, penalty, accuracy, stepsSkipped, seconds, reducedBytes } = play.state.stages[0]?.epochs[0] ?? {};
  assert.deepEqual([loss, penalty, accuracy, stepsSkipped, reducedBytes], [0.5 + 2, 2, 0.75, 1, 120]);
  assert.deepEqual(seconds, { data: 6, features: 7, compute: 8, exchange: 9, apply: 10 });
});

it('a language model generates sample completions both before and after training', () => {
  const play = at('evaluate', { prompts: [[1], [2, 3], [4]], stages: [aStage({ steps: 4 })] });
  const prompts = () => directiveMessage(play.state)?.evaluate?.prompts?.map(({ tokens }) => tokens);
  const wrote = (prompt: number, ...tokens: number[]) => ({ completions: [{ prompt, tokens }] });
  assert.deepEqual([play.work('evaluate').split, prompts()], ['test', [[1], [2, 3], [4]]]);
  answer(play, wrote(2, 9), wrote(0, 7, 8));
  assert.deepEqual([play.state.baseline?.completions, play.reportAll().kind()], [[[7, 8], [], [9]], 'train']);
  assert.deepEqual([play.reportAll().work('evaluate').split, prompts()], ['validation', []]);
  answer(play.reportAll([9]), wrote(1, 5));
  assert.deepEqual([play.state.test?.completions, play.state.baseline?.test.accuracy], [[[], [5], []], 0.5]);
  assert.equal(play.kinds().filter((kind) => kind === 'sourceTested').length, 1);
});

it('decision thresholds are tuned on the validation set with the best weights before the test evaluation', () => {
  const play = new JobDriver(aPlan({ calibrate: 'thresholds' })).gather(2);
  const isChoosing = () => directiveMessage(play.state)?.evaluate?.isForThresholds;
  while (!isChoosing() && play.kind() !== 'finish') play.reportAll([8, 5]);
  const { split, isOfBest } = play.work('evaluate');
  assert.deepEqual([split, isOfBest, directiveMessage(play.state)?.best?.epoch], ['validation', true, 0]);
  assert.deepEqual([play.reportAll().work('evaluate').split, isChoosing()], ['test', false]);
  assert.equal(play.state.stages[0]?.epochsDone, 2);
});

it('in multi-label classification, a label without samples gets the decision threshold 0.5', () => {
  const play = at('train', { calibrate: 'thresholds' });
  while (!directiveMessage(play.state)?.evaluate?.isForThresholds) play.reportAll();
  play.state = { ...play.state, plan: { ...play.state.plan, task: 'imageTagging', classes: 3 } };
  const unlabelled = [...play.reports().values()].map(({ evaluated }) => {
    const parts = (evaluated?.parts ?? []).map((part) => ({ ...part, count: 0, sums: {}, counts: {} }));
    return { evaluated: { parts, counts: {} } };
  });
  assert.deepEqual(answer(play, ...unlabelled).state.thresholds, [0.5, 0.5, 0.5]);
});

for (const [metric, right, isUndone] of [
  ['accuracy', 6, true],
  ['accuracy', 7, false],
  ['loss', 6, true],
  ['loss', 7, false],
  ['loss', 8, false],
] as const) {
  it(`onWorse: rollback on ${metric}: a stage whose accuracy goes from 70% to ${right}0% is ${isUndone ? 'rolled back' : 'kept'}`, () => {
    const stages = [aStage({ steps: 4 }), aStage({ name: 'block', steps: 4, metric, onWorse: 'rollback' })];
    const { state } = new JobDriver(aPlan({ stages })).gather(2).runToEnd([7, right]);
    assert.deepEqual([state.stages[1]?.rolledBack !== undefined, state.test?.stage], [isUndone, isUndone ? 0 : 1]);
  });
}

it('the test result includes the number of unreadable samples', () => {
  const play = at('train');
  while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.reportAll([8, 5]);
  const { parts, counts } = someEvaluated([0, 0, 1], 1, 5);
  const { test } = answer(
    play,
    {},
    { evaluated: { counts, parts: parts.map((part) => ({ ...part, badSamples: 2 })) } },
  ).state;
  assert.deepEqual(test, { ...logged(play, 'tested')[0]?.test, badSamples: 2, stage: 0, epoch: 0 });
});

it('a job fails with StateDiverged if trainers agree on the weights but not on the training metrics', () => {
  const { failure } = answer(at('train'), {}, { trained: aTrained(4, { sums: sumsAfter(4) }) }).state;
  assert.equal(failure?.code, 'StateDiverged');
});
