import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EpochRecord } from '@thaw/tasks/evaluation/measurements.ts';
import { aPlan } from '../../testing/builders.ts';
import { chosenWeights, entryOf, lastEpochOf } from './accepted-stages.ts';
import { statesAfter, statesOf } from './cached-stage.ts';
import { inputAfter } from './stage-key.ts';
import type { StageRecord, StoredState } from './stage-record.ts';
import type { JobState, StageResult } from './state.ts';

const epochs = (count: number): EpochRecord[] =>
  Array.from({ length: count }, (_, epoch) => ({ epoch }) as EpochRecord);

const stored = (name: string, epoch: number): StoredState =>
  ({ digest: `sha256:${name}`, bytes: 1, epoch }) as StoredState;

function aRecord(stage: number, given: Partial<StageRecord> = {}): StageRecord {
  const best = { epoch: 10 * stage, value: 1, stored: stored(`best${stage}`, 10 * stage) };
  return { stage, firstStep: 1 + 100 * stage, steps: 100, epochs: epochs(3), best, ...given } as StageRecord;
}

const undone = { best: { epoch: 20, value: 0, stored: null }, rolledBack: { toEpoch: 10 } } as Partial<StageRecord>;

test("after a stage is rolled back, the next stage and the export use the previous stage's weights", () => {
  const stages = [aRecord(0), aRecord(1), aRecord(2, undone)];
  const latestState = stored('held', 12);
  const state = { stages, latestState, plan: aPlan() } as unknown as JobState;
  assert.equal(entryOf(state, { onEnter: 'continue' }), latestState);
  assert.equal(entryOf(state, { onEnter: 'restoreBest' })?.digest, 'sha256:best1');
  assert.deepEqual(chosenWeights(state), { stage: 1, epoch: 10, stored: stored('best1', 10) });
  const last = { ...state, plan: aPlan({ weights: 'last' }) };
  assert.deepEqual(chosenWeights(last), { stage: 1, epoch: 12, stored: latestState });
  assert.deepEqual([lastEpochOf(aRecord(1), latestState), lastEpochOf(aRecord(2, undone), latestState)], [12, 2]);
  // Of three stages of 100 steps the last one ends with step 300.
  assert.deepEqual(inputAfter(stages, latestState), {
    state: 'sha256:held',
    best: 'sha256:best1',
    epoch: 2,
    step: 300,
  });
  assert.equal(inputAfter([aRecord(0, undone)], latestState).best, 'sha256:held');
});

test('a cached stage refers to the weights of its last epoch and of its best epoch', () => {
  const result = (stage: number, latestState: string, given = {}) =>
    ({ record: aRecord(stage, given), latestState: stored(latestState, 1) }) as StageResult;
  assert.deepEqual(statesOf(result(1, 'held')), ['sha256:held', 'sha256:best1']);
  assert.deepEqual(statesOf(result(1, 'best1')), ['sha256:best1']);
  assert.deepEqual(statesOf(result(1, 'held', undone)), ['sha256:held']);
  assert.deepEqual(statesAfter([result(0, 'a'), result(1, 'b'), result(2, 'c', undone)]), ['sha256:c', 'sha256:best1']);
});
