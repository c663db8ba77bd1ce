// Restore points through the real core: who is asked, what makes a checkpoint count, what a late or different answer does,
// and what may be removed.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { CheckpointTaken__Output } from '@thaw/proto/gen/thaw/v1/CheckpointTaken.ts';
import type { EpochSums } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import {
  aCheckpointReport,
  aPlan,
  aStage,
  incarnationOf,
  JobDriver,
  stateAfter,
  sumsAfter,
} from '../../testing/builders.ts';
import { assertIgnored, logged, training } from '../../testing/driver-actions.ts';
import { statesAfter } from '../state/cached-stage.ts';
import type { Effect } from '../state/events.ts';
import { restorePointsMax, schedulesKeptMax, syncPointMessage } from './checkpoints.ts';

const longEpochs = aPlan({ stages: [aStage({ stepsPerEpoch: 100, steps: 300 }), aStage({ name: 'block' })] });

function fileOf(step: number): Digest {
  return `sha256:${step.toString(16).padStart(64, 'f')}`;
}

/** All members answer; the file is stored. Returns the effects of both. */
function takeSnapshot(play: JobDriver, step: number, changes: Partial<CheckpointTaken__Output> = {}) {
  const { effects, checkpoint } = answerAll(play, step, changes);
  return checkpoint
    ? [...effects, ...play.dispatch({ kind: 'checkpointStored', digest: fileOf(step), checkpoint })]
    : effects;
}

function digestsDropped(effects: readonly Effect[]): string[] {
  return effects.flatMap((effect) => (effect.kind === 'discard' ? [effect.digest] : []));
}

function say(play: JobDriver, taken: CheckpointTaken__Output, member: number): readonly Effect[] {
  return play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(member), taken });
}

function answerAll(play: JobDriver, step: number, changes: Partial<CheckpointTaken__Output> = {}) {
  const effects = (play.state.generation?.members ?? []).flatMap(({ incarnation }, member) =>
    play.dispatch({
      kind: 'checkpointTaken',
      from: incarnation,
      taken: aCheckpointReport(play.state, { step, member, ...changes }),
    }),
  );
  const checkpoint = effects.flatMap((effect) => (effect.kind === 'storeCheckpoint' ? [effect.checkpoint] : []))[0];
  return { effects, checkpoint };
}

describe('a checkpoint', () => {
  it('is not requested again while the previous request is unanswered', () => {
    const play = new JobDriver(longEpochs).gather(2);
    assert.deepEqual(play.dispatch({ kind: 'checkpointDue' }), [
      { kind: 'syncPoint', to: [incarnationOf(0), incarnationOf(1)] },
    ]);
    assert.deepEqual(syncPointMessage(play.state), { term: 1, number: 1, checkpoint: { member: 0 } });
    assert.deepEqual(play.dispatch({ kind: 'checkpointDue' }), []);
    takeSnapshot(play, 10, { syncPoint: 1 });
    assert.equal(syncPointMessage(play.state), null);
    play.dispatch({ kind: 'checkpointDue' });
    assert.equal(syncPointMessage(play.state)?.number, 2);
    play.reportAll();
    takeSnapshot(play, 100, { syncPoint: 2 });
    assert.equal(play.kind(), 'evaluate');
    assert.deepEqual(play.dispatch({ kind: 'checkpointDue' }), []);
  });

  it('becomes the resume point only after all trainers report the same state hash and its file is written', () => {
    const play = new JobDriver(longEpochs).gather(2);
    play.dispatch({ kind: 'checkpointDue' });
    const [first, second] = [0, 1].map((member) => aCheckpointReport(play.state, { step: 10, member, syncPoint: 1 }));
    assert.ok(first && second);
    assert.deepEqual(play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken: first }), []);
    assert.deepEqual(play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken: first }), []);
    const [keep] = play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(1), taken: second });
    assert.ok(keep?.kind === 'storeCheckpoint');
    assert.deepEqual(play.state.restorePoints, []);
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(10), checkpoint: keep.checkpoint });
    const point = { digest: fileOf(10), stage: 0, epoch: 0, step: 10, states: [first.digest] };
    assert.deepEqual(play.state.restorePoints, [point]);
    assert.equal(play.kinds().at(-1), 'snapshotStored');
  });

  it('depends only on weights that are available, even if the job skipped stages by using the cache', () => {
    const stages = ['a', 'b', 'c'].map((digit) => aStage({ name: digit, facts: `sha256:${digit.repeat(64)}` }));
    const kept = new JobDriver(aPlan({ stages })).gather(2).runToEnd([6, 5, 7, 8, 9, 7]).cachedStages().slice(0, 2);
    const play = new JobDriver(aPlan({ stages }), kept).gather(2);
    takeSnapshot(play, 18);
    const [point] = play.state.restorePoints;
    const there = new Set<string>([
      ...statesAfter(kept),
      aCheckpointReport(play.state, { step: 18, member: 0 }).digest,
    ]);
    assert.ok(point && point.states.length > 1);
    assert.deepEqual(
      point.states.filter((digest) => !there.has(digest)),
      [],
    );
  });

  it('that is older than the newest stored checkpoint is discarded', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const older = answerAll(play, 10).checkpoint;
    takeSnapshot(play, 20);
    assert.ok(older);
    const { restorePoints } = play.state;
    const effects = play.dispatch({ kind: 'checkpointStored', digest: fileOf(10), checkpoint: older });
    assert.equal(play.state.restorePoints, restorePoints);
    assert.deepEqual(digestsDropped(effects), [fileOf(10), older.state.digest]);
  });

  it('is written only once if trainers report it again during the write', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const { checkpoint } = answerAll(play, 10);
    assert.ok(checkpoint);
    assert.deepEqual(answerAll(play, 10).effects, []);
    assert.deepEqual(
      play.dispatch({ kind: 'checkpointStored', digest: fileOf(10), checkpoint }),
      [],
      'its state stays',
    );
    assert.deepEqual(play.state.pending.writing, []);
    assert.deepEqual(play.state.pending.checkpoints, []);
  });

  it('records the epoch in which it was taken, even if the trainers report it during the next epoch', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const taken = [0, 1].map((member) => aCheckpointReport(play.state, { step: 100, member }));
    play.reportAll().reportAll();
    assert.equal(play.state.cursor.epoch, 1);
    const effects = taken.flatMap((one, i) =>
      play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(i), taken: one as CheckpointTaken__Output }),
    );
    const [keep] = effects;
    assert.ok(keep?.kind === 'storeCheckpoint');
    const { cursor, stages, latestState } = keep.checkpoint.schedule;
    assert.deepEqual([cursor.epoch, cursor.step, stages[0]?.epochsDone, latestState], [0, 0, 0, null]);
  });

  it('is discarded if it is reported long after its stage has ended', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const late = aCheckpointReport(play.state, { step: 50, member: 0 });
    while (play.state.cursor.stage === 0) play.reportAll();
    takeSnapshot(play, 301);
    assert.deepEqual(play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken: late }), []);
    assert.ok(digestsDropped(takeSnapshot(play, 302)).includes(late.digest), 'with the next restore point');
  });

  it('is not requested during evaluation', () => {
    assertIgnored(training(2).reportAll(), { kind: 'checkpointDue' });
  });

  it("is not stored if one trainer's state has diverged, and the job fails with that trainer's name", () => {
    const play = new JobDriver(aPlan({ replicas: 3, stages: [aStage({ stepsPerEpoch: 100, steps: 100 })] })).gather(3);
    const effects = [0, 1, 2].flatMap((member) => {
      const changes = member === 1 ? { stateDigest: 'other' } : {};
      const taken = aCheckpointReport(play.state, { step: 10, member, ...changes });
      return play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(member), taken });
    });
    assert.equal(play.state.failure?.code, 'StateDiverged');
    assert.match(play.state.failure?.message ?? '', /step 10, trainer-1 differs/);
    assert.ok(!effects.some(({ kind }) => kind === 'storeCheckpoint'));
    assert.ok(effects.some(({ kind }) => kind === 'discard'));
  });

  it('causes older checkpoints to be deleted, but not the best weights that are still needed', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const dropped: string[] = [];
    for (const step of [10, 20, 30, 40]) {
      const effects = takeSnapshot(play, step);
      dropped.push(...digestsDropped(effects));
    }
    assert.equal(play.state.restorePoints.length, restorePointsMax);
    const stateOf = (step: number): string => aCheckpointReport(play.state, { step, member: 0 }).digest;
    assert.deepEqual(new Set(dropped), new Set([fileOf(10), stateOf(10), fileOf(20), stateOf(20)]));

    // The best state of epoch 0 is named by the schedule of a checkpoint in epoch 1: a better one must not remove it.
    play.reportAll([5, 9]).reportAll([5, 9]);
    const best = play.state.latestState?.digest ?? '';
    takeSnapshot(play, 150);
    const effects = play.effects.length;
    play.reportAll([5, 9]).reportAll([5, 9]);
    assert.notEqual(play.state.latestState?.digest, best);
    assert.ok(!digestsDropped(play.effects.slice(effects)).includes(best));
  });
});

describe('a checkpoint reported by the trainers', () => {
  it('is assembled only from reports of the same training step', () => {
    const play = new JobDriver(longEpochs).gather(2);
    say(play, aCheckpointReport(play.state, { step: 10, member: 0 }), 0);
    const stored = aCheckpointReport(play.state, { step: 20, member: 0, pauseSeconds: 1 });
    say(play, stored, 0);
    const [keep] = say(play, aCheckpointReport(play.state, { step: 20, member: 1, pauseSeconds: 3 }), 1);
    assert.ok(keep?.kind === 'storeCheckpoint');
    const { schedule: _, ...checkpoint } = keep.checkpoint;
    assert.deepEqual(checkpoint, {
      jobDigest: longEpochs.jobDigest,
      engine: play.state.engine,
      state: { digest: stored.digest, bytes: 10 },
      step: 20,
      sums: sumsAfter(20),
      pauseSeconds: 3,
      at: play.now,
    });
  });

  it('is logged once with its stage, epoch, step, size and training pause', () => {
    const play = new JobDriver(longEpochs).gather(2).reportAll().reportAll();
    takeSnapshot(play, 120, { pauseSeconds: 3 });
    assert.deepEqual(logged(play, 'snapshotStored'), [
      { kind: 'snapshotStored', stage: 0, epoch: 1, step: 120, digest: fileOf(120), bytes: 10, pauseSeconds: 3 },
    ]);
    for (const step of [110, 120]) assert.deepEqual(answerAll(play, step).effects, []);
  });

  it("makes the job fail with StateDiverged if the trainers' training metrics differ", () => {
    const play = new JobDriver(longEpochs).gather(2);
    for (const member of [0, 1])
      say(play, aCheckpointReport(play.state, { step: 10, member, sums: sumsAfter(member) }), member);
    assert.equal(play.state.failure?.code, 'StateDiverged');
  });

  it('in reply to an earlier request does not count as a reply to the latest checkpoint request', () => {
    const play = new JobDriver(longEpochs).gather(2);
    play.dispatch({ kind: 'checkpointDue' });
    takeSnapshot(play, 10, { syncPoint: 0 });
    assert.equal(syncPointMessage(play.state)?.number, 1);
  });

  it('is ignored if the weights or the training metrics are missing', () => {
    for (const changes of [{ bytes: 0 }, { sums: null }]) {
      const play = new JobDriver(longEpochs).gather(2);
      play.dispatch({ kind: 'checkpointDue' });
      assert.deepEqual(
        [takeSnapshot(play, 10, { syncPoint: 1, ...changes }), syncPointMessage(play.state)],
        [[], null],
      );
    }
  });

  it('is ignored once the job has ended', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const { checkpoint } = answerAll(play, 10);
    assert.ok(checkpoint);
    const late = [0, 1].map((member) => aCheckpointReport(play.state, { step: 20, member }));
    play.dispatch({ kind: 'cancel', reason: 'enough' });
    assert.deepEqual(
      late.flatMap((taken, member) => say(play, taken, member)),
      [],
    );
    assertIgnored(play, { kind: 'checkpointStored', digest: fileOf(10), checkpoint });
  });
});

describe('the best weights that a checkpoint references', () => {
  it('are kept even if a better epoch finishes while the checkpoint is being written', () => {
    const stages = [aStage({ stepsPerEpoch: 100, steps: 100 * (schedulesKeptMax + 3) })];
    const rising = [1, 2, 3, 4, 5, 6, 7, 8, 9];
    const play = new JobDriver(aPlan({ stages })).gather(2);
    play.reportAll(rising).reportAll(rising);
    const { checkpoint } = answerAll(play, 200);
    const best = play.state.latestState?.digest;
    assert.ok(checkpoint && best);
    const seen = play.effects.length;
    for (let epochs = 0; epochs <= schedulesKeptMax; epochs++) play.reportAll(rising).reportAll(rising);
    assert.notEqual(play.state.latestState?.digest, best);
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(200), checkpoint });
    assert.ok(play.state.restorePoints[0]?.states.includes(best));
    assert.ok(!digestsDropped(play.effects.slice(seen)).includes(best));
  });

  it('are not deleted until the checkpoint itself is deleted', () => {
    const play = new JobDriver(longEpochs).gather(2);
    play.reportAll([5, 9]).reportAll([5, 9]);
    const best = play.state.latestState?.digest;
    assert.ok(best);
    const late = [0, 1].map((member) => aCheckpointReport(play.state, { step: 200, member }));
    const seen = play.effects.length;
    play.reportAll([5, 9]).reportAll([5, 9]);
    assert.ok(!digestsDropped(play.effects.slice(seen)).includes(best));
    const [keep] = late.flatMap((taken, i) =>
      play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(i), taken }),
    );
    assert.ok(keep?.kind === 'storeCheckpoint');
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(200), checkpoint: keep.checkpoint });
    assert.ok(play.state.restorePoints[0]?.states.includes(best));
    for (const step of [210, 220]) takeSnapshot(play, step);
    assert.ok(digestsDropped(play.effects).includes(best));
  });
});

describe('a checkpoint that one trainer has not reported yet', () => {
  for (const [epochs, isAwaited] of [
    [schedulesKeptMax - 1, true],
    [schedulesKeptMax, false],
  ] as const) {
    it(`is ${isAwaited ? 'kept' : 'dropped'} if that trainer takes ${epochs} more epochs to report it`, () => {
      const play = training(2, { stages: [aStage({ steps: 4 * (epochs + 1) })] });
      const first = aCheckpointReport(play.state, { step: 4, member: 0 });
      say(play, first, 0);
      while (play.state.cursor.epoch < epochs) play.reportAll();
      const kept = say(play, { ...first, bytes: 0 }, 1).some(({ kind }) => kind === 'storeCheckpoint');
      const dropped = digestsDropped(takeSnapshot(play, 4 * epochs + 1)).includes(first.digest);
      assert.deepEqual([kept, dropped, play.state.pending.checkpoints], [isAwaited, !isAwaited, []]);
    });
  }

  it('is deleted once a later checkpoint has been stored', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const abandoned = aCheckpointReport(play.state, { step: 30, member: 0 });
    say(play, abandoned, 7);
    const deleted = [20, 40, 50].map((step) => digestsDropped(takeSnapshot(play, step)).includes(abandoned.digest));
    assert.deepEqual(deleted, [false, true, false]);
  });
});

describe('a graceful shutdown', () => {
  /** Both members have applied this step when they are halted. */
  function haltAfter(play: JobDriver, step: number): void {
    const sums = aCheckpointReport(play.state, { step, member: 0 }).sums as EpochSums;
    for (const member of [0, 1]) play.positions.set(incarnationOf(member), { appliedStep: step, sums });
    play.reportAll();
  }

  it('halts training, saves a checkpoint, then ends as cancelled', () => {
    const play = new JobDriver(longEpochs).gather(2);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assert.equal(play.kind(), 'halt');
    haltAfter(play, 13);
    assert.equal(play.kind(), 'storeHalted');
    play.reportAll();
    const keep = play.effects.at(-1);
    assert.ok(keep?.kind === 'storeCheckpoint');
    const { step, sums, state } = keep.checkpoint;
    assert.deepEqual([step, sums.totals.correct, state.digest], [13, 13, stateAfter(13)]);
    assert.equal(keep.checkpoint.at, play.now);
    assert.deepEqual([play.state.phase, play.kind()], ['Training', 'storeHalted'], 'nobody trains meanwhile');
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(13), checkpoint: keep.checkpoint });
    assert.equal(play.state.phase, 'Cancelled');
    assert.equal(play.state.restorePoints[0]?.step, 13);
    assert.deepEqual(play.kinds().slice(-2), ['snapshotStored', 'jobCancelled']);
  });

  it('still saves a checkpoint if a trainer is lost meanwhile', () => {
    const play = new JobDriver(longEpochs).gather(2);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'gone' });
    haltAfter(play, 13);
    assert.equal(play.work('storeHalted').member, 0);
    play.reportAll();
    assert.equal(play.effects.at(-1)?.kind, 'storeCheckpoint');
  });

  it('waits for the checkpoint of the epoch that has just ended', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const taken = [0, 1].map((member) => aCheckpointReport(play.state, { step: 100, member }));
    play.reportAll();
    assert.deepEqual(play.dispatch({ kind: 'stop', reason: 'SIGINT' }), []);
    assert.equal(play.state.phase, 'Evaluating');
    const effects = taken.flatMap((one, i) =>
      play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(i), taken: one as CheckpointTaken__Output }),
    );
    const [keep] = effects;
    assert.ok(keep?.kind === 'storeCheckpoint');
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(100), checkpoint: keep.checkpoint });
    assert.equal(play.state.phase, 'Cancelled');
  });

  it('does not stop an evaluation when only an outdated checkpoint has been saved', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const { checkpoint } = answerAll(play, 10);
    assert.ok(checkpoint);
    play.reportAll().dispatch({ kind: 'stop', reason: 'SIGINT' });
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(10), checkpoint });
    assert.equal(play.state.phase, 'Evaluating');
  });

  for (const [kind, phase] of [
    ['stop', 'Cancelled'],
    ['suspend', 'Suspended'],
  ] as const) {
    it(`after a ${kind} request interrupts an evaluation if the last step is already checkpointed`, () => {
      const play = new JobDriver(longEpochs).gather(2);
      takeSnapshot(play, 100);
      play.reportAll().dispatch({ kind, reason: 'asked' });
      assert.equal(play.state.phase, phase);
    });
  }

  it('completes immediately if no step was trained since the last checkpoint', () => {
    const play = new JobDriver(longEpochs).gather(2);
    takeSnapshot(play, 10);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    haltAfter(play, 10);
    assert.deepEqual([play.state.phase, play.state.failure?.message], ['Cancelled', 'SIGINT']);
  });

  it('waits until the checkpoint of the last trained step has been written', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const taken = [0, 1].map((member) => aCheckpointReport(play.state, { step: 10, member, syncPoint: 1 }));
    const [keep] = taken.flatMap((one, member) => say(play, one, member));
    assert.ok(keep?.kind === 'storeCheckpoint');
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    haltAfter(play, 10);
    assert.equal(play.kind(), 'halt');
    play.dispatch({ kind: 'checkpointStored', digest: fileOf(10), checkpoint: keep.checkpoint });
    assert.equal(play.state.phase, 'Cancelled');
  });

  it('saves the state of the trainer that has completed the most steps', () => {
    const play = new JobDriver(longEpochs).gather(2);
    const taken = aCheckpointReport(play.state, { step: 10, member: 0, syncPoint: 1 });
    play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    for (const [member, appliedStep] of [10, 9].entries()) {
      const { sums } = aCheckpointReport(play.state, { step: appliedStep, member });
      play.positions.set(incarnationOf(member), { appliedStep, sums });
    }
    play.reportAll();
    assert.equal(play.work('storeHalted').member, 0);
  });

  for (const { what, before } of [
    { what: 'before training', before: (play: JobDriver) => play.dispatch({ kind: 'started' }) },
    {
      what: 'on a second stop request',
      before: (play: JobDriver) => play.gather(2).dispatch({ kind: 'stop', reason: 'SIGINT' }),
    },
  ]) {
    it(`is immediate ${what}`, () => {
      const play = new JobDriver(longEpochs);
      before(play);
      play.dispatch({ kind: 'stop', reason: 'SIGTERM' });
      assert.equal(play.state.phase, 'Cancelled');
    });
  }
});
