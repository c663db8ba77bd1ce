import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { goldenFile } from '../../test/support/golden.ts';
import { epochInStage, stageOf } from './epoch-numbers.ts';
import { eventText, isMinor, retentionText } from './event-text.ts';
import { type JobEvent, newEvents } from './job-event.ts';
import {
  lossSummary,
  mainMetric,
  metricChangesText,
  metricsOfSplit,
  metricText,
  namedMetricsIn,
} from './metric-text.ts';
import { isTerminalPhase } from './phase.ts';
import { type RunSummary, summarize } from './run-summary.ts';

const golden = goldenFile(import.meta.url);

const anEvent = (event: object): JobEvent => event as JobEvent;
const validation = { loss: 0.5, accuracy: 0.75, count: 8 };

function seen(...events: readonly object[]): RunSummary {
  return summarize(events.map(anEvent));
}

const twoStages = [
  { kind: 'jobStarted', stages: ['head', 'all'] },
  { kind: 'stageStarted', stage: 0, name: 'head', metric: 'loss' },
  { kind: 'epochTrained', epoch: 0 },
  { kind: 'epochTrained', epoch: 1 },
  { kind: 'epochEvaluated', stage: 0, epoch: 1, validation, best: true },
  { kind: 'stageStarted', stage: 1, name: 'all' },
  { kind: 'epochTrained', epoch: 2 },
  { kind: 'epochEvaluated', stage: 1, epoch: 2, validation, best: false },
];

test('displayed epoch numbers restart at 1 in each stage', () => {
  const run = seen(...twoStages);
  assert.deepEqual([run.stagesTotal, run.lastEpoch], [2, 2]);
  assert.deepEqual(
    run.stages.map(({ firstEpoch, best, metric }) => [firstEpoch, best?.epoch, metric]),
    [
      [0, 1, 'loss'],
      [2, undefined, undefined],
    ],
  );
  assert.deepEqual(
    [0, 1, 2, 3].map((epoch) => epochInStage(run, epoch)),
    [1, 2, 1, 2],
  );
  assert.equal(stageOf(run, 1)?.name, 'head');
});

test("a run's epoch count includes the epochs of stages reused from earlier runs", () => {
  const reused = { kind: 'stageReused', stage: 0, name: 'head', bestEpoch: 3, validation, lastEpoch: 4 };
  const entered = { kind: 'stageStarted', stage: 1, name: 'all' };
  const run = seen(reused, entered, { kind: 'stageContinued', stage: 1, bestEpoch: 6, validation, lastEpoch: 7 });
  assert.deepEqual(
    run.stages.map(({ firstEpoch, best }) => [firstEpoch, best?.epoch]),
    [
      [0, 3],
      [5, 6],
    ],
  );
  assert.equal(run.lastEpoch, 7);
  assert.equal(seen({ ...reused, validation: null }).stages[0]?.best, null);
});

test("a run's bad-sample total includes the samples that events count but do not name", () => {
  const bad = { kind: 'badSamples', samples: [{}, {}] };
  assert.equal(seen(bad, { ...bad, more: 5 }).badSamples, 9);
});

test('events are formatted as sentences', () => {
  const run = seen(...twoStages);
  const rolledBack = { toEpoch: 1 };
  const stage = { stage: 1, name: 'all' };
  const reused = {
    job: 'old',
    trainedAt: '2030-01-31T12:34:56.000Z',
    epochs: 1,
    steps: 9,
    seconds: 75,
    reason: 'worse',
  };
  const events = [
    { kind: 'stageStarted', ...stage, epochsMax: 1, stepsMax: 20 },
    { kind: 'epochTrained', epoch: 2, loss: 0.25, accuracy: 0.5, learningRate: 0.001, seconds: 3 },
    { kind: 'epochEvaluated', ...stage, epoch: 1, validation, best: true, retention: { accuracy: 0.9, drop: 0.05 } },
    { kind: 'stageEnded', ...stage, reason: 'no better', seconds: 61, bestEpoch: 2 },
    { kind: 'stageEnded', ...stage, reason: 'worse', seconds: 5, bestEpoch: 2, rolledBack },
    { kind: 'stageReused', ...stage, ...reused, bestEpoch: 2 },
    { kind: 'stageReused', ...stage, ...reused, bestEpoch: 2, rolledBack: { toEpoch: null } },
    { kind: 'stageContinued', ...reused },
    { kind: 'jobResumed', step: 7, stepsRedone: 1, trainers: 2, epochInStage: 0, stages: [stage], damaged: ['torn'] },
    { kind: 'jobResumed', step: 0, stepsRedone: 0, trainers: 1, epochInStage: 0, stages: [] },
    { kind: 'trainersScaled', from: 1, to: 4 },
    { kind: 'trainerReady', trainer: 't', engineClass: { engine: 'wasm', version: 'wasm 4.2, x 1', device: 'cpu' } },
    { kind: 'trainerReady', trainer: 't', engineClass: { engine: 'wasm', version: '4.2', device: 'cpu' } },
    { kind: 'snapshotStored', step: 4, bytes: 2e6 },
    { kind: 'tested', epoch: 2, test: { ...validation, count: 1 } },
    { kind: 'calibrated', temperature: 1.5, samples: 8 },
    { kind: 'fromTheFuture' },
  ];
  golden(
    'training events',
    events.map((event) => eventText(anEvent(event), run).text),
  );
});

test('event messages shorten long lists of bad samples or blocks, with a count of the rest', () => {
  const samples = ['a', 'b', 'c', 'd'].map((id) => ({ split: 'train', id, reason: 'torn' }));
  const text = (event: object) => eventText(anEvent(event), { ...seen(), badSamples: 11 }).text;
  golden('bad samples', text({ kind: 'badSamples', samples, more: 2 }));
  assert.doesNotMatch(text({ kind: 'badSamples', samples: samples.slice(1) }), /more/);
  const blocks = Array.from({ length: 9 }, (_, i) => ({ block: `b${i}`, ratio: 1 / (i + 1) }));
  assert.match(
    text({ kind: 'blocksRanked', samples: 1, blocks }),
    /^.*on 1 sample: b0 1, b1 0\.5, .*b7 0\.125, and 1 more$/,
  );
  assert.match(text({ kind: 'blocksRanked', samples: 1, blocks: blocks.slice(0, 8) }), /b7 0\.125$/);
});

test('a job-start event that contains warnings is displayed as a warning, with their text', () => {
  const started = { kind: 'jobStarted', name: 'a', trainers: 1, shards: 8, stages: ['head'] };
  assert.deepEqual(eventText(anEvent(started), seen()), {
    text: 'job a: 1 stage, 1 trainer, 8 shards',
    tone: 'plain',
    isProse: false,
  });
  const warned = eventText(anEvent({ ...started, warnings: ['x', 'y'] }), seen());
  const text = 'job a: 1 stage, 1 trainer, 8 shards. warning: x. y';
  assert.deepEqual(warned, { text, tone: 'warning', isProse: true });
  assert.deepEqual(
    ['trainerJoined', 'trainerLost'].map((kind) => isMinor(anEvent({ kind }))),
    [true, false],
  );
  assert.equal(retentionText({ accuracy: 0.9, drop: -0.01 } as never), '90.0 % (+1.0 points)');
  assert.equal(retentionText({ accuracy: 0.9, loss: 1, drop: 0 }), '90.0 % (+0.0 points)');
  assert.ok(isMinor(anEvent({ kind: 'generationStarted' })));
});

test('after a reconnect, watching a job skips the events that were already received', () => {
  const lines = [1, 2, 3].map((sequence) => JSON.stringify({ kind: 'x', sequence }));
  assert.deepEqual(
    newEvents(lines, 2).map(({ text }) => text),
    lines.slice(2),
  );
  for (const odd of ['{', 'null', '{"kind":"x"}', '{"sequence":1}']) {
    assert.throws(() => newEvents([odd], 0), { code: 'ProtocolViolation' }, odd);
  }
  assert.throws(() => newEvents(['x'.repeat(999)], 0), { message: /^found the job event x{200}; expected/ });
});

test('a job is over when it succeeded, failed or was cancelled, not while it is suspended', () => {
  const phases = ['Succeeded', 'Failed', 'Cancelled', 'Suspended', 'Exporting'];
  assert.deepEqual(phases.map(isTerminalPhase), [true, true, true, false, false]);
});

test('the headline metric is the model selection metric, or accuracy if models are selected by loss', () => {
  const figures = { loss: 1, count: 3, accuracy: 0.5, macroF1: 0.25 };
  assert.deepEqual([mainMetric(figures)?.name, mainMetric(figures, 'macroF1')?.name], ['accuracy', 'macroF1']);
  assert.deepEqual([mainMetric(figures, 'loss')?.name, mainMetric({ loss: 1 })], ['accuracy', null]);
  assert.deepEqual(
    namedMetricsIn(figures).map(({ name }) => name),
    ['loss', 'accuracy', 'macroF1'],
  );
  assert.equal(lossSummary({ loss: 1 }), 'loss 1.0000');
  assert.equal(metricChangesText({ accuracy: 0.25 }, figures), 'accuracy 25.0 % → 50.0 %, macro-F1 0.2500');
  assert.deepEqual([metricText('accuracy', 0.5), metricText('loss', 0.5)], ['50.0 %', '0.5000']);
  assert.deepEqual(['loss', 'accuracy', 'unknown'].map(isLowerBetter), [true, false, false]);
});

test('the validation metrics can be extracted from the combined metrics of all splits', () => {
  const metrics = {
    loss: 9,
    validationLoss: 1,
    validationMacroF1: 0.5,
    testLoss: 2,
    validation: 3,
    samplesPerSecond: 4,
  };
  assert.deepEqual(metricsOfSplit(metrics, 'validation'), { loss: 1, macroF1: 0.5 });
  assert.equal(metricsOfSplit({ validationMacroF1: 0.5 }, 'validation'), null);
});

test('each event kind is displayed in the expected style, such as plain or warning', () => {
  const [who, reason] = [{ trainer: 't', pid: 7 }, 'asked'];
  const cases = [
    [{ kind: 'sourceTested', test: validation }, 'plain'],
    [{ kind: 'servedTested', run: 'a-1', test: validation }, 'plain'],
    [{ kind: 'oldTaskMeasured', oldTask: validation }, 'plain'],
    [{ kind: 'epochEvaluated', epoch: 2, validation }, 'plain'],
    [{ kind: 'stateStored', epoch: 2, digest: 'sha256:a', bytes: 1500 }, 'plain'],
    [{ kind: 'trainerLeaving', ...who, reason }, 'plain'],
    [{ kind: 'trainerLost', ...who, reason: 'silent' }, 'warning'],
    [{ kind: 'jobSuspended', step: 4, reason }, 'warning'],
    [{ kind: 'jobUnsuspended', step: 4, trainers: 2 }, 'bold'],
    [{ kind: 'jobSucceeded', steps: 9, weightsDigest: 'sha256:a' }, 'good'],
    [{ kind: 'trainerJoined', ...who }, 'plain'],
    [{ kind: 'trainerLeft', ...who, reason }, 'plain'],
    [{ kind: 'trainerRefused', ...who, code: 'X', message: 'why' }, 'warning'],
    [{ kind: 'generationStarted', generation: 3, trainers: ['s', 't'], reason }, 'plain'],
    [{ kind: 'trainingPaused', step: 4, reason }, 'warning'],
    [{ kind: 'coordinatorReplaced', term: 2 }, 'bold'],
    [{ kind: 'engineChanged', step: 41, reason: 'different engine class' }, 'warning'],
    [{ kind: 'jobFailed', code: 'X', message: 'why' }, 'warning'],
    [{ kind: 'jobCancelled', reason }, 'warning'],
  ] as const;
  for (const [event, expected] of cases) {
    const { text, tone } = eventText(anEvent(event), seen(...twoStages));
    assert.equal(tone, expected);
    golden(event.kind, text);
  }
});

test('after a job resumes, the progress display continues at the stage and epoch where the job left off', () => {
  const stage = { name: 'all', firstEpoch: 2, best: null };
  const place = { stages: [{ stage: 1, ...stage }], stagesTotal: 3, epoch: 5, epochInStage: 3, step: 9 };
  const resumed = { kind: 'jobResumed', ...place, trainers: 1, stepsRedone: 0 };
  const run = seen(resumed);
  assert.deepEqual([run.stages, run.stagesTotal, run.lastEpoch], [[{ index: 1, ...stage }], 3, 4]);
  const tones = [resumed, { ...resumed, damaged: ['torn'] }].map((event) => eventText(anEvent(event), run).tone);
  assert.deepEqual(tones, ['good', 'warning']);
  assert.match(eventText(anEvent(resumed), seen()).text, /^resumed in stage 2 of 2 "all", epoch 4,/);
});

test('a slow gradient exchange event suggests only the remedies that apply', () => {
  const text = (localSteps: number, trainers: number): string =>
    eventText(anEvent({ kind: 'slowExchange', stage: 1, name: 'all', share: 0.724, localSteps, trainers }), seen())
      .text;
  golden('slow exchange', [text(16, 1), text(16, 0), text(0, 2)]);
});
