// The previous task in a job's life: measured before anything is trained and after each validation, and what its rule decides.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { stageKey } from '../state/stage-key.ts';

const sets = {
  samples: { train: 100, validation: 20, test: 20, retention: 30 },
  parts: { validation: 3, test: 3, retention: 3 },
};

function aWatchedPlan(maxDrop: number | null, replicas = 2) {
  return aPlan({
    ...sets,
    replicas,
    retention: { classes: 2, maxDrop, onExceed: 'stop' },
    stages: [aStage({ steps: 16 })],
  });
}

/** `epochs`: right predictions of ten on the validation set and on the previous task. The previous task starts with nine. */
function played(maxDrop: number | null, epochs: readonly (readonly [number, number])[], replicas = 2): JobDriver {
  const play = new JobDriver(aWatchedPlan(maxDrop, replicas)).gather(replicas).reportAll([9]);
  for (const [validation, old] of epochs) {
    if (play.kind() === 'store') play.reportAll();
    assert.equal(play.kind(), 'train', 'the stage goes on until the last of these epochs');
    play.reportAll().reportAll([validation]).reportAll([old]);
  }
  if (play.kind() === 'store') play.reportAll();
  return play;
}

describe("the pretrained model's original task", () => {
  it('is evaluated before the first stage and after each validation, to measure forgetting', () => {
    const play = new JobDriver(aWatchedPlan(null)).gather(2);
    assert.deepEqual([play.work('evaluate').split, play.state.stages.length], ['retention', 0]);
    play.reportAll([9]);
    assert.equal(play.state.previousTask?.accuracy, 0.9);
    assert.equal(play.kind(), 'train');
    play.reportAll();
    assert.equal(play.work('evaluate').split, 'validation');
    play.reportAll([5]);
    assert.equal(play.work('evaluate').split, 'retention');
    play.reportAll([6]);
    const [epoch] = play.state.stages[0]?.epochs ?? [];
    assert.equal(epoch?.validation?.accuracy, 0.5);
    assert.deepEqual([epoch?.retention?.accuracy, epoch?.retention?.drop.toFixed(6)], [0.6, '0.300000']);
    const kinds = play.kinds();
    assert.ok(kinds.indexOf('oldTaskMeasured') < kinds.indexOf('stageStarted'));
    const told = play.state.outbox.flatMap(({ entry }) => (entry.kind === 'epochEvaluated' ? [entry.retention] : []));
    assert.deepEqual(told, [epoch?.retention]);
  });

  it('is evaluated with the pretrained weights before training, and with the current weights afterwards', () => {
    const play = new JobDriver(aWatchedPlan(null)).gather(2);
    const told = () => [play.work('evaluate').restoreDigest, play.state.reason];
    assertMatches(told(), ['source', /previous task before training$/]);
    play.reportAll().reportAll().reportAll();
    assertMatches(told(), ['', /previous task$/]);
  });

  it('is not evaluated unless the job sets the retention option', () => {
    const play = new JobDriver(aPlan({ stages: [aStage({ steps: 4 })] })).gather(2).runToEnd();
    assert.ok(!play.kinds().includes('oldTaskMeasured'));
    assert.ok(!play.state.outbox.some(({ entry }) => 'retention' in entry));
  });

  it('is evaluated even if all training stages are cached', () => {
    const first = new JobDriver(aWatchedPlan(null)).gather(2).reportAll([9]).runToEnd([8]);
    const again = new JobDriver(aWatchedPlan(null), first.cachedStages()).gather(2);
    assert.equal(again.work('evaluate').split, 'retention');
    again.reportAll([9]);
    assert.equal(again.work('evaluate').split, 'test');
    assert.deepEqual(again.state.stages[0]?.epochs, first.state.stages[0]?.epochs);
  });

  it('affects the stage cache key through the model graph that is used to evaluate it', () => {
    const { state } = new JobDriver(aWatchedPlan(null)).gather(2);
    const { plan } = state;
    const other = { ...plan, artifacts: { ...plan.artifacts, previousGraph: `sha256:${'8'.repeat(64)}` } };
    assert.notEqual(stageKey({ ...state, plan: other }, 0, null), stageKey(state, 0, null));
  });
});

const rules: readonly (readonly [
  what: string,
  maxDrop: number | null,
  epochs: readonly (readonly [number, number])[],
  ended: RegExp | null,
  best: number,
])[] = [
  ['no drop ends a stage if the limit is unset', null, [[5, 9], [6, 0]], null, 1], // biome-ignore format: a table
  ['a drop equal to the limit is allowed despite rounding', 0.2, [[5, 9], [6, 7]], null, 1], // biome-ignore format: a table
  ['a drop above the limit ends the stage and keeps the earlier best', 0.2, [[5, 9], [8, 6]], /fell by 30 points; retention.maxDrop allows 20$/, 0], // biome-ignore format: a table
  ['a first epoch above the limit is still the best epoch', 0.2, [[5, 6]], /fell by 30 points/, 0], // biome-ignore format: a table
  ['a limit of 0 allows an accuracy at or above the baseline', 0, [[5, 10], [6, 9]], null, 1], // biome-ignore format: a table
];

describe('retention.maxDrop (the allowed accuracy drop on the previous task)', () => {
  for (const [what, maxDrop, epochs, ended, best] of rules) {
    for (const replicas of [1, 3]) {
      it(`${what}, with ${replicas} trainers`, () => {
        const [stage] = played(maxDrop, epochs, replicas).state.stages;
        if (ended) assert.match(stage?.ended ?? '', ended);
        else assert.equal(stage?.ended, null);
        assert.equal(stage?.best?.epoch, best);
        assert.equal(stage?.epochsDone, epochs.length);
      });
    }
  }
});
