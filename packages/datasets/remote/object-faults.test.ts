import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { bucketRoot } from '@thaw/fetching/remote-root.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { checkData } from '../check-data.ts';
import { sampleWarnings } from '../sample-warnings.ts';
import { BucketFolder } from '../storage/bucket-folder.ts';
import { mediaFiles, range } from '../testing/media-files.ts';
import { withLocalSamples } from './local-samples.ts';
import { objectFaultCheck } from './object-faults.ts';
import { bucketJob } from './testing/bucket-job.ts';
import { smallBucket } from './testing/small-bucket.ts';

const refusal = new ThawError('SourceNotFound', 'denied');
const denial = '<Code>AccessDenied</Code><Message>no kms:Decrypt</Message>';
const texts = mediaFiles(range(40).map((i) => `class${i % 2}/${i}.txt`));

test("a refusal is one object's fault only while most other objects can be read", async (context) => {
  const { manifest } = await (await bucketJob(context, await smallBucket(context, texts))).index();
  let reads = 0;
  let failing = 5;
  let error = refusal;
  const read = async () => (reads++ % 11 < failing ? Promise.reject(error) : Buffer.alloc(1));
  const isFault = objectFaultCheck({ read }, manifest);
  const outage = new ThawError('BucketUnavailable', 'down');
  assert.deepEqual([await isFault(outage), await isFault(new Error('a bug')), reads], [false, false, 0]);
  assert.deepEqual(await Promise.all([refusal, new ThawError('DataInvalid', 'changed')].map(isFault)), [true, true]);
  assert.equal(reads, 11, 'concurrent errors share one check');
  failing = 6;
  assert.equal(await isFault(refusal), false);
  error = outage;
  await assert.rejects(isFault(refusal), outage);
  failing = 0;
  assert.equal(await isFault(refusal), true);
});

const faulty = ['class0/0.txt', 'class0/2.txt', 'class1/1.txt', 'class1/3.txt'] as const;

async function jobWithFaults(context: TestContext) {
  const [deleted, replaced, denied, archived] = faulty;
  const { [deleted]: _, ...others } = texts;
  const errors: Record<string, string> = { [denied]: denial, [archived]: '<Code>InvalidObjectState</Code>' };
  const errorOf = (key: string) => errors[key];
  return bucketJob(context, await smallBucket(context, { ...others, [replaced]: 'new' }, texts, { errorOf }));
}

test('the data check lists deleted, replaced, denied and archived objects with their reasons', async (context) => {
  const { spec, options } = await jobWithFaults(context);
  const { unreadable } = await checkData(spec, options, () => {});
  const lines = unreadable.map(({ id, reason }) => `${id} ${/404|changed|kms:Decrypt|archived/.exec(reason)}`);
  assert.deepEqual(
    lines.sort(),
    ['404', 'changed', 'kms:Decrypt', 'archived'].map((word, i) => `${faulty[i]} ${word}`),
  );
});

test('downloading samples continues after faulty objects, and names them', async (context) => {
  const { manifest, root, remote } = await (await jobWithFaults(context)).index();
  const all = splitNames.flatMap((set) => Array.from(manifest.sets[set].ids, (id, index) => ({ set, index, id })));
  const bad = await withLocalSamples({ manifest, dataRoot: root, remote }, all, async ({ faultOf }) =>
    all.filter(faultOf),
  );
  assert.deepEqual(bad.map(({ id }) => id).sort(), faulty);
});

test("checks fail with the server's reason if all objects are denied", async (context) => {
  const { spec, options, index } = await bucketJob(
    context,
    await smallBucket(context, texts, texts, { errorOf: () => denial }),
  );
  const expected = { code: 'SourceNotFound', message: /no kms:Decrypt/ };
  await assert.rejects(
    checkData(spec, options, () => {}),
    expected,
  );
  const { manifest, root, remote } = await index();
  await assert.rejects(sampleWarnings(imageModality, { sets: manifest.sets, root, remote }), expected);
});

test('a denied video has no header, unless most videos are denied', async (context) => {
  const videos = mediaFiles(range(8).map((i) => `${i}.mp4`));
  for (const [denied, code] of [
    [/^0/, 'ENOENT'],
    [/mp4/, 'SourceNotFound'],
  ] as const) {
    const endpoint = await smallBucket(context, videos, videos, {
      errorOf: (key) => (denied.test(key) ? denial : undefined),
    });
    const bucket = new BucketFolder(bucketRoot('s3://data', 'data', { endpoint }), { field: 'data' });
    await bucket.listAll();
    await assert.rejects(
      bucket.withVideoHeader(`${bucket.location}/0.mp4`, async () => {}),
      { code },
    );
  }
});
