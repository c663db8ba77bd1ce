import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import type { Kubectl } from '../../cluster/kubectl.ts';
import { withoutPauses } from '../../testing/scripted-processes.ts';
import { untilRolledOut } from './rollout.ts';

const done = { observedGeneration: 2, replicas: 1, updatedReplicas: 1, availableReplicas: 1 };

/** Waits for a Deployment whose status changes once a minute. Returns the reported reasons. */
async function rollOut(context: TestContext, changes: readonly object[]): Promise<string[]> {
  const pauses = withoutPauses(context);
  let looks = 0;
  context.mock.method(performance, 'now', () => looks * 60_000);
  const run: Kubectl['run'] = async ([, kind]) => {
    if (kind !== 'deployment') return '{"items": []}';
    const metadata = { name: 'operator', namespace: 'ops', generation: 2 };
    const spec = { selector: { matchLabels: {} }, template: { spec: { containers: [] } } };
    return JSON.stringify({ metadata, spec, status: { ...done, ...changes[looks++] } });
  };
  const told: string[] = [];
  await untilRolledOut({ run } as Kubectl, {
    name: 'operator',
    namespace: 'ops',
    waiting: (why) => void told.push(why),
  });
  assert.equal(looks, changes.length + 1);
  assert.deepEqual(pauses, Array(changes.length).fill(1000));
  return told;
}

it('waiting for a rollout prints why the pods are not ready each time the reason changes', async (context) => {
  const conditions = [{ type: 'ReplicaFailure', status: 'True', reason: 'FailedCreate', message: 'exceeded quota' }];
  const told = await rollOut(context, [
    { observedGeneration: 1, conditions },
    { replicas: 2, availableReplicas: 2 },
    { replicas: 0, updatedReplicas: 0, conditions },
    { availableReplicas: 0 },
  ]);
  assert.deepEqual(told, ['its pod is starting', 'QuotaExceeded: exceeded quota', 'its pod is starting']);
});

for (const [availableReplicas, before] of [
  [0, ''],
  [1, '; .*previous version.*'],
] as const) {
  it(`waiting for an unfinished operator rollout times out with ${availableReplicas} of 2 replicas available`, async (context) => {
    await assert.rejects(rollOut(context, Array(6).fill({ replicas: 2, availableReplicas })), {
      code: 'ClusterFailed',
      message: new RegExp(`^operator in ops .* 5 minutes; its pod is starting${before}$`),
    });
  });
}

it("waiting for the operator's rollout succeeds if the pods become ready just at the timeout", async (context) => {
  assert.deepEqual(await rollOut(context, Array(5).fill({ availableReplicas: 0 })), ['its pod is starting']);
});
