import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { Report__Output } from '@thaw/proto/gen/thaw/v1/Report.ts';
import { aPlan, aStage, aTrained, incarnationOf, Play } from '../testing/builders.ts';
import { directiveMessage } from './membership/directive.ts';
import type { Work } from './state/state.ts';

const sharing = { artifacts: { ...aPlan().artifacts, sharedFolder: '/features' } };

/** A job of two trainers that have just been told to do work of this kind. */
function at(kind: Work['kind'], plan: Partial<JobPlan> = {}): Play {
  const play = new Play(aPlan(plan)).gather(2);
  while (play.kind() !== kind) play.answer();
  return play;
}

/** Lets the members report as they should, but for these changes, which go by their numbers. */
function answer(play: Play, ...changes: readonly Partial<Report__Output>[]): Play {
  for (const [member, [from, report]] of [...play.reports()].entries()) {
    play.tell({ kind: 'report', from, report: { ...report, ...changes[member] } });
  }
  return play;
}

const nothing = { result: 'finished', trained: null, evaluated: null, stored: null, prepared: null } as const;

for (const [kind, changes, problem] of [
  ['pass', nothing, 'answered finished; expected prepared'],
  ['train', nothing, 'answered finished; expected trained'],
  ['train', { trained: aTrained(3) }, 'reports step 3 at the end of an epoch that ends with 4'],
  ['evaluate', nothing, 'answered finished; expected evaluated'],
  ['store', nothing, 'answered finished; expected stored'],
  ['store', { stored: { digest: '', bytes: 0 } }, 'stored no state when asked to'],
] as const) {
  it(`a job fails when a trainer ${problem}`, () => {
    const { failure } = answer(at(kind, sharing), changes as Partial<Report__Output>).state;
    assert.deepEqual([failure?.code, failure?.message], ['ProtocolViolation', `trainer-0 ${problem}`]);
  });
}

it('a report of a trainer that is no member changes nothing', () => {
  const play = at('train');
  const { state } = play;
  const report = play.reports().get(incarnationOf(0)) as Report__Output;
  assert.deepEqual([play.tell({ kind: 'report', from: incarnationOf(7), report }), play.state], [[], state]);
});

it("an epoch's loss is that of a sample plus the penalty of a step that was taken; its times are the longest", () => {
  const totals = { loss: 30 * fixedPointScale, penalty: 6 * fixedPointScale, correct: 45 * fixedPointScale };
  const sums = { count: 60, stepsSkipped: 1, learningRate: 0.01, totals };
  const one = { data: 1, features: 7, compute: 3, exchange: 9, apply: 5, reducedBytes: 100 };
  const other = { data: 6, features: 2, compute: 8, exchange: 4, apply: 10, reducedBytes: 20 };
  const play = answer(at('train'), ...[one, other].map((seconds) => ({ trained: aTrained(4, { sums, seconds }) })));
  const { loss, penalty, accuracy, stepsSkipped, seconds, reducedBytes } = play.state.stages[0]?.epochs[0] ?? {};
  assert.deepEqual([loss, penalty, accuracy, stepsSkipped, reducedBytes], [0.5 + 2, 2, 0.75, 1, 120]);
  assert.deepEqual(seconds, { data: 6, features: 7, compute: 8, exchange: 9, apply: 10 });
});

it('a model that writes is tested before and after training, each time with what it wrote after the prompts', () => {
  const play = at('evaluate', { prompts: [[1], [2, 3], [4]], stages: [aStage({ steps: 4 })] });
  const prompts = () => directiveMessage(play.state)?.evaluate?.prompts?.map(({ tokens }) => tokens);
  const wrote = (prompt: number, ...tokens: number[]) => ({ completions: [{ prompt, tokens }] });
  assert.deepEqual([play.work('evaluate').split, prompts()], ['test', [[1], [2, 3], [4]]]);
  answer(play, wrote(2, 9), wrote(0, 7, 8));
  assert.deepEqual([play.state.baseline?.completions, play.kind()], [[[7, 8], [], [9]], 'train']);
  assert.deepEqual([play.answer().work('evaluate').split, prompts()], ['validation', []]);
  answer(play.answer([9]).answer(), wrote(1, 5));
  assert.deepEqual([play.state.test?.completions, play.state.baseline?.test.accuracy], [[[], [5], []], 0.5]);
  assert.equal(play.kinds().filter((kind) => kind === 'sourceTested').length, 1);
});

it('thresholds are chosen on the validation set with the best weights, before the test', () => {
  const play = new Play(aPlan({ calibrate: 'thresholds' })).gather(2);
  const isChoosing = () => directiveMessage(play.state)?.evaluate?.isForThresholds;
  while (!isChoosing() && play.kind() !== 'finish') play.answer([8, 5]);
  const { split, restoreDigest } = play.work('evaluate');
  assert.deepEqual([split, restoreDigest], ['validation', play.state.stages[0]?.best?.stored?.digest]);
  assert.deepEqual([play.answer().work('evaluate').split, isChoosing()], ['test', false]);
  assert.deepEqual([play.state.thresholds, play.state.stages[0]?.epochsDone], [[], 2]);
});

for (const [metric, right, isUndone] of [
  ['accuracy', 6, true],
  ['accuracy', 7, false],
  ['loss', 6, true],
  ['loss', 7, false],
  ['loss', 8, false],
] as const) {
  it(`a stage with ${right} right after one with 7 is ${isUndone ? 'undone' : 'kept'} for its ${metric}`, () => {
    const stages = [aStage({ steps: 4 }), aStage({ name: 'block', steps: 4, metric, onWorse: 'rollback' })];
    const { state } = new Play(aPlan({ stages })).gather(2).playOn([7, right]);
    assert.deepEqual([state.stages[1]?.rolledBack !== undefined, state.test?.stage], [isUndone, isUndone ? 0 : 1]);
  });
}
