import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { startViewServer } from '@thaw/coordinator/adapters/grpc-server.ts';
import { quietServices } from '@thaw/coordinator/testing/quiet-services.ts';
import type { Stopping } from '@thaw/terminal/command/signals.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { fakeKubectl } from '../testing/fake-kubectl.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import type { RunView } from '../view/run-view.ts';
import { resource } from './cluster-job.ts';
import { coordinatorPod, followOnCluster } from './follow-on-cluster.ts';

const pod = (name: string, phase = 'Running', more = {}) => ({ metadata: { name, ...more }, status: { phase } });
const never = { isRequested: false, requested: new Promise(() => undefined) } as Stopping;

test('the coordinator pod lookup skips pending and terminating pods', async () => {
  const items = [pod('new', 'Pending'), pod('old', 'Running', { deletionTimestamp: 'now' }), pod('right')];
  assert.equal(await coordinatorPod(fakeKubectl({ 'get pods': { items } }).kubectl, aFineTuneJob()), 'right');
});

test("following a job uses the job's Kubernetes status if kubectl port-forward is forbidden", async () => {
  const troubled = aFineTuneJob({ conditions: [{ type: 'Resizing', reason: 'Unschedulable', message: 'no room' }] });
  const over = aFineTuneJob({ conditions: [{ type: 'Complete', reason: 'Trained' }] });
  const { kubectl, calls } = fakeKubectl({
    [`get ${resource} digits --watch`]: { type: 'MODIFIED', object: over },
    'get pods': { items: [pod('coordinator')] },
    'port-forward pod/coordinator :7001': new ThawError('AccessDenied', 'forbidden'),
  });
  const warnings: string[] = [];
  const view = { warn: (message: string) => warnings.push(message), starting: () => undefined } as unknown as RunView;
  const heard = await followOnCluster({ name: 'digits', resource, kubectl }, troubled, { view, stopping: never });
  assert.deepEqual([heard.job?.status?.conditions, heard.last], [over.status?.conditions, null]);
  assert.match(warnings.join('\n'), /^Unschedulable: no room\n.*FineTuneJob.*: forbidden$/);
  assert.equal(calls.filter((call) => call.startsWith('port-forward')).length, 1);
});

test('following a job retries an unreachable coordinator with backoff', async (context) => {
  const waiting = aFineTuneJob({
    conditions: [
      { type: 'Running', status: 'False', reason: 'Preparing' },
      { type: 'Resizing', reason: 'Unschedulable', message: 'no room' },
    ],
  });
  const { kubectl, calls } = fakeKubectl({
    [`get ${resource} digits --watch`]: { type: 'MODIFIED', object: waiting },
    'get pods': [{ items: [] }, { items: [pod('gone')] }],
    'port-forward pod/gone': new ThawError('ClusterFailed', 'not found'),
  });
  const pauses = withoutPauses(context);
  const stopping = {
    ...never,
    get isRequested() {
      return pauses.length === 5;
    },
  };
  const said: string[] = [];
  const view = { warn: (text) => void said.push(text), starting: (text) => void said.push(text) } as RunView;
  await followOnCluster({ name: 'digits', resource, kubectl }, waiting, { view, stopping });
  assert.deepEqual(said, ['Unschedulable: no room', 'Preparing']);
  assert.deepEqual(pauses, [1000, 2000, 4000, 5000, 5000]);
  assert.equal(calls.filter((call) => call.startsWith('port-forward')).length, 4);
});

test('following a job stops when the job is deleted', async (context) => {
  withoutPauses(context);
  const { kubectl } = fakeKubectl({ 'get pods': { items: [] }, get: { type: 'DELETED' } });
  const view = { starting: (text) => assert.notEqual(text, '') } as RunView;
  const heard = await followOnCluster({ name: 'digits', resource, kubectl }, aFineTuneJob(), { view, stopping: never });
  assert.deepEqual(heard, { job: null, last: null });
});

test('following a job streams coordinator updates through a kubectl port-forward on loopback', async (context) => {
  const services = quietServices({ status: () => ({ state: 'Succeeded' }), ended: () => true });
  const server = await startViewServer('127.0.0.1:0', services, { job: 'any', refused: () => undefined });
  context.after(() => server.close());
  const { kubectl, calls } = fakeKubectl({
    'get pods': { items: [pod('coordinator')] },
    get: '',
    'port-forward': `Forwarding from [::1]:1 -> 7001\nForwarding from 127.0.0.1:${server.port} -> 7001\n`,
  });
  const start = context.mock.method(kubectl, 'start');
  const shown: string[] = [];
  const view = { page: ({ url }) => void shown.push(url), update: (_) => undefined } as RunView;
  const job = aFineTuneJob();
  const heard = await followOnCluster({ name: 'digits', resource, kubectl }, job, { view, stopping: never });
  assert.deepEqual([heard.job, heard.last?.state, shown], [job, 'Succeeded', ['http://127.0.0.1:7003/']]);
  assert.equal(calls.at(-1), 'port-forward pod/coordinator :7001 --address=127.0.0.1');
  assert.deepEqual(
    start.mock.calls.map(({ result }) => result?.input.writableEnded),
    [true, true],
  );
});
