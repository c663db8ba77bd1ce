import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { checkpointIn, resumeFrom } from '../../testing/stopped-job.ts';

const facts = (digit: string) => `sha256:${digit.repeat(64)}`;
const stages = [aStage(), aStage({ name: 'last-block', facts: facts('b'), steps: 40 })];

/** A run that was stopped before the epoch with this number, and is resumed to be finished. */
function finishedAfter(epochs: number): JobDriver {
  const play = new JobDriver(aPlan({ replicas: 1, stages })).gather(1);
  return resumeFrom(play, checkpointIn(play, epochs, [5, 7, 8, 6]), { isToFinish: true });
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

  it('exports the epoch that a stage of that length exports, from any checkpoint around its last validation', () => {
    const start = (steps: number, onWorse: 'rollback' | 'rollbackTies') =>
      new JobDriver(aPlan({ replicas: 1, stages: [aStage(), aStage({ name: 'lora', steps, onWorse })] })).gather(1);
    const result = ({ state }: JobDriver) => [state.test?.epoch, state.stages[1]?.rolledBack];
    for (const onWorse of ['rollback', 'rollbackTies'] as const) {
      for (const script of [
        [5, 7, 3, 4],
        [5, 7, 3, 7],
        [5, 7, 3, 9],
        [5, 7, 8, 9],
      ]) {
        const expected = result(start(8, onWorse).runToEnd(script));
        for (const [epoch, at] of [
          [1, 'lastStep'],
          [3, 'firstStep'],
          [3, 'lastStep'],
          [4, 'firstStep'],
        ] as const) {
          const play = start(90, onWorse);
          resumeFrom(play, checkpointIn(play, epoch, script, at), { isToFinish: true, shownBestEpoch: 3 });
          assert.deepEqual(result(play.runToEnd(script)), expected, `${script} ${epoch} ${at}`);
          assert.ok(play.cachedStages().every(({ stageName }) => stageName === 'head'));
        }
      }
    }
  });

  it("exports the checkpoint's weights if the job exports its last ones", () => {
    const play = new JobDriver(aPlan({ replicas: 1, stages, weights: 'last' })).gather(1);
    const checkpoint = checkpointIn(play, 4, [5, 7, 8, 6]);
    assert.equal(
      resumeFrom(play, checkpoint, { isToFinish: true }).work('evaluate').restoreDigest,
      checkpoint.state.digest,
    );
  });

  it('excludes the pause from the times of the job and its stage', () => {
    const play = new JobDriver(aPlan({ replicas: 1, stages })).gather(1);
    const pause = 3_600_000;
    const checkpoint = { ...checkpointIn(play, 4, [5, 7, 8, 6]), at: play.now };
    play.now += pause;
    const {
      startedAt,
      stages: [, last],
    } = resumeFrom(play, checkpoint, { isToFinish: true }).state;
    assert.ok(last?.endedAt && last.endedAt - last.startedAt < pause);
    assert.ok(play.now - startedAt < pause);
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
