import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { digestOf, fileNameOf } from '@thaw/common/data/digest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { largeTensor } from '@thaw/common/tensors/large-tensor.ts';
import { weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import type { BucketRoot } from '@thaw/fetching/remote-root.ts';
import { diskBlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { storeArtifacts } from './store-artifacts.ts';
import { aPreparedJob } from './testing/a-prepared-job.ts';

const prepared = aPreparedJob({ stages: [] });

it('the job definition, model graph, weights and dataset manifest are stored for trainers to download', async (context) => {
  const blobs = diskBlobStore(await temporaryFolder(context));
  const { artifacts: plain } = await storeArtifacts(prepared, { blobs });
  assert.deepEqual(Object.keys(plain).sort(), ['dataRoot', 'graph', 'job', 'manifest', 'weights']);
  assert.deepEqual([plain.dataRoot, plain.manifest], ['/data', digestOf(writeManifest(prepared.manifest))]);
  const [previousGraph, servedState] = [{ ...prepared.graph, output: 'backbone/scale' }, Buffer.from('served')];
  const { artifacts } = await storeArtifacts({ ...prepared, previousGraph, servedState }, { blobs });
  const read = async (digest = '') => JSON.parse(Buffer.from(await blobs.read(digest)).toString());
  const stored = await Promise.all([artifacts.job, artifacts.graph, artifacts.previousGraph].map(read));
  assert.deepEqual([...stored, artifacts.served], [prepared.job, prepared.graph, previousGraph, digestOf('served')]);
});

it("the coordinator creates the folder for the trainers' shared cache, unless the cache is in a bucket", async (context) => {
  const folder = await temporaryFolder(context);
  const blobs = diskBlobStore(path.join(folder, 'blobs'));
  const sharedFolder = path.join(folder, 'features', 'digits');
  for (const [more, isMade] of [
    [{ sharedBucket: {} as BucketRoot }, false],
    [{}, true],
  ] as const) {
    const { artifacts } = await storeArtifacts({ ...prepared, sharedFolder, ...more }, { blobs });
    assert.deepEqual([artifacts.sharedFolder, existsSync(sharedFolder)], [sharedFolder, isMade]);
  }
  await writeFiles(folder, { file: '' });
  const blocked = { ...prepared, sharedFolder: path.join(folder, 'file', 'features') };
  await assert.rejects(storeArtifacts(blocked, { blobs }), { code: 'StorageFailed', message: /cache\.shared/ });
});

it('a later run can serve the same pretrained weights without writing them to its blob store first', async (context) => {
  const folder = await temporaryFolder(context);
  const stored = async (run: string, offers: boolean, value = 3) => {
    const gamma = largeTensor([4], { type: 'F32', origin: `all ${value}` }, () => new Float32Array(4).fill(value));
    const weights = new Map([...prepared.weights, ['backbone/scale/gamma', gamma]]);
    const blobs = diskBlobStore(path.join(folder, run));
    const findings = run === 'uncached' ? null : weightDigestCache({ cacheDirectory: folder });
    const [digest = ''] = (await storeArtifacts({ ...prepared, weights }, { blobs, findings, offers })).artifacts
      .weights;
    const isWritten = (await readdir(path.join(folder, run))).includes(fileNameOf(digest));
    assert.equal(digestOf(await blobs.read(digest)), digest);
    return { digest, isWritten };
  };
  const { digest, isWritten } = await stored('first', true);
  assert.equal(isWritten, true);
  assert.deepEqual(await stored('second', true), { digest, isWritten: false });
  assert.deepEqual(await stored('third', false), { digest, isWritten: true });
  assert.deepEqual(await stored('uncached', true), { digest, isWritten: true });
  assert.notEqual((await stored('other', true, 4)).digest, digest);
});
