import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { labels } from '@thaw/common/cluster/names.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import type { ContainerStatus, Deployment, Pod } from '../objects/kubernetes.ts';
import type { Problem } from './facts.ts';
import { deploymentFacts, podFacts } from './pod-facts.ts';

const metadata = { name: 'digits-0a1b2-coordinator-x', namespace: 'team', labels: { [labels.role]: 'coordinator' } };

function problem(status: Pod['status'], spec: Pod['spec'] = {}): Problem | null {
  return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, spec, ...(status && { status }) }).problem;
}

/** As the scheduler of Kubernetes 1.37 writes it. */
function unscheduled(message: string, reason = 'Unschedulable'): Pod['status'] {
  return { conditions: [{ type: 'PodScheduled', status: 'False', reason, message }] };
}

function ended(exitCode: number, message: string, reason = 'Error'): Pod['status'] {
  const own = { name: 'coordinator', restartCount: 0, state: { terminated: { exitCode, reason, message } } };
  return { containerStatuses: [aSidecar, own] };
}

/** Before the others, as Kubernetes sorts them. */
const aSidecar: ContainerStatus = { name: 'cloud-sql-proxy', restartCount: 9, state: { running: {} } };

/** The status of a container with this name. */
function waitingFor(reason: string, message: string, name = 'coordinator'): ContainerStatus {
  return { name, restartCount: 0, state: { waiting: { reason, message } } };
}

describe('why a pod does not run', () => {
  it('is what the scheduler reports', () => {
    const message = '0/1 nodes are available: 1 Insufficient cpu.';
    assert.deepEqual(problem(unscheduled(message)), { reason: 'Unschedulable', message });
  });

  it('is the quota that a scheduling gate waits for', () => {
    const message = 'Scheduling is blocked due to non-empty scheduling gates';
    assert.deepEqual(problem(unscheduled(message, 'SchedulingGated')), { reason: 'WaitingForQuota', message });
  });

  it('names the field with which trainers ask for less', () => {
    const trainer = { ...metadata, labels: { [labels.role]: 'trainer' } };
    const status = unscheduled('0/1 nodes are available: 1 Insufficient memory.');
    const containers = [{ name: 'trainer', resources: { requests: { cpu: '1', memory: '2Gi' } } }];
    const { problem: found } = podFacts({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: trainer,
      spec: { containers },
      ...(status && { status }),
    });
    assert.match(found?.message ?? '', /memory\.; .*memory: 2Gi.*spec\.trainers\.resources\.requests\.memory /);
  });

  it('is a claim that its user has to make, and not the one that the operator makes', () => {
    const lacking = (claimName: string) => {
      const status = unscheduled(`0/1 nodes are available: persistentvolumeclaim "${claimName}" not found. not found`);
      const spec = { volumes: [{ persistentVolumeClaim: { claimName } }] };
      const facts = podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, spec, ...(status && { status }) });
      return [facts.awaitsWorkspace, facts.problem?.message];
    };
    assertMatches(lacking('own'), [false, /PersistentVolumeClaim own .*team/]);
    assert.deepEqual(lacking('thaw'), [true, undefined]);
    const lagging = 'error getting PVC "team/thaw": could not find v1.PersistentVolumeClaim "team/thaw"';
    assert.equal(problem(unscheduled(`running PreFilter plugin "VolumeBinding": ${lagging}`, 'SchedulerError')), null);
  });

  it('names the command that explains why a claim is unbound', () => {
    const message = '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found';
    const volumes = [{}, { persistentVolumeClaim: { claimName: 'thaw' } }];
    const found = problem(unscheduled(message), { volumes });
    assertMatches(found, {
      reason: 'Unschedulable',
      message: /unbound immediate.*`kubectl describe pvc thaw -n team`.*storageClass/,
    });
  });

  it('is what the kubelet reports about its image', () => {
    const [reason, message] = ['ErrImageNeverPull', 'Container image "thaw:none" is not present'];
    const containerStatuses = [aSidecar, waitingFor(reason, message)];
    assert.deepEqual(problem({ containerStatuses }), { reason, message });
  });

  it('is the error that Thaw ended with, by its code', () => {
    const log = '{"level":30}\nerror [SourceNotFound] spec.data.source: file:nowhere does not exist\n{"level":30}';
    const message = 'spec.data.source: file:nowhere does not exist';
    assert.deepEqual(problem(ended(1, log)), { reason: 'SourceNotFound', message });
  });

  it('is the last log lines of a program that ended otherwise', () => {
    assertMatches(problem(ended(3, 'one\ntwo')), {
      reason: 'ContainerFailed',
      message: /code 3: one \/ two$/,
    });
  });

  it("omits Thaw's routine log entries", () => {
    const log =
      'rm":1,"msg":"plan"}\nKilled\n{"level":30,"msg":"directive"}\n{"level":40,"msg":"no \\"room\\""}\n{"level":30,"msg":"cut o';
    assertMatches(problem(ended(137, log))?.message, /code 137: Killed \/ no "room"$/);
    assertMatches(problem(ended(137, '{"level":30,"msg":"directive"}'))?.message, /code 137: Error$/);
  });

  it('is memory, of the container where it has a limit, else of its node', () => {
    const killed = ended(137, '', 'OOMKilled');
    assertMatches(problem(killed), {
      reason: 'OutOfMemory',
      message: /its node/,
    });
    const containers = [{ name: 'coordinator', resources: { limits: { memory: '2Gi' } } }];
    assert.match(problem(killed, { containers })?.message ?? '', /limit.* 2Gi/);
  });

  it('is a container that others have added, where that keeps the pod from beginning', () => {
    const found = problem({
      containerStatuses: [waitingFor('PodInitializing', '')],
      initContainerStatuses: [waitingFor('ImagePullBackOff', 'no such image', 'istio-init')],
    });
    assert.deepEqual(found, { reason: 'ImagePullBackOff', message: 'container istio-init: no such image' });
  });

  it('is the eviction, whatever its containers reported as they ended', () => {
    const message = 'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ';
    const found = problem({ ...ended(137, 'one'), phase: 'Failed', reason: 'Evicted', message });
    assert.deepEqual(found, { reason: 'Evicted', message });
  });
});

it('a Deployment reports which quota refuses its pods', () => {
  const message = 'pods "x" is forbidden: exceeded quota: small, requested: pods=1, used: pods=0, limited: pods=0';
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message }];
  const refused: Deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: {}, status: { conditions } };
  assert.deepEqual(deploymentFacts(refused), { replicas: 1, refusal: { reason: 'QuotaExceeded', message } });
});

it('a quota that wants limits is answered with the fields of the job', () => {
  const message =
    'pods "a" is forbidden: failed quota: q: must specify limits.cpu for: broker; limits.memory for: broker';
  const status = { conditions: [{ type: 'ReplicaFailure', status: 'True', message }] };
  const { refusal } = deploymentFacts({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: {}, status });
  assert.match(
    refusal?.message ?? '',
    /; create the job again with limits\.cpu and limits\.memory in spec\.coordinator\.resources/,
  );
});

it('a pod reports since when it is ready, and whether its last container ran for less than ten minutes', () => {
  const factsAfter = (finishedAt: string) => {
    const terminated = { exitCode: 0, startedAt: '2026-01-01T00:00:00Z', finishedAt };
    const containerStatuses = [{ name: 'coordinator', restartCount: 2, lastState: { terminated } }];
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '1970-01-01T00:00:07Z' }];
    const facts = podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, status: { conditions, containerStatuses } });
    return [facts.readyAt, facts.restarts, facts.exitedSoonAfterStart];
  };
  assert.deepEqual(factsAfter('2026-01-01T00:09:59Z'), [7000, 2, true]);
  assert.deepEqual(factsAfter('2026-01-01T00:10:00Z'), [7000, 2, false]);
});

it('an error keeps all its lines, and a message is cut at a thousand characters', () => {
  assert.equal(problem(ended(1, 'error [JobInvalid] one\ntwo\n'))?.message, 'one\ntwo');
  assert.equal(problem(unscheduled('x'.repeat(1000)))?.message, 'x'.repeat(1000));
  assert.equal(problem(unscheduled('x'.repeat(1001)))?.message, `${'x'.repeat(999)}…`);
});

it('a Deployment is refused only by a failure that holds', () => {
  const refusal = (type: string, status: string) => {
    const conditions = [{ type, status, message: 'a webhook says no' }];
    return deploymentFacts({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: {}, status: { conditions } })
      .refusal;
  };
  assert.deepEqual(
    [refusal('Available', 'True'), refusal('ReplicaFailure', 'False'), refusal('ReplicaFailure', 'True')],
    [null, null, { reason: 'PodsRefused', message: 'a webhook says no' }],
  );
});

it('nothing is wrong with a pod that starts, or whose sidecar runs again', () => {
  for (const reason of ['CrashLoopBackOff', 'ContainerCreating', 'PodInitializing']) {
    assert.equal(problem({ containerStatuses: [waitingFor(reason, '')] }), null, reason);
  }
  const sidecar = { ...aSidecar, lastState: { terminated: { exitCode: 1 } } };
  assert.equal(problem({ containerStatuses: [sidecar, { name: 'coordinator', restartCount: 0 }] }), null);
});

it('a pod that has a node awaits no workspace', () => {
  const spec = { nodeName: 'node-7', volumes: [{ persistentVolumeClaim: { claimName: 'thaw' } }] };
  assert.equal(podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, spec }).awaitsWorkspace, false);
});

it('no remedy is named that would not help', () => {
  const trainer = { ...metadata, labels: { [labels.role]: 'trainer' } };
  const said = (message: string) => {
    const spec = { volumes: [{ persistentVolumeClaim: { claimName: 'own' } }] };
    return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata: trainer, spec, status: unscheduled(message) ?? {} })
      .problem?.message;
  };
  assert.equal(said('1 node(s) had untolerated taint'), '1 node(s) had untolerated taint');
  assertMatches(
    said('volume node affinity conflict'),
    /^volume node affinity conflict; .*`kubectl describe pvc own -n team`[^.]*$/,
  );
});

it('volumes are missed after twenty seconds, unless the pod has its sandbox', () => {
  const reason = (sandbox: string, now: number) => {
    const conditions = [{ type: 'PodReadyToStartContainers', status: sandbox }];
    const status = { phase: 'Pending', startTime: '1970-01-01T00:00:00Z', conditions };
    return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, status }, now).problem?.reason;
  };
  assert.deepEqual(
    [reason('False', 19_999), reason('False', 20_000), reason('True', 20_000)],
    [undefined, 'WaitingForVolume', undefined],
  );
});

it("the last three lines of a long log are shown, without TensorFlow's startup messages", () => {
  const log = 'one\ntwo\nthree\nI0000 00:00:1.5 device found\nfour\n';
  assertMatches(problem(ended(3, log))?.message, /code 3: two \/ three \/ four$/);
});

it('a pod is ready by its condition Ready alone', () => {
  const isReady = (status: string) => {
    const conditions = [
      { type: 'PodScheduled', status: 'True' },
      { type: 'Ready', status },
    ];
    return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, status: { conditions } }).isReady;
  };
  assert.deepEqual(['True', 'False'].map(isReady), [true, false]);
});

it('a container that ended well has no problem, and one that printed two errors has the last, with its braces', () => {
  assert.equal(problem(ended(0, 'done')), null);
  const log = 'error [BrokerLost] away\nerror [JobInvalid] found\nflip: {}\n{"level":30}';
  assert.deepEqual(problem(ended(1, log)), { reason: 'JobInvalid', message: 'found\nflip: {}' });
  const other = 'found {"a":"b"} here\n{"level":50,"msg":"cut o';
  assertMatches(problem(ended(3, other))?.message, /code 3: found \{"a":"b"\} here$/);
});
