import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FineTuneJobStatus } from '@thaw/cluster/fine-tune-job.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { overridesTemplate } from '../objects/coordinator.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { aJob, type SomeFacts, someFacts } from '../testing/some-facts.ts';
import { reconcile } from './reconcile.ts';

const pauseAt = (epochs: number) => `{"stage":1,"epochs":${epochs},"comparedBy":"accuracy"}`;
const standing = { epochs: 3, value: 0.9, loss: 0.4, hasValue: true, isTrained: false };
const noPods: SomeFacts = { pods: [], says: null, replicas: { broker: 0, coordinator: 0, trainer: 0 } };

function aTrial(at: string | null, status?: FineTuneJobStatus) {
  const job = aJob({}, status);
  return { ...job, metadata: { ...job.metadata, ...(at !== null && { annotations: { [annotations.pause]: at } }) } };
}

describe('a trial of a sweep', () => {
  const says = { state: 'Suspended', trainersReady: 0, standing };
  const pausing = reconcile(someFacts({ job: aTrial(pauseAt(3)), says }));

  it('stops its pods and reports its validation score at the epoch where the sweep pauses it', () => {
    assert.deepEqual([pausing.replicas.trainer, pausing.request], [0, null]);
    assert.equal(pausing.status.state, 'Suspending');
    assert.deepEqual(pausing.status.paused, { at: pauseAt(3), epochs: 3, value: 0.9, loss: 0.4, isTrained: false });
    const { status, replicas } = reconcile(someFacts({ ...noPods, job: aTrial(pauseAt(3), pausing.status) }));
    assert.deepEqual([status.state, status.paused, replicas.coordinator], ['Paused', pausing.status.paused, 0]);
  });

  it('reports no score if it is paused without a validation result', () => {
    const unjudged = { ...says, standing: { ...standing, hasValue: false } };
    const { status } = reconcile(someFacts({ job: aTrial(pauseAt(3)), says: unjudged }));
    assert.deepEqual(status.paused, { at: pauseAt(3), isTrained: false });
  });

  for (const [what, next] of [
    ['to a later epoch', pauseAt(9)],
    ['to its end', null],
  ] as const) {
    it(`continues training ${what} when the sweep unpauses it`, () => {
      const { status, replicas } = reconcile(someFacts({ ...noPods, job: aTrial(next, pausing.status) }));
      assert.deepEqual([status.paused, replicas.coordinator], [undefined, 1]);
      const resumed = reconcile(someFacts({ job: aTrial(next), says: { ...says, standing: null } }));
      assert.deepEqual(resumed.request, { kind: 'resume' });
    });
  }

  it('passes the epoch of its next pause on to its coordinator', () => {
    const name = 'THAW_JOB_OVERRIDES';
    const container = { name: 'coordinator', env: [{ name, value: `{"pause":${pauseAt(3)}}` }] };
    const held = { spec: { template: { spec: { containers: [container] } } } } as unknown as Deployment;
    assert.equal(overridesTemplate(aTrial(pauseAt(3)), held), null);
    const changed = (value: string) => ({ spec: { containers: [{ name: 'coordinator', env: [{ name, value }] }] } });
    assert.deepEqual(overridesTemplate(aTrial(pauseAt(9)), held), changed(`{"pause":${pauseAt(9)}}`));
    assert.deepEqual(overridesTemplate(aTrial(null), held), changed(''));
    assert.deepEqual(overridesTemplate(aTrial('{"stage":0}'), held), changed(''), 'what is no pause point is none');
  });
});
