// Golden frames of each distinct phase, and the property that no line exceeds the terminal width.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { JobUpdate } from '@thaw/proto/gen/thaw/v1/JobUpdate.ts';
import { lineWidth, paint } from '@thaw/terminal/styled-line.ts';
import { fc } from '../../test/support/fast-check.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { foldUpdate } from './fold-update.ts';
import { historyLines } from './history.ts';
import { liveBlock, sparkline, stepBar } from './live-block.ts';
import { progressText } from './progress-text.ts';
import { overTheWire, type SimulatedUpdate, simulateRun } from './testing/simulated-run.ts';
import { initialViewState, type ViewState } from './view-state.ts';

const golden = goldenFile(import.meta.url);

const run = simulateRun();
const start = initialViewState({ monotonic: 0, wall: run.began });

/** Returns the state and time at the first matching update. */
function until(found: (update: SimulatedUpdate) => boolean): { readonly state: ViewState; readonly now: number } {
  const index = run.updates.findIndex(found);
  assert.notEqual(index, -1);
  const state = run.updates.slice(0, index + 1).reduce((before, { update }) => foldUpdate(before, update).state, start);
  return { state, now: run.updates[index]?.at ?? 0 };
}

function during(phase: string, stage: number, epoch: number) {
  return ({ update: { status } }: SimulatedUpdate): boolean => {
    const { progress } = status ?? {};
    const here = progress?.stage === stage && progress.epochInStage === epoch;
    return (
      here && (progress.phase === phase || status?.state === phase) && (phase !== 'compute' || progress.stepInEpoch > 9)
    );
  };
}

const moments = {
  'starting a process': { state: { ...start, starting: 'starting the coordinator' }, now: 3100 },
  'gathering trainers': until(({ update }) => update.status?.trainersReady === 1),
  'computing features': until(during('features', 0, 0)),
  'training the first epoch': until(during('compute', 0, 0)),
  'training a later stage': until(during('compute', 2, 1)),
  validating: until(during('evaluate', 0, 1)),
  storing: until(during('Storing', 0, 3)),
  exporting: until(({ update }) => update.status?.state === 'Exporting'),
};

for (const width of [120, 80, 40, 20]) {
  it(`the progress panel renders every phase at ${width} columns`, () => {
    const frames = Object.entries(moments).map(([name, { state, now }]) => {
      const lines = liveBlock(state, width, now).map((spans) => paint(spans, false));
      return [`# ${name}`, ...lines.slice(1), ''].join('\n');
    });
    golden(`live-block-${width}`, frames.join('\n'));
  });
}

it('the progress panel keeps a constant height during a stage', () => {
  const { 'starting a process': _, 'gathering trainers': __, ...stages } = moments;
  for (const { state, now } of Object.values(stages)) assert.equal(liveBlock(state, 80, now).length, 6);
});

it('the progress panel and the status line show the copies of preprocessing pods', () => {
  const { state, now } = moments['gathering trainers'];
  const counts = { samplesDone: 420, samplesPlanned: 1000, samplesPerSecond: 80 };
  const outlook = { operation: 'Preprocessing', action: 'preprocessed', bottleneck: 'decoding', ...counts };
  const progress = { ...moments.validating.state.status?.progress, outlook, remainingSeconds: 4000 };
  const status = { ...state.status, progress } as never;
  const lines = liveBlock({ ...state, status }, 120, now).map((spans) => paint(spans, false));
  assert.match(lines.join('\n'), /420\/1000 preprocessed.*\n.*1:06:40 left.*decoding/);
  assert.match(progressText(status), /420\/1000.*decoding.*1:06:40 left/);
});

it('the progress panel shows the recommended number of trainers only if the terminal is wide enough', () => {
  const { state, now } = moments['training a later stage'];
  const linesWith = (changes: object, width: number): string[] =>
    liveBlock({ ...state, status: { ...state.status, ...changes } as never }, width, now).map((spans) =>
      paint(spans, false),
    );
  const advised = { trainersAsked: 2, advice: { trainers: 1, limit: 'exchange' } };
  const usual = linesWith({ advice: null }, 80).at(-1);
  assert.match(linesWith(advised, 120).at(-1) ?? '', new RegExp(`^${usual}  1 trainer .*: exchange$`));
  assert.equal(linesWith(advised, 80).at(-1), usual);
  assert.deepEqual(linesWith({ progress: null }, 80).slice(1, -1), ['training']);
});

it('the progress panel wraps the startup message to at most five lines', () => {
  const lines = liveBlock({ ...start, starting: 'a b c d e f g h i j k l m n o p' }, 3, 0);
  assert.deepEqual(
    lines.slice(1, -1).map((spans) => paint(spans, false)),
    ['a b', 'c d', 'e f', 'g h', 'i j'],
  );
});

const anyName = fc.string({ unit: 'grapheme', maxLength: 60 });
const anyNumber = fc.oneof(fc.double(), fc.nat(), fc.constantFrom(0, 1, 1e300, -5, Number.NaN));
const anyCount = fc.nat({ max: 2_000_000_000 });
const anyProgress = fc.record({
  stage: fc.nat(99),
  stages: fc.nat(99),
  stageName: anyName,
  epochInStage: anyCount,
  epochsInStage: anyCount,
  step: anyCount,
  stepInEpoch: anyCount,
  stepsInEpoch: anyCount,
  phase: fc.constantFrom('loading', 'idle', 'features', 'compute', 'exchange', 'apply', 'evaluate', ''),
  phaseDone: anyCount,
  phaseTotal: anyCount,
  phaseRemainingSeconds: anyNumber,
  loss: anyNumber,
  accuracy: anyNumber,
  validationLoss: anyNumber,
  validationAccuracy: anyNumber,
  hasValidation: fc.boolean(),
  samplesPerSecond: anyNumber,
  pace: anyNumber,
  paceUnit: fc.constantFrom('samples', 'tokens'),
  remainingSeconds: anyNumber,
});
const phases = [
  'Preparing',
  'Gathering',
  'Training',
  'Evaluating',
  'Storing',
  'Exporting',
  'Succeeded',
  'Failed',
  'Cancelled',
];
const anyStatus = fc.record({
  state: fc.constantFrom(...phases),
  reason: anyName,
  trainersReady: anyCount,
  trainersWanted: anyCount,
  progress: anyProgress,
});
const metrics = fc.record({
  loss: anyNumber,
  accuracy: anyNumber,
  macroF1: anyNumber,
  auc: anyNumber,
  count: anyCount,
});
const stage = fc.nat(5);
const epoch = fc.nat(50);
const anyEntry = fc.oneof(
  fc.record({
    kind: fc.constant('jobStarted'),
    name: anyName,
    trainers: stage,
    shards: stage,
    stages: fc.array(anyName),
  }),
  fc.record({ kind: fc.constant('trainerRefused'), trainer: anyName, code: fc.constant('Internal'), message: anyName }),
  fc.record({ kind: fc.constant('stageStarted'), stage, name: anyName, epochsMax: epoch, stepsMax: anyCount }),
  fc.record({
    kind: fc.constant('epochTrained'),
    stage,
    epoch,
    loss: anyNumber,
    accuracy: anyNumber,
    learningRate: anyNumber,
    seconds: anyNumber,
  }),
  fc.record({ kind: fc.constant('epochEvaluated'), stage, epoch, validation: metrics, best: fc.boolean() }),
  fc.record({
    kind: fc.constant('stageEnded'),
    stage,
    name: anyName,
    reason: anyName,
    bestEpoch: epoch,
    seconds: anyNumber,
  }),
  fc.record({
    kind: fc.constant('badSamples'),
    samples: fc.array(fc.record({ split: fc.constant('train'), id: anyName, reason: anyName }), {
      minLength: 1,
      maxLength: 5,
    }),
  }),
  fc.record({ kind: fc.constant('tested'), test: metrics, epoch }),
);
const anyUpdate = fc.record({ status: anyStatus, entries: fc.array(anyEntry, { maxLength: 3 }) });

it('the progress panel and event history fit any terminal width from 10 to 200 columns', () => {
  fc.assert(
    fc.property(
      fc.array(anyUpdate, { maxLength: 6 }),
      fc.integer({ min: 10, max: 200 }),
      anyName,
      (updates, width, what) => {
        let state: ViewState = { ...start, starting: what };
        let sequence = 0;
        const check = (lines: ReturnType<typeof liveBlock>): void => {
          for (const spans of lines) assert.ok(lineWidth(spans) <= width, `${paint(spans, false)} is over ${width}`);
        };
        check(liveBlock(state, width, 0));
        for (const { status, entries } of updates) {
          const at = new Date(run.began + sequence * 1e6).toISOString();
          const events = entries.map((entry) => JSON.stringify({ id: '1', sequence: ++sequence, at, ...entry }));
          const update: JobUpdate = { status, events };
          const folded = foldUpdate(state, overTheWire(update));
          state = folded.state;
          check(folded.history.flatMap((entry) => historyLines(entry, width)));
          check(liveBlock(state, width, sequence * 1e7));
        }
      },
    ),
  );
});

it('on a narrow terminal, the progress panel omits the validation loss of the best epoch', () => {
  const { state, now } = moments['training a later stage'];
  const validation = liveBlock(state, 60, now)[4] ?? [];
  assert.equal(paint(validation, false), 'validation  loss 0.1000  accuracy  90.0 %  best 90.0 %');
});

for (const { done, total, bar } of [
  { done: 0, total: 4, bar: '────────' },
  { done: 1, total: 4, bar: '━━──────' },
  { done: 4, total: 4, bar: '━━━━━━━━' },
  { done: 9, total: 4, bar: '━━━━━━━━' },
  { done: 1, total: 0, bar: '────────' },
]) {
  it(`the progress bar draws ${done} of ${total} as ${bar}`, () => assert.equal(stepBar(done, total, 8).join(''), bar));
}

it('the progress bar is full only when all steps are done', () => {
  assert.equal(stepBar(999, 1000, 8).join(''), '━━━━━━━─');
});

for (const { values, width, line } of [
  { values: [], width: 5, line: '' },
  { values: [2, 2, 2], width: 5, line: '▁▁▁' },
  { values: [8, 1, 2, 3], width: 3, line: '▁▅█' },
  { values: [1, 2], width: 0, line: '' },
]) {
  it(`the sparkline draws [${values}] in ${width} cells as "${line}"`, () =>
    assert.equal(sparkline(values, width), line));
}
