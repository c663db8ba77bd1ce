// A job that is stopped and resumed has the same result as an uninterrupted one. fast-check stops it between any two
// events and resumes it with another number of trainers.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Digest } from '@thaw/common/data/digest.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { fc } from '../../../../test/support/fast-check.ts';
import {
  aCheckpointReport,
  aPlan,
  aStage,
  aTrained,
  incarnationOf,
  JobDriver,
  type Script,
  sumsAfter,
} from '../../testing/builders.ts';
import { logged, training } from '../../testing/driver-actions.ts';
import { jobProgress } from '../progress/status.ts';
import { noFeatureGain } from '../stages/feature-gain.ts';
import { decodeCheckpoint, encodeCheckpoint, scheduleOf } from '../state/checkpoint.ts';
import type { CoreEvent } from '../state/events.ts';
import { initialState } from '../state/initial-state.ts';
import type { Checkpoint, JobState } from '../state/state.ts';
import { decodeState, encodeState } from '../state/stored-form.ts';

const plan = aPlan({
  stages: [
    aStage({ stepsPerEpoch: 5, steps: 20, advanceOn: { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0 } }),
    aStage({ name: 'block', stepsPerEpoch: 5, steps: 13, onEnter: 'restoreBest' }),
  ],
});
const script: Script = [6, 5, 7, 7, 8, 4, 9, 5];

/** A disk: checkpoints by digest, and the stored state. */
class Disk {
  readonly files = new Map<string, string>();
  state: JobState | null = null;
  now = 0;

  keep(checkpoint: Checkpoint): Digest {
    const text = encodeCheckpoint(checkpoint, []);
    const digest: Digest = `sha256:${String(this.files.size + 1).padStart(64, '0')}`;
    this.files.set(digest, text);
    return digest;
  }
}

/** Plays for so many events, taking a checkpoint at a step of each epoch; false when the job is done before. */
function playFor(play: JobDriver, disk: Disk, { events, snapshotAt }: { events: number; snapshotAt: number }): boolean {
  let left = events;
  const store = (): boolean => {
    left -= 1;
    // Only the state at the stop is read back, so only that one is serialized.
    disk.state = left > 0 ? play.state : decodeState(encodeState(play.state));
    disk.now = play.now;
    return left > 0;
  };
  const checkpoint = (step: number): boolean => {
    for (const [member, { incarnation }] of (play.state.generation?.members ?? []).entries()) {
      const taken = aCheckpointReport(play.state, { step, member });
      const effects = play.dispatch({ kind: 'checkpointTaken', from: incarnation, taken });
      if (!store()) return false;
      for (const effect of effects) {
        if (effect.kind !== 'storeCheckpoint') continue;
        play.dispatch({
          kind: 'checkpointStored',
          digest: disk.keep(effect.checkpoint),
          checkpoint: effect.checkpoint,
        });
        if (!store()) return false;
      }
    }
    return true;
  };
  while (play.kind() !== 'finish') {
    if (play.kind() === 'train') {
      const { epochFirstStep, firstStep, lastStep } = play.work('train').train;
      const middle = epochFirstStep + snapshotAt;
      if (middle >= firstStep && middle < lastStep && !checkpoint(middle)) return false;
      if (firstStep <= lastStep && !checkpoint(lastStep)) return false;
    }
    for (const [from, report] of play.reports(script)) {
      play.dispatch({ kind: 'report', from, report });
      if (!store()) return false;
    }
    play.storeBest();
  }
  return true;
}

/** An hour, in milliseconds. */
const stoodStill = 3_600_000;

function resume(disk: Disk, resumedPlan: JobPlan, replicas: number): JobDriver {
  const stored = disk.state;
  assert.ok(stored);
  const [point] = stored.restorePoints;
  const text = point && disk.files.get(point.digest);
  const play = new JobDriver(resumedPlan);
  play.state = { ...stored, term: stored.term + 1 };
  play.now = disk.now + stoodStill;
  play.dispatch({
    kind: 'restored',
    plan: resumedPlan,
    isSameProcess: false,
    runToken: String(play.state.term).padStart(16, '0'),
    checkpoint: text ? decodeCheckpoint(text, 'test').checkpoint : null,
    restorePoints: stored.restorePoints,
    badSamples: [],
    damaged: [],
  });
  return play.join(replicas, 10 * stored.term);
}

/** All that the result is made of; no times, no names. */
function outcomeOf({ state }: JobDriver) {
  const stages = state.stages.map(({ stage, key, ended, firstStep, steps, epochsDone, epochs, best }) => {
    const figures = epochs.map(({ epoch, steps: taken, loss, accuracy, validation }) => [
      epoch,
      taken,
      loss,
      accuracy,
      validation,
    ]);
    return { stage, key, ended, firstStep, steps, epochsDone, figures, best };
  });
  const { test, cursor, latestState } = state;
  return { stages, test, latestState, step: cursor.step, epoch: cursor.epoch };
}

describe('a job that is stopped and resumed', () => {
  it('reaches the same result as an uninterrupted job, regardless of when it was stopped', () => {
    const whole = new JobDriver(plan).gather(2);
    playFor(whole, new Disk(), { events: Number.POSITIVE_INFINITY, snapshotAt: 2 });
    const expected = outcomeOf(whole);
    const stops = fc.array(
      fc.record({ events: fc.integer({ min: 1, max: 120 }), replicas: fc.integer({ min: 1, max: 4 }) }),
      {
        minLength: 1,
        maxLength: 2,
      },
    );
    fc.assert(
      fc.property(stops, fc.integer({ min: 0, max: 4 }), (all, snapshotAt) => {
        const disk = new Disk();
        let play = new JobDriver(plan).gather(2);
        disk.state = decodeState(encodeState(play.state));
        for (const { events, replicas } of all) {
          if (playFor(play, disk, { events, snapshotAt })) break;
          const before = disk.state as JobState;
          play = resume(disk, { ...plan, replicas }, replicas);
          assert.ok(play.state.term > before.term && play.state.runToken !== before.runToken);
          assert.ok((play.state.generation?.number ?? 0) > (before.generation?.number ?? 0));
          assert.ok((play.state.directive?.revision ?? 0) > before.directivesIssued);
          assert.ok(play.state.eventSequence > before.eventSequence);
        }
        playFor(play, disk, { events: Number.POSITIVE_INFINITY, snapshotAt });
        assert.deepEqual(outcomeOf(play), expected);
      }),
      { numRuns: 60 },
    );
  });

  it('continues mid-epoch from the step after the checkpoint', () => {
    const disk = new Disk();
    const play = new JobDriver(plan).gather(2);
    playFor(play, disk, { events: 4, snapshotAt: 2 });
    disk.state = { ...(disk.state as JobState), reachedStep: 4 };
    const resumed = resume(disk, plan, 2);
    const { firstStep, lastStep, epochFirstStep, priorSums, restoreDigest, resetOptimizer } =
      resumed.work('train').train;
    const taken = aCheckpointReport(resumed.state, { step: 3, member: 0 });
    assert.deepEqual(
      { firstStep, lastStep, epochFirstStep, priorSums, restoreDigest, resetOptimizer },
      {
        firstStep: 4,
        lastStep: 5,
        epochFirstStep: 1,
        priorSums: taken.sums,
        restoreDigest: taken.digest,
        resetOptimizer: false,
      },
    );
    const told = resumed.state.outbox.find(({ entry }) => entry.kind === 'jobResumed')?.entry;
    assert.ok(told?.kind === 'jobResumed');
    assert.deepEqual([told.step, told.stepsRedone, told.stage, told.epochInStage], [3, 1, 0, 0]);
  });

  it('searches the stage cache only if there is no checkpoint to resume from', () => {
    for (const { events, searches } of [
      { events: 1, searches: true },
      { events: 4, searches: false },
    ]) {
      const disk = new Disk();
      playFor(new JobDriver(plan).gather(2), disk, { events, snapshotAt: 2 });
      const resumed = resume(disk, plan, 2);
      assert.equal(
        resumed.effects.some(({ kind }) => kind === 'findStages'),
        searches,
      );
    }
  });

  it('waits for a replacement if a trainer is lost before training restarts', () => {
    for (const events of [1, 4]) {
      const disk = new Disk();
      playFor(new JobDriver(plan).gather(2), disk, { events, snapshotAt: 2 });
      const resumed = resume(disk, { ...plan, replicas: 3 }, 2);
      const { incarnation = '' } = resumed.state.members[0] ?? {};
      resumed.dispatch({ kind: 'lost', from: incarnation, reason: 'gone' });
      assert.deepEqual([resumed.state.phase, resumed.state.reason], ['Gathering', '1 of 3 trainers ready']);
      resumed.join(2, 50);
      assert.equal(resumed.kind(), 'train');
    }
  });

  it('excludes the downtime from its durations', () => {
    const disk = new Disk();
    const play = new JobDriver(plan).gather(2);
    playFor(play, disk, { events: 4, snapshotAt: 2 });
    const resumed = resume(disk, plan, 2);
    resumed.now += 50_000;
    resumed.reportAll(script);
    const { startedAt, epochs } = resumed.state.stages[0] ?? { startedAt: 0, epochs: [] };
    const seconds = epochs[0]?.trainSeconds ?? 0;
    assert.ok(seconds > 50 && seconds < 100, `${seconds} s: what passes while it trains counts, and nothing else`);
    assert.ok(startedAt - ((disk.state as JobState).stages[0]?.startedAt ?? 0) >= stoodStill);
  });

  it('excludes the downtime from the remaining time, even while it waits for trainers', () => {
    const disk = new Disk();
    playFor(new JobDriver(plan).gather(2), disk, { events: 16, snapshotAt: 2 });
    const waiting = resume(disk, plan, 0);
    const { remainingSeconds } = jobProgress(waiting.state, [], waiting.now);
    assert.equal(waiting.state.phase, 'Gathering');
    assert.ok(Number(remainingSeconds) > 0 && Number(remainingSeconds) < stoodStill / 1000, `${remainingSeconds} s`);
  });

  it('ignores reports from the trainers that ran before the stop', () => {
    const disk = new Disk();
    const play = new JobDriver(plan).gather(2);
    const [[from, report] = ['', undefined]] = play.reports(script);
    playFor(play, disk, { events: 4, snapshotAt: 2 });
    const resumed = resume(disk, plan, 1);
    assert.ok(report);
    const { state } = resumed;
    resumed.dispatch({ kind: 'report', from, report: { ...report, trained: aTrained(5) } });
    resumed.dispatch({
      kind: 'checkpointTaken',
      from: incarnationOf(0),
      taken: aCheckpointReport(state, { step: 5, member: 0 }),
    });
    assert.deepEqual({ ...resumed.state, pending: null }, { ...state, pending: null });
    assert.deepEqual(resumed.state.pending.checkpoints, []);
  });
});

describe('a job that is resumed', () => {
  function takeUp(play: JobDriver, read: Partial<Extract<CoreEvent, { kind: 'restored' }>> = {}): JobDriver {
    const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    const { plan: same, runToken } = play.state;
    play.dispatch({ kind: 'restored', plan: same, runToken, isSameProcess: false, ...nothing, ...read });
    return play;
  }

  it('counts the total number of steps that had to be repeated across all resumes', () => {
    const play = training(1);
    for (const step of [3, 1]) play.dispatch({ kind: 'reached', step });
    takeUp(play).dispatch({ kind: 'reached', step: 2 });
    assert.deepEqual(takeUp(play).state.resumed, { times: 2, stepsRedone: 3 + 2, at: null });
  });

  it('keeps its job ID and continues its event numbering, even if it had been cancelled', () => {
    const play = training(1).reportAll().reportAll();
    play.dispatch({ kind: 'checkpointDue' });
    play.dispatch({ kind: 'scale', replicas: 3 });
    play.dispatch({ kind: 'cancel', reason: 'enough' });
    const kept = { write: 7, featureGain: { ...noFeatureGain, computed: 5 } };
    const { uid, coordinatorId, engine, generation, eventSequence } = play.state;
    play.state = { ...play.state, ...kept, term: 2 };
    const [seen, runToken] = [play.effects.length, 'c'.repeat(16)];
    const { state, effects, now } = takeUp(play, { runToken });
    assert.deepEqual(state, {
      ...initialState(state.plan, { uid, runToken, coordinatorId, term: 2 }),
      ...kept,
      engine,
      generation,
      directivesIssued: 4,
      syncPointsIssued: 1,
      startedAt: now,
      reuseKnown: true,
      eventSequence: eventSequence + 1,
      outbox: state.outbox,
      resumed: { times: 1, stepsRedone: 4, at: null },
    });
    assert.deepEqual(effects.slice(seen), [{ kind: 'findStages' }]);
  });

  it('by the same coordinator process remembers the number of trainers that it was scaled to', () => {
    const play = training(1);
    play.dispatch({ kind: 'scale', replicas: 3 });
    assert.equal(takeUp(play, { isSameProcess: true }).state.reason, '1 of 3 trainers ready');
  });

  it('does not search the stage cache until a trainer is ready', () => {
    const play = takeUp(new JobDriver(plan).gather(0));
    assert.deepEqual([play.effects, logged(play, 'jobResumed').map((entry) => 'damaged' in entry)], [[], [false]]);
  });

  it("counts the training time before the checkpoint toward the epoch's duration", () => {
    const play = training(1);
    const state = { digest: 'sha256:state', bytes: 10 } as const;
    const taken = { step: 2, sums: sumsAfter(2), schedule: scheduleOf(play.state), at: play.now + 30_000 };
    const checkpoint = { ...taken, jobDigest: plan.jobDigest, state, pauseSeconds: 0 };
    const restorePoints = [{ digest: state.digest, stage: 0, epoch: 0, step: 2, states: [] }];
    play.now += stoodStill;
    assert.equal(takeUp(play, { checkpoint, restorePoints }).state.reachedStep, 2);
    assert.equal(play.join(1, 5).reportAll().state.stages[0]?.epochs[0]?.trainSeconds, 30 + 1);
  });

  it('does not repeat feature extraction', () => {
    const play = training(1, { artifacts: { ...plan.artifacts, sharedFolder: '/features' } }).reportAll();
    assert.equal(takeUp(play).join(1, 5).kind(), 'train');
  });

  it('restores the count of unreadable samples per split from the checkpoint', () => {
    const badSamples = Array.from({ length: 203 }, (_, i) => ({
      split: i < 2 ? 'test' : 'train',
      id: `${i}`,
      reason: 'torn',
    }));
    assert.deepEqual(takeUp(training(1), { badSamples }).state.badSamples, {
      counts: { train: 201, validation: 0, test: 2 },
      listed: badSamples.slice(0, 200),
    });
  });

  it('logs the step at which it resumes, the results of earlier stages and any corrupt checkpoints', () => {
    const play = new JobDriver(plan).gather(2);
    while (play.state.cursor.stage === 0) play.reportAll(script);
    const state = { digest: 'sha256:state', bytes: 10 } as const;
    const schedule = scheduleOf(play.state);
    const checkpoint = {
      jobDigest: plan.jobDigest,
      state,
      step: 22,
      sums: sumsAfter(2),
      schedule,
      pauseSeconds: 0,
      at: 0,
    };
    const restorePoints = [{ digest: state.digest, stage: 1, epoch: 4, step: 22, states: [] }];
    const best = { epoch: 2, validation: play.state.stages[0]?.epochs[2]?.validation };
    assert.deepEqual(logged(takeUp(play, { checkpoint, restorePoints, damaged: ['torn'] }), 'jobResumed'), [
      {
        kind: 'jobResumed',
        term: 1,
        trainers: 2,
        stepsRedone: 0,
        stagesTotal: 2,
        damaged: ['torn'],
        stage: 1,
        epoch: 4,
        epochInStage: 0,
        step: 22,
        stages: [
          { stage: 0, name: 'head', firstEpoch: 0, best, metric: 'accuracy' },
          { stage: 1, name: 'block', firstEpoch: 4, best: null, metric: 'accuracy' },
        ],
      },
    ]);
  });
});
