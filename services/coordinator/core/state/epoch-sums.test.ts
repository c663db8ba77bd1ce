import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, it } from 'node:test';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import { decodeCheckpoint, encodeCheckpoint } from './checkpoint.ts';
import { decodeState, encodeState } from './stored-form.ts';

const stored = path.join(import.meta.dirname, '..', '..', 'testing', 'stored');

/** What both files have as lossSum, penaltySum and correct. */
const sums = {
  count: 20,
  stepsSkipped: 0,
  learningRate: 0.01,
  totals: { loss: 50_331_653, penalty: 4_194_304, correct: 13 * fixedPointScale },
};

describe('what was stored when sums had a field for each metric', () => {
  it('opens as a job state of version 8, and is stored in the form of today', () => {
    const state = decodeState(readFileSync(path.join(stored, 'job-state-8.json')));
    const { directive, plan, resumed, stages } = state;
    assert.ok(directive?.work.kind === 'train');
    assert.deepEqual(directive.work.train.soFar, sums);
    assert.deepEqual(resumed.at?.sums, sums);
    assert.equal(stages[0]?.epochs[0]?.validation?.accuracy, 0.7);
    assert.equal(plan.classes, 2);
    assert.deepEqual(decodeState(encodeState(state)), state);
    assert.doesNotMatch(Buffer.from(encodeState(state)).toString(), /lossSum|"version":8/);
  });

  it('opens as a checkpoint of version 1, and is stored in the form of today', () => {
    const { snapshot, badSamples } = decodeCheckpoint(readFileSync(path.join(stored, 'snapshot-1.json'), 'utf8'), 'it');
    assert.deepEqual([snapshot.step, snapshot.sums], [7, sums]);
    assert.deepEqual(badSamples, [{ split: 'train', id: 'a.png', reason: 'cut off' }]);
    assert.deepEqual(decodeCheckpoint(encodeCheckpoint(snapshot, badSamples), 'it').snapshot, snapshot);
  });

  it('is refused where it is newer than this Thaw', () => {
    const newer = readFileSync(path.join(stored, 'job-state-8.json'), 'utf8').replace('"version": 8', '"version": 11');
    assert.throws(() => decodeState(Buffer.from(newer)), /version 11;.* 8 to 10/);
  });
});
