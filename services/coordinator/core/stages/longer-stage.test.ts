import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { logged } from '../../testing/driver-actions.ts';

import type { StageRecord } from '../state/stage-record.ts';
import { nextEpochsKey } from './longer-stage.ts';

const facts = (digit: string) => `sha256:${digit.repeat(64)}`;

/** A job of one stage with so many epochs of four steps. */
function planOf(epochs: number, more: Partial<JobPlan['stages'][number]> = {}): JobPlan {
  const stage = aStage({ facts: facts(String(epochs)), epochFacts: facts('e'), steps: 4 * epochs, ...more });
  return aPlan({ replicas: 1, stages: [stage] });
}

const shorter = new JobDriver(planOf(2)).gather(1).runToEnd([5, 7]);

describe('a stage that an earlier run cached with a different number of epochs', () => {
  it('trains only the missing epochs, with the same result as training all of them', () => {
    const play = new JobDriver(planOf(4), shorter.cachedStages()).gather(1);
    const { train } = play.work('train');
    assert.deepEqual([train.epoch, train.firstStep, train.stageFirstStep, train.resetOptimizer], [2, 9, 1, false]);
    assert.equal(train.restoreDigest, shorter.cachedStages()[0]?.latestState.digest);
    assert.deepEqual(play.kinds().slice(-3), ['stageStarted', 'stageContinued', 'generationStarted']);
    const whole = new JobDriver(planOf(4)).gather(1).runToEnd([5, 7, 6, 6]);
    play.runToEnd([5, 7, 6, 6]);
    const result = ({ state }: JobDriver) =>
      state.stages.map(({ best, epochsDone, steps, key }) => ({ best, epochsDone, steps, key }));
    assert.deepEqual(result(play), result(whole));
    assert.equal(play.state.phase, 'Exporting');
  });

  it("is logged as continued, with the earlier job's name and metrics", () => {
    const { startedAt, endedAt, epochs } = shorter.state.stages[0] as StageRecord;
    assert.deepEqual(logged(new JobDriver(planOf(4), shorter.cachedStages()).gather(1), 'stageContinued'), [
      {
        kind: 'stageContinued',
        stage: 0,
        job: 'digits',
        uid: '01TEST',
        epochs: 2,
        lastEpoch: 1,
        steps: 8,
        bestEpoch: 1,
        validation: epochs[1]?.validation,
        trainedAt: new Date(Number(endedAt)).toISOString(),
        seconds: (Number(endedAt) - startedAt) / 1000,
      },
    ]);
  });

  it('gets the same cache key after the extra epochs as if it had been trained in one run', () => {
    const second = (epochs: number) => aPlan({ replicas: 1, stages: [aStage(), ...planOf(epochs).stages] });
    const play = new JobDriver(second(3), new JobDriver(second(2)).gather(1).runToEnd().cachedStages()).gather(1);
    assert.equal(play.work('train').train.firstStep, 17);
    assert.equal(play.state.stages[1]?.key, new JobDriver(second(3)).gather(1).runToEnd().state.stages[1]?.key);
  });

  const unfit: Readonly<Record<string, (record: StageRecord) => Partial<StageRecord>>> = {
    'the cached stage was rolled back': () => ({ rolledBack: { toEpoch: null } }),
    'the last cached epoch was partial': () => ({ steps: 7 }),
    'the record of the first cached epoch is missing': ({ epochs }) => ({ epochs: epochs.slice(1) }),
    'a cached epoch was not validated': ({ epochs }) => ({
      epochs: epochs.map((one) => ({ ...one, validation: null })),
    }),
    'the cached best state is not from the epoch that is best now': ({ best }) => ({
      best: best && { ...best, epoch: 0 },
    }),
  };
  for (const [why, changes] of Object.entries(unfit)) {
    it(`is retrained if ${why}`, () => {
      const kept = shorter.cachedStages().map((one) => ({ ...one, record: { ...one.record, ...changes(one.record) } }));
      assert.equal(new JobDriver(planOf(4), kept).gather(1).work('train').train.firstStep, 1);
    });
  }

  const again: Readonly<Record<string, readonly [JobPlan, firstStep: number]>> = {
    'the cached stage has more epochs': [planOf(1), 1],
    'its per-epoch settings differ': [planOf(4, { epochFacts: facts('f') }), 1],
    'early stopping would have ended it within the cached epochs': [
      planOf(4, { advanceOn: { metric: 'accuracy', mode: 'max', patience: 1, minDelta: 0.5 } }),
      1,
    ],
  };
  for (const [why, [plan, firstStep]] of Object.entries(again)) {
    it(`is retrained if ${why}`, () => {
      const play = new JobDriver(plan, shorter.cachedStages()).gather(1);
      assert.equal(play.work('train').train.firstStep, firstStep);
      assert.ok(!play.kinds().includes('stageContinued'));
    });
  }

  it('is retrained if early stopping uses a metric that the cached epochs lack', () => {
    const kept = shorter.cachedStages().map(({ record, ...result }) => {
      const epochs = record.epochs.map(({ validation, ...epoch }) => {
        const { auc: _, ...measured } = validation as Metrics;
        return { ...epoch, validation: measured as Metrics };
      });
      return { ...result, record: { ...record, epochs } };
    });
    const advanceOn = { metric: 'auc', mode: 'max', patience: 3, minDelta: 0 } as const;
    const play = new JobDriver(planOf(4, { advanceOn }), kept).gather(1);
    assert.equal(play.work('train').train.firstStep, 1);
  });
});

it('a stage that continues from cached epochs keeps its early-stopping counter and elapsed time', () => {
  const advanceOn = { metric: 'accuracy', mode: 'max', patience: 3, minDelta: 0.5 } as const;
  const play = new JobDriver(planOf(4, { name: 'longer', advanceOn }), shorter.cachedStages()).gather(1);
  assert.deepEqual(logged(play, 'stageStarted'), [
    { kind: 'stageStarted', stage: 0, name: 'longer', metric: 'accuracy', epochsMax: 4, stepsMax: 16 },
  ]);
  // The shorter one took five events of a second each: four reports and an upload.
  const { plateau, startedAt } = play.state.stages[0] as StageRecord;
  assert.deepEqual([plateau, startedAt], [{ best: 0.5, stale: 1 }, play.now - 5000]);
});

it('a cached stage cannot be extended with more epochs if the retention.maxDrop option is set', () => {
  const plan = planOf(4);
  const retention = { classes: 2, maxDrop: 0.1, onExceed: 'rollback' } as const;
  const keys = [plan, { ...plan, retention }].map((one) => nextEpochsKey({ ...shorter.state, plan: one }, []));
  assert.deepEqual(keys, [shorter.state.stages[0]?.epochsKey, null]);
});
