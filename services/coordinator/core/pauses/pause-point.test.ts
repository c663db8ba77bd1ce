import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { PausePoint } from '@thaw/job/job-plan.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aCheckpointReport, aPlan, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { lose } from '../../testing/driver-actions.ts';
import { isLostWithProcess } from '../checkpoints/take-over.ts';
import { metricsBySplit } from '../progress/status.ts';
import type { JobState, Paused } from '../state/state.ts';
import { decodeState, encodeState } from '../state/stored-form.ts';
import { displayedState, pausedAt, scoreAtPause, withPause } from './pause-point.ts';

const file = `sha256:${'9'.repeat(64)}` as Digest;
const facts = (digit: string) => `sha256:${digit.repeat(64)}`;
const stages = [aStage({ name: 'head' }), aStage({ name: 'last-block', facts: facts('b'), steps: 16 })];

function paused(pause: PausePoint, trainers = 2): JobDriver {
  return new JobDriver(aPlan({ replicas: trainers, stages, pause })).gather(trainers);
}

/** Trains an epoch, whose checkpoint all members take. Its file is written before the epoch is judged, or afterwards. */
function trainEpoch(play: JobDriver, isWrittenLate = false): void {
  const { lastStep: step } = play.work('train').train;
  const members = play.state.generation?.members ?? [];
  const taken = members.map(({ incarnation }, member) => ({
    from: incarnation,
    taken: aCheckpointReport(play.state, { step, member }),
  }));
  play.reportAll();
  for (const one of taken) play.dispatch({ kind: 'checkpointTaken', ...one });
  const keep = play.effects.findLast(({ kind }) => kind === 'storeCheckpoint');
  assert.ok(keep?.kind === 'storeCheckpoint' && keep.checkpoint.step === step);
  const write = () => play.dispatch({ kind: 'checkpointStored', digest: file, checkpoint: keep.checkpoint });
  if (!isWrittenLate) write();
  while (play.kind() === 'evaluate' || (play.kind() === 'store' && play.state.phase === 'Storing')) {
    const { revision } = play.state.directive ?? {};
    play.reportAll();
    if (play.state.directive?.revision === revision) break;
  }
  if (isWrittenLate) write();
}

/** Notifies the core that the newest checkpoint has been read, after the pause. */
function takeUp(play: JobDriver): void {
  const keep = play.effects.findLast(({ kind }) => kind === 'storeCheckpoint');
  const checkpoint = keep?.kind === 'storeCheckpoint' ? keep.checkpoint : null;
  const { plan, runToken, restorePoints } = play.state;
  play.dispatch({
    kind: 'restored',
    plan,
    runToken,
    isSameProcess: true,
    checkpoint,
    restorePoints,
    badSamples: [],
    damaged: [],
  });
}

describe('a run that is set to pause after some epochs', () => {
  for (const isWrittenLate of [false, true]) {
    it(`stops after those epochs with a checkpoint, even if the write finishes ${isWrittenLate ? 'late' : 'early'}`, () => {
      const play = paused({ stage: 0, epochs: 1 });
      trainEpoch(play, isWrittenLate);
      assert.deepEqual([play.state.phase, play.state.restorePoints[0]?.step], ['Cancelled', 4]);
    });
  }

  it('counts those epochs in the specified stage, and trains the earlier stage in full', () => {
    const play = paused({ stage: 1, epochs: 1 });
    for (const step of [4, 8]) {
      assert.equal(play.work('train').train.lastStep, step);
      trainEpoch(play);
    }
    assert.equal(play.work('train').train.stage, 1);
    trainEpoch(play);
    assert.deepEqual([play.state.phase, play.state.cursor.step], ['Cancelled', 12]);
    assert.deepEqual(
      play.cachedStages().map(({ stageName }) => stageName),
      ['head'],
      'other runs can use what was trained',
    );
  });

  it('skips the test evaluation until it is resumed', () => {
    const play = paused({ stage: 0, epochs: 100 });
    while (play.kind() === 'train') trainEpoch(play);
    assert.equal(play.state.phase, 'Cancelled');
    assert.equal(play.state.test, null);
    assert.equal(play.cachedStages().length, 2);
    const again = new JobDriver(
      aPlan({ replicas: 1, stages, pause: { stage: 0, epochs: 100 } }),
      play.cachedStages(),
    ).gather(1);
    assert.deepEqual([again.state.phase, again.state.stages.length, again.state.test], ['Cancelled', 2, null]);
  });

  it('still stops after those epochs if a trainer is lost', () => {
    const play = paused({ stage: 0, epochs: 1 });
    play.reportAll();
    play.dispatch({ kind: 'lost', from: incarnationOf(0), reason: 'killed' });
    play.reportAll();
    play.reportAll();
    assert.equal(play.state.phase, 'Cancelled');
  });
});

describe('a sweep trial whose coordinator keeps running during a pause', () => {
  const pause = { stage: 0, epochs: 1, comparedBy: 'accuracy' };

  for (const isWrittenLate of [false, true]) {
    it(`is suspended with a score after a checkpoint write that finishes ${isWrittenLate ? 'late' : 'early'}`, () => {
      const play = paused(pause);
      trainEpoch(play, isWrittenLate);
      assert.deepEqual([play.state.phase, scoreAtPause(play.state)?.epochs], ['Suspended', 1]);
    });
  }

  it('still shows the latest validation metrics while suspended', () => {
    const play = paused(pause);
    trainEpoch(play);
    const judged = metricsBySplit(play.state, []);
    assert.equal(judged.validation.loss, scoreAtPause(play.state)?.loss);
    takeUp(play);
    play.state = decodeState(encodeState(play.state));
    assert.notDeepEqual(metricsBySplit(play.state, []), judged);
    assert.deepEqual(metricsBySplit(displayedState(play.state), []), judged);
    play.dispatch({ kind: 'resume' });
    assert.equal(displayedState(play.state), play.state);
  });

  it('keeps its score across a coordinator failover', () => {
    const play = paused(pause);
    trainEpoch(play);
    takeUp(play);
    play.state = decodeState(encodeState(play.state));
    play.dispatch({ kind: 'tookOver' });
    const standing = scoreAtPause(play.state);
    assert.deepEqual([play.state.phase, standing?.epochs, standing?.isTrained], ['Suspended', 1, false]);
    assert.equal(standing?.value, play.state.paused?.standing?.value);
    // Another process takes over with the trial's next pause point.
    play.state = withPause(decodeState(encodeState(play.state)), { ...pause, epochs: 2 });
    play.dispatch({ kind: 'tookOver' });
    assert.equal(scoreAtPause(play.state), null);
    play.dispatch({ kind: 'resume' });
    play.join(2, 3);
    while (play.state.phase !== 'Suspended') trainEpoch(play);
    assert.equal(scoreAtPause(play.state)?.epochs, 2);
  });

  it('pauses after its last stage, and runs the test evaluation only when resumed', () => {
    const play = paused({ ...pause, epochs: 100 });
    while (play.state.phase !== 'Suspended') trainEpoch(play);
    const order = play.effects.map(({ kind }) => kind);
    assert.ok(order.lastIndexOf('keepStage') < order.indexOf('takeUp'), order.join());
    takeUp(play);
    assert.deepEqual([scoreAtPause(play.state)?.isTrained, play.state.test], [true, null]);
    play.dispatch({ kind: 'resume' });
    play.join(2, 3);
    play.runToEnd();
    assert.equal(play.state.phase, 'Exporting');
    assert.notEqual(play.state.test, null);
  });
});

describe('a sweep trial that is about to pause and waits for a checkpoint', () => {
  const pause = { stage: 0, epochs: 1, comparedBy: 'accuracy' };

  /** Trains the epoch before the pause. Returns the members' checkpoint reports without delivering them. */
  function trained(play: JobDriver) {
    const { lastStep: step } = play.work('train').train;
    const members = play.state.generation?.members ?? [];
    const taken = members.map(({ incarnation: from }, member) => {
      return { kind: 'checkpointTaken' as const, from, taken: aCheckpointReport(play.state, { step, member }) };
    });
    play.reportAll();
    return taken;
  }

  /** Lets another process take over, to which all members come back. */
  function replaced(play: JobDriver): void {
    const stored = decodeState(encodeState(play.state));
    play.state = { ...stored, term: stored.term + 1 };
    play.dispatch({ kind: 'tookOver' });
    play.join(2);
  }

  const judge = (play: JobDriver): void => {
    while (play.state.phase !== 'Suspended' && play.state.stopping === null) play.reportAll();
  };
  const judgements = (play: JobDriver): number => play.kinds().filter((kind) => kind === 'epochEvaluated').length;

  it('is still suspended with a score if a coordinator failover interrupts the checkpoint', () => {
    const play = paused(pause);
    const taken = trained(play);
    replaced(play);
    for (const one of taken) play.dispatch(one);
    judge(play);
    assert.deepEqual([play.state.phase, scoreAtPause(play.state)?.epochs], ['Suspended', 1]);
  });

  it('still writes the checkpoint if a coordinator failover happened earlier in the epoch', () => {
    const play = paused(pause);
    replaced(play);
    const taken = trained(play);
    judge(play);
    for (const one of taken) play.dispatch(one);
    assert.deepEqual([play.state.phase, play.state.pending.writing[0]?.step], ['Storing', 4]);
  });

  it('has to resume from an earlier point if the coordinator crashes during the wait', () => {
    const play = paused(pause);
    trained(play);
    judge(play);
    assert.deepEqual([play.state.phase, judgements(play)], ['Storing', 1]);
    assert.ok(isLostWithProcess(decodeState(encodeState(play.state))));
  });

  it('keeps waiting if a trainer is lost after it has sent its part of the checkpoint', () => {
    const play = paused(pause);
    for (const one of trained(play)) play.dispatch(one);
    judge(lose(play, 1));
    assertMatches([play.state.phase, play.state.reason], ['Storing', /checkpoint/]);
  });

  it('stops waiting if a trainer is lost before it has sent its part of the checkpoint', () => {
    const play = paused(pause);
    const taken = trained(play);
    judge(play);
    play.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'killed' });
    assert.deepEqual([play.state.phase, judgements(play)], ['Suspended', 1]);
    const stored = paused(pause);
    trained(stored);
    judge(stored);
    for (const one of taken) stored.dispatch(one);
    stored.dispatch({ kind: 'lost', from: incarnationOf(1), reason: 'killed' });
    const [checkpoint] = stored.state.pending.writing;
    assert.ok(checkpoint && stored.state.phase !== 'Suspended', 'the file is being written');
    stored.dispatch({ kind: 'checkpointStored', digest: file, checkpoint });
    assert.deepEqual(
      [stored.state.phase, stored.state.restorePoints[0]?.step, judgements(stored)],
      ['Suspended', 4, 1],
    );
  });
});

describe('a sweep trial that is set to pause for scoring in its second stage', () => {
  const pause = { stage: 1, epochs: 1, comparedBy: 'accuracy' };

  /** The state of such a trial at its pause. Its first stage was better than the second one is. */
  function atPause(): JobState {
    const play = new JobDriver(aPlan({ stages })).gather(2);
    while (play.state.stages[1]?.epochs[0]?.validation == null) play.reportAll([9, 9, 6]);
    return { ...withPause(play.state, pause), suspended: 'paused', paused: pausedAt(play.state, pause) as Paused };
  }

  it('gets a score that ignores the epochs of the first stage', () => {
    const state = atPause();
    assert.deepEqual(scoreAtPause(state), { epochs: 1, value: 0.6, loss: 0.4, hasValue: true, isTrained: false });
    assert.deepEqual(displayedState(state).stages, state.stages);
  });

  it('has a score only while it is paused at exactly the configured stage and epoch', () => {
    const state = atPause();
    const others = [{ ...pause, stage: 0 }, { ...pause, epochs: 2 }, undefined].map((one) => withPause(state, one));
    for (const other of [{ ...state, suspended: null }, ...others]) {
      assert.equal(scoreAtPause(other), null);
      assert.equal(displayedState(other), other);
    }
  });
});
