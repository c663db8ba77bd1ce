import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aPlan, aStage, incarnationOf, JobDriver } from '../../testing/builders.ts';
import { logged, membersOf } from '../../testing/driver-actions.ts';
import { chunksFor } from '../membership/directive.ts';
import { jobStatus } from '../progress/status.ts';

const extracting: Partial<JobPlan> = { chunks: 8, shards: 1, trainersMax: 4 };
const allChunks = [0, 1, 2, 3, 4, 5, 6, 7];

function gathered(replicas: number, changes: Partial<JobPlan> = {}): JobDriver {
  return new JobDriver(aPlan({ ...extracting, replicas, ...changes })).gather(replicas);
}

function report(play: JobDriver, trainer: number, finished: number[] = [], changes: object = {}): JobDriver {
  const revision = play.state.directive?.revision ?? 0;
  const extracted = { revision, finished, capacity: 2, room: 'job', features: null, scores: [], ...changes };
  play.dispatch({ kind: 'extracted', from: incarnationOf(trainer), extracted });
  return play;
}

function restore(play: JobDriver, isSameProcess: boolean): JobDriver {
  const { plan, runToken } = play.state;
  play.dispatch({
    kind: 'restored',
    plan,
    runToken,
    isSameProcess,
    checkpoint: null,
    restorePoints: [],
    badSamples: [],
    damaged: [],
  });
  return play;
}

const chunksOf = (play: JobDriver) =>
  membersOf(play).map((index) => chunksFor(play.state, incarnationOf(index))?.chunks);
const statusOf = ({ state }: JobDriver) => jobStatus(state, [], 0);

describe('feature extraction', () => {
  it('assigns only samples whose features are not cached yet', () => {
    const play = report(gathered(2), 0, [1, 2]);
    assert.deepEqual(chunksOf(play), [[0, 3], undefined]);
    assert.deepEqual(chunksOf(report(report(play, 1), 0, [1, 2, 0])), [
      [3, 6],
      [4, 5],
    ]);
  });

  it('gives no trainer more than an equal share of the chunks', () => {
    assert.deepEqual(chunksOf(report(gathered(2), 0, [], { capacity: 100 })), [[0, 1, 2, 3], undefined]);
  });

  it('assigns chunks to a joining trainer without interrupting the other trainers', () => {
    const play = report(report(gathered(1), 0), 0, [0, 1]);
    const [{ directive }, before] = [play.state, statusOf(play).progress];
    play.dispatch({ kind: 'scale', replicas: 2 });
    assert.deepEqual(chunksOf(report(play.join(1, 1), 1)), [
      [2, 3],
      [4, 5],
    ]);
    assert.equal(play.state.directive, directive);
    assert.equal(statusOf(play).progress?.phaseDone, Math.round((before?.phaseTotal ?? 0) / 4));
  });

  for (const kind of ['lost', 'leaving'] as const) {
    it(`reassigns the samples of a ${kind} trainer to the remaining trainer`, () => {
      const play = report(report(gathered(2), 0), 1);
      play.dispatch({ kind, from: incarnationOf(0), reason: 'gone' });
      assert.deepEqual(chunksOf(report(report(play, 0, [0]), 1, [2, 3])), [[0, 1]]);
    });
  }

  it('releases surplus trainers at the end if there are more trainers than data shards', () => {
    const play = gathered(3);
    assert.deepEqual([play.kind(), membersOf(play), statusOf(play).trainersWanted], ['pass', [0, 1, 2], 3]);
    report(play, 2, allChunks);
    assertMatches(
      play.effects.flatMap((effect) => (effect.kind === 'release' ? [[effect.to, effect.reason]] : [])),
      [1, 2].map((index) => [incarnationOf(index), /shard \(1\)$/]),
    );
    const [{ train }, status] = [play.reportAll().work('train'), statusOf(play)];
    assert.deepEqual(
      [train.firstStep, train.restoreDigest, status.trainersWanted, status.trainersAsked],
      [1, 'source', 1, 3],
    );
    assert.equal(play.runToEnd().kind(), 'finish');
  });

  it('releases no trainer at the end if every trainer can get a data shard for training', () => {
    const play = report(gathered(2, { shards: 8 }), 0, allChunks);
    assert.deepEqual([play.kind(), membersOf(play)], ['train', [0, 1]]);
  });

  it('can start before all requested trainers are ready', () => {
    const kinds = [{}, { startsEarly: true as const }].map((size) =>
      new JobDriver(aPlan({ ...extracting, replicas: 4, ...size })).gather(1).kind(),
    );
    assert.deepEqual(kinds, [undefined, 'pass']);
  });

  it('keeps its finished chunks when the job is suspended', () => {
    const play = report(gathered(2), 0, [0, 1, 2, 3, 4]);
    play.dispatch({ kind: 'suspend', reason: 'asked' });
    assert.deepEqual(
      [play.state.phase, restore(play, true).state.chunks],
      ['Suspended', { unassigned: [5, 6, 7], assigned: {} }],
    );
  });

  it('runs again when a job resumes only if the coordinator has restarted', () => {
    const isOver = (isSameProcess: boolean) =>
      restore(report(gathered(1), 0, allChunks), isSameProcess).state.isPassOver;
    assert.deepEqual([isOver(false), isOver(true)], [undefined, true]);
  });

  it('does not start while the job is choosing which layers to unfreeze', () => {
    const stages = [aStage(), aStage({ name: 'block', ranked: 1 })];
    const kept = report(gathered(1, { stages }), 0, allChunks).runToEnd().cachedStages().slice(0, 1);
    const play = new JobDriver(aPlan({ ...extracting, replicas: 3, stages }), kept).gather(3);
    assert.deepEqual([play.kind(), membersOf(play)], ['rankBlocks', [0]]);
  });

  it('is followed by training on all trainers if the features do not fit in the shared cache', () => {
    const membersAfter = (room: string) =>
      membersOf(report(gathered(2, { shards: 2, stageSeconds: [[10, 50]] }), 0, allChunks, { room }));
    assert.deepEqual(['job', 'stage', 'none'].map(membersAfter), [[0], [0], [0, 1]]);
  });
});

it('a pass that makes copies is shown as such, and its time is not part of the first epoch', () => {
  const play = report(gathered(1), 0, [0, 1], { work: { makesCopies: true, chunks: 8 } });
  const { progress } = statusOf(play);
  assert.deepEqual(
    [progress?.outlook?.operation, progress?.phaseDone],
    ['Preprocessing', (progress?.phaseTotal ?? 0) / 4],
  );
  play.now += 1_800_000;
  report(play, 0, allChunks).reportAll();
  assert.equal(logged(play, 'featuresExtracted')[0]?.madeCopies, true);
  const [passSeconds, epochSeconds] = [logged(play, 'featuresExtracted'), logged(play, 'epochTrained')].map(
    ([event]) => event?.seconds ?? Number.NaN,
  );
  assert.ok(Number(passSeconds) >= 1800 && Number(epochSeconds) < 60, `${passSeconds} and ${epochSeconds}`);
});
