// A run of a recurring job tests the served model after its last stage, and then its own.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ScoreTally } from '@thaw/tasks/objectives/multi-label/scores.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aPlan, aStage, JobDriver, someParts } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';
import { directiveMessage } from '../membership/directive.ts';
import { jobStatus } from '../progress/status.ts';
import { servingOf } from '../state/accepted-stages.ts';

const alone = aPlan({ replicas: 2, stages: [aStage({ steps: 4 })] });
const repeat = { serve: 'ifBetter', metric: 'loss', served: { run: 'last-night' } } as const;
const plan = { ...alone, repeat, artifacts: { ...alone.artifacts, served: 'sha256:served' } };

function atTest(): JobDriver {
  const play = new JobDriver(plan).gather(2);
  while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.reportAll();
  return play;
}

function tested(play: JobDriver, right: number): JobDriver {
  for (const [from, report] of play.reports([right])) play.dispatch({ kind: 'report', from, report });
  return play;
}

it('a recurring job evaluates the currently served model on the test set, and then the new model', () => {
  const play = atTest();
  assert.equal(play.work('evaluate').restoreDigest, 'sha256:served');
  assert.equal(tested(play, 7).work('evaluate').restoreDigest, play.state.latestState?.digest);
  assert.deepEqual([play.state.servedTest?.accuracy, play.state.test], [0.7, null]);
});

for (const [right, isServed] of [
  [8, true],
  [6, false],
] as const) {
  it(`a new model with ${right}0% accuracy is ${isServed ? '' : 'not '}promoted over a served model with 70%`, () => {
    const play = tested(tested(atTest(), 7), right);
    assert.deepEqual([play.kind(), servingOf(play.state)?.isServed], ['finish', isServed]);
  });
}

it('a language model generates no sample text while the currently served model is evaluated', () => {
  const { state } = atTest();
  assert.deepEqual(directiveMessage({ ...state, plan: { ...plan, prompts: [[1, 2]] } })?.evaluate?.prompts, []);
});

it('the job status withholds the decision to serve the new model until the run has succeeded', () => {
  const play = tested(atTest(), 7);
  assert.equal(servingOf(play.state), null);
  assert.equal(jobStatus(tested(play, 6).state, [], 0).serving, null);
  play.dispatch({ kind: 'exported', weightsDigest: 'sha256:w' });
  const reason = /^no better .*last-night.*60\.0 %.*70\.0 %$/;
  assertMatches(jobStatus(play.state, [], 0).serving, { isServed: false, reason, before: 'last-night' });
});

it('the served model is evaluated with the configuration of the last stage that was not rolled back', () => {
  const stages = [...plan.stages, aStage({ name: 'block', steps: 4, onWorse: 'rollback' })];
  const play = new JobDriver({ ...plan, stages }).gather(2);
  while (play.kind() !== 'evaluate' || !play.work('evaluate').isOfServed) play.reportAll([8, 5]);
  assert.equal(play.work('evaluate').stage, 0);
  assert.deepEqual(
    logged(tested(play, 7), 'servedTested').map(({ run, test }) => [run, test.accuracy]),
    [['last-night', 0.7]],
  );
});

it('the served model is evaluated with its own decision thresholds', () => {
  const countsOf = (samples: number) => {
    const scores = new ScoreTally(1, 30);
    for (let sample = 0; sample < samples; sample++) scores.add(0, true, 0.625);
    return scores.counts();
  };
  const found = [0.5, 0.75].map((threshold) => {
    const play = atTest();
    const tagging = {
      task: 'imageTagging',
      classes: 1,
      repeat: { ...repeat, served: { run: 'a', thresholds: [threshold] } },
    } as const;
    play.state = { ...play.state, plan: { ...plan, ...tagging } };
    for (const [member, [from, report]] of [...play.reports()].entries()) {
      const evaluated = { parts: someParts([0, 0, 1], member, 5), counts: countsOf(10 * (2 - member)) };
      play.dispatch({ kind: 'report', from, report: { ...report, evaluated } });
    }
    return play.state.servedTest?.microF1;
  });
  assert.deepEqual(found, [1, 0]);
});
