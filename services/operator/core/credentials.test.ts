// When a job gets a new Secret, and what becomes of one whose credentials the operator cannot derive.

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { annotations } from '@thaw/cluster/names.ts';
import { aJob, annotated, aPod, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import { reconcile } from './reconcile.ts';

const resting = { replicas: { broker: 0, coordinator: 0, trainer: 0 }, pods: [], says: null } as const;
const pause = '{"stage":0,"epochs":1,"comparedBy":"loss"}';
const foreign = (changes: SomeFacts) => reconcile(someFacts({ isForeign: true, says: null, ...changes }));

it("a job's credentials are not rotated while any of its pods exist", () => {
  assert.equal(reconcile({ ...someFacts(resting), deployments: new Map() }).needsCredentials, true);
  assert.equal(reconcile(someFacts(resting)).needsCredentials, true);
  assert.equal(reconcile(someFacts({ ...resting, pods: [aPod('broker')] })).needsCredentials, false);
  assert.equal(reconcile(someFacts()).needsCredentials, false);
});

it('an operator that takes over a running job restarts it with new credentials', () => {
  const steps: readonly SomeFacts[] = [
    {},
    { replicas: { trainer: 0 }, pods: [aPod('broker'), aPod('coordinator')] },
    { replicas: { trainer: 0, coordinator: 0 }, pods: [aPod('broker')] },
    { ...resting, pods: [aPod('broker', { isDeleting: true })] },
    resting,
  ];
  const seen = steps
    .map(foreign)
    .map(({ replicas: { trainer, coordinator, broker }, needsCredentials, takesOver, status }) => {
      assert.deepEqual([takesOver, status.state, status.reason], [true, 'Pending', 'NewCredentials']);
      return `${trainer} ${coordinator} ${broker} ${needsCredentials}`;
    });
  assert.deepEqual(seen, ['0 1 1 false', '0 0 1 false', '0 0 0 false', '0 0 0 false', '0 1 1 true']);
});

it('a new operator does not restart a job that is suspended, paused or cancelled', () => {
  const status = { ...reconcile(someFacts()).status, paused: { at: pause, isTrained: false } };
  const jobs = {
    Suspended: aJob({ suspend: true }),
    Paused: { ...annotated({ [annotations.pause]: pause }), status },
    Cancelled: annotated({ [annotations.cancelled]: '' }),
  };
  for (const [state, one] of Object.entries(jobs)) {
    const { replicas, needsCredentials, takesOver, status: now } = foreign({ ...resting, job: one });
    assert.deepEqual([now.state, replicas, needsCredentials, takesOver], [state, resting.replicas, false, false]);
    assert.equal(foreign({ job: one }).replicas.trainer, 0, state);
  }
});

it('a job gets new credentials if its Deployments have to be recreated', () => {
  assert.equal(reconcile({ ...someFacts({ says: null }), deployments: new Map() }).needsCredentials, true);
});

it('a new operator leaves a finished job untouched', () => {
  const { status } = reconcile(someFacts({ says: { state: 'Succeeded' } }));
  assert.equal(foreign({ job: aJob({}, status) }).takesOver, false);
});
