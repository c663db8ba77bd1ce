import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { createPlainView } from './plain-view.ts';
import { fakeTerminal } from './testing/fake-terminal.ts';
import { overTheWire, simulateRun } from './testing/simulated-run.ts';

const golden = goldenFile(import.meta.url);

const run = simulateRun();

function aView() {
  let now = 0;
  const [stdout, stderr] = [aPipe(), aPipe()];
  const clock = { monotonic: () => now, wall: () => run.began + now };
  let frame = (): void => undefined;
  const frames = (given: () => void) => {
    frame = given;
    return () => undefined;
  };
  const view = createPlainView({ stdout: stdout.stream, stderr: stderr.stream, clock, frames });
  const at = (time: number): typeof view => {
    now = time;
    return view;
  };
  return { at, frame: () => frame(), stdout, text: () => stderr.writes.join('') };
}

function aPipe() {
  return fakeTerminal({ columns: 80, rows: 24, isTTY: false, colours: true });
}

it("the plain-text view prints a run's progress without terminal escape codes", () => {
  const { at, stdout, text } = aView();
  at(100).starting('starting nats-server');
  at(900).starting('starting the coordinator');
  for (const { at: time, update } of run.updates) at(time).update(update);
  at(170_000).warn('two\nlines');
  assert.equal(stdout.writes.length, 0);
  at(170_000).end({ kind: 'succeeded', out: 'out', report: run.report, predictCommand: 'thaw predict out IMAGE' });
  at(170_000).end({ kind: 'cancelled', kept: '' });
  assert.match(stdout.writes.join(''), /^succeeded digits/);
  assert.equal(stdout.writes.length, 1);
  for (const code of ['\x1b', '\r']) assert.ok(!(text() + stdout.writes.join('')).includes(code));
  golden('plain-view', text());
});

it('the plain view prints a stop notice and no progress after it', () => {
  const { at, text } = aView();
  at(1000).stopping('stopping: storing what was trained');
  const { update } = run.updates.find(({ update: { status } }) => status?.state === 'Training') ?? { update: null };
  if (update) at(20_000).update({ ...update, events: [] });
  assert.equal(text(), '   0:01  stopping: storing what was trained\n');
});

it('the plain view prints a progress line only after ten seconds without output', () => {
  const { at, text } = aView();
  const update = (step: number) => {
    const progress = {
      stageName: 'head',
      stages: 2,
      epochsInStage: 3,
      stepInEpoch: step,
      stepsInEpoch: 400,
      phase: 'compute',
    };
    const status: JobStatus = { state: 'Training', trainersReady: 2, trainersWanted: 2, progress };
    return overTheWire({ status, events: [] });
  };
  for (let tenths = 1; tenths <= 350; tenths++) {
    if (tenths === 50) at(5000).warn('something');
    at(tenths * 100).update(update(tenths));
  }
  assert.deepEqual(text().trimEnd().split('\n'), [
    'warning: something',
    '   0:15  stage 1 of 2 "head", epoch 1 of at most 3, step 150/400, training, 2/2 trainers, 0 % done',
    '   0:25  stage 1 of 2 "head", epoch 1 of at most 3, step 250/400, training, 2/2 trainers, 0 % done',
    '   0:35  stage 1 of 2 "head", epoch 1 of at most 3, step 350/400, training, 2/2 trainers, 0 % done',
  ]);
});

it('the plain-text view prints a progress line every ten seconds during a model export', () => {
  const { at, frame, text } = aView();
  at(0).update(overTheWire({ status: { state: 'Exporting', reason: 'writing the model' }, events: [] }));
  for (const time of [9000, 10_000, 20_000]) {
    at(time);
    frame();
  }
  assert.equal(text(), '   0:10  exporting: writing the model\n   0:20  exporting: writing the model\n');
});

it('the plain view prints no progress before the first status or after the run has ended', () => {
  const { at, text } = aView();
  at(20_000).update({ status: null, events: [] });
  for (const state of ['Succeeded', 'Failed', 'Cancelled']) at(20_000).update(overTheWire({ status: { state } }));
  assert.equal(text(), '');
});

it("the plain view's summary reports the time since the command started", () => {
  const { at, stdout } = aView();
  at(600_000).end({ kind: 'succeeded', out: 'out', report: run.report, predictCommand: '' });
  assert.match(stdout.writes.join(''), /^succeeded digits in 10:00\n/);
});
