import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { labels } from '@thaw/cluster/names.ts';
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

describe('the reported reason why a pod is not running', () => {
  it("is the scheduler's message for an unschedulable pod", () => {
    const message = '0/1 nodes are available: 1 Insufficient cpu.';
    assert.deepEqual(problem(unscheduled(message)), { reason: 'Unschedulable', message });
  });

  it('is WaitingForQuota for a pod with a scheduling gate', () => {
    const message = 'Scheduling is blocked due to non-empty scheduling gates';
    assert.deepEqual(problem(unscheduled(message, 'SchedulingGated')), { reason: 'WaitingForQuota', message });
  });

  it("points to the job's memory request if no node has enough memory for a trainer", () => {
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

  it('names a user-supplied PersistentVolumeClaim that does not exist', () => {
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

  it('suggests `kubectl describe pvc` if a PersistentVolumeClaim is unbound', () => {
    const message = '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims. not found';
    const volumes = [{}, { persistentVolumeClaim: { claimName: 'thaw' } }];
    const found = problem(unscheduled(message), { volumes });
    assertMatches(found, {
      reason: 'Unschedulable',
      message: /unbound immediate.*`kubectl describe pvc thaw -n team`.*is-default-class=true/,
    });
  });

  it("is the kubelet's error if the image cannot be pulled", () => {
    const [reason, message] = ['ErrImageNeverPull', 'Container image "thaw:none" is not present'];
    const containerStatuses = [aSidecar, waitingFor(reason, message)];
    assert.deepEqual(problem({ containerStatuses }), { reason, message });
  });

  it('is the error that Thaw logged before the container exited', () => {
    const log = '{"level":30}\nerror [SourceNotFound] spec.data.source: file:nowhere does not exist\n{"level":30}';
    const message = 'spec.data.source: file:nowhere does not exist';
    assert.deepEqual(problem(ended(1, log)), { reason: 'SourceNotFound', message });
  });

  it('shows the end of the log if the container exited without logging an error code', () => {
    assertMatches(problem(ended(3, 'one\ntwo')), {
      reason: 'ContainerFailed',
      message: /code 3: one \/ two$/,
    });
  });

  it('leaves out info-level log lines', () => {
    const log =
      'rm":1,"msg":"plan"}\nKilled\n{"level":30,"msg":"directive"}\n{"level":40,"msg":"no \\"room\\""}\n{"level":30,"msg":"cut o';
    assertMatches(problem(ended(137, log))?.message, /code 137: Killed \/ no "room"$/);
    assertMatches(problem(ended(137, '{"level":30,"msg":"directive"}'))?.message, /code 137: Error$/);
  });

  it('is OutOfMemory for an OOM-killed container, with its memory limit if it has one', () => {
    const killed = ended(137, '', 'OOMKilled');
    assertMatches(problem(killed), {
      reason: 'OutOfMemory',
      message: /its node/,
    });
    const containers = [{ name: 'coordinator', resources: { limits: { memory: '2Gi' } } }];
    assert.match(problem(killed, { containers })?.message ?? '', /limit.* 2Gi/);
  });

  it('names an injected init container that blocks the pod from starting', () => {
    const found = problem({
      containerStatuses: [waitingFor('PodInitializing', '')],
      initContainerStatuses: [waitingFor('ImagePullBackOff', 'no such image', 'istio-init')],
    });
    assert.deepEqual(found, { reason: 'ImagePullBackOff', message: 'container istio-init: no such image' });
  });

  it('is Evicted for an evicted pod, regardless of the container exit codes', () => {
    const message = 'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. ';
    const found = problem({ ...ended(137, 'one'), phase: 'Failed', reason: 'Evicted', message });
    assert.deepEqual(found, { reason: 'Evicted', message });
  });
});

it('a Deployment whose pods exceed a ResourceQuota is reported as QuotaExceeded', () => {
  const message = 'pods "x" is forbidden: exceeded quota: small, requested: pods=1, used: pods=0, limited: pods=0';
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message }];
  const refused: Deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: {}, status: { conditions } };
  assert.deepEqual(deploymentFacts(refused), { replicas: 1, refusal: { reason: 'QuotaExceeded', message } });
});

it('the error for a quota that requires resource limits names the job fields that set those limits', () => {
  const message =
    'pods "a" is forbidden: failed quota: q: must specify limits.cpu for: broker; limits.memory for: broker';
  const status = { conditions: [{ type: 'ReplicaFailure', status: 'True', message }] };
  const { refusal } = deploymentFacts({ apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: {}, status });
  assert.match(
    refusal?.message ?? '',
    /; create the job again with limits\.cpu and limits\.memory in spec\.coordinator\.resources/,
  );
});

it('a container that exits within ten minutes is classified as having stopped at startup', () => {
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

it("a pod's error message may span several lines but is limited to 1000 characters", () => {
  assert.equal(problem(ended(1, 'error [JobInvalid] one\ntwo\n'))?.message, 'one\ntwo');
  assert.equal(problem(unscheduled('x'.repeat(1000)))?.message, 'x'.repeat(1000));
  assert.equal(problem(unscheduled('x'.repeat(1001)))?.message, `${'x'.repeat(999)}…`);
});

it('a Deployment that cannot create its pods is reported with the reason PodsRefused', () => {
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

it('no problem is reported for a starting pod or a restarted sidecar', () => {
  for (const reason of ['CrashLoopBackOff', 'ContainerCreating', 'PodInitializing']) {
    assert.equal(problem({ containerStatuses: [waitingFor(reason, '')] }), null, reason);
  }
  const sidecar = { ...aSidecar, lastState: { terminated: { exitCode: 1 } } };
  assert.equal(problem({ containerStatuses: [sidecar, { name: 'coordinator', restartCount: 0 }] }), null);
});

it('a pod that has been assigned a node is not reported as waiting for its PersistentVolumeClaim', () => {
  const spec = { nodeName: 'node-7', volumes: [{ persistentVolumeClaim: { claimName: 'thaw' } }] };
  assert.equal(podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, spec }).awaitsWorkspace, false);
});

it('the message for an unschedulable pod suggests only the fixes that apply to the cause', () => {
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

it('a pod whose sandbox is slow to become ready is reported as WaitingForVolume', () => {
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

it("a failed pod's message shows the last three log lines, without TensorFlow's startup messages", () => {
  const log = 'one\ntwo\nthree\nI0000 00:00:1.5 device found\nfour\n';
  assertMatches(problem(ended(3, log))?.message, /code 3: two \/ three \/ four$/);
});

it('a pod counts as ready if its Ready condition is True', () => {
  const isReady = (status: string) => {
    const conditions = [
      { type: 'PodScheduled', status: 'True' },
      { type: 'Ready', status },
    ];
    return podFacts({ apiVersion: 'v1', kind: 'Pod', metadata, status: { conditions } }).isReady;
  };
  assert.deepEqual(['True', 'False'].map(isReady), [true, false]);
});

it('a failed container is reported with the last error in its log', () => {
  assert.equal(problem(ended(0, 'done')), null);
  const log = 'error [BrokerLost] away\nerror [JobInvalid] found\nflip: {}\n{"level":30}';
  assert.deepEqual(problem(ended(1, log)), { reason: 'JobInvalid', message: 'found\nflip: {}' });
  const other = 'found {"a":"b"} here\n{"level":50,"msg":"cut o';
  assertMatches(problem(ended(3, other))?.message, /code 3: found \{"a":"b"\} here$/);
});
