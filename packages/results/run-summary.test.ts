import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import type { JobEvent } from './job-event.ts';
import { readRunSummary } from './run-files.ts';
import { addEvent, copySummary, summarize } from './run-summary.ts';

const summaryOf = (...events: readonly object[]) => summarize(events as JobEvent[]);
const validation = { loss: 0.5, accuracy: 0.75, count: 8 };
const trained = (epoch: number, loss = 1) => ({ kind: 'epochTrained', stage: 0, epoch, step: 4 * (epoch + 1), loss });
const best = (epoch: number) => ({ kind: 'epochEvaluated', stage: 0, epoch, validation, best: true });
const resumed = { kind: 'jobResumed', stages: [], stagesTotal: 2, epoch: 1, step: 4 };

test('an epoch that is trained twice has the metrics of the later event', () => {
  const first = { ...trained(0), secondsByPart: { compute: 2 }, reducedBytes: 9 };
  const epoch = summaryOf(first, best(0), trained(0, 0.125)).trained.get(0);
  assert.deepEqual([epoch?.loss, epoch?.parts, epoch?.reducedBytes, epoch?.validation], [0.125, null, null, null]);
});

for (const kind of ['stageReused', 'stageContinued']) {
  test(`${kind} adds the cached epochs, with the metrics of the best one`, () => {
    const run = summaryOf({ kind, stage: 1, epochs: 3, bestEpoch: 4, lastEpoch: 5, validation });
    assert.deepEqual(
      [...run.validated.values()],
      [3, 4, 5].map((epoch) => ({ epoch, stage: 1, validation: epoch === 4 ? validation : null })),
    );
    assert.deepEqual([run.lastEpoch, run.trained.size, run.endedStages.has(1)], [5, 0, kind === 'stageReused']);
  });
}

test('a resume drops the later best epochs only if it corrects a setting that affects the weights', () => {
  const bestsAfter = (resume: object) =>
    summaryOf(trained(0), best(0), trained(1), best(1), resume).bests.map(({ epoch, step }) => `${epoch}@${step}`);
  assert.deepEqual(bestsAfter(resumed), ['0@4', '1@8']);
  assert.deepEqual(bestsAfter({ ...resumed, corrections: [{ field: 'learningRate', step: 5 }] }), ['0@4']);
});

test('the summary has the position and the first engine change of a run that has gone back and failed', () => {
  const changed = (step: number) => ({ kind: 'engineChanged', step, reason: 'other CPU' });
  const started = { kind: 'stageStarted', stage: 1, name: 'all' };
  const run = summaryOf(trained(1), started, changed(9), resumed, changed(5), { kind: 'jobFailed' });
  assert.deepEqual([run.furthestStage, run.reachedStep, run.engineChange?.step], [1, 4, 9]);
});

test('an event that is added to a copy leaves the original as it is', () => {
  const run = summaryOf(trained(0));
  addEvent(copySummary(run), best(0) as unknown as JobEvent);
  assert.deepEqual(run, summaryOf(trained(0)));
});

test('a missing event log is empty, and an incomplete last line is ignored', async (context) => {
  const file = path.join(await temporaryFolder(context), 'events.jsonl');
  assert.deepEqual(await readRunSummary(file), summarize());
  const event = { ...trained(0), sequence: 1 };
  await writeFile(file, `${JSON.stringify(event)}\n{"kind":"epochTr`);
  assert.deepEqual(await readRunSummary(file), summaryOf(event));
});

test('a run is suspended until it continues or is resumed', () => {
  const suspended = { kind: 'jobSuspended' };
  const after = [{ kind: 'trainerLeft' }, { kind: 'jobUnsuspended' }, resumed];
  assert.deepEqual(
    after.map((event) => summaryOf(suspended, event).isSuspended),
    [true, false, false],
  );
});
