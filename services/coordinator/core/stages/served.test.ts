// A run of a job that repeats tests the served model after its last stage, and then its own.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { aPlan, aStage, Play } from '../../testing/builders.ts';
import { directiveMessage } from '../membership/directive.ts';
import { servingOf } from '../state/standing.ts';
import { jobStatus } from './progress.ts';

const alone = aPlan({ replicas: 2, stages: [aStage({ steps: 4 })] });
const repeat = { serve: 'ifBetter', metric: 'loss', served: { run: 'last-night' } } as const;
const plan = { ...alone, repeat, artifacts: { ...alone.artifacts, served: 'sha256:served' } };

function atTest(): Play {
  const play = new Play(plan).gather(2);
  while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.answer();
  return play;
}

function tested(play: Play, right: number): Play {
  for (const [from, report] of play.reports([right])) play.tell({ kind: 'report', from, report });
  return play;
}

it('takes its own weights back after the served ones, though they are those of the last epoch', () => {
  const play = atTest();
  assert.equal(play.work('evaluate').restoreDigest, 'sha256:served');
  assert.equal(tested(play, 7).work('evaluate').restoreDigest, play.state.held?.digest);
  assert.deepEqual([play.state.servedTest?.accuracy, play.state.test], [0.7, null]);
});

for (const [right, isServed] of [
  [8, true],
  [6, false],
] as const) {
  it(`with ${right} of 10 right against 7 is ${isServed ? '' : 'not '}served`, () => {
    const play = tested(tested(atTest(), 7), right);
    assert.deepEqual([play.kind(), servingOf(play.state)?.isServed], ['finish', isServed]);
  });
}

it('has the served model write nothing after the prompts', () => {
  const { state } = atTest();
  assert.deepEqual(directiveMessage({ ...state, plan: { ...plan, prompts: [[1, 2]] } })?.evaluate?.prompts, []);
});

it('decides once it is tested, and says so in its status once it has succeeded', () => {
  const play = tested(atTest(), 7);
  assert.equal(servingOf(play.state), null);
  assert.equal(jobStatus(tested(play, 6).state, [], 0).serving, null);
  play.tell({ kind: 'exported', weightsDigest: 'sha256:w' });
  const reason = 'no better than last-night on the same test set: accuracy 60.0 % against 70.0 %';
  assert.deepEqual(jobStatus(play.state, [], 0).serving, { isServed: false, reason, before: 'last-night' });
});
