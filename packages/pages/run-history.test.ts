import assert from 'node:assert/strict';
import { it } from 'node:test';
import { epochRecordsPerStageMax } from '@thaw/coordinator/core/stages/epoch-history.ts';
import { aStage } from '@thaw/coordinator/testing/builders.ts';
import { someRun } from '@thaw/coordinator/testing/some-page-data.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { summarize } from '@thaw/results/run-summary.ts';
import { runHistory } from './run-history.ts';

const epochs = epochRecordsPerStageMax + 12;
const { report, summary } = someRun([aStage({ steps: 4 * epochs }), aStage({ name: 'block' })]);
const last = { epoch: epochs + 1, stage: 1 };

it('the run history reads epochs from the event log if they are missing from the report', () => {
  assert.equal(report.stages[0]?.history.length, epochRecordsPerStageMax);
  const history = runHistory(report.stages, summary);
  assert.deepEqual(
    history.epochs.map(({ epoch }) => epoch),
    Array.from({ length: epochs + 2 }, (_, i) => i),
  );
  assert.equal(history.epochsMissing, 0);
  const dropped = history.epochs[5];
  assert.deepEqual(
    [dropped?.validation?.accuracy, dropped?.parts?.compute, dropped?.reducedBytes, dropped?.stage],
    [0.9, 2, 2000, 0],
  );
});

it("without an event log, the run history has the report's epochs and counts those that the report omits", () => {
  const { epochs: known, epochsMissing } = runHistory(report.stages, summarize());
  assert.deepEqual([known.length, epochsMissing], [epochRecordsPerStageMax + 2, 12]);
  assert.deepEqual([known.at(-1)?.epoch, known.at(-1)?.stage], [last.epoch, last.stage]);
});

it('the run history merges epochs from the report and the event log in order', () => {
  const retention = { accuracy: 0.75, loss: 1, drop: 0.125 };
  const events = [
    { kind: 'epochTrained', epoch: 1, stage: 0 },
    { kind: 'epochEvaluated', epoch: 1, retention },
  ];
  const logged = summarize(events as unknown as JobEvent[]);
  const { epochs: known } = runHistory([{ epochs: 2, history: [{ epoch: 0, retention } as never] }], logged);
  assert.deepEqual(
    known.map((one) => [one.epoch, one.retention, 'accuracy' in one]),
    [
      [0, retention, false],
      [1, retention, false],
    ],
  );
});

it('the run history reads identical data for an epoch from the report and from the event log', () => {
  const [recorded] = runHistory(report.stages, summarize()).epochs;
  assert.deepEqual(summary.trained.get(recorded?.epoch ?? -1), recorded);
});
