import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { kueueLabels } from '@thaw/cluster/names.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import type { ObjectCondition } from '../objects/kubernetes.ts';
import type { Settings } from '../objects/settings.ts';
import {
  additionTo,
  finished,
  type PodSetUpdate,
  shrunk,
  started,
  type Workload,
  withQuotaReleased,
  workloadOf,
} from '../objects/workload.ts';
import { aJob, startedAt } from '../testing/some-facts.ts';
import { queueFacts } from './workload-facts.ts';

const settings = { image: 'thaw', trainerImage: 'thaw-trainer', podUsers: 'thaw' } as Settings;
const now = new Date(startedAt);

function queued(labels: Readonly<Record<string, string>> = { [kueueLabels.queue]: 'team' }): FineTuneJob {
  const job = aJob();
  return { ...job, metadata: { ...job.metadata, labels } };
}

function aWorkload(conditions: readonly ObjectCondition[] = [], spec: Partial<Workload['spec']> = {}): Workload {
  const made = workloadOf(queued(), settings, null);
  return { ...made, spec: { ...made.spec, ...spec }, status: { conditions } };
}

const is = (type: string, reason = type, message = ''): ObjectCondition => ({ type, status: 'True', reason, message });
const isNot = (type: string, message: string): ObjectCondition => ({
  ...is(type, 'Pending', message),
  status: 'False',
});
const reserved = is('QuotaReserved');
const full =
  "couldn't assign flavors to pod set trainer: insufficient unused quota for cpu in flavor default, 1 more needed";

/** Admits the Workload. `podSetUpdates` are those of an admission check. */
function placed(workload: Workload, flavor: string, podSetUpdates: readonly PodSetUpdate[] = []): Workload {
  const podSetAssignments = [{ name: 'trainer', flavors: { cpu: flavor } }];
  const admissionChecks = [{ name: 'nodes', state: 'Ready', podSetUpdates }];
  const conditions = [reserved, is('Admitted')];
  return { ...workload, status: { conditions, admission: { podSetAssignments }, admissionChecks } };
}

describe("a job's Kueue state", () => {
  const cases: readonly [what: string, workload: Workload, state: string, said: string | RegExp][] = [
    ['has no conditions yet', aWorkload(), 'waiting', /^WaitingForQuota: .*queue team$/],
    [
      'lacks quota',
      aWorkload([isNot('QuotaReserved', full)]),
      'waiting',
      new RegExp(`^WaitingForQuota: .*queue team: ${full}$`),
    ],
    [
      'was preempted',
      aWorkload([reserved, is('Admitted'), is('Evicted', 'Preempted', 'for b')]),
      'evicted',
      'Preempted: for b',
    ],
    ['was evicted without a reason', aWorkload([reserved, is('Evicted', '', 'why')]), 'evicted', 'Evicted: why'],
    [
      'has an admission check without a message',
      { ...aWorkload(), status: { conditions: [reserved], admissionChecks: [{ name: 'nodes', state: 'Retry' }] } },
      'reserved',
      /^WaitingForQuota: .*queue team: nodes: Retry$/,
    ],
    [
      'was requeued',
      aWorkload([is('Evicted', 'Preempted', 'for b'), isNot('QuotaReserved', full)]),
      'waiting',
      new RegExp(`^WaitingForQuota: .*queue team: ${full}$`),
    ],
    [
      'was deactivated',
      aWorkload([is('Evicted', 'Deactivated', 'The workload is deactivated')], { active: false }),
      'waiting',
      'Deactivated: The workload is deactivated',
    ],
  ];
  for (const [what, workload, state, said] of cases) {
    it(`is ${state} if its Workload ${what}`, () => {
      const found = queueFacts(queued(), workload)?.workload;
      assertMatches([found?.state, `${found?.problem.reason}: ${found?.problem.message}`], [state, said]);
    });
  }

  it('names the pending admission check', () => {
    const admissionChecks = [{ name: 'nodes', state: 'Pending', message: 'two nodes are started' }];
    const found = queueFacts(queued(), { ...aWorkload(), status: { conditions: [reserved], admissionChecks } });
    assert.equal(found?.workload?.state, 'reserved');
    assert.match(found?.workload?.problem.message ?? '', /team: nodes: two nodes are started$/);
  });

  it('is null for a job without a queue', () => assert.equal(queueFacts(aJob(), undefined), null));
});

describe('a Kueue Workload', () => {
  it("becomes outdated if the job's trainer count, queue or priority changes", () => {
    const made = aWorkload();
    assert.deepEqual(Object.fromEntries(made.spec.podSets.map(({ name, count }) => [name, count])), {
      broker: 1,
      coordinator: 1,
      trainer: 2,
    });
    const matchesSpec = (job: FineTuneJob) => queueFacts(job, made)?.workload?.matchesSpec;
    const more = { ...queued(), spec: aJob({ trainers: { ...aJob().spec.trainers, replicas: 3 } }).spec };
    const urgent = queued({ [kueueLabels.queue]: 'team', [kueueLabels.priorityClass]: 'urgent' });
    assert.deepEqual([queued(), more, queued({ [kueueLabels.queue]: 'other' }), urgent].map(matchesSpec), [
      true,
      false,
      false,
      false,
    ]);
  });

  it('is no longer admitted once the operator has released its quota after an eviction', () => {
    const admission = { podSetAssignments: [{ name: 'trainer', count: 2 }] };
    const conditions = [reserved, is('Admitted'), is('Evicted', 'Preempted', 'for b'), is('PodsReady')];
    const { status } = withQuotaReleased({ ...aWorkload(), status: { conditions, admission } }, now);
    assert.equal(status?.admission, undefined);
    const said = status?.conditions?.map(({ type, status: found }) => `${type} ${found}`).sort();
    assert.deepEqual(said, [
      'Admitted False',
      'Evicted True',
      'PodsReady False',
      'QuotaReserved False',
      'Requeued True',
    ]);
    assert.equal(queueFacts(queued(), { ...aWorkload(), status: status ?? {} })?.workload?.state, 'waiting');
  });

  it('marks the quota of removed trainers as reclaimable after a scale-down', () => {
    const smaller = shrunk(placed(aWorkload(), 'spot'), 1);
    const trainers = (workload: Workload) => queueFacts(queued(), workload)?.workload?.trainers;
    assert.deepEqual(smaller.status?.reclaimablePods, [{ name: 'trainer', count: 1 }]);
    assert.deepEqual([trainers(smaller), trainers(withQuotaReleased(smaller, now))], [1, 2]);
  });

  it('is marked Requeued after a preemption or node failure, but not after a PodsReady timeout', () => {
    const requeued = (reason: string) =>
      withQuotaReleased(aWorkload([is('Evicted', reason)]), now).status?.conditions?.find(
        ({ type }) => type === 'Requeued',
      )?.status;
    assert.deepEqual(['Preempted', 'NodeFailures', 'PodsReadyTimeout'].map(requeued), ['True', 'True', 'False']);
  });

  it("keeps a condition's lastTransitionTime until its status changes", () => {
    const [earlier, later] = ['2025-01-01T00:00:00Z', now.toISOString()];
    const timeAfter = (held: ObjectCondition) =>
      started(aWorkload([held]), now).status?.conditions?.[0]?.lastTransitionTime;
    const dated = { ...is('PodsReady'), lastTransitionTime: earlier };
    assert.deepEqual([dated, { ...dated, status: 'False' }, is('PodsReady')].map(timeAfter), [earlier, later, later]);
  });

  it("is labeled with its job's name and UID, and has an owner reference to the job", () => {
    const { uid } = aJob().metadata;
    const { labels, ownerReferences } = aWorkload().metadata;
    assert.deepEqual(labels, {
      'app.kubernetes.io/managed-by': 'thaw-operator',
      'thaw.dev/job': 'digits',
      'thaw.dev/job-uid': uid,
      'kueue.x-k8s.io/job-uid': uid,
    });
    assert.equal(ownerReferences?.[0]?.uid, uid);
  });

  it('reports how its job ended', () => {
    const over = finished(aWorkload([reserved]), now, { isComplete: true, message: 'trained' });
    assert.equal(queueFacts(queued(), over)?.workload?.state, 'finished');
    assert.equal(over.status?.conditions?.find(({ type }) => type === 'Finished')?.reason, 'Succeeded');
  });
});

describe('an extra Workload for more trainers', () => {
  const urgent = queued({ [kueueLabels.queue]: 'team', [kueueLabels.priorityClass]: 'urgent' });
  const first = placed(workloadOf(urgent, settings, 7), 'spot');
  const addition = additionTo(first, { name: 'more-1', trainers: 3, nodeLabels: { pool: 'spot' } });
  const booked = [{ name: 'trainer', annotations: { booking: 'one' } }];

  it("requests only trainers, with the same queue, priority and nodes as the job's original Workload", () => {
    const { podSets, ...terms } = addition.spec;
    const { podSets: _all, ...firstTerms } = first.spec;
    const asked = podSets.map(({ name, count, template }) => [name, count, template.spec.nodeSelector?.pool]);
    assert.deepEqual([asked, terms], [[['trainer', 3, 'spot']], firstTerms]);
    assert.deepEqual(addition.metadata, { ...first.metadata, name: 'more-1' });
  });

  const cases: readonly [what: string, addition: Workload, isElsewhere: boolean][] = [
    ['is not considered misplaced while it is pending', addition, false],
    ["is usable in the first Workload's flavor", placed(addition, 'spot'), false],
    ['is usable after an admission check that changes no pod', placed(addition, 'spot', [{ name: 'trainer' }]), false],
    ['is unusable in another flavor', placed(addition, 'reserved'), true],
    ['is unusable on nodes that an admission check booked for it', placed(addition, 'spot', booked), true],
  ];
  for (const [what, one, isElsewhere] of cases) {
    it(what, () => assert.equal(queueFacts(urgent, first, [one])?.additions[0]?.isElsewhere, isElsewhere));
  }

  it("is not allowed if Kueue has already pinned the job's trainers to specific nodes", () => {
    const canGrow = (workload: Workload) => queueFacts(urgent, workload)?.workload?.canGrow;
    assert.deepEqual([canGrow(first), canGrow(placed(first, 'spot', booked))], [true, false]);
    assert.equal(canGrow(placed(first, 'spot', [{ name: 'broker', annotations: { booking: 'one' } }])), true);
  });

  it("is not flagged as having the wrong resource flavor while the job's first Workload is pending", () => {
    assert.equal(queueFacts(urgent, aWorkload(), [placed(addition, 'spot')])?.additions[0]?.isElsewhere, false);
  });

  it("stays associated with its job after the job's queue label is removed", () => {
    assert.equal(queueFacts(aJob(), undefined, [addition])?.additions.length, 1);
  });
});

it('an admitted Workload reports how many trainers were admitted and whether they have started', () => {
  const job = queued({ [kueueLabels.queue]: 'team', [kueueLabels.priorityClass]: 'urgent' });
  const admission = {
    podSetAssignments: [
      { name: 'broker', count: 5 },
      { name: 'trainer', count: 1 },
    ],
  };
  const workload = { ...workloadOf(job, settings, 7), status: { conditions: [reserved, is('Admitted')], admission } };
  const { problem: _problem, ...facts } = queueFacts(job, started(workload, now))?.workload ?? assert.fail('no facts');
  assert.deepEqual(facts, {
    name: 'digits-0a1b2',
    state: 'admitted',
    trainers: 1,
    hasStarted: true,
    isActive: true,
    matchesSpec: true,
    canGrow: true,
  });
  assert.equal(queueFacts(job, workload)?.workload?.hasStarted, false);
  const { apiVersion, spec } = workload;
  assert.deepEqual(
    [apiVersion, spec.priority, spec.priorityClassRef],
    ['kueue.x-k8s.io/v1beta2', 7, { group: 'kueue.x-k8s.io', kind: 'WorkloadPriorityClass', name: 'urgent' }],
  );
});

it('a resource flavor mismatch is detected if Kueue assigns added trainers a different GPU type', () => {
  const withCards = (gpu: string): Workload => {
    const podSetAssignments = [{ name: 'trainer', flavors: { cpu: 'spot', gpu } }];
    return { ...aWorkload(), status: { admission: { podSetAssignments } } };
  };
  const { additions = [] } = queueFacts(queued(), withCards('a100'), ['a100', 'h100'].map(withCards)) ?? {};
  assert.deepEqual(
    additions.map(({ isElsewhere }) => isElsewhere),
    [false, true],
  );
});
