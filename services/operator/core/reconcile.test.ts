import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ConditionType, FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { aJob, aPod, type SomeFacts, someFacts, startedAt } from '../testing/some-facts.ts';
import type { Facts, PodFacts } from './facts.ts';
import { reconcile } from './reconcile.ts';

function condition({ conditions }: FineTuneJobStatus, type: ConditionType): string {
  const { status = '', reason = '' } = conditions.find((one) => one.type === type) ?? {};
  return `${status} ${reason}`.trim();
}

/** The facts once the status of this decision is written and some time has passed. */
function after(facts: Facts, changes: SomeFacts, seconds: number): Facts {
  const { status } = reconcile(facts);
  const next = someFacts({ ...changes, now: facts.now + seconds * 1000 });
  return { ...next, job: { ...next.job, status } };
}

describe('a starting job', () => {
  it('does not get its workspace volume until its broker is running and its coordinator needs it', () => {
    const needs = (isRunning: boolean, awaitsWorkspace: boolean, job = aJob()): boolean => {
      const pods = [aPod('broker', { isRunning }), aPod('coordinator', { isRunning: false, awaitsWorkspace })];
      return reconcile(someFacts({ job, pods, says: null })).needsWorkspace;
    };
    assert.equal(needs(true, true), true);
    assert.deepEqual(
      [needs(false, true), needs(true, false), needs(true, true, aJob({ suspend: true }))],
      [false, false, false],
    );
  });

  it('starts its coordinator and broker first, and its trainers once the coordinator has accepted the job', () => {
    const nothing = { deployments: new Map(), pods: [], says: null } as const;
    const first = reconcile({ ...someFacts(nothing), deployments: new Map() });
    assert.equal(first.needsObjects, true);
    assert.deepEqual(first.replicas, { broker: 1, coordinator: 1, trainer: 0 });
    assert.equal(condition(first.status, 'Running'), 'False Starting');
    const gathering = reconcile(
      someFacts({ replicas: { trainer: 0 }, says: { state: 'Gathering', trainersReady: 0 } }),
    );
    assert.deepEqual(gathering.replicas, { broker: 1, coordinator: 1, trainer: 2 });
  });

  it('reports why it cannot start, such as an image pull error or an exceeded quota', () => {
    const blocked = (changes: SomeFacts): string => condition(reconcile(someFacts(changes)).status, 'Running');
    const problem = { reason: 'ImagePullBackOff', message: 'no such image' };
    const pod = aPod('coordinator', { isReady: false, isRunning: false, problem });
    assert.equal(blocked({ says: null, pods: [aPod('broker'), pod] }), 'False ImagePullBackOff');
    const quota = { reason: 'QuotaExceeded', message: 'exceeded quota: small' };
    const refused = new Map(someFacts().deployments).set('broker', { replicas: 1, refusal: quota });
    assert.equal(
      condition(reconcile({ ...someFacts({ says: null, pods: [] }), deployments: refused }).status, 'Running'),
      'False QuotaExceeded',
    );
    assert.equal(blocked({ says: { state: 'Gathering', trainersReady: 0 } }), 'False Gathering');
  });

  it('fails on a permanent coordinator error, but not on a transient one', () => {
    const ended = (reason: string): string => {
      const pod = aPod('coordinator', { isReady: false, isRunning: false, problem: { reason, message: 'why' } });
      return reconcile(someFacts({ says: null, pods: [pod] })).status.state;
    };
    assert.equal(ended('SourceNotFound'), 'Failed');
    assert.equal(ended('BrokerLost'), 'Pending');
    assert.equal(ended('ContainerFailed'), 'Pending');
  });
});

describe("a job's status.reason", () => {
  const short = { reason: 'Unschedulable', message: '1 Insufficient cpu' };
  const pending = aPod('trainer', { isReady: false, isRunning: false, problem: short });
  const pods = [aPod('broker'), aPod('coordinator'), aPod('trainer'), pending];
  const cases: readonly [what: string, facts: SomeFacts, state: string, reason: string | undefined][] = [
    ['is unset while all trainers train', {}, 'Training', undefined],
    ['explains why trainers are missing', { pods, says: { trainersReady: 1 } }, 'Training', 'Unschedulable'],
    ['is unset if it would repeat the state', { says: { state: 'Gathering' } }, 'Gathering', undefined],
    ['is the error code of a failed job', { says: { state: 'Failed', reason: 'NonFinite' } }, 'Failed', 'NonFinite'],
    ['is unset for a completed job', { says: { state: 'Succeeded' } }, 'Complete', undefined],
  ];
  for (const [what, facts, state, reason] of cases) {
    it(what, () => {
      const { status } = reconcile(someFacts(facts));
      assert.deepEqual([status.state, status.reason], [state, reason]);
    });
  }
});

describe('a job with the same name as a deleted job', () => {
  it('does not start until the last pod of the deleted job is gone', () => {
    const earlier = ['digits-99999-coordinator-x'];
    const { needsObjects, replicas, status } = reconcile({
      ...someFacts({ earlier, pods: [], says: null }),
      deployments: new Map(),
    });
    assert.deepEqual([needsObjects, replicas], [false, { broker: 0, coordinator: 0, trainer: 0 }]);
    assert.equal(condition(status, 'Running'), 'False EarlierJobEnding');
    assert.equal(reconcile(someFacts({ earlier })).needsObjects, true, 'it has begun already');
  });

  it('starts no coordinator if a pod of the deleted job appears after its Deployments were created', () => {
    const facts = someFacts({ earlier: ['digits-99999-coordinator-x'], pods: [], says: null });
    const deployments = new Map([...facts.deployments].map(([role, one]) => [role, { ...one, replicas: 0 }]));
    assert.equal(reconcile({ ...facts, deployments }).replicas.coordinator, 0);
  });
});

describe('Pending trainer pods', () => {
  const problem = { reason: 'Unschedulable', message: '1 Insufficient cpu' };
  const pending = aPod('trainer', { isReady: false, isRunning: false, problem });
  const placed = aPod('trainer', { isReady: false });
  const asked = (trainers: readonly PodFacts[], says: object = {}, min = 1) => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, min } });
    const pods = [aPod('broker'), aPod('coordinator'), ...trainers];
    const { request, replicas } = reconcile(someFacts({ job, pods, says: { state: 'Gathering', ...says } }));
    return [request, replicas.trainer];
  };
  const one = { kind: 'scale', replicas: 1 };

  it('do not prevent the scheduled trainers from starting to train', () => {
    assert.deepEqual(asked([placed, pending]), [one, 2]);
    assert.deepEqual(asked([placed, pending], { trainersAsked: 1 }), [null, 2]);
    assert.deepEqual(asked([placed, pending], { trainersAsked: 1, state: 'Training' }), [{ ...one, replicas: 2 }, 2]);
  });

  it('do not hold up the other trainers while waiting for quota', () => {
    const held = { ...pending, problem: { reason: 'WaitingForQuota', message: 'Scheduling is blocked' } };
    assert.deepEqual(asked([placed, held]), [one, 2]);
  });

  it('delay the start of training if fewer than trainers.min trainers can be scheduled', () => {
    assert.deepEqual(asked([placed, pending], {}, 2), [null, 2]);
    assert.deepEqual(asked([pending, pending]), [one, 2]);
    assert.deepEqual(asked([placed, placed]), [null, 2], 'these start');
    const pulling = { ...pending, problem: { reason: 'ImagePullBackOff', message: 'slow' } };
    assert.deepEqual(asked([placed, pulling]), [null, 2], 'this one has a node');
  });
});

describe('trainer scaling', () => {
  it("adds pods immediately when the job's replica count is raised", () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4 } });
    const { request, replicas, status } = reconcile(someFacts({ job }));
    assert.deepEqual(request, { kind: 'scale', replicas: 4 });
    assert.equal(replicas.trainer, 4);
    assert.equal(condition(status, 'Resizing'), 'True TrainersStarting');
    assert.equal(status.trainers.readyOfWanted, '2/4');
  });

  it('removes a surplus pod only after its trainer has stopped training', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 1 } });
    const replicas = (changes: SomeFacts): number => reconcile(someFacts({ job, ...changes })).replicas.trainer;
    assert.equal(replicas({}), 2, 'it is asked first');
    assert.equal(replicas({ says: { trainersAsked: 1, trainersWanted: 1, trainersReady: 2 } }), 2, 'both still train');
    assert.equal(
      replicas({ says: { trainersAsked: 1, trainersWanted: 1, trainersReady: 1 } }),
      2,
      'the pod still counts as ready',
    );
    const pods = [aPod('trainer'), aPod('trainer', { isReady: false })];
    assert.equal(replicas({ says: { trainersAsked: 1, trainersWanted: 1, trainersReady: 1 }, pods }), 1);
  });

  it('removes the pods that exceed the number of trainers the job can use', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 3 } });
    const pods = [aPod('coordinator'), aPod('trainer'), aPod('trainer', { isReady: false })];
    const says = { trainersAsked: 3, trainersMax: 1, trainersWanted: 1, trainersReady: 1 };
    const { request, replicas, status } = reconcile(someFacts({ job, replicas: { trainer: 3 }, says, pods }));
    assert.deepEqual([request, replicas.trainer, status.trainers.readyOfWanted], [null, 1, '1/1']);
    assert.equal(condition(status, 'Resizing'), 'False AsWanted');
  });

  it("follows the coordinator's recommended trainer count if autoscaling is enabled", () => {
    const advice = { trainers: 6, savedSeconds: 600, limit: 'decoding' };
    const rescale = (trainers: object, says: object = {}) =>
      reconcile(
        someFacts({ job: aJob({ trainers: { ...aJob().spec.trainers, ...trainers } }), says: { advice, ...says } }),
      ).rescale;
    assert.equal(rescale({ autoscale: {} }), 6);
    assert.equal(rescale({}), null, 'the user has it');
    assert.equal(rescale({ autoscale: {}, replicas: 6 }), null, 'the coordinator is asked for them first');
    assert.equal(rescale({ autoscale: {}, replicas: 6 }, { trainersAsked: 6 }), null, 'it has them');
    assert.equal(rescale({ autoscale: {} }, { advice: null }), null, 'there is no advice');
    assert.equal(rescale({ autoscale: {} }, { state: 'Exporting', trainersAsked: 1 }), null, 'it has another number');
    const job = aJob({ suspend: true, trainers: { ...aJob().spec.trainers, autoscale: {} } });
    assert.equal(reconcile(someFacts({ job, says: { advice, state: 'Suspended' } })).rescale, null, 'it is suspended');
  });

  it('is skipped while the model is being exported', () => {
    const job = aJob({ trainers: { ...aJob().spec.trainers, replicas: 4 } });
    const { request, replicas } = reconcile(someFacts({ job, says: { state: 'Exporting' } }));
    assert.deepEqual([request, replicas], [null, { broker: 1, coordinator: 1, trainer: 2 }]);
  });

  it('never reports more ready trainers than there are live pods', () => {
    const facts = someFacts({ pods: [aPod('coordinator'), aPod('trainer'), aPod('trainer', { isDeleting: true })] });
    assert.equal(reconcile(facts).status.trainers.ready, 1);
  });
});

describe('a job whose coordinator is unreachable', () => {
  it('keeps its trainers and has its Running condition set to Unknown', () => {
    const gone = { ...someFacts(), coordinator: { ...someFacts().coordinator, isReachable: false } };
    const { replicas, status } = reconcile({ ...gone, pods: gone.pods.filter(({ role }) => role === 'trainer') });
    assert.equal(replicas.trainer, 2);
    assert.equal(condition(status, 'Running'), 'Unknown CoordinatorUnreachable');
    assert.equal(status.state, 'Unreachable');
  });

  it('is reported as Unreachable if it was running before', () => {
    const { status } = reconcile(after(someFacts(), { says: null }, 1));
    assert.deepEqual([status.state, condition(status, 'Running')], ['Unreachable', 'Unknown CoordinatorUnreachable']);
  });
});

describe('suspending a job', () => {
  const job = aJob({ suspend: true });
  it('saves a checkpoint first, then stops trainers, coordinator and broker in that order', () => {
    const first = reconcile(someFacts({ job }));
    assert.deepEqual([first.request, first.replicas.trainer], [{ kind: 'suspend' }, 2]);
    assert.equal(condition(first.status, 'Suspended'), 'False Suspending');
    const stored = { state: 'Suspended', trainersReady: 0, trainersWanted: 0 };
    const pods = (...roles: ('broker' | 'coordinator' | 'trainer')[]) => roles.map((role) => aPod(role));
    const replicas = (changes: SomeFacts) => reconcile(someFacts({ job, says: stored, ...changes })).replicas;
    assert.deepEqual(replicas({}), { trainer: 0, coordinator: 1, broker: 1 });
    assert.deepEqual(replicas({ pods: pods('broker', 'coordinator') }), { trainer: 0, coordinator: 0, broker: 1 });
    const zero = { trainer: 0, coordinator: 0 };
    assert.deepEqual(replicas({ pods: pods('broker'), replicas: zero, says: null }), { ...zero, broker: 0 });
    const { status, needsObjects } = reconcile(
      someFacts({ job, pods: [], replicas: { ...zero, broker: 0 }, says: null }),
    );
    assert.deepEqual(
      [condition(status, 'Suspended'), status.state, needsObjects],
      ['True Suspended', 'Suspended', false],
    );
  });

  it('does not wait for a checkpoint if training has not started yet', () => {
    const { replicas } = reconcile(
      someFacts({ job, says: null, pods: [aPod('coordinator')], replicas: { trainer: 0 } }),
    );
    assert.deepEqual(replicas, { trainer: 0, coordinator: 0, broker: 1 });
  });

  it('stops the trainers after a minute if the coordinator does not respond', () => {
    const waiting = after(after(someFacts(), { job }, 1), { job, says: null }, 30);
    assert.equal(reconcile(waiting).replicas.trainer, 2);
    assert.equal(reconcile(after(someFacts({ job }), { job, says: null }, 61)).replicas.trainer, 0);
  });

  it('waits up to a minute for the checkpoint before stopping the trainers', () => {
    const asked = after(someFacts(), { job }, 1);
    const trainers = (state: string, seconds: number) =>
      reconcile(after(asked, { job, says: { state } }, seconds)).replicas.trainer;
    assert.deepEqual([trainers('Suspended', 1), trainers('Storing', 59), trainers('Storing', 60)], [0, 2, 0]);
  });

  it('is undone by clearing spec.suspend, which restarts the trainers and resumes training', () => {
    const { request, replicas } = reconcile(someFacts({ replicas: { trainer: 0 }, says: { state: 'Suspended' } }));
    assert.deepEqual([request, replicas.trainer], [{ kind: 'resume' }, 2]);
  });
});

describe('a job that ends', () => {
  const says = { state: 'Succeeded', weightsDigest: 'sha256:12' };
  it('reports its result, and stays Complete after its pods are gone', () => {
    const ended = reconcile(someFacts({ says }));
    assert.equal(condition(ended.status, 'Complete'), 'True Trained');
    assert.equal(ended.status.result?.weightsDigest, 'sha256:12');
    assert.equal(ended.status.result?.uri, 'pvc://thaw/jobs/team/digits');
    assert.equal(ended.status.progress?.percent, 100);
    const later = reconcile(after(someFacts({ says }), { says: null, pods: [], replicas: {} }, 600));
    assert.equal(condition(later.status, 'Complete'), 'True Trained');
    assert.equal(later.status.completionTime, ended.status.completionTime);
  });

  it('stops its trainers immediately, and its coordinator after a delay', () => {
    assert.deepEqual(reconcile(someFacts({ says })).replicas, { trainer: 0, coordinator: 1, broker: 1 });
    const later = after(someFacts({ says }), { says, pods: [aPod('coordinator'), aPod('broker')] }, 30);
    assert.deepEqual(reconcile(later).replicas, { trainer: 0, coordinator: 0, broker: 1 });
  });

  it('is deleted once ttlSecondsAfterFinished has passed and its pods are gone', () => {
    const job = aJob({ ttlSecondsAfterFinished: 100 });
    const over = (seconds: number, pods = [] as Facts['pods']) =>
      reconcile(after(someFacts({ job, says }), { job, says: null, pods }, seconds)).isExpired;
    assert.deepEqual([over(99), over(100), over(100, [aPod('broker')])], [false, true, false]);
  });

  it('does not count time spent suspended toward activeDeadlineSeconds', () => {
    const job = aJob({ activeDeadlineSeconds: 100 });
    const ran = after(someFacts({ job }), { job: aJob({ activeDeadlineSeconds: 100, suspend: true }) }, 60);
    const paused = { ...ran, pods: [], deployments: new Map() };
    const resumed = (seconds: number): Facts => {
      const { status } = reconcile(paused);
      return { ...someFacts(), job: { ...job, status }, now: ran.now + 1_000_000 + seconds * 1000 };
    };
    const again = resumed(0);
    const { status } = reconcile(again);
    assert.equal(status.state, 'Training');
    const late = (seconds: number) =>
      reconcile({ ...again, job: { ...job, status }, now: again.now + seconds * 1000 }).status;
    assert.equal(late(39).state, 'Training');
    assert.equal(condition(late(41), 'Failed'), 'True DeadlineExceeded');
  });

  it('is marked Cancelled once its coordinator confirms the cancel request', () => {
    const job = aJob();
    const cancelled = { ...job, metadata: { ...job.metadata, annotations: { [annotations.cancelled]: 'enough' } } };
    assert.deepEqual(reconcile(someFacts({ job: cancelled })).request, { kind: 'cancel', reason: 'enough' });
    const { status } = reconcile(someFacts({ job: cancelled, says: { state: 'Cancelled', message: 'enough' } }));
    assert.deepEqual([condition(status, 'Failed'), status.state], ['True Cancelled', 'Cancelled']);
  });

  it('is marked Cancelled after a minute if its coordinator does not confirm the cancel request', () => {
    const job = aJob();
    const cancelled = { ...job, metadata: { ...job.metadata, annotations: { [annotations.cancelled]: 'enough' } } };
    for (const says of [null, {}]) {
      const asked = (seconds: number) =>
        reconcile(after(someFacts({ job: cancelled, says }), { job: cancelled, says }, seconds)).status.state;
      assert.notEqual(asked(59), 'Cancelled');
      assert.equal(asked(60), 'Cancelled');
    }
  });
});

it("a running job's status has a value for the progress columns that `kubectl get` shows", () => {
  const { state, progress, trainers, startTime } = reconcile(someFacts()).status;
  assert.equal(startTime, new Date(startedAt + 60_000).toISOString());
  assert.deepEqual(
    [state, progress?.percent, progress?.stage, progress?.loss, trainers.readyOfWanted, progress?.estimatedRemaining],
    ['Training', 25, 'head', '0.5000', '2/2', '1h20m'],
  );
});

it('kubectl get shows feature extraction progress before the first training step', () => {
  const progress = {
    phase: 'features',
    phaseRatio: 0.157,
    stageName: 'head',
    epochInStage: 0,
    step: 0,
    ratio: 0,
    remainingSeconds: 144,
    metrics: {},
  };
  const { status } = reconcile(someFacts({ says: { progress } }));
  assert.deepEqual([status.progress?.now, status.progress?.estimatedRemaining], ['features 15%', '2m']);
});
