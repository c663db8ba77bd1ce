import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, test } from 'node:test';
import type { RemoteFiles } from '@thaw/common/data/remote-files.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { temporaryFolder } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { gpuFeeding } from './gpu-feeding.ts';
import { measureDecoding } from './measure-decoding.ts';
import type { PreparedJob } from './prepared-job.ts';
import { aLargeGpuJob } from './testing/large-gpu-job.ts';

const folder = await temporaryFolder({ after });
let prepared: PreparedJob;
before(async () => {
  await writeTinyJob(folder, { images: { perClass: 12 } });
  prepared = await aLargeGpuJob(folder);
});

/** Measures a remote dataset with a clock on which the decoding takes 30 s. */
function measured(read: RemoteFiles['read']): Promise<number | undefined> {
  const times = [0, 30_000];
  const remote = { read } as RemoteFiles;
  return measureDecoding({ ...prepared, remote }, () => times.shift() as number).then((one) => one.decodeSeconds);
}

test('the decoding benchmark excludes unreadable samples from the mean decoding time', async () => {
  const paths: string[] = [];
  const seconds = await measured(async (sample) =>
    paths.push(sample.path) === 1 ? Buffer.from('broken') : readFile(path.join(prepared.dataRoot, sample.path)),
  );
  assert.deepEqual([seconds, paths.length, new Set(paths).size], [30 / 5, 6, 6]);
  assert.equal(await measured(async () => Buffer.from('broken')), undefined);
});

test('the decoding benchmark fails if a download fails', async () => {
  await assert.rejects(
    measured(() => Promise.reject(new ThawError('SourceNotFound', 'gone'))),
    { code: 'SourceNotFound' },
  );
});

test("a slow decoding benchmark raises the CPU core estimate but leaves the pod's CPU request unchanged", () => {
  const [typical, slow] = [gpuFeeding(prepared), gpuFeeding({ ...prepared, decodeSeconds: 1 })];
  assert.ok(slow.cores > typical.cores && slow.isDecodingMeasured && slow.cappedBy !== null);
  assert.equal(slow.requestedCores, typical.requestedCores);
});
