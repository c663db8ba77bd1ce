import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EpochRecord } from '@thaw/common/evaluation/measurements.ts';
import type { JobPlan } from '@thaw/common/job/job-plan.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { aPlan, aStage, JobDriver } from '../testing/builders.ts';
import { describeDivergence } from './checkpoints/divergence.ts';
import { changeText, departingNames, stopText } from './membership/change-text.ts';
import { failureOf } from './membership/members.ts';
import { welcomeMessage } from './membership/welcome.ts';
import { epochRecordsPerStageMax, retainedEpochs } from './stages/epoch-history.ts';
import { evaluatedModel } from './stages/evaluated-model.ts';
import { likelySteps } from './stages/likely-end.ts';
import { withoutDowntime } from './stages/progression.ts';
import { chosenWeights, entryOf, lastEpochOf } from './state/accepted-stages.ts';
import { statesAfter, statesOf } from './state/cached-stage.ts';
import { continueLog, eventLine, record } from './state/event-log.ts';
import { inputAfter } from './state/stage-key.ts';
import type { JobState, StageRecord, StageResult, StoredState } from './state/state.ts';

test('divergence names the minority, or all members if there is none', () => {
  const names = ['a', 'b', 'c', 'd'];
  assert.equal(describeDivergence(names, ['1', '1', '1', '1']), null);
  assert.equal(describeDivergence(names, ['1', '2', '1', '1']), 'b differs from the others: b: 2; a, c, d: 1');
  assertMatches(describeDivergence(names, ['1', '2', '1', '2']), /trainers differ: a, c: 1; b, d: 2$/);
});

const epochs = (count: number): EpochRecord[] =>
  Array.from({ length: count }, (_, epoch) => ({ epoch }) as EpochRecord);

test('of a long stage the newest epochs are kept, and the best one', () => {
  const plan = (stages: number) => ({ stages: Array.from({ length: stages }, () => aStage()) });
  const kept = (count: number, best: number, stages = 1) =>
    retainedEpochs(epochs(count), best, plan(stages)).map(({ epoch }) => epoch);
  assert.equal(kept(epochRecordsPerStageMax, 0).length, epochRecordsPerStageMax);
  const long = kept(40, 3);
  assert.deepEqual([long.length, long[0], long[1], long.at(-1)], [30, 3, 11, 39]);
  assert.deepEqual(kept(40, 39).slice(0, 1), [10]);
  // 450 records of 64 stages are seven each; with very many stages two are left.
  assert.deepEqual([kept(40, 0, 64).length, kept(40, 0, 450)], [7, [0, 39]]);
});

test('a stage without a rule trains all of its steps, one with a rule likely ends between its soonest and latest end', () => {
  const advanceOn = { metric: 'loss', mode: 'min', patience: 3, minDelta: 0 } as const;
  const plan = aStage({ advanceOn, stepsPerEpoch: 10, steps: 1000 });
  const open = { plan, left: 1000, isFirst: true, record: undefined };
  assert.equal(likelySteps({ ...open, plan: aStage() }), 1000);
  const near = (found: number, expected: number) =>
    assert.ok(Math.abs(found - expected) < 1e-9, `${found}, ${expected}`);
  // The soonest end is after four epochs: 40 steps.
  near(likelySteps(open), 40 ** 0.4 * 1000 ** 0.6);
  near(likelySteps({ ...open, isFirst: false }), 40 ** 0.75 * 1000 ** 0.25);
  const after = (losses: readonly number[], stale: number) => {
    const validated = losses.map((loss) => ({ validation: { loss, count: 1 } }));
    return { ...open, record: { epochs: validated, plateau: { best: 1, stale } } as unknown as StageRecord };
  };
  // Every epoch is better than the last: as late as it gets. None is: as soon.
  near(likelySteps(after([5, 4, 3, 2], 0)), 30 ** 0.1 * 1000 ** 0.9);
  near(likelySteps(after([1, 2, 2, 2], 2)), 10 ** 0.9 * 1000 ** 0.1);
  // Only the newest ten epochs count.
  near(likelySteps(after([9, 8, 7, ...new Array(10).fill(2)], 2)), 10 ** 0.9 * 1000 ** 0.1);
  assert.equal(likelySteps({ ...open, left: 5 }), 5);
});

test('the time between a stop and a resume counts for nothing, also in the stage in progress', () => {
  const stages = [
    { startedAt: 10, endedAt: 20 },
    { startedAt: 30, endedAt: null },
  ];
  const state = {
    startedAt: 5,
    cursor: { epochStartedAt: 40 },
    stages,
    resumed: { times: 1, stepsRedone: 0, at: { stoppedAt: 100 } },
  } as unknown as JobState;
  const moved = withoutDowntime(state, 160);
  assert.deepEqual([moved.startedAt, moved.cursor.epochStartedAt], [65, 100]);
  assert.deepEqual(
    moved.stages.map(({ startedAt }) => startedAt),
    [10, 90],
  );
  assert.equal(withoutDowntime(state, 90).startedAt, 5);
  const running = { ...state, resumed: { ...state.resumed, at: null } };
  assert.equal(withoutDowntime(running, 160), running);
});

test('a membership change names who leaves, who joins and the requested number', () => {
  const play = new JobDriver(aPlan({ replicas: 2 })).gather(2).reportAll([5]);
  assert.equal(changeText(play.state, play.state), 'with the same trainers');
  const alone = { ...play.state, wanted: 1 };
  assert.equal(departingNames(alone), 'trainer-1');
  assert.equal(changeText(alone, { wanted: 2 }), 'without trainer-1 (1 requested)');
  const reason = 'too few';
  assertMatches(
    (['end', 'suspend', 'wait'] as const).map((next) => stopText({ next, reason })),
    [/shutdown/, /suspend/, 'because too few'],
  );
});

test("a trainer's failure has only the location that it reports", () => {
  const failure = { code: 'NonFinite', message: 'NaN', stage: 1, step: 7, tensor: '' };
  const member = { name: 'trainer-1' } as Parameters<typeof failureOf>[0];
  const named = { code: 'NonFinite', message: 'trainer-1: NaN', trainer: 'trainer-1' };
  assert.deepEqual(failureOf(member, failure), { ...named, stage: 1, step: 7 });
  assert.deepEqual(failureOf(member, { ...failure, tensor: 'a' }), { ...named, stage: 1, step: 7, tensor: 'a' });
  assert.deepEqual(failureOf(member, { ...failure, stage: 0, step: 0 }), named);
  assert.deepEqual(failureOf(member, { ...failure, step: 0, tensor: 'a' }), {
    ...named,
    stage: 1,
    step: 0,
    tensor: 'a',
  });
});

test('an admitted trainer receives the locations of all artifacts', () => {
  const plan = aPlan();
  const artifacts = { ...plan.artifacts, sharedFolder: '/shared', oldGraph: 'sha256:old' };
  const { state } = new JobDriver({ ...plan, artifacts });
  const { graph, job, manifest, weights, dataRoot } = artifacts;
  assert.deepEqual(welcomeMessage(state, 'nats://here'), {
    ...{ uid: '01TEST', name: 'digits', term: 1, runToken: 'f'.repeat(16), natsUrl: 'nats://here' },
    ...{ jobDigest: job, graphDigest: graph, oldGraphDigest: 'sha256:old', manifestDigest: manifest },
    ...{ weightsDigests: weights, dataRoot, sharedFolder: '/shared' },
  });
});

test("the previous task is judged as its own classifier, and an older plan's task is one of images", () => {
  const plan: JobPlan = aPlan({ classes: 3, retention: { classes: 1000, maxDrop: null, onExceed: 'stop' } });
  const outputsOf = (set: Parameters<typeof evaluatedModel>[1], given = plan) => {
    const { objective, outputs } = evaluatedModel(given, set);
    return [objective.labels, outputs];
  };
  assert.deepEqual(
    [outputsOf('validation'), outputsOf('retention')],
    [
      ['classes', 3],
      ['classes', 1000],
    ],
  );
  assert.deepEqual(outputsOf('test', { ...plan, task: 'objectDetection' }), ['boxes', 3]);
  assert.equal(outputsOf('retention', { ...plan, task: 'objectDetection' })[0], 'classes');
});

test('events are numbered on, also after those that only the file has', () => {
  const { state } = new JobDriver(aPlan());
  const logged = record(record(state, 5, { kind: 'jobCancelled', reason: 'a' }), 6, {
    kind: 'jobCancelled',
    reason: 'b',
  });
  assert.deepEqual(
    logged.outbox.map(({ id, sequence }) => [id, sequence]),
    [
      ['1.1', 1],
      ['1.2', 2],
    ],
  );
  assert.equal(
    eventLine(logged.outbox[0] as (typeof logged.outbox)[0]),
    '{"id":"1.1","sequence":1,"at":"1970-01-01T00:00:00.005Z","kind":"jobCancelled","reason":"a"}',
  );
  const ahead = continueLog(logged, 1);
  assert.deepEqual([ahead.eventSequence, ahead.outbox.length], [2, 1]);
  assert.deepEqual([continueLog(logged, 9).eventSequence, continueLog(logged, 9).outbox.length], [9, 0]);
});

const stored = (name: string, epoch: number): StoredState =>
  ({ digest: `sha256:${name}`, bytes: 1, epoch }) as StoredState;

function aRecord(stage: number, given: Partial<StageRecord> = {}): StageRecord {
  const best = { epoch: 10 * stage, value: 1, stored: stored(`best${stage}`, 10 * stage) };
  return { stage, firstStep: 1 + 100 * stage, steps: 100, epochs: epochs(3), best, ...given } as StageRecord;
}

const undone = { best: { epoch: 20, value: 0, stored: null }, rolledBack: { toEpoch: 10 } } as Partial<StageRecord>;

test('what comes next builds on the last stage that was not rolled back', () => {
  const stages = [aRecord(0), aRecord(1), aRecord(2, undone)];
  const held = stored('held', 12);
  const state = { stages, held, plan: aPlan() } as unknown as JobState;
  assert.equal(entryOf(state, { onEnter: 'continue' }), held);
  assert.equal(entryOf(state, { onEnter: 'restoreBest' })?.digest, 'sha256:best1');
  assert.deepEqual(chosenWeights(state), { stage: 1, epoch: 10, stored: stored('best1', 10) });
  const last = { ...state, plan: aPlan({ weights: 'last' }) };
  assert.deepEqual(chosenWeights(last), { stage: 1, epoch: 12, stored: held });
  assert.deepEqual([lastEpochOf(aRecord(1), held), lastEpochOf(aRecord(2, undone), held)], [12, 2]);
  // Of three stages of 100 steps the last one ends with step 300.
  assert.deepEqual(inputAfter(stages, held), { state: 'sha256:held', best: 'sha256:best1', epoch: 2, step: 300 });
  assert.equal(inputAfter([aRecord(0, undone)], held).best, 'sha256:held');
});

test('a cached stage needs its last state and its best one, once each', () => {
  const result = (stage: number, held: string, given = {}) =>
    ({ record: aRecord(stage, given), held: stored(held, 1) }) as StageResult;
  assert.deepEqual(statesOf(result(1, 'held')), ['sha256:held', 'sha256:best1']);
  assert.deepEqual(statesOf(result(1, 'best1')), ['sha256:best1']);
  assert.deepEqual(statesOf(result(1, 'held', undone)), ['sha256:held']);
  assert.deepEqual(statesAfter([result(0, 'a'), result(1, 'b'), result(2, 'c', undone)]), ['sha256:c', 'sha256:best1']);
});
