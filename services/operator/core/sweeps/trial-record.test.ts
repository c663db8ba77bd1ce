import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Condition, FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { nextPause, sweepPlan } from '@thaw/sweep/advance.ts';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aJob } from '../../testing/some-facts.ts';
import { pauseText, recordOf, shortened, trialOf, updateFromJob } from './trial-record.ts';

const text = `kind: FineTuneSweep
spec:
  job: {task: imageClassification, model: {source: hf:a/b}, data: photos}
  search: {random: {}}
  trials: 9
  parameters:
    train.seed: {values: [5, 6, 7, 8]}
    train.l2: {uniform: {min: 0, max: 2}}
`;
const parsed = parseSweep({ text, fileName: 'rates.yaml', named: null, set: [] });
const shape = { sharedStages: 1, sharedEpochs: 1, epochs: 9, order: ['train.seed'], early: [], metric: 'accuracy' };
const plan = sweepPlan(parsed, shape);

const trial: Trial = {
  number: 2,
  state: 'running',
  standings: [],
  seconds: 9,
  settings: { 'train.seed': 7, 'train.l2': 0.5 },
  places: { 'train.seed': 0.5, 'train.l2': 0.25 },
};

test('a trial is unchanged after being written to the sweep status and read back', () => {
  const record = recordOf(trial);
  // `places` is in the alphabetical order of the fields.
  assert.deepEqual([record.places, record.settings], [[0.25, 0.5], 'seed 7, l2 0.5']);
  assert.deepEqual(trialOf(plan, record), { ...trial, seconds: 0 });
});

test("long strings in a trial's status record are truncated with an ellipsis", () => {
  assert.deepEqual([shortened('x'.repeat(160)).length, shortened('x'.repeat(161)).length], [160, 160]);
  assert.ok(shortened('x'.repeat(161)).endsWith('x…'));
  assert.equal(shortened('x'.repeat(160)), 'x'.repeat(160));
  const { failure } = recordOf({ ...trial, state: 'failed', failure: 'x'.repeat(400) });
  assert.equal(failure?.length, 300);
});

function jobWith(conditions: readonly Partial<Condition>[], paused?: object): FineTuneJob {
  return { ...aJob(), status: { conditions, ...(paused && { paused }) } as never };
}

test("a sweep records a trial's intermediate score only once the trial has paused at the requested epoch", () => {
  const at = pauseText(plan, nextPause(plan, trial));
  const suspended = [{ type: 'Suspended', status: 'True' }] as const;
  const paused = { at, epochs: 3, value: 0.75, loss: 0.5, isTrained: false };
  const after = (job: FineTuneJob | undefined, before = trial): readonly unknown[] => {
    const { state, standings, failure } = updateFromJob(plan, before, job);
    return [state, standings.length, failure];
  };
  assert.deepEqual(after(jobWith(suspended, paused)), ['paused', 1, undefined]);
  assert.deepEqual(after(jobWith(suspended, { ...paused, isTrained: true })), ['trained', 1, undefined]);
  const unjudged = { at, epochs: 3, value: 0.75, isTrained: false };
  assertMatches(after(jobWith(suspended, unjudged)), ['failed', 0, /no validation/]);
  // Its pods still end, or it rests where it was to pause before.
  assert.deepEqual(after(jobWith([{ type: 'Suspended', status: 'False' }], paused)), ['running', 0, undefined]);
  assert.deepEqual(after(jobWith(suspended, { ...paused, at: 'elsewhere' })), ['running', 0, undefined]);
  const failed = { type: 'Failed', status: 'True', reason: 'NonFinite', message: 'why' } as const;
  assert.deepEqual(after(jobWith([failed])), ['failed', 0, '[NonFinite] why']);
  assert.equal(after(jobWith([{ type: 'Complete', status: 'True' }]))[0], 'failed');
  assert.deepEqual(after(jobWith([failed]), { ...trial, state: 'paused' }), ['paused', 0, undefined]);
  assert.deepEqual(after(undefined), ['running', 0, undefined]);
});

test('a sweep that tests every trial still scores the trials by their validation metric', () => {
  const testing = { ...plan, rules: { ...plan.rules, testAll: true } };
  const after = (metrics: object) => {
    const status = { conditions: [{ type: 'Complete', status: 'True' }], progress: { metrics } };
    return updateFromJob(testing, trial, aJob({}, status as never));
  };
  const standings = [{ epochs: 9, value: 0.75, loss: 0.5 }];
  assert.deepEqual(after({ validationLoss: '0.5', validationAccuracy: '0.75' }), {
    ...trial,
    state: 'trained',
    standings,
  });
  assertMatches(after({}).failure, /no validation/);
});

test("a sweep's request to pause a trial includes the metric used to compare trials", () => {
  assert.equal(pauseText(plan, { stage: 1, epochs: 3 }), '{"stage":1,"epochs":3,"comparedBy":"accuracy"}');
  const record = { number: 2, state: 'running', settings: 'seed 7, l2 0.5', standings: [] };
  assert.deepEqual(recordOf({ ...trial, places: {} }), record);
});

test('grid trials take the parameter values in the listed order', () => {
  const grid = text.replace(/ {2}search.*\n {2}trials.*\n/, '').replace(/ {4}train\.l2.*\n/, '');
  const ofGrid = sweepPlan(parseSweep({ text: grid, fileName: 'rates.yaml', named: null, set: [] }), shape);
  const seeds = [1, 2, 4].map(
    (number) => trialOf(ofGrid, { number, state: 'running', settings: '', standings: [] }).settings['train.seed'],
  );
  assert.deepEqual(seeds, [5, 6, 8]);
});
