import assert from 'node:assert/strict';
import { test } from 'node:test';
import { none } from '@thaw/common/text/number-text.ts';
import type { Markup } from '@thaw/pages/markup.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { assertMatches } from '../../../../test/support/assert-matches.ts';
import { aPlan, aStage, JobDriver } from '../../testing/builders.ts';
import type { LiveData } from '../live-data.ts';
import { createRunLog, logEvent } from '../run-log.ts';
import { curvesSection } from './curves.ts';
import { endingMarkup } from './ending.ts';
import { eventsSection } from './events.ts';
import { delays, nowMarkup, pageTitle } from './now.ts';
import { stagesSection } from './stages.ts';
import { rangesText, trainersSection } from './trainers.ts';

const textOf = (part: unknown): string =>
  ([part].flat(9) as (Markup | null)[])
    .map((one) => one?.text ?? '')
    .join(' ')
    .replace(/<[^>]*>/g, ' ')
    .replaceAll('&#39;', "'")
    .replace(/\s+/g, ' ')
    .trim();

test('the live page abbreviates consecutive numbers as ranges, such as "0–2, 5"', () => {
  assert.deepEqual([[], [4], [0, 1, 2, 5, 7, 8]].map(rangesText), ['none', '4', '0–2, 5, 7–8']);
});

function log(...events: readonly object[]) {
  const made = createRunLog();
  for (const event of events) logEvent(made, { at: '2030-01-31T12:34:56.000Z', ...event } as JobEvent);
  return made;
}

test('the event list keeps the newest 200 events and only the latest checkpoint event', () => {
  const scaled = Array.from({ length: 203 }, (_, i) => ({ kind: 'trainersScaled', from: i, to: i + 1 }));
  const snapshot = (step: number) => ({ kind: 'snapshotStored', step, bytes: 1 });
  const made = log(...scaled, { kind: 'stateStored' }, snapshot(3), snapshot(4));
  assert.deepEqual([made.events.length, made.eventsDropped, made.summary.latest.snapshotStored?.step], [200, 3, 4]);
  assert.match(made.events[0]?.description.text ?? '', /from 3 trainers to 4/);
  assert.match(made.checkpoint?.description.text ?? '', /step 4/);
  const shown = textOf(eventsSection({ log: made, state: { phase: 'Training' } } as unknown as LiveData).body);
  assert.match(shown, /^12:34:56 UTC .*step 4.*1 B.*checkpoint\. 12:34:56 UTC scaled from 202/);
  assert.match(shown, /188 earlier events .* 3 older events in events\.jsonl\.$/);
  const over = textOf(eventsSection({ log: made, state: { phase: 'Succeeded' } } as unknown as LiveData).body);
  assert.doesNotMatch(over, /step 4/);
});

test('the event list collapses all but the newest twelve events under "earlier events"', () => {
  const endOf = (length: number): string => {
    const made = log(...Array.from({ length }, (_, i) => ({ kind: 'trainersScaled', from: i + 2, to: i + 3 })));
    return textOf(eventsSection({ log: made, state: {} } as unknown as LiveData).body).replace(
      /^.* from 3 trainers to 4 /,
      '',
    );
  };
  const first = '12:34:56 UTC scaled from 2 trainers to 3';
  assert.deepEqual([endOf(12), endOf(13)], [first, `1 earlier event ${first}`]);
});

test('the event list describes the first of three stages as "stage 1 of 3"', () => {
  const validation = { loss: 0.5, count: 8 };
  const made = log(
    {
      kind: 'jobStarted',
      name: 'digits',
      jobDigest: 'sha256:a',
      trainers: 1,
      shards: 8,
      stages: ['head', 'all', 'last'],
    },
    { kind: 'stageStarted', stage: 0, name: 'head', epochsMax: 2, stepsMax: 8 },
    { kind: 'epochTrained', stage: 0, epoch: 0, loss: 0.25 },
    { kind: 'epochEvaluated', stage: 0, epoch: 0, validation },
  );
  assert.match(made.events.at(-1)?.description.text ?? '', /^stage 1 of 3 /);
  assert.deepEqual([made.summary.trained.get(0)?.loss, made.summary.trained.get(0)?.validation], [0.25, validation]);
});

const status = {
  name: 'digits',
  state: 'Training',
  reason: '',
  message: '',
  generation: 1,
  trainersReady: 2,
  trainersWanted: 2,
  guests: 0,
  progress: null,
  advice: null,
};

function data(given: object, ofStatus: object = {}): LiveData {
  const { state } = new JobDriver(aPlan());
  const shown = { awaited: null, lastEpoch: null, out: '/out/a b', isOutElsewhere: false, isOver: false };
  return { state, status: { ...status, ...ofStatus }, ...shown, ...given } as unknown as LiveData;
}

test('the live page lists the causes of a slow run', () => {
  const parts = (reading: number) => ({ parts: { data: reading, features: 1, compute: 1, exchange: 1, apply: 1 } });
  assert.deepEqual(delays(data({ lastEpoch: parts(0.9) })), []);
  assert.deepEqual(
    delays(data({ lastEpoch: { parts: { data: 0, features: 0, compute: 0, exchange: 0, apply: 0 } } })),
    [],
  );
  assert.match(delays(data({ lastEpoch: parts(8) }))[0] ?? '', /loading.* 67 %/);
  assertMatches(delays(data({ lastEpoch: parts(1) })), [/loading.* 20 %/]);
  assertMatches(delays(data({}, { trainersReady: 1, trainersWanted: 4 })), [/1 of 4 trainers is ready/]);
  assert.deepEqual(delays(data({}, { trainersReady: 1, trainersWanted: 4, state: 'Gathering' })), []);
  assert.deepEqual(delays(data({}, { trainersReady: 0, state: 'Suspended' })), []);
  assert.match(delays(data({}, { trainersWanted: 4 }))[0] ?? '', /2 of 4 trainers are ready/);
  const advice = { trainers: 5, savedSeconds: 40, limit: 'decoding' };
  assertMatches(delays(data({}, { advice, trainersAsked: 2 })), [/\+?3 .*40 s.*decoding/]);
  const awaited = { trainer: 'trainer-2', share: 0.256 };
  assert.match(delays(data({ awaited }))[0] ?? '', /trainer-2 26 %/);
  assert.deepEqual(delays(data({ awaited }, { state: 'Evaluating' })), []);
  const state = { featureGain: { misses: 1200 } };
  assert.match(delays(data({ state }))[0] ?? '', /recomputed 1.200 times/);
});

const progress = {
  ratio: 0.256,
  remainingSeconds: 65,
  loss: 0.5,
  learningRate: 0.001,
  pace: 12.34,
  paceUnit: 'samples',
  metrics: { accuracy: 0.75, validationLoss: 0.25, validationAccuracy: 0.875 },
  stage: 0,
  stages: 2,
  stageName: 'head',
  epochInStage: 1,
  epochsInStage: 5,
  stepInEpoch: 9,
  stepsInEpoch: 8,
};

test("the page header shows the run's progress and metrics", () => {
  const shown = textOf(nowMarkup(data({}, { progress })));
  assert.match(shown, /^Stage 1 of 2 “head”, epoch 2 of at most 5, step 8 of 8: training 25\.6 %/);
  assert.match(shown, /time left 1 min 05 s .* training loss 0\.5000 accuracy 75\.0 %/);
  assert.match(
    shown,
    /validation accuracy 87\.5 % loss 0\.2500 samples per second 12\.3 learning rate 0\.001 trainers 2 of 2 ready$/,
  );
  const titles = [data({}, { progress }), data({}), data({ isOver: true }, { progress, state: 'Failed' })].map(
    pageTitle,
  );
  assert.deepEqual(titles, ['25 % digits', 'digits', 'digits: failed']);
});

test('the page header shows no metric that has not been measured', () => {
  for (const early of [{ progress, generation: 0 }, { progress: null }]) {
    assert.equal(textOf(nowMarkup(data({}, early))), 'Training trainers 2 of 2 ready');
  }
  const begun = { ...progress, remainingSeconds: 0, loss: 0, metrics: { accuracy: 0 } };
  const shown = textOf(nowMarkup(data({}, { progress: begun })));
  assert.ok(new RegExp(`time left ${none} .* training loss ${none} validation ${none} after`).test(shown), shown);
});

test('a finished run shows its output paths and next steps', () => {
  const good = textOf(endingMarkup(data({ isOver: true }, { state: 'Succeeded' })));
  assert.match(good, /report \/out\/a b\/report\.html model \/out\/a b\/model .*has ended/);
  assert.doesNotMatch(good, /--resume/);
  const bad = { state: 'Failed', reason: 'OutOfMemory', message: 'too large' };
  assert.match(
    textOf(endingMarkup(data({}, bad))),
    /^Failed \[OutOfMemory\] too large events .* thaw run --resume '\/out\/a b'$/,
  );
  assert.match(
    textOf(endingMarkup(data({}, { ...bad, reason: 'TooManyBadSamples' }))),
    /data\.maxBadSamples thaw run --resume/,
  );
  assert.match(textOf(endingMarkup(data({ isOutElsewhere: true }, bad))), /thaw results digits$/);
});

test('stages are listed as done, reused, rolled back, running or pending', () => {
  const record = (stage: number, given: object) => {
    const usual = { reused: null, best: null, epochsDone: 2, ended: null, startedAt: 5000, endedAt: 66_000 };
    return { stage, ...usual, ...given };
  };
  const stages = [
    record(0, { best: { value: 0.5 }, ended: 'no better' }),
    record(1, { reused: { job: 'old' } }),
    record(2, { reused: { job: 'old' }, rolledBack: {} }),
    record(3, { endedAt: null }),
  ];
  const state = { plan: { stages: ['a', 'b', 'c', 'd', 'e'].map((name) => aStage({ name })) }, stages };
  const shown = textOf(stagesSection(data({ state })).body);
  assert.match(
    shown,
    /^1 a done epochs 2 best 50\.0 % validation accuracy time 1 min 01 s ended because no better 2 b reused/,
  );
  assert.match(
    shown,
    /trained by old .*1 min 01 s 3 c rolled back .* 4 d running epochs 2 done, at most 2 5 e pending epochs at most 2$/,
  );
  const over = textOf(stagesSection(data({ state, isOver: true })).body);
  assert.match(over, /4 d not finished .* 5 e not started/);
});

test("the trainer table shows each trainer's current activity and data shards", () => {
  const { state } = new JobDriver(aPlan({ replicas: 2 })).gather(2).reportAll([5]);
  const beats = [
    { phase: 'exchange', done: 0, total: 0, waitingFor: 'trainer-1' },
    { phase: 'features', done: 2000, total: 1500, waitingFor: '' },
  ];
  const heartbeat = (incarnation: string) => beats[Number(incarnation)];
  const shown = textOf(trainersSection(data({ state, heartbeat })).body);
  assert.match(
    shown,
    /trainer-0 training, waiting for trainer-1 [\d–, ]+ trainer-1 computing features 1.500 of 1.500 [\d–, ]+$/,
  );
  assert.match(textOf(trainersSection(data({ state, heartbeat: () => null })).body), /trainer-0 no heartbeat yet/);
});

test('the trainer table lists trainer-9 before trainer-10', () => {
  const { state } = new JobDriver(aPlan()).gather(2);
  const members = state.members.map((member, i) => ({ ...member, name: i === 0 ? 'trainer-10' : 'trainer-9' }));
  const shown = textOf(trainersSection(data({ state: { ...state, members }, heartbeat: () => null })).body);
  assert.match(shown, /trainer-9 no heartbeat yet 4–7 trainer-10 no heartbeat yet 0–3$/);
});

test("a trainer's row shows its phase, or that it is joining or leaving", () => {
  const { state } = new JobDriver(aPlan({ replicas: 1 })).gather(1);
  const row = (beat: object, member: object = {}, more: object = {}): string => {
    const changed = { ...state, members: [{ ...state.members[0], ...member }], ...more };
    const heartbeat = () => ({ phase: 'compute', done: 0, total: 0, waitingFor: '', ...beat });
    return textOf(trainersSection(data({ state: changed, heartbeat })).body).replace(/^.* trainer-0 /, '');
  };
  assert.equal(row({ phase: 'apply' }), 'training 0–7');
  assert.equal(row({ phase: 'evaluate', done: 3, total: 20 }), 'evaluating 3 of 20 0–7');
  assert.equal(row({ phase: 'features' }), 'computing features 0–7');
  assert.equal(row({ phase: 'idle' }, { isGuest: true }), '(guest) idle 0–7');
  assertMatches(row({}, { leaving: 'SIGTERM' }), /^leaving.*: SIGTERM 0–7$/);
  assertMatches(row({}, { ready: false }, { generation: null }), /determinism check none$/);
  const joining = { preparation: { joining: ['new'] } };
  assertMatches(row({ phase: 'loading' }, { incarnation: 'new' }, joining), /join: loading .* none$/);
  assertMatches(textOf(trainersSection(data({})).body), /^No trainers/);
  assertMatches(textOf(trainersSection(data({ state, isOver: true })).body), /ended/);
});

test('the step loss chart appears once there are two points, even during the first epoch', () => {
  const losses = [
    { x: 3, y: 2.5 },
    { x: 9, y: 0.25 },
  ];
  const shown = (count: number) =>
    textOf(curvesSection(data({ epochCharts: null, losses: losses.slice(0, count) })).body);
  assertMatches(shown(1), /first epoch\.$/);
  assert.match(shown(2), /per step.*From 2\.5 at step 3 to 0\.25 at step 9\./);
});

test('the final summary shows both the baseline and the test result if the model has a baseline', () => {
  const { state } = new JobDriver(aPlan({ prompts: [] })).gather(2).reportAll([2]).runToEnd([9]);
  const shown = textOf(endingMarkup(data({ state }, { state: 'Succeeded' })));
  assert.match(shown, /before training .*0\.8000.* test .*0\.1000.*, 30 /);
});

test('the final summary shows the test result without a comparison if no baseline was measured', () => {
  const { state } = new JobDriver(aPlan()).gather(2).runToEnd([9]);
  assert.match(textOf(endingMarkup(data({ state }, { state: 'Succeeded' }))), /^Succeeded test .*0\.1000/);
});

test('a suspended run shows its state in the page title and header', () => {
  const waiting = data({}, { progress, state: 'Suspended', reason: 'for the night', trainersReady: 1, guests: 1 });
  assert.equal(pageTitle(waiting), 'digits: suspended');
  assert.match(textOf(nowMarkup(waiting)), /^Suspended: for the night .* trainers 1 of 3 ready$/);
  assert.doesNotMatch(nowMarkup(waiting).text, /class="delays"/);
});

test("the live page highlights the current stage and the run's outcome", () => {
  const classesIn = (part: unknown) =>
    Array.from((part as Markup).text.matchAll(/class="(current|other|end \w+)"/g), ([, name]) => name);
  const { state } = new JobDriver(aPlan({ stages: [aStage(), aStage({ name: 'all' })] })).gather(2);
  assert.deepEqual(classesIn(stagesSection(data({ state })).body), ['current', 'other']);
  const ends = ['Succeeded', 'Cancelled'].map((end) =>
    endingMarkup(data({}, { state: end, reason: 'SIGINT', message: 'SIGINT' })),
  );
  assert.deepEqual(ends.flatMap(classesIn), ['end good', 'end bad']);
  assert.match(textOf(ends[1]), /^Cancelled SIGINT events /);
});
