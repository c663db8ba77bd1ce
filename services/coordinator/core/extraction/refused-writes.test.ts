import assert from 'node:assert/strict';
import { test } from 'node:test';
import { aPlan, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';

function aPass() {
  const play = new JobDriver(aPlan({ replicas: 2, chunks: 4 })).gather(2);
  const report = (trainer: number, finished: number[], refusals = 0) => {
    const revision = play.state.directive?.revision ?? 0;
    const extracted = {
      revision,
      finished,
      capacity: 2,
      room: refusals ? 'none' : 'job',
      features: null,
      scores: [],
      refusals,
    };
    play.dispatch({ kind: 'extracted', from: incarnationOf(trainer), extracted });
    return play.state.chunks?.assigned[incarnationOf(trainer)]?.chunks;
  };
  report(0, []);
  report(1, []);
  return { play, report };
}

test('the chunks of a trainer whose writes are refused go to the others', () => {
  const { play, report } = aPass();
  assert.deepEqual(report(0, [0], 9), []);
  assert.deepEqual(report(1, [2, 3]), [1]);
  report(1, [1, 2, 3]);
  assert.deepEqual([play.kind(), play.state.firstUnsharedStage], ['train', undefined]);
});

test('the pass ends early only if the store keeps refusing all trainers', () => {
  const { play, report } = aPass();
  report(0, [], 4);
  report(1, [], 4);
  assert.deepEqual(report(0, [])?.length, 2);
  report(0, [], 5);
  assert.deepEqual([play.kind(), play.state.firstUnsharedStage], ['train', 0]);
});

test("the event log has a stage's first cache problem", () => {
  const { play } = aPass();
  for (const i of [1, 0]) play.dispatch({ kind: 'cacheProblem', from: incarnationOf(i), message: 'denied' });
  assert.deepEqual(logged(play, 'cacheProblem'), [{ kind: 'cacheProblem', trainer: 'trainer-1', message: 'denied' }]);
});
