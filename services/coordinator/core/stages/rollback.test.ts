// Stages that cost the previous task too much and are rolled back: what holds afterwards, what comes next, and what a later job
// reuses of them.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { StagePlan } from '@thaw/job/job-plan.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import { statesAfter } from '../state/cached-stage.ts';
import type { StageResult } from '../state/state.ts';

const facts = (digit: string): string => `sha256:${digit.repeat(64)}`;

/** The first stage; like the others it has two epochs. */
const head = aStage({ facts: facts('a') });
const block = aStage({ name: 'block', facts: facts('b'), onEnter: 'restoreBest' });
const all = aStage({ name: 'all', facts: facts('c'), onEnter: 'continue' });

function aRuledPlan(stages: readonly StagePlan[], weights: 'best' | 'last' = 'best') {
  return aPlan({
    samples: { train: 100, validation: 20, test: 20, retention: 30 },
    parts: { validation: 3, test: 3, retention: 3 },
    retention: { classes: 2, maxDrop: 0.2, onExceed: 'rollback' },
    stages,
    weights,
  });
}

/** Right predictions of ten on the validation set and on the previous task, by epoch; it starts with nine of ten. */
type Epochs = readonly (readonly [validation: number, old: number])[];

function play(stages: readonly StagePlan[], epochs: Epochs, options: { kept?: StageResult[]; weights?: 'last' } = {}) {
  const one = new JobDriver(aRuledPlan(stages, options.weights), options.kept ?? []).gather(2).reportAll([9]);
  for (let turns = 0; turns < 100; turns++) {
    const work = one.state.directive?.work;
    if (work?.kind === 'evaluate' && work.split === 'retention') one.reportAll(epochs.map(([, old]) => old));
    else if (work?.kind === 'evaluate' && work.split === 'test') return one;
    else if (work?.kind === 'finish') return one;
    else one.reportAll(epochs.map(([validation]) => validation));
  }
  throw new Error('the job does not end');
}

/** The stages that a job has cached by its end. The last one is cached after the test. */
function cached(stages: readonly StagePlan[], epochs: Epochs): StageResult[] {
  return play(stages, epochs).runToEnd().cachedStages();
}

const stateOf = (epoch: number): string => `sha256:${epoch.toString(16).padStart(64, 'e')}`;
/** The player names the state before epoch 0 as it names that of epoch 0's end. */
const sourceState = stateOf(0);

const good: Epochs = [[6, 9], [5, 9]]; // biome-ignore format: a table
const bad: Epochs = [[8, 8], [9, 3]]; // biome-ignore format: a table

describe('rolling back a stage that forgets too much of the previous task', () => {
  for (const { what, stages, epochs, tests } of [
    {
      what: 'the best earlier weights (onEnter: restoreBest)',
      stages: [head, block],
      epochs: [...good, ...bad],
      tests: [0, stateOf(0)],
    },
    {
      what: 'the best earlier weights (onEnter: continue)',
      stages: [head, all],
      epochs: [...good, ...bad],
      tests: [0, stateOf(0)],
    },
    { what: 'the best weights from before two rollbacks', stages: [head, block, all], epochs: [...good, ...bad, ...bad], tests: [0, stateOf(0)] }, // biome-ignore format: a table
  ] as const) {
    it(`a stage that exceeds maxDrop is rolled back, and the job ends with ${what}`, () => {
      const ended = play(stages, epochs);
      const { stage, restoreDigest } = ended.work('evaluate');
      assert.deepEqual([stage, restoreDigest], tests);
      ended.reportAll([7]);
      assert.deepEqual([ended.state.phase, ended.state.test?.epoch, ended.state.test?.stage], ['Exporting', 0, 0]);
    });
  }

  it('the test evaluation with weights: last uses the last epoch before the rolled-back stage', () => {
    const ended = play([head, all], [...good, ...bad], { weights: 'last' });
    assert.equal(ended.work('evaluate').restoreDigest, stateOf(1));
    ended.reportAll([7]);
    assert.equal(ended.state.test?.epoch, 1);
  });

  it('the next stage starts from the restored weights without resetting the step counter', () => {
    for (const { next, restored } of [
      { next: { ...all, onEnter: 'restoreBest' as const }, restored: stateOf(0) },
      { next: all, restored: stateOf(0) },
      { next: { ...all, optimizerState: 'keep' as const }, restored: stateOf(0) },
    ]) {
      const trained = play([head, block, next], [...good, ...bad, ...good]).effects.length;
      assert.ok(trained > 0);
      const halfway = new JobDriver(aRuledPlan([head, block, next])).gather(2).reportAll([9]);
      const old = [9, 9, 8, 3];
      while (halfway.state.stages.length < 3) {
        const { work } = halfway.state.directive ?? {};
        halfway.reportAll(work?.kind === 'evaluate' && work.split === 'retention' ? old : [6, 5, 8, 9]);
      }
      assert.deepEqual(halfway.work('train').train, {
        stage: 2,
        epoch: 4,
        firstStep: 17,
        lastStep: 20,
        stageFirstStep: 17,
        restoreDigest: restored,
        resetOptimizer: next.optimizerState === 'reset',
        epochFirstStep: 17,
        priorSums: null,
        checkpointMember: 0,
        transfer: null,
        restoring: [],
      });
    }
  });

  it("the rolled-back stage's weights are deleted, but its metrics are still reported", () => {
    // The job is played to its end, because until then a checkpoint may still come that names the states.
    const ended = play([head, all], [...good, ...bad]).reportAll([7]);
    const [, undone] = ended.state.stages;
    assert.deepEqual(undone?.rolledBack, { drop: 0.9 - 0.3, maxDrop: 0.2, toEpoch: 1 });
    assert.match(undone?.ended ?? '', /fell by 60 points; retention.maxDrop allows 20$/);
    assert.deepEqual([undone?.best?.epoch, undone?.best?.stored], [2, null]);
    const told = ended.state.outbox.flatMap(({ entry }) => (entry.kind === 'stageEnded' ? [entry.rolledBack] : []));
    assert.deepEqual(told, [undefined, undone?.rolledBack]);
    const discarded = ended.effects.flatMap((effect) => (effect.kind === 'discard' ? [effect.digest] : []));
    assert.ok(discarded.includes(stateOf(2)), 'its best state is of no use');
    for (const epoch of [0, 1]) assert.ok(!discarded.includes(stateOf(epoch)), `the state of epoch ${epoch} is`);
  });

  it('training continues from the pretrained weights if the first stage is rolled back', () => {
    const halfway = new JobDriver(aRuledPlan([all, head])).gather(2).reportAll([9]);
    assert.equal(halfway.kind(), 'store');
    assert.equal(halfway.state.stages.length, 0);
    while (halfway.state.stages.length < 2) halfway.reportAll([3]);
    assert.equal(halfway.state.stages[0]?.rolledBack?.toEpoch, null);
    assert.equal(halfway.work('train').train.restoreDigest, sourceState);
  });

  it('the job fails if all stages are rolled back, and the error names them', () => {
    const ended = play([all, block], [[8, 3], [8, 3]]); // biome-ignore format: a table
    assert.equal(ended.state.failure?.code, 'NothingLeft');
    assert.match(ended.state.failure?.message ?? '', /rolled back \("all", "block"\).*0\.2/);
  });

  it('a stage whose accuracy drop on the previous task is within maxDrop is kept', () => {
    const kept = play([head, block], [...good, ...good]);
    assert.ok(kept.state.stages.every(({ rolledBack }) => rolledBack === undefined));
    const plan = aRuledPlan([head, block]);
    const stops = new JobDriver({ ...plan, retention: { classes: 2, maxDrop: 0.2, onExceed: 'stop' } }).gather(2);
    assert.equal(stops.reportAll([9]).kind(), 'train', 'nothing is stored before the first stage');
  });
});

describe('a cached stage that was rolled back', () => {
  const first = play([head, block, all], [...good, ...bad, ...good]);
  const kept = cached([head, block, all], [...good, ...bad, ...good]);

  for (const reused of [1, 2, 3]) {
    it(`gives the same outcome as the original run when a job reuses ${reused} of its three stages`, () => {
      const again = play([head, block, all], [...good, ...bad, ...good], { kept: kept.slice(0, reused) });
      assert.equal(again.kinds().filter((kind) => kind === 'stageReused').length, reused);
      const [one, other] = [first, again].map(({ state }) =>
        state.stages.map(({ key, rolledBack, epochsDone, steps }) => ({ key, rolledBack, epochsDone, steps })),
      );
      assert.deepEqual(other, one);
      assert.deepEqual(again.state.cursor.step, first.state.cursor.step);
      const [tested, testedAgain] = [first, again].map((of) => of.work('evaluate'));
      assert.deepEqual([testedAgain?.stage, testedAgain?.epoch], [tested?.stage, tested?.epoch]);
    });
  }

  it("refers to the previous stage's best weights instead of its own", () => {
    const { latestState, record } = cached([head, all], [...good, ...bad])[1] as StageResult;
    assert.deepEqual([latestState.digest, record.best?.stored], [stateOf(1), null]);
    assert.deepEqual(statesAfter(cached([head, all], [...good, ...bad])), [stateOf(1), stateOf(0)]);
    assert.deepEqual(statesAfter(cached([head], good)), [stateOf(1), stateOf(0)]);
  });

  it('is logged as rolled back by the run that reuses it', () => {
    const again = play([head, block, all], [...good, ...bad, ...good], { kept });
    const told = again.state.outbox.flatMap(({ entry }) => (entry.kind === 'stageReused' ? [entry.rolledBack] : []));
    assert.deepEqual(told.map((one) => one?.toEpoch), [undefined, 0, undefined]); // biome-ignore format: short
  });
});

describe('a stage with onWorse: rollback', () => {
  const careful = aStage({ name: 'block', facts: facts('d'), onEnter: 'restoreBest', onWorse: 'rollback' });
  /** Plays two stages of two epochs up to the test. */
  const tested = (epochs: readonly number[], after: readonly StagePlan[] = []) => {
    const one = new JobDriver(aPlan({ stages: [head, careful, ...after] })).gather(2).runToEnd(epochs);
    return { test: one.state.test, undone: one.state.stages.map(({ rolledBack }) => rolledBack?.toEpoch) };
  };

  it('is rolled back if it scores worse than the previous stage', () => {
    const { test, undone } = tested([6, 8, 7, 7]);
    assert.deepEqual([test?.stage, test?.epoch, undone], [0, 1, [undefined, 1]]);
  });

  it('is kept if it ties the previous stage', () => {
    const { test, undone } = tested([6, 8, 7, 8]);
    assert.deepEqual([test?.stage, test?.epoch, undone], [1, 3, [undefined, undefined]]);
  });

  it('is compared with the last accepted stage, not with a stage that was rolled back', () => {
    const { test, undone } = tested([6, 8, 7, 7, 7, 7], [careful]);
    assert.deepEqual([test?.stage, test?.epoch, undone], [0, 1, [undefined, 1, 1]]);
  });
});

describe('early stopping with the previous stage as its baseline', () => {
  const rule = { metric: 'accuracy', mode: 'max', patience: 2, minDelta: 0 } as const;
  const baseline = { ...rule, baseline: 'previousStage' } as const;
  const planOf = (advanceOn: StagePlan['advanceOn'], epochs = 5) => {
    const block = aStage({ name: 'block', facts: facts(String(epochs)), epochFacts: facts('e'), steps: 4 * epochs });
    return aPlan({ stages: [head, { ...block, advanceOn }] });
  };

  for (const [what, advanceOn, validation, epochs] of [
    ['ends a stage that improves but does not beat the baseline in time', baseline, [6, 8, 5, 7, 8, 9, 9], 2],
    ['does not count a tie with the baseline as an improvement', baseline, [6, 8, 8, 8, 9, 9, 9], 2],
    ['continues a stage that beats the baseline in time', baseline, [6, 8, 5, 9, 7, 7, 7], 4],
    ['is off by default', rule, [6, 8, 5, 7, 8, 9, 9], 5],
  ] as const) {
    it(what, () => {
      assert.equal(new JobDriver(planOf(advanceOn)).gather(2).runToEnd(validation).state.stages[1]?.epochsDone, epochs);
    });
  }

  it('keeps its count of epochs without improvement when a cached stage is extended', () => {
    const validation = [6, 8, 5, 7, 8, 9, 9];
    const shorter = new JobDriver(planOf(baseline, 1)).gather(2).runToEnd(validation).cachedStages();
    const extended = new JobDriver(planOf(baseline), shorter).gather(2);
    assert.deepEqual(extended.state.stages[1]?.plateau, { best: 0.8, stale: 1 });
  });
});

it("a job whose first stage is cached starts training directly from that stage's best weights", () => {
  const again = new JobDriver(aRuledPlan([head, block]), cached([head], good)).gather(2).reportAll([9]);
  assert.equal(again.work('train').train.restoreDigest, stateOf(0));
});
