import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { HubUnreachable } from '@thaw/fetching/hub/hub-listing.ts';
import { PackageUnreachable } from '@thaw/fetching/packages/fetch-package.ts';
import { markUploadComplete, markUploadStarted } from '@thaw/fetching/upload-markers.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { orNotUploaded, requireUploads } from './require-uploads.ts';

test('a job waits until its model and data files are fully uploaded', async (context) => {
  const baseDir = await temporaryFolder(context);
  const cache = path.join(baseDir, 'cache');
  const given = (spec: object) => ({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir });
  const model = { source: 'builtin:mobilenetV2', weights: { none: {} } };
  const job = given({ model, data: { source: 'file:./images/' } });
  await assert.rejects(requireUploads(job, cache), {
    code: 'NotUploaded',
    message: /^spec\.data\.source: file:images .*workspace yet; .*`thaw upload JOB`/,
  });
  await markUploadStarted(cache, 'images');
  await mkdir(path.join(baseDir, 'images'));
  await assert.rejects(requireUploads(job, cache), { code: 'NotUploaded', message: /file:images is not fully/ });
  await markUploadComplete(cache, 'images');
  await requireUploads(job, cache);
});

test('the error for a mistyped source path lists the entries of the nearest existing folder', async (context) => {
  const baseDir = await temporaryFolder(context);
  for (const folder of ['images/cats', 'labels', 'cache', 'jobs']) {
    await mkdir(path.join(baseDir, folder), { recursive: true });
  }
  const model = { source: 'builtin:mobilenetV2', weights: { none: {} } };
  const said = async (source: string): Promise<string> => {
    const given = { jobText: aTinyJob({ spec: { model, data: { source } } }), fileName: 'job.yaml', baseDir };
    return requireUploads(given, path.join(baseDir, 'cache')).then(
      () => '',
      ({ message }: Error) => /\((.*)\)/.exec(message)?.[1] ?? message,
    );
  };
  assert.equal(await said('file:imgaes'), 'the workspace contains images, labels');
  assert.equal(await said('file:images/dogs'), 'images contains cats');
  assert.equal(await said('file:pictures/of/dogs'), 'the workspace contains images, labels');
  for (const name of [...'gfedcba', 'zebra']) await mkdir(path.join(baseDir, 'labels', name));
  assert.equal(await said('file:labels/zebru'), 'labels contains zebra, a, b, c, d, and 3 more');
  await mkdir(path.join(baseDir, 'images', 'jobs'));
  assert.equal(await said('file:images/elephants'), 'images contains cats, jobs');
});

test('a job does not wait for uploads of inputs that come from another job or a mounted volume', async (context) => {
  const baseDir = await temporaryFolder(context);
  const spec = { model: { source: 'file:jobs/team/digits' }, data: { source: 'file:/mnt/pictures' } };
  await requireUploads({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir }, path.join(baseDir, 'cache'));
});

test('if the model hub is unreachable, the error suggests uploading the model with thaw upload', () => {
  const cause = new HubUnreachable('nobody answers');
  const found = new ThawError('SourceNotFound', 'hf:owner/net is not there', { cause });
  const outer = new ThawError('SourceNotFound', 'job.yaml:7:5: hf:owner/net is not there', { cause: found });
  const error = orNotUploaded(outer);
  assert.ok(error instanceof ThawError && error.code === 'NotUploaded', String(error));
  assert.match(error.message, /^job\.yaml:7:5: .*`thaw upload JOB`/);
  const other = new ThawError('SourceNotFound', 'the model is not there');
  assert.equal(orNotUploaded(other), other);
});

test('an example dataset that cannot be downloaded is reported as a missing upload', () => {
  const found = new ThawError('SourceNotFound', 'no example', { cause: new PackageUnreachable('nobody answers') });
  assert.equal((orNotUploaded(found) as ThawError).code, 'NotUploaded');
});
