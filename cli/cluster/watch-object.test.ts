import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { aFineTuneJob } from '../testing/a-fine-tune-job.ts';
import { fakeKubectl } from '../testing/fake-kubectl.ts';
import { withoutPauses } from '../testing/scripted-processes.ts';
import { resource } from './cluster-job.ts';
import { untilObject, watchObject } from './watch-object.ts';

const watch = `get ${resource} digits --watch`;
const away = new ThawError('ClusterFailed', 'the cluster is away');

test('a broken Kubernetes watch is reopened every second while the cluster is unreachable', async (context) => {
  const pauses = withoutPauses(context);
  const suspended = { type: 'ADDED', object: aFineTuneJob({ spec: { suspend: true } }) };
  const { kubectl } = fakeKubectl({ [watch]: [away, away, suspended], get: away });
  await untilObject({ name: 'digits', resource, kubectl }, aFineTuneJob(), ({ spec }) => spec.suspend === true);
  assert.deepEqual(pauses, [1000, 1000]);
});

test('waiting for a cluster job fails if the job was deleted while the CLI was disconnected', async (context) => {
  withoutPauses(context);
  const { kubectl } = fakeKubectl({ [watch]: away, get: '' });
  const waiting = untilObject({ name: 'digits', resource, kubectl }, aFineTuneJob(), () => false);
  await assert.rejects(waiting, { code: 'NotRunning' });
});

test('a Kubernetes watch is not reopened after the user has cancelled the command', async (context) => {
  const pauses = withoutPauses(context);
  const { kubectl, calls } = fakeKubectl({ [watch]: away, get: new ThawError('Cancelled', 'asked to stop') });
  context.after(watchObject({ name: 'digits', resource, kubectl }, aFineTuneJob()).stop);
  await turn();
  assert.deepEqual([calls.length, pauses], [2, []]);
});

test('waiting for a cluster job ignores the BOOKMARK and ERROR events of the Kubernetes watch', async (context) => {
  const suspended = aFineTuneJob({ spec: { suspend: true } });
  const events = [
    { type: 'MODIFIED', object: suspended },
    ...['BOOKMARK', 'ERROR'].map((type) => ({ type, object: { metadata: {} } })),
  ];
  const { kubectl, calls } = fakeKubectl({ [watch]: events.map((event) => `${JSON.stringify(event)}\n`).join('') });
  const start = context.mock.method(kubectl, 'start');
  const found = await untilObject(
    { name: 'digits', resource, kubectl },
    aFineTuneJob(),
    ({ spec }) => spec.suspend === true,
  );
  assert.deepEqual([found.spec.suspend, start.mock.calls[0]?.result?.input.writableEnded], [true, true]);
  assert.deepEqual(calls, [`${watch} --output-watch-events --output=json`]);
});
