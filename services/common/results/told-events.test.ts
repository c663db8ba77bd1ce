import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventText, isMinor, retentionText } from './event-text.ts';
import { type JobEvent, newEvents } from './job-event.ts';
import { judgedEpoch } from './judged-epoch.ts';
import { changeWords, figuresIn, figuresOfSet, isLess, lossWords, mainFigure, metricText } from './metric-text.ts';
import { isTerminalPhase } from './phase.ts';
import { epochInStage, nothingSeen, type SeenRun, seeEvent, stageOf } from './seen-run.ts';

const anEvent = (event: object): JobEvent => event as JobEvent;
const validation = { loss: 0.5, accuracy: 0.75, count: 8 };

function seen(...events: readonly object[]): SeenRun {
  return events.map(anEvent).reduce(seeEvent, nothingSeen);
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

test('epochs are counted anew in each stage, whose best one is kept', () => {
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

test('a reused stage has its epochs behind it, and a continued one goes on after them', () => {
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

test('unreadable samples add up, also those that are not named', () => {
  const bad = { kind: 'badSamples', samples: [{}, {}] };
  assert.equal(seen(bad, { ...bad, more: 5 }).badSamples, 9);
});

test('events are told as sentences', () => {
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
  const cases: readonly (readonly [object, string])[] = [
    [{ kind: 'stageStarted', ...stage, epochsMax: 1, stepsMax: 20 }, 'stage 2 of 2 "all": at most 1 epoch, 20 steps'],
    [
      { kind: 'epochTrained', epoch: 2, loss: 0.25, accuracy: 0.5, learningRate: 0.001, seconds: 3 },
      'epoch 1 trained: loss 0.2500, accuracy 50.0 %, learning rate 0.001, 3.0 s',
    ],
    [
      { kind: 'epochEvaluated', ...stage, epoch: 1, validation, best: true, retention: { accuracy: 0.9, drop: 0.05 } },
      'epoch 2 validated: loss 0.5000, accuracy 75.0 %, the best so far; old task 90.0 % (-5.0 points)',
    ],
    [
      { kind: 'stageEnded', ...stage, reason: 'no better', seconds: 61, bestEpoch: 2 },
      'stage 2 of 2 "all" ended after 1:01: no better; best epoch 1',
    ],
    [
      { kind: 'stageEnded', ...stage, reason: 'worse', seconds: 5, bestEpoch: 2, rolledBack },
      'stage 2 of 2 "all" ended after 5.0 s: worse; rolled back to epoch 2 of stage "head"',
    ],
    [
      { kind: 'stageReused', ...stage, ...reused, bestEpoch: 2 },
      'stage 2 of 2 "all" reused: trained by job old at 2030-01-31 12:34 UTC (1 epoch, 9 steps in 1:15); best epoch 1',
    ],
    [
      { kind: 'stageReused', ...stage, ...reused, bestEpoch: 2, rolledBack: { toEpoch: null } },
      'stage 2 of 2 "all" reused: trained by job old at 2030-01-31 12:34 UTC (1 epoch, 9 steps in 1:15); worse; ' +
        'rolled back to the pretrained weights and an untrained head',
    ],
    [{ kind: 'stageContinued', ...reused }, 'goes on after 1 epoch that job old trained at 2030-01-31 12:34 UTC'],
    [
      { kind: 'jobResumed', step: 7, stepsRedone: 1, trainers: 2, epochInStage: 0, stages: [stage], damaged: ['torn'] },
      'resumed in stage 2 of 2 "all", epoch 1, after step 7, 2 trainers; about 1 step trained again. warning: torn',
    ],
    [
      { kind: 'jobResumed', step: 0, stepsRedone: 0, trainers: 1, epochInStage: 0, stages: [] },
      'resumed at the beginning, 1 trainer; features in the cache are not computed again',
    ],
    [{ kind: 'trainersScaled', from: 1, to: 4 }, 'scaled from 1 trainer to 4'],
    [
      { kind: 'trainerReady', trainer: 't', engineClass: { engine: 'wasm', version: 'wasm 4.2, x 1', device: 'cpu' } },
      't ready: wasm 4.2 on cpu',
    ],
    [
      { kind: 'trainerReady', trainer: 't', engineClass: { engine: 'wasm', version: '4.2', device: 'cpu' } },
      't ready: wasm 4.2 on cpu',
    ],
    [{ kind: 'snapshotStored', step: 4, bytes: 2e6 }, 'snapshot after step 4: 2.0 MB'],
    [
      { kind: 'tested', epoch: 2, test: { ...validation, count: 1 } },
      'test of epoch 1: accuracy 75.0 %, loss 0.5000, 1 sample',
    ],
    [{ kind: 'calibrated', temperature: 1.5, samples: 8 }, 'temperature 1.5, fitted on 8 validation samples'],
    [{ kind: 'fromTheFuture' }, 'event fromTheFuture'],
  ];
  for (const [event, text] of cases) assert.equal(eventText(anEvent(event), run).text, text);
});

test('of many samples and blocks the first are named, and the others counted', () => {
  const samples = ['a', 'b', 'c', 'd'].map((id) => ({ split: 'train', id, reason: 'torn' }));
  const text = (event: object) => eventText(anEvent(event), { ...nothingSeen, badSamples: 11 }).text;
  assert.equal(
    text({ kind: 'badSamples', samples, more: 2 }),
    '6 unreadable samples left out (11 so far): train a: torn; train b: torn; train c: torn; and 3 more',
  );
  assert.doesNotMatch(text({ kind: 'badSamples', samples: samples.slice(1) }), /more/);
  const blocks = Array.from({ length: 9 }, (_, i) => ({ block: `b${i}`, ratio: 1 / (i + 1) }));
  assert.match(
    text({ kind: 'blocksRanked', samples: 1, blocks }),
    /^.*on 1 sample: b0 1, b1 0\.5, .*b7 0\.125, and 1 more$/,
  );
  assert.match(text({ kind: 'blocksRanked', samples: 1, blocks: blocks.slice(0, 8) }), /b7 0\.125$/);
});

test('a warning is told in full, and what a view shows by itself is minor', () => {
  const started = { kind: 'jobStarted', name: 'a', trainers: 1, shards: 8, stages: ['head'] };
  assert.deepEqual(eventText(anEvent(started), nothingSeen), {
    text: 'job a: 1 stage, 1 trainer, 8 shards',
    tone: 'plain',
    isProse: false,
  });
  const warned = eventText(anEvent({ ...started, warnings: ['x', 'y'] }), nothingSeen);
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

test('a watch that is opened again tells only what is new', () => {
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

test('an epoch is judged where it was validated, of another run the best one', () => {
  assert.equal(judgedEpoch(anEvent({ kind: 'epochTrained', epoch: 1 })), null);
  const reused = { kind: 'stageReused', stage: 1, bestEpoch: 4, lastEpoch: 9, validation };
  assert.deepEqual(judgedEpoch(anEvent(reused)), { epoch: 4, stage: 1, validation });
  assert.equal(judgedEpoch(anEvent({ ...reused, kind: 'stageContinued' }))?.epoch, 4);
});

test('a job is over when it succeeded, failed or was cancelled, not while it is suspended', () => {
  const phases = ['Succeeded', 'Failed', 'Cancelled', 'Suspended', 'Exporting'];
  assert.deepEqual(phases.map(isTerminalPhase), [true, true, true, false, false]);
});

test('beside the loss stands the metric that decides, or the first one', () => {
  const figures = { loss: 1, count: 3, accuracy: 0.5, macroF1: 0.25 };
  assert.deepEqual([mainFigure(figures)?.name, mainFigure(figures, 'macroF1')?.name], ['accuracy', 'macroF1']);
  assert.deepEqual([mainFigure(figures, 'loss')?.name, mainFigure({ loss: 1 })], ['accuracy', null]);
  assert.deepEqual(
    figuresIn(figures).map(({ name }) => name),
    ['loss', 'accuracy', 'macroF1'],
  );
  assert.equal(lossWords({ loss: 1 }), 'loss 1.0000');
  assert.equal(changeWords({ accuracy: 0.25 }, figures), 'accuracy 25.0 % → 50.0 %, macro-F1 0.2500');
  assert.deepEqual([metricText('accuracy', 0.5), metricText('loss', 0.5)], ['50.0 %', '0.5000']);
  assert.deepEqual(['loss', 'accuracy', 'unknown'].map(isLess), [true, false, false]);
});

test("the metrics of a set are found by its name, and those of another set aren't", () => {
  const metrics = {
    loss: 9,
    validationLoss: 1,
    validationMacroF1: 0.5,
    testLoss: 2,
    validation: 3,
    samplesPerSecond: 4,
  };
  assert.deepEqual(figuresOfSet(metrics, 'validation'), { loss: 1, macroF1: 0.5 });
  assert.equal(figuresOfSet({ validationMacroF1: 0.5 }, 'validation'), null);
});

test('a trainer that shares no features is told what would help', () => {
  const engineClass = { engine: 'wasm', version: '4.2', device: 'cpu' };
  const ready = { kind: 'trainerReady', trainer: 't', engineClass, computesApart: true };
  assert.equal(
    eventText(anEvent(ready), seen()).text,
    't ready: wasm 4.2 on cpu. It computes its features by itself before it trains; with trainers.cache.shared in the ' +
      'job, all share the first pass',
  );
});

test('what happens before training, to trainers and at the end is told with its tone', () => {
  const [who, reason] = [{ trainer: 't', pid: 7 }, 'asked'];
  const tested = 'accuracy 75.0 %, loss 0.5000, 8 samples';
  const cases: readonly (readonly [object, text: string, tone: string])[] = [
    [{ kind: 'sourceTested', test: validation }, `before training: ${tested}`, 'plain'],
    [{ kind: 'servedTested', run: 'a-1', test: validation }, `served so far, a-1: ${tested}`, 'plain'],
    [{ kind: 'oldTaskMeasured', oldTask: validation }, 'old task before training: accuracy 75.0 %, 8 samples', 'plain'],
    [{ kind: 'epochEvaluated', epoch: 2, validation }, 'epoch 1 validated: loss 0.5000, accuracy 75.0 %', 'plain'],
    [{ kind: 'stateStored', epoch: 2, digest: 'sha256:a', bytes: 1500 }, 'epoch 1 stored: sha256:a, 1.5 kB', 'plain'],
    [{ kind: 'trainerLeaving', ...who, reason }, 't (pid 7) asks to leave: asked', 'plain'],
    [{ kind: 'trainerLost', ...who, reason: 'silent' }, 't (pid 7) lost: silent', 'warning'],
    [{ kind: 'jobSuspended', step: 4, reason }, 'suspended after step 4: asked', 'warning'],
    [{ kind: 'jobUnsuspended', step: 4, trainers: 2 }, 'resumed after step 4, with 2 trainers', 'bold'],
    [
      { kind: 'jobSucceeded', steps: 9, weightsDigest: 'sha256:a' },
      'succeeded after 9 steps: weights sha256:a',
      'good',
    ],
    [{ kind: 'trainerJoined', ...who }, 't joined (pid 7)', 'plain'],
    [{ kind: 'trainerLeft', ...who, reason }, 't (pid 7) left: asked', 'plain'],
    [{ kind: 'trainerRefused', ...who, code: 'X', message: 'why' }, 't refused [X] why', 'warning'],
    [{ kind: 'generationStarted', generation: 3, trainers: ['s', 't'], reason }, 'generation 3: s, t (asked)', 'plain'],
    [{ kind: 'trainingPaused', step: 4, reason }, 'paused after step 4: asked', 'warning'],
    [{ kind: 'coordinatorReplaced', term: 2 }, 'another coordinator has taken over (term 2)', 'bold'],
    [{ kind: 'jobFailed', code: 'X', message: 'why' }, 'failed [X] why', 'warning'],
    [{ kind: 'jobCancelled', reason }, 'cancelled: asked', 'warning'],
  ];
  for (const [event, ...expected] of cases) {
    const { text, tone } = eventText(anEvent(event), seen(...twoStages));
    assert.deepEqual([text, tone], expected);
  }
});

test('a resumed run knows its stages and the epochs behind it, and warns where a snapshot was damaged', () => {
  const stage = { name: 'all', firstEpoch: 2, best: null };
  const place = { stages: [{ stage: 1, ...stage }], stagesTotal: 3, epoch: 5, epochInStage: 3, step: 9 };
  const resumed = { kind: 'jobResumed', ...place, trainers: 1, stepsRedone: 0 };
  const run = seen(resumed);
  assert.deepEqual(run, { ...nothingSeen, stages: [{ index: 1, ...stage }], stagesTotal: 3, lastEpoch: 4 });
  const tones = [resumed, { ...resumed, damaged: ['torn'] }].map((event) => eventText(anEvent(event), run).tone);
  assert.deepEqual(tones, ['good', 'warning']);
  assert.match(eventText(anEvent(resumed), nothingSeen).text, /^resumed in stage 2 of 2 "all", epoch 4,/);
});
