import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Trial } from '@thaw/sweep/compare-trials.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { fakeTerminal } from '../view/testing/fake-terminal.ts';
import { overTheWire } from '../view/testing/simulated-run.ts';
import { createSweepView, type SweepEnding } from './sweep-view.ts';

const golden = goldenFile(import.meta.url);

const commands = { predict: 'thaw predict', resume: 'thaw run --resume out', page: 'out/page', bestJob: 'out/best' };
const beginning = {
  name: 'rates',
  atOnce: 2,
  trials: [],
  shape: { metric: 'accuracy' },
  rules: { trials: 4, rungs: [1, 3], factor: 2, isLessBetter: false, failuresMax: 1 },
} as never;

const trial = (number: number, changes: Partial<Trial> = {}): Trial => ({
  number,
  settings: { 'train.rate': number / 10 },
  places: { rate: 0 },
  state: 'paused',
  seconds: 12,
  standings: [{ epochs: 1, value: 0.9, loss: 1 }],
  ...changes,
});

const best = trial(2, { state: 'trained', standings: [{ epochs: 5, value: 0.95, loss: 1 }] });
const record = { trials: [trial(1), best], shape: { metric: 'accuracy' }, seconds: 90 };
const report = { weightsDigest: 'sha256:9', test: { loss: 0.5, accuracy: 0.75, count: 4 } };
const succeeded = { kind: 'succeeded', trial: best, report, record } as unknown as SweepEnding;

function shown(mode: 'plain' | 'json', play: (view: ReturnType<typeof createSweepView>) => void) {
  const [out, err] = [0, 1].map(() => fakeTerminal({ columns: 80, rows: 24, isTTY: false }));
  play(createSweepView(mode, { stdout: out?.stream as never, stderr: err?.stream as never }));
  return { out: out?.writes.join(''), err: err?.writes.join('') };
}

test("the sweep output has one line per trial, with the trial's result or failure reason", () => {
  const { err } = shown('plain', (view) => {
    view.begin(beginning);
    view.ended(trial(1));
    view.ended(best);
    view.ended(trial(13, { state: 'failed', failure: '[NonFinite] the loss\nat length' }));
    view.of(trial(3)).warn('too hot');
    view.of(trial(3)).stopping('stopping');
    view.of(trial(4)).stopping('stopping');
    view.end({ kind: 'stopped' }, commands);
  });
  golden('trial lines', err ?? '');
});

test("a sweep's final summary lists the best trials and the test metrics", () => {
  const { out } = shown('plain', (view) => {
    view.begin(beginning);
    view.end(succeeded, commands);
  });
  golden('best trials', out ?? '');
});

test("the cross-validation summary reports the mean and standard deviation of the folds' test metrics", () => {
  const trials = [0.7, 0.9].map((accuracy, i) => {
    return trial(i + 1, {
      state: 'trained',
      test: { loss: 0.5, accuracy },
      settings: { 'data.split.fold': `${i + 1}/2` },
    });
  });
  const ofFolds = { ...record, trials, together: { loss: 0.5, accuracy: 0.81, count: 20 } };
  const ending = { kind: 'succeeded', trial: trials[1], report, record: ofFolds } as unknown as SweepEnding;
  const { out, err } = shown('plain', (view) => {
    view.begin({ ...(beginning as object), rules: { trials: 2, testAll: true } } as never);
    for (const one of trials) view.ended(one);
    view.finishing(trials[1] as Trial);
    view.end(ending, commands);
  });
  golden('fold lines', err ?? '');
  golden('cross-validation summary', out ?? '');
  const { tested, together } = JSON.parse(shown('json', (view) => view.end(ending, commands)).out ?? '');
  assert.deepEqual([tested[1].name, tested[1].mean, together.accuracy], ['accuracy', 0.8, 0.81]);
});

test("a sweep's JSON output has one event per trial and a final event with the outcome", () => {
  const { out } = shown('json', (view) => {
    view.ended(trial(1));
    view.finishing(best);
    view.end(succeeded, commands);
    view.end({ kind: 'stopped' }, commands);
    view.end({ kind: 'failed', code: 'SweepFailed', message: 'no', isBegun: true }, commands);
  });
  const events = out
    ?.split('\n')
    .slice(0, -1)
    .map((text) => JSON.parse(text)) as Record<string, unknown>[];
  assert.deepEqual([events[0]?.kind, events[0]?.number, 'places' in (events[0] ?? {})], ['trialCompared', 1, false]);
  assert.deepEqual(events[1], { kind: 'sweepDecided', number: 2 });
  const { test: measured, ...ended } = events[2] ?? {};
  assert.deepEqual(ended, {
    kind: 'sweepEnded',
    outcome: 'succeeded',
    number: 2,
    settings: { 'train.rate': 0.2 },
    weightsDigest: 'sha256:9',
    predictCommand: 'thaw predict',
  });
  assert.equal((measured as { accuracy: number }).accuracy, 0.75);
  assert.deepEqual(events.slice(3), [
    { kind: 'sweepEnded', outcome: 'cancelled' },
    { kind: 'sweepEnded', outcome: 'failed', code: 'SweepFailed', message: 'no' },
  ]);
});

test('a failed sweep suggests --resume only if the sweep had already started', () => {
  const said = (isBegun: boolean) =>
    shown('plain', (view) => view.end({ kind: 'failed', code: 'JobInvalid', message: 'no', isBegun }, commands)).err;
  assert.equal(said(false), 'error [JobInvalid] no\n');
  assert.match(said(true) ?? '', /^error \[JobInvalid\] no\n.*`thaw run --resume out`\n$/);
});

test('a terminal shows a live status line per running trial, below the finished trials', () => {
  const { stream, screen } = fakeTerminal({ columns: 41, rows: 24 });
  const guards = process.listenerCount('SIGTSTP');
  const view = createSweepView('live', { stdout: stream, stderr: stream });
  const progress = { stage: 0, stages: 2, stageName: 'head', epochInStage: 0, epochsInStage: 3 };
  const update = overTheWire({ status: { state: 'Training', progress } });
  const screens = [
    () => [1, 2].map((number) => view.of(trial(number)).update(update)),
    () => [
      view.of(trial(2)).update({ status: null, events: [] }),
      view.ended(trial(1, { state: 'failed', failure: 'no' })),
    ],
    () => [view.of(trial(2)).stopping('stopping'), view.of(trial(2)).update(update)],
  ].map((play) => {
    play();
    return screen.lines();
  });
  assert.equal(process.listenerCount('SIGTSTP'), guards + 1);
  view.end({ kind: 'stopped' }, commands);
  const [first, second] = [1, 2].map((number) => `  trial ${number}: stage 1 of 2 "head", epoch 1…`);
  const done = '  1  failed: no  rate 0.1';
  assert.deepEqual(screens, [
    [first, second],
    [done, second],
    [done, 'stopping'],
  ]);
  assert.deepEqual([screen.cursorVisible, process.listenerCount('SIGTSTP')], [true, guards]);
});

test('a resumed sweep prints how many trials had already started and which trial is the best', () => {
  const { err } = shown('plain', (view) => {
    view.begin({ ...(beginning as object), trials: [best], rules: { trials: 4, rungs: [] } } as never);
    view.finishing(best);
  });
  golden('resumed sweep', err ?? '');
});

test("a sweep's JSON output starts with an event that lists its settings", () => {
  const { out, err } = shown('json', (view) => {
    view.begin(beginning);
    view.of(trial(3)).warn('too hot');
    view.of(trial(4)).stopping('stopping');
  });
  const { kind, name, atOnce, trials, rungs, metric } = JSON.parse(out ?? '');
  assert.deepEqual([kind, name, atOnce, trials, rungs, metric], ['sweepBegun', 'rates', 2, 4, [1, 3], 'accuracy']);
  assert.equal(err, 'trial 3: warning: too hot\ntrial 4: stopping\n');
});

test('a sweep that ranks by loss lists the five trials with the lowest loss', () => {
  const trials = [0.5, 0.1, 0.6, 0.3, 0.2, 0.4].map((value, i) =>
    trial(i + 1, { standings: [{ epochs: 1, value, loss: value }] }),
  );
  const ending = {
    kind: 'succeeded',
    trial: trials[1],
    report: { test: { loss: 0.25, count: 4 } },
    record: { ...record, trials, shape: { metric: 'loss' } },
  };
  const { out = '' } = shown('plain', (view) => view.end(ending as never, commands));
  assert.match(out, /^the best of 6 trials in 1:30: trial 2, test loss 0\.2500\n/);
  assert.deepEqual(out.match(/(?<=^ {2})\d(?= {2}loss)/gm), ['2', '5', '4', '6', '1']);
});

test('the cross-validation summary still reports the successful folds if one fold fails', () => {
  const tested = [0.25, 0.75].map((loss, i) => trial(i + 1, { state: 'trained', test: { loss } }));
  const trials = [...tested, trial(3, { state: 'failed' })];
  const ending = { kind: 'succeeded', trial: tested[0], report, record: { ...record, trials } };
  golden('failed fold', shown('plain', (view) => view.end(ending as never, commands)).out ?? '');
});
