import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aPlan, JobDriver } from '../../testing/builders.ts';
import { changeText, departingNames, stopText } from './change-text.ts';

test('the log text of a membership change names leaving and joining trainers and the requested count', () => {
  const play = new JobDriver(aPlan({ replicas: 2 })).gather(2).reportAll([5]);
  assert.equal(changeText(play.state, play.state), 'with the same trainers');
  const alone = { ...play.state, wanted: 1 };
  assert.equal(departingNames(alone), 'trainer-1');
  assert.equal(changeText(alone, { wanted: 2 }), 'without trainer-1 (1 requested)');
  const reason = 'too few';
  assertMatches(
    (['end', 'suspend', 'wait'] as const).map((next) => stopText({ next, reason })),
    [/shutdown/, /suspend/, 'because too few'],
  );
});
