import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { resultFiles } from '@thaw/results/result-files.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { readStoppedRun } from './stopped-run.ts';

async function stopped(context: TestContext, mark: { pid?: number; state?: string }, events?: string) {
  const out = await temporaryFolder(context);
  const { events: file, report } = resultFiles(out);
  const text = { seconds: { total: 12 }, weightsDigest: 'sha256:9', test: { loss: 0.5, accuracy: 0.75, samples: 4 } };
  await writeFiles('/', { [report]: JSON.stringify(text), ...(events !== undefined && { [file]: events }) });
  const whole = { version: 1, uid: 'u', name: 'digits', jobDigest: 'sha256:1', pid: null, state: 'Failed', ...mark };
  return readStoppedRun(path.join(out), whole as never);
}

const failed = '{"kind":"jobFailed","code":"NonFinite","message":"the loss became NaN"}\n';
const cancelled = '{"kind":"jobCancelled","reason":"enough"}\n';
const facts = { name: 'digits', jobDigest: 'sha256:1' };

test("a run's status is Failed or Cancelled, whichever comes last in the event log", async (context) => {
  const done = await stopped(context, { state: 'Succeeded' }, failed);
  assert.deepEqual([done.state, done.weightsDigest, done.seconds, done.test?.loss], ['Succeeded', 'sha256:9', 12, 0.5]);
  assert.deepEqual(await stopped(context, {}, `${cancelled}${failed}{"kind":"jobCa`), {
    ...facts,
    state: 'Failed',
    code: 'NonFinite',
    message: 'the loss became NaN',
  });
  assert.deepEqual(await stopped(context, {}, failed + cancelled), { ...facts, state: 'Cancelled', message: 'enough' });
});

test('a run whose process exited without cleaning up is reported as Killed', async (context) => {
  const other = '{"kind":"epochEvaluated"}\n';
  assert.equal((await stopped(context, { pid: 1 }, failed)).state, 'Killed');
  assert.equal((await stopped(context, { state: 'Cancelled' }, other)).state, 'Cancelled');
  assert.equal((await stopped(context, { state: 'Training' }, other)).state, 'Failed');
  assert.equal((await stopped(context, {})).state, 'Failed');
});
