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

describe('reading files from other versions', () => {
  it('a version 8 job state is converted to the current format', () => {
    const state = decodeState(readFileSync(path.join(stored, 'job-state-8.json')));
    const { directive, plan, resumed, stages } = state;
    assert.ok(directive?.work.kind === 'train');
    assert.deepEqual(directive.work.train.priorSums, sums);
    assert.deepEqual(resumed.at?.sums, sums);
    assert.equal(stages[0]?.epochs[0]?.validation?.accuracy, 0.7);
    assert.equal(plan.classes, 2);
    assert.deepEqual(decodeState(encodeState(state)), state);
    assert.doesNotMatch(Buffer.from(encodeState(state)).toString(), /lossSum|"version":8/);
  });

  it('a version 1 checkpoint is converted to the current format', () => {
    const { checkpoint, badSamples } = decodeCheckpoint(
      readFileSync(path.join(stored, 'snapshot-1.json'), 'utf8'),
      'it',
    );
    assert.deepEqual([checkpoint.step, checkpoint.sums], [7, sums]);
    assert.deepEqual(badSamples, [{ split: 'train', id: 'a.png', reason: 'cut off' }]);
    assert.deepEqual(decodeCheckpoint(encodeCheckpoint(checkpoint, badSamples), 'it').checkpoint, checkpoint);
  });

  it('a job state with a newer version than supported is rejected', () => {
    const newer = readFileSync(path.join(stored, 'job-state-8.json'), 'utf8').replace('"version": 8', '"version": 13');
    assert.throws(() => decodeState(Buffer.from(newer)), /version 13;.* 8 to 12/);
  });
});

describe('reading files that use old field names', () => {
  const decoded = (state: object) => decodeState(Buffer.from(JSON.stringify({ version: 10, ...state })));
  const [state, metrics] = [{ digest: 'sha256:a', bytes: 1, epoch: 0 }, { accuracy: 0.5 }];
  const transfer = { from: 'a', to: ['b'], done: [], bytes: 1 };

  it('an old job state is read with the current field names', () => {
    const train = { soFar: sums, snapshotMember: 1, handOver: transfer };
    const outbox = [{ entry: { kind: 'oldTaskMeasured', oldTask: metrics } }];
    const { pending: _, ...found } = decoded({
      reign: 'c',
      plan: { classes: 2, handOverBytes: 4, artifacts: { oldGraph: 'sha256:b' } },
      held: state,
      oldTask: metrics,
      openPlan: { number: 3, kind: 'snapshot', member: 0 },
      plansIssued: 3,
      directive: { work: { kind: 'halt', train } },
      preparation: { train },
      outbox,
    });
    const current = { priorSums: sums, checkpointMember: 1, transfer };
    assert.deepEqual(found, {
      version: 12,
      coordinatorId: 'c',
      plan: {
        release: '',
        task: 'imageClassification',
        classes: 2,
        transferPartBytes: 4,
        artifacts: { previousGraph: 'sha256:b' },
      },
      latestState: state,
      previousTask: metrics,
      syncPoint: { number: 3, kind: 'checkpoint', member: 0 },
      syncPointsIssued: 3,
      directive: { work: { kind: 'halt', train: current } },
      preparation: { train: current },
      outbox,
    });
  });

  it("a GPU's engine class loses its host's CPU features", () => {
    const { engine } = decoded({
      version: 11,
      engine: { engineClass: { gpu: 'A100', cpuFeatures: 'avx2', version: 'a' } },
    });
    assert.deepEqual([engine?.engineClass.cpuFeatures, engine?.release, engine?.runtimeDigest], ['', '', '']);
  });

  it('a stored "rank" command is renamed to "rankBlocks"', () => {
    assert.deepEqual(decoded({ directive: { work: { kind: 'rank' } } }).directive, { work: { kind: 'rankBlocks' } });
  });

  it('a version 2 checkpoint is read with the current field names', () => {
    const snapshot = { sums, schedule: { held: state, oldTask: metrics } };
    const text = JSON.stringify({ kind: 'thaw-snapshot', version: 2, numericsVersion: 2, snapshot });
    const schedule = { latestState: state, previousTask: metrics };
    assert.deepEqual(decodeCheckpoint(text, 'it').checkpoint, { sums, schedule });
  });
});
