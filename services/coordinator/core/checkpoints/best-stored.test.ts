// The best epoch is stored in the background: the checkpoints that wait for it, and the loss of its copies.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { noSums } from '@thaw/tasks/evaluation/step-metrics.ts';
import {
  aBestReport,
  aCheckpointReport,
  aStage,
  incarnationOf,
  type JobDriver,
  stateOfEpoch,
  sumsAfter,
} from '../../testing/builders.ts';
import { logged, lose, membersOf, setSteps, training } from '../../testing/driver-actions.ts';
import { directiveMessage } from '../membership/directive.ts';
import type { Effect } from '../state/events.ts';
import type { Checkpoint } from '../state/state.ts';
import { decodeState, encodeState } from '../state/stored-form.ts';
import { isLostWithProcess } from './take-over.ts';

const rising = [5, 6, 7, 8];

/** Two trainers in the second of four epochs of four steps. The first epoch is the best, and is not stored. */
function uploading(changes: Partial<JobPlan> = {}): JobDriver {
  const play = training(2, { stages: [aStage({ steps: 16 })], ...changes });
  play.uploadsInstantly = false;
  return play.reportAll().reportAll();
}

/** Reports an upload, and returns the checkpoints that it completes. */
function upload(play: JobDriver, epoch: number): Checkpoint[] {
  return written(play.dispatch({ kind: 'bestStored', stored: aBestReport(play.state, epoch) }));
}

/** Lets all members report a checkpoint, and returns it if it is complete. */
function takeCheckpoint(play: JobDriver, step: number): Checkpoint[] {
  return membersOf(play).flatMap((trainer, member) => {
    const taken = aCheckpointReport(play.state, { step, member });
    return written(play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(trainer), taken }));
  });
}

function written(effects: readonly Effect[]): Checkpoint[] {
  return effects.flatMap((effect) => (effect.kind === 'storeCheckpoint' ? [effect.checkpoint] : []));
}

/** Stores a checkpoint's file, and returns the digests of the blobs that are deleted in turn. */
function commit(play: JobDriver, checkpoint: Checkpoint | undefined): string[] {
  assert.ok(checkpoint);
  const effects = play.dispatch({ kind: 'checkpointStored', digest: `sha256:file-${checkpoint.step}`, checkpoint });
  return effects.flatMap((effect) => (effect.kind === 'discard' ? [effect.digest] : []));
}

/** Resumes from a checkpoint with two new trainers. */
function resume(play: JobDriver, checkpoint: Checkpoint | null): JobDriver {
  const { plan, runToken, restorePoints } = play.state;
  const read = { checkpoint, restorePoints, badSamples: [], damaged: [] };
  play.dispatch({ kind: 'restored', plan, runToken, isSameProcess: true, ...read });
  return play.join(2, 5);
}

function takeOver(play: JobDriver): JobDriver {
  play.state = { ...decodeState(encodeState(play.state)), term: 2 };
  play.dispatch({ kind: 'tookOver' });
  return play;
}

/** Trainer 0 has the only copy of the best epoch. Trainer 5 has joined since, and has received the current state. */
function withOneCopy(): JobDriver {
  const play = setSteps(lose(uploading(), 1), { 0: 5 }).reportAll();
  play.join(1, 5).prepared().reportAll().stateReceived(5);
  assert.deepEqual([play.kind(), membersOf(play), play.state.bestHolders], ['train', [0, 5], [incarnationOf(0)]]);
  return play;
}

const bestOf = ({ stages }: Pick<Checkpoint['schedule'], 'stages'>) => stages.at(-1)?.best?.stored?.digest;
const instruction = ({ state }: JobDriver) => directiveMessage(state)?.best;

describe('the weights of a new best epoch', () => {
  it('are uploaded in the background while training continues', () => {
    const play = uploading();
    assert.deepEqual([play.work('train').train.epoch, bestOf(play.state)], [1, undefined]);
    assert.deepEqual(instruction(play), { epoch: 0, member: 0, isTested: true });
    assert.deepEqual(instruction(play.reportAll().reportAll()), { epoch: 0, member: 0, isTested: true });
    upload(play, 0);
    assert.deepEqual([instruction(play), bestOf(play.state)], [{ epoch: 0, isTested: true }, stateOfEpoch(0)]);
  });

  it('are freed from trainer memory once uploaded, unless the test evaluation needs them', () => {
    for (const changes of [{ weights: 'last' as const }, { stages: [aStage(), aStage()] }]) {
      const play = uploading(changes);
      assert.deepEqual(instruction(play), { epoch: 0, member: 0, isTested: false });
      assert.equal(instruction(play.storeBest()), undefined);
    }
  });

  it('are logged as stored only once, even if a trainer confirms their upload twice', () => {
    const play = uploading();
    for (const _ of [1, 2]) upload(play, 0);
    assert.deepEqual([logged(play, 'stateStored').length, commit(play, takeCheckpoint(play, 6)[0])], [1, []]);
  });

  it('are uploaded before the next stage starts, even if an upload confirmation was lost', () => {
    const play = uploading({ stages: [aStage(), aStage()] });
    const { revision = 0 } = play.reportAll().reportAll().state.directive ?? {};
    assert.deepEqual([play.reportAll().kind(), play.state.directive?.revision], ['store', revision + 1]);
    assert.equal(play.storeBest().reportAll().work('train').train.stage, 1);
    const [head] = play.cachedStages();
    assert.deepEqual([head?.latestState.digest, head?.record.best?.stored?.digest], [stateOfEpoch(1), stateOfEpoch(0)]);
  });
});

describe("a checkpoint taken before the best epoch's weights are uploaded", () => {
  it('waits for the upload', () => {
    const play = uploading();
    assert.deepEqual(takeCheckpoint(play, 6), []);
    const [checkpoint] = upload(play, 0);
    assert.deepEqual([checkpoint?.step, checkpoint?.sums], [6, sumsAfter(6)]);
    commit(play, checkpoint);
    assert.ok(play.state.restorePoints[0]?.states.some((digest) => digest === stateOfEpoch(0)));
  });

  it('is written when those weights arrive, even if the best epoch has changed since', () => {
    const play = uploading();
    takeCheckpoint(play, 6);
    const report = aBestReport(play.state, 0);
    play.reportAll().reportAll(rising);
    const [checkpoint] = written(play.dispatch({ kind: 'bestStored', stored: report }));
    assert.equal(checkpoint && bestOf(checkpoint.schedule), stateOfEpoch(0));
    assert.deepEqual([instruction(play), bestOf(play.state)], [{ epoch: 1, member: 0, isTested: true }, undefined]);
  });

  it('is discarded if the weights of a newer best epoch are uploaded instead', () => {
    const play = uploading();
    takeCheckpoint(play, 6);
    assert.deepEqual(upload(play.reportAll().reportAll(rising), 1), []);
    const abandoned = aCheckpointReport(play.state, { step: 6, member: 0 }).digest;
    assert.deepEqual([commit(play, takeCheckpoint(play, 10)[0]), play.state.pending.checkpoints], [[abandoned], []]);
  });

  it('can be used to resume the job at the start of the next epoch', () => {
    const play = uploading();
    assert.deepEqual(takeCheckpoint(play, 8), []);
    const [checkpoint] = upload(play.reportAll().reportAll(rising), 1);
    assert.ok(checkpoint);
    const { schedule, sums } = checkpoint;
    assert.deepEqual([schedule.cursor.epoch, sums, bestOf(schedule)], [2, noSums, stateOfEpoch(1)]);
    commit(play, checkpoint);
    const { epoch, firstStep, restoreDigest } = resume(lose(play, 0, 1), checkpoint).work('train').train;
    assert.deepEqual([epoch, firstStep, restoreDigest], [2, 9, checkpoint.state.digest]);
    const { stages, test } = play.runToEnd([5, 6, 4]).state;
    assert.deepEqual([stages[0]?.epochs.map((one) => one.epoch), test?.epoch], [[0, 1, 2, 3], 1]);
  });
});

describe("the best epoch's weights, held in trainer memory", () => {
  it('are uploaded by another trainer if the uploading trainer is lost', () => {
    const play = setSteps(lose(uploading(), 0), { 1: 6 }).reportAll();
    assert.deepEqual([membersOf(play), instruction(play)?.member, play.work('train').train.firstStep], [[1], 0, 7]);
    assert.equal(bestOf(play.storeBest().state), stateOfEpoch(0));
  });

  it('force the job back to a checkpoint if the only trainer that has them is lost before uploading them', () => {
    const play = lose(withOneCopy(), 0);
    assert.deepEqual([play.state.phase, play.effects.at(-1)], ['Gathering', { kind: 'takeUp' }]);
    assert.equal(lose(withOneCopy().storeBest(), 0).kind(), 'halt');
  });

  it('are uploaded before the only trainer that has them may leave', () => {
    const play = withOneCopy();
    play.dispatch({ kind: 'leaving', from: incarnationOf(0), reason: 'SIGTERM' });
    assert.deepEqual([play.kind(), membersOf(play), play.state.syncPoint], ['train', [0, 5], null]);
    setSteps(play.storeBest(), { 0: 6, 5: 6 }).reportAll();
    assert.deepEqual([play.work('train').train.firstStep, membersOf(play)], [7, [5]]);
  });

  it('do not count as uploaded because of an outdated confirmation from before the job resumed', () => {
    const play = uploading();
    const stale = aBestReport(play.state, 0);
    resume(lose(play, 0, 1), null)
      .reportAll()
      .reportAll();
    play.dispatch({ kind: 'bestStored', stored: stale });
    assert.deepEqual([instruction(play)?.member, bestOf(play.state)], [0, undefined]);
    assert.equal(bestOf(play.storeBest().state), stateOfEpoch(0));
  });

  it('are uploaded before a graceful shutdown completes', () => {
    const play = setSteps(uploading(), { 0: 6, 1: 6 });
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    play.reportAll().reportAll();
    assert.deepEqual([play.kind(), written(play.effects)], ['storeHalted', []]);
    const [checkpoint] = written(play.storeBest().reportAll().effects);
    assert.equal(checkpoint && bestOf(checkpoint.schedule), stateOfEpoch(0));
    commit(play, checkpoint);
    assert.deepEqual([play.state.phase, play.state.restorePoints[0]?.step], ['Cancelled', 6]);
  });

  it('are uploaded before the next checkpoint is written, even after a coordinator failover', () => {
    const play = takeOver(uploading());
    assert.deepEqual([instruction(play)?.member, takeCheckpoint(play, 6)], [0, []]);
    assert.equal(upload(play, 0)[0]?.step, 6);
  });
});

describe('a job that has trained its last stage', () => {
  const untilTest = (play: JobDriver): JobDriver => {
    while (play.kind() !== 'evaluate' || play.work('evaluate').split !== 'test') play.reportAll();
    return play;
  };

  it('runs the test evaluation without waiting for the best weights to be saved', () => {
    const play = untilTest(uploading());
    const { isOfBest, restoreDigest } = play.work('evaluate');
    assert.deepEqual([isOfBest, restoreDigest, play.state.latestState], [true, '', null]);
    assert.deepEqual([play.reportAll().kind(), play.state.test?.epoch, play.cachedStages()], ['store', 0, []]);
    assert.equal(play.storeBest().reportAll().state.phase, 'Exporting');
    const cached = play
      .cachedStages()
      .map(({ latestState, record }) => [latestState.digest, record.best?.stored?.digest]);
    assert.deepEqual(cached, [[stateOfEpoch(3), stateOfEpoch(0)]]);
  });

  it("calibrates the model with the best epoch's weights", () => {
    const play = uploading({ calibrate: 'temperature' });
    while (play.kind() !== 'evaluate' || play.work('evaluate').temperatures.length === 0) play.reportAll();
    const works = [play.work('evaluate'), play.reportAll().work('evaluate'), play.reportAll().work('evaluate')];
    assert.deepEqual(
      works.map(({ split, isOfBest, isForThresholds }) => [split, isOfBest, isForThresholds]),
      [
        ['validation', true, undefined],
        ['validation', true, true],
        ['test', true, undefined],
      ],
    );
    assert.deepEqual(works[1]?.temperatures, [play.state.calibration?.temperature]);
  });

  it('tests the last epoch\'s weights if the weights option is "last"', () => {
    const play = untilTest(uploading({ weights: 'last' }));
    const { isOfBest, restoreDigest } = play.work('evaluate');
    assert.deepEqual([isOfBest, restoreDigest, play.reportAll().state.test?.epoch], [undefined, '', 3]);
  });

  it('reloads the best weights for the test evaluation if a trainer does not have them in memory', () => {
    const play = untilTest(withOneCopy().storeBest());
    const { isOfBest, restoreDigest } = play.work('evaluate');
    assert.deepEqual([isOfBest, restoreDigest, play.cachedStages().length], [true, stateOfEpoch(0), 1]);
    assert.equal(play.reportAll().state.phase, 'Exporting');
  });

  it('caches the stage and reaches the export despite a coordinator failover during the test evaluation', () => {
    const play = takeOver(untilTest(uploading().storeBest()));
    assert.equal(isLostWithProcess(play.state), false);
    assert.equal(isLostWithProcess(play.reportAll().state), true);
    assert.deepEqual([play.reportAll().state.phase, play.cachedStages().length], ['Exporting', 1]);
  });
});
