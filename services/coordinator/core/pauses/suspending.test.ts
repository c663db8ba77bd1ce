import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Digest } from '@thaw/common/data/digest.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aCheckpointReport, aPlan, incarnationOf, JobDriver, stateAfter, sumsAfter } from '../../testing/builders.ts';
import { assertIgnored, training } from '../../testing/driver-actions.ts';
import type { JobState } from '../state/state.ts';
import { resumeProblem, suspendProblem } from './suspending.ts';

const file = `sha256:${'9'.repeat(64)}` as Digest;

/** Every member reports halting after `step`, and one stores the state. */
function storeAt(play: JobDriver, step: number): void {
  for (const { incarnation } of play.state.generation?.members ?? []) {
    play.positions.set(incarnation, { appliedStep: step, sums: sumsAfter(step) });
  }
  assert.equal(play.kind(), 'halt');
  play.reportAll();
  assert.equal(play.kind(), 'storeHalted');
  play.reportAll();
  const keep = play.effects.findLast(({ kind }) => kind === 'storeCheckpoint');
  assert.ok(keep?.kind === 'storeCheckpoint');
  play.dispatch({ kind: 'checkpointStored', digest: file, checkpoint: keep.checkpoint });
}

/** Notifies the core that the newest checkpoint has been read. */
function takeUp(play: JobDriver): void {
  assert.equal(play.effects.filter(({ kind }) => kind === 'takeUp').length, 1);
  const keep = play.effects.findLast(({ kind }) => kind === 'storeCheckpoint');
  const checkpoint = keep?.kind === 'storeCheckpoint' ? keep.checkpoint : null;
  const { plan, runToken, restorePoints } = play.state;
  const read = { checkpoint, restorePoints, badSamples: [], damaged: [] };
  play.dispatch({ kind: 'restored', plan, runToken, isSameProcess: true, ...read });
}

function released(play: JobDriver): string[] {
  return play.effects.flatMap((effect) => (effect.kind === 'release' ? [effect.to] : []));
}

describe('suspending a job', () => {
  it('does not count the pause of a job that has no checkpoint yet', () => {
    const play = new JobDriver(aPlan());
    const pause = 3_600_000;
    play.dispatch({ kind: 'suspend', reason: 'for the night' });
    play.now += pause;
    play.dispatch({ kind: 'resume' });
    assert.ok(play.now - play.state.startedAt < pause);
  });

  it('saves a checkpoint and releases the trainers, and the job can later resume on new trainers', () => {
    const play = training(2);
    play.dispatch({ kind: 'suspend', reason: 'for the night' });
    storeAt(play, 2);
    assert.deepEqual([play.state.phase, play.state.reason, play.kind()], ['Suspended', 'for the night', undefined]);
    assert.deepEqual(released(play), [incarnationOf(0), incarnationOf(1)]);
    takeUp(play);
    assert.deepEqual([play.state.phase, play.state.reason], ['Suspended', 'for the night']);
    play.join(1, 7);
    assert.deepEqual(play.state.members, [], 'nobody is kept meanwhile');
    play.dispatch({ kind: 'resume' });
    play.join(2, 3);
    const { train } = play.work('train');
    assert.deepEqual([train.firstStep, train.restoreDigest, train.priorSums], [3, stateAfter(2), sumsAfter(2)]);
    play.runToEnd();
    assert.equal(play.state.phase, 'Exporting');
  });

  for (const [what, token, phase] of [
    ['stays suspended after a coordinator failover', null, 'Suspended'],
    ['continues when the run is resumed', 'c'.repeat(16), 'Gathering'],
  ] as const) {
    it(what, () => {
      const play = training(1);
      play.dispatch({ kind: 'suspend', reason: 'for the night' });
      storeAt(play, 2);
      const { plan, runToken } = play.state;
      const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
      play.dispatch({ kind: 'restored', plan, runToken: token ?? runToken, isSameProcess: false, ...nothing });
      assert.equal(play.state.phase, phase);
    });
  }

  it('makes it load its checkpoint before training again, even if it is resumed immediately', () => {
    const play = training(1);
    play.dispatch({ kind: 'suspend', reason: '' });
    storeAt(play, 3);
    play.dispatch({ kind: 'resume' });
    play.join(1, 5);
    assert.deepEqual([play.state.phase, play.kind()], ['Gathering', undefined]);
    takeUp(play);
    assert.equal(play.work('train').train.firstStep, 4);
  });

  it('before training has started keeps trainers out until the job is resumed', () => {
    const play = new JobDriver(aPlan({ replicas: 1 }));
    play.dispatch({ kind: 'started' });
    play.dispatch({ kind: 'suspend', reason: 'later' });
    play.join(1);
    assert.deepEqual([play.state.phase, play.state.members], ['Suspended', []]);
    play.dispatch({ kind: 'resume' });
    play.join(1, 1);
    assert.equal(play.kind(), 'train');
  });

  it('waits for a checkpoint of the latest step, even if an older checkpoint finishes first', () => {
    const play = training(2);
    const answers = [0, 1].map((member) => aCheckpointReport(play.state, { step: 2, member }));
    for (const [i, taken] of answers.entries())
      play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(i), taken });
    const [older] = play.state.pending.writing;
    assert.ok(older);
    play.dispatch({ kind: 'suspend', reason: '' });
    play.dispatch({ kind: 'checkpointStored', digest: file, checkpoint: older });
    assert.equal(play.state.phase, 'Training');
    storeAt(play, 3);
    assert.deepEqual([play.state.phase, play.state.restorePoints[0]?.step], ['Suspended', 3]);
  });

  it('before any trainer has joined involves no checkpoint, and doing so again has no effect', () => {
    const play = new JobDriver(aPlan()).gather(0);
    assert.deepEqual(play.dispatch({ kind: 'suspend', reason: 'for the night' }), []);
    assertIgnored(play, { kind: 'suspend', reason: 'again' });
  });

  it('has no effect during a shutdown, just as resuming has no effect during training', () => {
    const play = training(1);
    assertIgnored(play, { kind: 'resume' });
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assertIgnored(play, { kind: 'suspend', reason: 'too late' });
  });

  it('still allows it to be cancelled without further training', () => {
    const play = training(1);
    play.dispatch({ kind: 'suspend', reason: '' });
    storeAt(play, 2);
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assert.deepEqual([play.state.phase, play.state.restorePoints[0]?.step], ['Cancelled', 2]);
  });

  it('turns into a cancellation if a stop request arrives while the checkpoint is being saved', () => {
    const play = training(1);
    play.dispatch({ kind: 'suspend', reason: '' });
    play.dispatch({ kind: 'stop', reason: 'SIGINT' });
    assert.equal(play.state.phase, 'Training');
    storeAt(play, 2);
    assert.equal(play.state.phase, 'Cancelled');
  });

  const stopping = { reason: '', next: 'end' } as const;
  type Case = readonly [Partial<JobState>, suspend: RegExp | null, resume: RegExp | null];
  const cases: Readonly<Record<string, Case>> = {
    training: [{ phase: 'Training' }, null, /not suspended.*Training/],
    suspended: [{ phase: 'Suspended', suspended: 'now' }, null, null],
    'about to end': [{ stopping }, /shutting down/, /not suspended.*Gathering/],
    'just being suspended': [{ stopping: { ...stopping, next: 'suspend' } }, null, /being suspended/],
    over: [{ phase: 'Exporting' }, /ended: Exporting/, /ended: Exporting/],
  };
  for (const [what, [changes, suspend, resume]] of Object.entries(cases)) {
    it(`and resuming it are each allowed or refused with a reason when the job is ${what}`, () => {
      const state = { ...new JobDriver(aPlan()).state, ...changes };
      assertMatches([suspendProblem(state), resumeProblem(state)], [suspend, resume]);
    });
  }
});

describe('a trainer that asks to leave', () => {
  const leave = (play: JobDriver, index: number): void => {
    play.dispatch({ kind: 'leaving', from: incarnationOf(index), reason: 'SIGTERM' });
  };

  it('is released, and the other trainers form a new group without it', () => {
    const play = training(2);
    leave(play, 0);
    assert.deepEqual([released(play), play.kind()], [[incarnationOf(0)], 'halt']);
    assert.deepEqual(
      play.state.generation?.members.map(({ name }) => name),
      ['trainer-1'],
    );
    assert.deepEqual(play.kinds().slice(-2), ['trainerLeaving', 'trainerLeft']);
  });

  it('finishes the current evaluation first', () => {
    const play = training(2).reportAll();
    assert.equal(play.kind(), 'evaluate');
    leave(play, 0);
    assert.deepEqual(released(play), []);
    while (play.kind() !== 'halt') play.reportAll();
    assert.deepEqual(released(play), [incarnationOf(0)]);
  });

  it('saves a checkpoint if it is the last trainer, and the job then waits for new trainers', () => {
    const play = training(1);
    leave(play, 0);
    assert.deepEqual(released(play), []);
    storeAt(play, 2);
    assert.deepEqual([play.state.phase, released(play)], ['Gathering', [incarnationOf(0)]]);
    takeUp(play);
    play.join(1, 1);
    assert.equal(play.work('train').train.firstStep, 3);
  });

  it("is named in the job's status message", () => {
    for (const [trainers, who] of [
      [1, 'trainer-0 is leaving'],
      [2, 'trainer-0, trainer-1 are leaving'],
    ] as const) {
      const play = training(trainers).reportAll();
      for (let index = 0; index < trainers; index++) leave(play, index);
      assert.match(play.reportAll().state.reason, new RegExp(`because ${who},`));
    }
  });

  it('first hands the training state to another trainer if it has the only copy', () => {
    const play = new JobDriver(aPlan({ replicas: 2 })).gather(2);
    play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'gone' });
    play.positions.set(incarnationOf(0), { appliedStep: 2, sums: sumsAfter(2) });
    play.join(1, 5);
    assert.equal(play.kind(), 'halt');
    leave(play, 0);
    play.reportAll();
    assert.deepEqual([play.kind(), released(play)], ['train', []]);
    play.stateReceived(5);
    assert.deepEqual([play.kind(), released(play)], ['halt', [incarnationOf(0)]]);
    play.positions.set(incarnationOf(5), { appliedStep: 2, sums: sumsAfter(2) });
    play.reportAll();
    const { train } = play.work('train');
    assert.deepEqual([train.firstStep, train.priorSums, train.restoring], [3, sumsAfter(2), []]);
  });

  it('before training has started is released at once', () => {
    const play = new JobDriver(aPlan({ replicas: 2 }));
    play.dispatch({ kind: 'started' });
    play.join(1);
    leave(play, 0);
    assert.deepEqual([released(play), play.state.members], [[incarnationOf(0)], []]);
  });
});
