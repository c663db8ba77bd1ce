import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { scheduleOf } from '../state/checkpoint.ts';
import type { Checkpoint } from '../state/state.ts';

const facts = (digit: string) => `sha256:${digit.repeat(64)}`;
const stages = [aStage(), aStage({ name: 'last-block', facts: facts('b'), steps: 40 })];

/** A run that was stopped before the epoch with this number, and is resumed to be finished. */
function finishedAfter(epochs: number): JobDriver {
  const play = new JobDriver(aPlan({ replicas: 1, stages })).gather(1);
  while (play.state.cursor.epoch < epochs) play.reportAll([5, 7, 8, 6]);
  const state = { digest: facts('d'), bytes: 10 } as Checkpoint['state'];
  const { step } = play.state.cursor;
  const sums = { count: 0, stepsSkipped: 0, learningRate: 0, totals: {} };
  const checkpoint = { jobDigest: '', state, step, sums, schedule: scheduleOf(play.state), pauseSeconds: 0, at: 0 };
  const point = { digest: state.digest, stage: 0, epoch: 0, step, states: [] };
  const plan = { ...play.state.plan, isToFinish: true as const };
  const read = { checkpoint, restorePoints: [point], badSamples: [], damaged: [] };
  play.dispatch({ kind: 'restored', plan, runToken: 'c'.repeat(16), isSameProcess: false, ...read });
  return play.join(1, 5);
}

describe('a stopped run that is resumed with --finish', () => {
  it('restores its best epoch, tests it and exports it', () => {
    const play = finishedAfter(4);
    const test = play.work('evaluate');
    const best = play.state.stages[1]?.best;
    assert.deepEqual([test.split, test.stage, test.restoreDigest], ['test', 1, best?.stored?.digest]);
    assert.equal(best?.epoch, 2);
    play.reportAll();
    assert.deepEqual([play.state.phase, play.state.test?.epoch], ['Exporting', 2]);
    assert.deepEqual(
      play.cachedStages().map(({ stageName }) => stageName),
      ['head'],
      'a partial stage is not cached',
    );
  });

  it('fails if no epoch was stored', () => {
    const { failure } = finishedAfter(0).state;
    assert.equal(failure?.code, 'NothingLeft');
    assert.match(failure?.message ?? '', /without --finish$/);
  });

  it("evaluates the previous stage's weights if it was stopped before the current stage finished an epoch", () => {
    const play = finishedAfter(2);
    assert.deepEqual([play.work('evaluate').stage, play.state.stages.length], [0, 1]);
  });
});
