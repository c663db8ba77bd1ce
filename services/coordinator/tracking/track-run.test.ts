import assert from 'node:assert/strict';
import { appendFile, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { after, test } from 'node:test';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { type TrackedJob, trackRun } from './track-run.ts';
import type { RunUpdate, Tracker } from './tracker.ts';

const folder = await temporaryFolder({ after });

const epochOf = (epoch: number) => ({ epoch, loss: 1, learningRate: 0.1, validation: { loss: 2, count: 5 } });

function aRun(trackers: Readonly<Record<string, Tracker>>) {
  const eventsFile = path.join(folder, `${Object.keys(trackers).join()}.jsonl`);
  const progress = { step: 0, loss: 1.5 };
  const warnings: string[] = [];
  const job = {
    state: { phase: 'Training', stages: [{ epochs: [epochOf(0), epochOf(1)] }] },
    status: () => ({ progress }),
  } as unknown as TrackedJob;
  const run = trackRun({
    job,
    eventsFile,
    clock: { wall: () => 0 },
    trackers: Object.fromEntries(Object.entries(trackers).map(([name, tracker]) => [name, async () => tracker])),
    warn: (message) => void warnings.push(message),
  });
  let sequence = 0;
  const write = (event: object): Promise<void> => {
    sequence += 1;
    return appendFile(eventsFile, `${JSON.stringify({ sequence, at: '2026-01-04T10:00:00.000Z', ...event })}\n`);
  };
  return { run, job, progress, warnings, write };
}

function listener(): Tracker & { readonly heard: RunUpdate[] } {
  const heard: RunUpdate[] = [];
  return { heard, add: async (news) => void heard.push(news), close: async () => undefined };
}

for (const kind of ['stageReused', 'stageContinued']) {
  test(`epochs inherited from an earlier run are sent to experiment trackers exactly once (${kind})`, async () => {
    const tool = listener();
    const { run, write } = aRun({ [kind]: tool });
    await write({ kind, stage: 0 });
    await run.flush();
    await run.flush();
    await write({ kind: 'epochTrained', epoch: 1, loss: 1, learningRate: 0.1 });
    await write({ kind: 'tested', epoch: 1, test: { loss: 3, accuracy: 0.5, count: 5 } });
    await run.close();
    const points = tool.heard.map(({ events }) => events.flatMap((event) => event.points));
    assert.deepEqual(points, [
      [0, 1].flatMap((epoch) => [
        { set: 'train', epoch, metrics: { loss: 1, learning_rate: 0.1 } },
        { set: 'validation', epoch, metrics: { loss: 2 } },
      ]),
      [{ set: 'test', epoch: 1, metrics: { loss: 3, accuracy: 0.5 } }],
    ]);
  });
}

test('step losses are sent to trackers, and are subsampled in a long run', async () => {
  const tool = listener();
  const { run, progress } = aRun({ tool });
  for (progress.step = 1; progress.step <= 5000; progress.step++) await run.flush();
  const steps = tool.heard.flatMap(({ losses }) => losses.map(({ step }) => step));
  assert.deepEqual(steps.slice(0, 4), [1, 2, 3, 4]);
  assert.ok(steps.length < 3000, `${steps.length} points`);
  assert.ok((steps.at(-1) ?? 0) >= 4994);
});

test('experiment trackers receive only valid step losses from the training phase', async () => {
  const tool = listener();
  const { run, job, progress } = aRun({ losses: tool });
  for (const [phase, loss] of [
    ['Training', 0],
    ['Training', Number.NaN],
    ['Exporting', 2],
    ['Training', 3],
  ] as const) {
    Object.assign(job.state, { phase });
    Object.assign(progress, { step: progress.step + 1, loss });
    await run.flush();
  }
  assert.deepEqual(tool.heard, [{ events: [], losses: [{ at: 0, step: 4, loss: 3 }] }]);
});

test('a failing tracker is disabled, and the others continue', async () => {
  const [good, bad] = [listener(), listener()];
  const failing = { ...bad, add: () => Promise.reject(new Error('no space')) };
  const { run, write, warnings } = aRun({ good, failing });
  for (let i = 0; i < 3; i++) {
    await write({ kind: 'jobSuspended' });
    await run.flush();
  }
  await run.close();
  assert.equal(good.heard.length, 3);
  assertMatches(warnings, [/stopped.* failing$/]);
});

test('an unreadable event log causes one warning', async () => {
  const { run, warnings } = aRun({ unread: listener() });
  await mkdir(path.join(folder, 'unread.jsonl'));
  await run.flush();
  await run.close();
  assertMatches(warnings, [/event log/]);
});

test('experiment trackers receive catastrophic-forgetting metrics as a split named "retention"', async () => {
  const tool = listener();
  const { run, write } = aRun({ retention: tool });
  await write({ kind: 'epochEvaluated', epoch: 2, validation: { loss: 2 }, retention: { accuracy: 0.5 } });
  await run.close();
  assert.deepEqual(tool.heard[0]?.events[0]?.points, [
    { set: 'validation', epoch: 2, metrics: { loss: 2 } },
    { set: 'retention', epoch: 2, metrics: { accuracy: 0.5 } },
  ]);
});

test('an experiment tracker receives all pending events before being closed', async () => {
  const heard: unknown[] = [];
  const { run, write } = aRun({
    closing: {
      async add({ events }) {
        if (heard.push(...events.map(({ event, at }) => [event.kind, at])) === 1) await write({ kind: 'jobCancelled' });
      },
      close: async () => void heard.push('closed'),
    },
  });
  await write({ kind: 'jobSuspended' });
  await Promise.all([run.flush(), run.close()]);
  await run.close();
  const at = Date.UTC(2026, 0, 4, 10);
  assert.deepEqual(heard, [['jobSuspended', at], ['jobCancelled', at], 'closed']);
});
