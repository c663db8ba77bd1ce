import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { advance, afterRun, type SweepPlan, sweepPlan, unlimitedEpochs, wantedRuns, withTrial } from './advance.ts';
import { rungsOf, type Trial } from './compare-trials.ts';
import { parseSweep } from './parse-sweep.ts';
import { testedSummary } from './tested-metrics.ts';

const job = { task: 'imageClassification', model: { source: 'file:model' }, data: { source: 'file:photos' } };

/** A sweep of nine trials with nine epochs each, which are compared after one and three. */
function aPlan(changes: object = {}, metric = 'accuracy'): SweepPlan {
  const parameters = { 'train.seed': { values: [1, 2, 3, 4, 5, 6, 7, 8, 9] } };
  const text = JSON.stringify({ kind: 'FineTuneSweep', spec: { job, parameters, halving: {}, ...changes } });
  const parsed = parseSweep({ text, fileName: 'seeds.yaml', named: null, set: [] });
  return sweepPlan(parsed, { sharedStages: 0, sharedEpochs: 0, epochs: 9, order: ['train.seed'], early: [], metric });
}

interface Room {
  readonly atOnce?: number;
  /** Number of runs after which the time is up. */
  readonly runsMax?: number;
  readonly lossOf?: (number: number) => number;
}

/** Simulates a sweep in which trial n always scores `quality(n)`, and lists the runs in order. */
function play(
  plan: SweepPlan,
  quality: (number: number) => number | null,
  { atOnce = 1, runsMax = 99, lossOf = () => 1 }: Room = {},
) {
  const done: string[] = [];
  let trials: readonly Trial[] = [];
  for (;;) {
    const state = advance(plan, trials, { atOnce, seconds: done.length >= runsMax ? 61 : 0 });
    if (state.winner !== null || state.failure !== null) return { done, ...state };
    const runs = wantedRuns(plan, state);
    assert.ok(runs.length <= atOnce);
    // The last trial to start finishes first.
    const { trial, pause } = runs.at(-1) ?? assert.fail('the sweep waits for nothing');
    const epochs = Math.min(9, pause?.epochs ?? 0);
    done.push(`${trial.number}@${epochs}`);
    const value = quality(trial.number);
    const progress = {
      standing: { epochs, value: value ?? 0, loss: lossOf(trial.number) },
      isTrained: pause?.epochs === unlimitedEpochs,
    };
    trials = withTrial(state.trials, afterRun(trial, value === null ? { failure: 'out of memory' } : progress));
  }
}

describe('a sweep', () => {
  it('narrows nine trials to three and then to one winner by successive halving', () => {
    const { done, winner } = play(aPlan(), (number) => (number * 5) % 9);
    assert.deepEqual(done.slice(0, 9), ['1@1', '2@1', '3@1', '4@1', '5@1', '6@1', '7@1', '8@1', '9@1']);
    assert.deepEqual(done.slice(9), ['7@3', '5@3', '3@3', '7@9']);
    assert.equal(winner, 7);
  });

  it('trains every trial to completion if successive halving is off', () => {
    const { done, winner } = play(aPlan({ halving: undefined }), () => 0.9, { lossOf: (number) => 1 / number });
    assert.deepEqual([done.length, winner], [9, 9]);
  });

  it('tolerates failed trials up to the failure limit, and fails beyond that limit', () => {
    assert.equal(play(aPlan(), (number) => (number === 7 ? null : number)).winner, 9);
    const { failure } = play(aPlan({ failuresMax: 1 }), () => null);
    assert.match(failure ?? '', /^2 trials .*\ntrial 1: out of memory$/);
  });

  it('skips hyperparameter combinations that make an invalid job, without counting them as failures', () => {
    const parameters = {
      'data.views': { values: [1, 2] },
      'data.augment': { values: [[{ flip: {} }], []] },
      'train.seed': { values: [1, 2, 3, 4] },
    };
    const order = Object.keys(parameters);
    const plan = aPlan({ parameters, halving: undefined, failuresMax: 0 });
    const { done, trials, winner } = play({ ...plan, shape: { ...plan.shape, order } }, () => 0.9);
    assert.deepEqual([done.length, trials.length, winner], [12, 16, 1]);
  });

  it('trains the best trial to completion when the time limit is reached', () => {
    const { done, winner } = play(aPlan({ minutes: 1 }), (number) => -Math.abs(number - 2), { runsMax: 4 });
    assert.deepEqual(done, ['1@1', '2@1', '3@1', '4@1', '2@3', '2@9']);
    assert.equal(winner, 2);
  });

  it('stops all trials except the best one once the time limit is reached', () => {
    const { done } = play(aPlan({ minutes: 1 }), (number) => number, { runsMax: 9 });
    assert.deepEqual(done.slice(9), ['9@3', '9@9']);
  });

  it('starts no new trial after the time limit, unless none has started yet', () => {
    const plan = aPlan({ minutes: 2 });
    const begun = [120, 121].map((seconds) => advance(plan, [], { atOnce: 2, seconds }).trials.length);
    assert.deepEqual(begun, [2, 1]);
  });

  it('fails if no trial succeeds, even if the failure limit has not been exceeded', () => {
    const { failure } = play(aPlan({ trials: 2 }), () => null);
    assert.match(failure ?? '', /^2 trials .*\ntrial 1: out of memory$/);
  });

  it('first compares trials after the initial training stages that are identical for all of them', () => {
    const plan = aPlan();
    const sharing = { ...plan, shape: { ...plan.shape, sharedStages: 2 } };
    const { trials } = advance(sharing, [], { atOnce: 2, seconds: 0 });
    const runs = (winner: number | null) =>
      wantedRuns(sharing, { trials, winner }).map(({ trial, pause }) => [trial.number, pause]);
    assert.deepEqual([runs(null)[0], runs(2)], [[1, { stage: 2, epochs: 1 }], [[2, null]]]);
    assert.equal(afterRun(trials[0] as Trial, { standing: null, isTrained: true }).state, 'failed');
  });

  it('evaluates every trial on the test set if the testAll option is set', () => {
    const plan = aPlan({ halving: undefined, testAll: true });
    const begun = advance(plan, [], { atOnce: 9, seconds: 0 });
    assert.deepEqual(new Set(wantedRuns(plan, begun).map(({ pause }) => pause)), new Set([null]));
    const standing = { epochs: 9, value: 0.5, loss: 1 };
    const ended = begun.trials.map((trial) => {
      return afterRun(trial, { standing, isTrained: true, test: { loss: 1, accuracy: trial.number / 10 } });
    });
    assert.equal(advance(plan, ended, { atOnce: 9, seconds: 0 }).winner, 1);
    assert.equal(testedSummary(ended), 'accuracy 50.0 % ± 27.4 %');
    assert.throws(() => aPlan({ testAll: true }), /spec\.testAll: .*halving/);
  });

  it('starts trials up to the concurrency limit', () => {
    const { trials } = advance(aPlan(), [], { atOnce: 4, seconds: 0 });
    assert.deepEqual(
      trials.map(({ settings }) => settings['train.seed']),
      [1, 2, 3, 4],
    );
  });

  it('chooses the trial with the lowest loss if the metric is loss', () => {
    assert.equal(play(aPlan({}, 'loss'), (number) => number, { atOnce: 4 }).winner, 1);
  });
});

for (const [epochs, trials, halving, rungs] of [
  [27, 9, { factor: 3 }, [3, 9]],
  [12, 12, { factor: 3 }, [1, 3, 9]],
  [2, 100, { factor: 3 }, []],
  [20, 8, { factor: 2, epochs: 3 }, [3, 6, 12]],
  [16, 8, { factor: 2 }, [2, 4, 8]],
  [243, 243, { factor: 3 }, [1, 3, 9, 27, 81]],
  [20, 8, undefined, []],
] as const) {
  it(`of ${trials} trials and ${epochs} epochs has these successive-halving epochs: ${rungs.join(', ') || 'none'}`, () => {
    assert.deepEqual(rungsOf(halving, { epochs, trials }), rungs);
  });
}
