import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fakeProcess } from '@thaw/common/testing/fake-process.ts';
import { HubUnreachable } from '@thaw/fetching/hub/hub-listing.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import type { JobState } from '../core/state/state.ts';
import type { ServeOptions } from '../serve-job.ts';
import { serveOnCluster } from './serve-on-cluster.ts';

const final = { phase: 'Succeeded' } as JobState;

/** Serves a job whose data is uploaded as soon as it reports that it waits. Serving fails with each of `errors` first. */
async function served(context: TestContext, takeOver: boolean, errors: Error[] = []) {
  const baseDir = await temporaryFolder(context);
  const { own, note, happened } = fakeProcess();
  context.mock.method(own.stdout, 'write', (line: string) => {
    note(JSON.parse(line).waiting.split(';')[0]);
    mkdirSync(path.join(baseDir, 'images'), { recursive: true });
  });
  const spec = { model: { source: 'builtin:mobilenetV2', weights: { none: {} } }, data: { source: 'file:images' } };
  const given = { jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir };
  const options = { given, takeOver, cacheDirectory: baseDir, listen: '127.0.0.1:0', token: null, secured: null };
  const serve = async ({ waiting, ...passed }: ServeOptions): Promise<JobState> => {
    assert.deepEqual(passed, options);
    assert.ok(waiting);
    await waiting.over();
    note('served');
    return errors.length > 0 ? Promise.reject(errors.shift()) : final;
  };
  const serving = { serve, pollMilliseconds: 0, retryMilliseconds: 0 };
  assert.equal(await serveOnCluster(own, options as ServeOptions, 'uid', serving), final);
  own.emit('SIGTERM');
  return await happened();
}

test('on a cluster, a job starts only after its files have been uploaded', async (context) => {
  const wait = /^spec\.data\.source: file:images .*workspace/;
  assertMatches(await served(context, false), [[wait], ['served'], ['exit', 0]]);
});

test('a coordinator that takes over a job does not wait for uploads', async (context) => {
  assert.deepEqual(await served(context, true), [['served'], ['exit', 0]]);
});

test('on a cluster, job startup is retried if the model hub is unreachable, but not on other errors', async (context) => {
  const away = new ThawError('SourceNotFound', 'no model', { cause: new HubUnreachable('nobody answers') });
  assert.deepEqual(await served(context, true, [away]), [['served'], ['no model'], ['served'], ['exit', 0]]);
  await assert.rejects(served(context, true, [new ThawError('JobInvalid', 'wrong')]), { code: 'JobInvalid' });
});
