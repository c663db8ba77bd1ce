import assert from 'node:assert/strict';
import { test } from 'node:test';
import { jobOfRun, runName, runsToRemove } from './run-names.ts';

test('a run is named after its job and its start time, to the second', () => {
  const name = runName('films', Date.UTC(2030, 0, 31, 2, 3, 4, 999));
  assert.deepEqual([name, jobOfRun(name), jobOfRun('films-300131')], ['films-300131-020304', 'films', null]);
});

test('pruning the old runs of a recurring job keeps the newest runs and the run whose model is being served', () => {
  assert.deepEqual(runsToRemove(['a-5', 'a-1', 'a-3', 'a-2', 'a-4'], 2, 'a-2'), ['a-1', 'a-3']);
});
