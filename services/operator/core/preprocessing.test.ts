import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { conditionOf, type FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { eventsOf } from '../objects/job-event.ts';
import {
  aGonePod,
  aJob,
  annotated,
  aPod,
  aVideoJob,
  type Copying,
  conditionText,
  type SomeFacts,
  someFacts,
  whileCopying,
} from '../testing/some-facts.ts';
import type { PodFacts } from './facts.ts';
import { mayPreprocess } from './preprocessing.ts';
import { type Decision, reconcile } from './reconcile.ts';

const base = [aPod('broker'), aPod('coordinator')];
const three = (changes: Partial<PodFacts> = {}) => [
  ...base,
  ...[1, 2, 3].map((number) => aPod('preprocessor', { name: `p${number}`, ...changes })),
];

function decided(copying: Copying = {}, { says, replicas, ...facts }: SomeFacts = {}): Decision {
  return reconcile(
    someFacts({
      job: aVideoJob(),
      pods: three(),
      replicas: { trainer: 0, preprocessor: 3, ...replicas },
      says: says === null ? null : { ...whileCopying(copying), ...says },
      ...facts,
    }),
  );
}

const done = { podsWanted: 0, podsWorking: 0, holdsTrainers: false };
const stopped = { isReady: false, isRunning: false };
const pending = { pods: three({ ...stopped, problem: { reason: 'Unschedulable', message: 'Insufficient cpu' } }) };
const reasonOf = ({ status }: Decision, type: Parameters<typeof conditionOf>[1]): string => {
  const condition = conditionOf({ status }, type);
  return condition ? `${condition.status} ${condition.reason}` : 'absent';
};
const eventsBetween = (before: FineTuneJobStatus, after: FineTuneJobStatus): string[] =>
  (eventsOf(aVideoJob({}, before), after, new Date(0)) as unknown as Record<string, string>[]).map(
    ({ type, reason }) => `${type} ${reason}`,
  );

it('only a staged video job may have preprocessing pods', () => {
  const onCpus = { trainers: aJob().spec.trainers };
  const headOnly = { ...aJob().spec.train, schedule: { preset: 'linear-probe' as const } };
  assert.deepEqual(
    [aVideoJob(), aVideoJob({ ...onCpus, defaults: 6, preprocessing: { replicas: 1 } })].map(mayPreprocess),
    [true, true],
  );
  const withAdapters = { train: headOnly, model: { ...aJob().spec.model, adapters: {} as never } };
  assert.deepEqual([aVideoJob({ task: 'videoTagging' }), aVideoJob(withAdapters)].map(mayPreprocess), [true, true]);
  const others = [onCpus, { preprocessing: { replicas: 0 } }, { train: headOnly }].map((spec) => aVideoJob(spec));
  assert.deepEqual([aJob(), ...others].map(mayPreprocess), [false, false, false, false]);
});

describe('the numbers of preprocessing pods and trainers', () => {
  const cancelled = annotated({ [annotations.cancelled]: 'no' }, aVideoJob());
  const cases: readonly [what: string, Copying, SomeFacts, [preprocessors: number, trainers: number]][] = [
    ['while the coordinator holds the trainers', {}, { replicas: { preprocessor: 0 } }, [3, 0]],
    ['while the pods are pending', { podsWorking: 0 }, pending, [3, 0]],
    ['when the copies are nearly done', { holdsTrainers: false }, {}, [3, 2]],
    ['when the copies are done', done, {}, [0, 2]],
    ['when a restarted coordinator holds trainers that have started', {}, { replicas: { trainer: 2 } }, [3, 2]],
    [
      'when a restarted coordinator reports no preprocessing',
      {},
      { says: { preprocessing: undefined as never } },
      [0, 2],
    ],
    ['before a restarted operator reaches the coordinator', {}, { says: null }, [3, 0]],
    ['before a resumed coordinator decides', done, { says: { state: 'Suspended' } }, [0, 0]],
    ['of a suspended job', {}, { job: aVideoJob({ suspend: true }) }, [0, 0]],
    ['of a cancelled job', {}, { job: cancelled }, [0, 0]],
    ['of a failed job', {}, { says: { state: 'Failed' } }, [0, 0]],
    ['of a job that is taken over', {}, { isForeign: true, says: null }, [0, 0]],
  ];
  for (const [what, copying, facts, expected] of cases) {
    it(what, () => {
      const { preprocessor, trainer } = decided(copying, facts).replicas;
      assert.deepEqual([preprocessor, trainer], expected);
    });
  }
});

it('the coordinator stops only after the preprocessing pods, which upload through it', () => {
  const suspended = { job: aVideoJob({ suspend: true }), replicas: { preprocessor: 0 } };
  assert.equal(decided({}, { ...suspended, pods: three({ isDeleting: true }) }).replicas.coordinator, 1);
  assert.equal(decided({}, { ...suspended, pods: base }).replicas.coordinator, 0);
});

it('a job gets a Deployment for preprocessing pods only when its coordinator wants some', () => {
  const needs = (says: SomeFacts['says'] = {}, job = aVideoJob()) =>
    reconcile(someFacts({ job, says })).needsPreprocessors;
  assert.equal(needs(whileCopying()), true);
  const others = [needs(), needs(whileCopying(done)), needs(whileCopying(), aVideoJob({ suspend: true }))];
  assert.deepEqual([...others, decided().needsPreprocessors], [false, false, false, false]);
});

it('kubectl get shows the phase, its progress and the time left', () => {
  const counts = { samplesDone: 429, samplesPlanned: 1000, samplesPerSecond: 80, doublingSavedSeconds: 0 };
  const outlook = { operation: 'Preprocessing', action: 'preprocessed', bottleneck: 'decoding', ...counts };
  const progress = { ...(someFacts().coordinator.reported?.progress ?? assert.fail()), outlook };
  const decision = decided({}, { says: { progress } });
  const { state, reason, trainers, progress: shown, activeSince } = decision.status;
  assert.deepEqual(
    [state, reason, trainers.readyOfWanted, shown?.now, shown?.bottleneck, shown?.estimatedRemaining],
    ['Preprocessing', undefined, '0/0', 'copies 42%', 'decoding', '1h20m'],
  );
  assert.deepEqual([reasonOf(decision, 'Resizing'), decision.request], ['False NotTraining', null]);
  assert.notEqual(activeSince, undefined, 'activeDeadlineSeconds counts the phase');
});

it('an outage of the bucket is the reason why the job is not running', () => {
  const outlook = { operation: 'WaitingForBucket', action: 'preprocessed', samplesDone: 1, samplesPlanned: 2 };
  const { status } = decided({}, { says: { progress: { metrics: {}, outlook } as never } });
  assert.deepEqual([status.reason, status.progress?.now], ['WaitingForBucket', 'copies 50%']);
});

it('the pods return if a resumed coordinator misses many copies', () => {
  const job = aVideoJob({}, decided(done).status);
  for (const trainer of [0, 2]) {
    const decision = decided({}, { job, replicas: { trainer, preprocessor: 0 } });
    const { replicas } = decision;
    assert.deepEqual(
      [replicas.preprocessor, replicas.trainer, reasonOf(decision, 'Preprocessing')],
      [3, trainer, 'True MakingCopies'],
    );
  }
});

it('autoscaling ignores advice while the trainers are held', () => {
  const job = aVideoJob({ trainers: { ...aJob().spec.trainers, autoscale: {} } });
  const facts = { job, says: { advice: { trainers: 4 } as never } };
  assert.deepEqual([decided({}, facts).rescale, decided(done, facts).rescale], [null, 4]);
});

it("pending pods show the scheduler's message at once, and the fallback keeps it", () => {
  const starting = decided({ podsWorking: 0 }, { pods: base }).status;
  const { status } = decided({ podsWorking: 0 }, pending);
  assert.equal(status.reason, 'Unschedulable');
  assert.match(conditionText(status, 'Preprocessing'), /^True Unschedulable: 0 of 3 .*p1: Insufficient cpu$/);
  assert.ok(eventsBetween(starting, status).includes('Warning Unschedulable'));
  const stall = { podsWorking: 0, holdsTrainers: false, fallback: 'no progress' };
  const stalled = decided(stall, { job: aVideoJob({}, status), ...pending });
  assert.deepEqual([stalled.replicas.preprocessor, stalled.replicas.trainer], [3, 2]);
  assert.match(conditionText(stalled.status, 'Preprocessing'), /^True LeftToTrainers: .*no progress.*Insufficient cpu/);
  const left = decided({ ...done, fallback: 'no progress' }, { job: aVideoJob({}, stalled.status), pods: base }).status;
  assert.match(conditionText(left, 'Preprocessing'), /^False LeftToTrainers: .*no progress.*Insufficient cpu/);
  assert.ok(eventsBetween(status, left).includes('Warning LeftToTrainers'));
  for (const says of [null, { state: 'Succeeded' }, { preprocessing: undefined as never }, {}]) {
    const later = decided({ ...done, fallback: 'no progress' }, { job: aVideoJob({}, left), says }).status;
    assert.equal(conditionText(later, 'Preprocessing'), conditionText(left, 'Preprocessing'));
  }
});

it('a healthy phase produces no warning', () => {
  const phases = [
    decided({ podsWorking: 0 }, { pods: base }),
    decided(),
    decided({ holdsTrainers: false }),
    decided(done),
  ];
  const events = phases.flatMap(({ status }, at) =>
    eventsBetween(phases[at - 1]?.status ?? { ...status, conditions: [] }, status),
  );
  assert.deepEqual(
    events,
    ['Starting', 'MakingCopies', 'Preprocessing', 'Gathering', 'TrainersStarting', 'CopiesDone'].map(
      (one) => `Normal ${one}`,
    ),
  );
});

it('crashed and evicted pods are reported, but neither fail nor degrade the job', () => {
  const crash = {
    restarts: 9,
    exitedSoonAfterStart: true,
    node: 'a',
    problem: { reason: 'ContainerFailed', message: '' },
  };
  const evicted = Array.from({ length: 9 }, () => aGonePod('preprocessor', { isOverLimit: true }));
  for (const [facts, reason] of [
    [{ pods: three({ ...stopped, ...crash }) }, 'ContainerFailed'],
    [{ pods: three(crash) }, 'ContainerFailed'],
    [{ pods: base, gone: evicted }, 'Evicted'],
  ] as const) {
    const decision = decided({ podsWorking: 0, holdsTrainers: false }, facts);
    const reasons = (['Preprocessing', 'Degraded', 'Failed'] as const).map((type) => reasonOf(decision, type));
    assert.deepEqual([...reasons, decision.relocation], [`True ${reason}`, 'False AllWell', 'absent', null]);
  }
  assert.equal(reasonOf(decided({}, { pods: three(crash) }), 'Preprocessing'), 'True MakingCopies', 'they recovered');
});

it('a rejected dry run is reported only until the trainers start', () => {
  const refusals = { preprocessor: null, trainer: { reason: 'QuotaExceeded', message: 'no GPU' } };
  const [held, started] = [decided({}, { refusals }), decided({ holdsTrainers: false }, { refusals })];
  assert.deepEqual([held.checksTrainers, reasonOf(held, 'TrainersBlocked')], [true, 'True QuotaExceeded']);
  assert.deepEqual([started.checksTrainers, reasonOf(started, 'TrainersBlocked')], [false, 'absent']);
});

it('a restarted operator does not repeat a dry run that has passed', () => {
  const passed = decided({}, { refusals: { preprocessor: null, trainer: null, acceptsTrainer: true } }).status;
  const unconnected = decided({}, { job: aVideoJob({}, passed), says: null }).status;
  const later = decided({}, { job: aVideoJob({}, unconnected) });
  assert.deepEqual([later.checksTrainers, reasonOf(later, 'TrainersBlocked')], [false, 'False Accepted']);
});

for (const [operation, action, now] of [
  ['Searching', 'extracted', 'search 25%'],
  ['Searching', 'scored', 'probes 1/4'],
  ['Validating', 'validated', 'validation 25%'],
]) {
  it(`kubectl shows "${now}" for the operation ${operation}`, () => {
    const outlook = { operation, action, samplesDone: 1, samplesPlanned: 4 };
    assert.equal(decided(done, { says: { progress: { metrics: {}, outlook } as never } }).status.progress?.now, now);
  });
}
