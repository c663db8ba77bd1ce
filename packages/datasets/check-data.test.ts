import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { openPretrained } from '@thaw/plan/open-pretrained.ts';
import { folderWith, temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../test/support/fixtures/tiny-job.ts';
import { chatChanges, writeTinyChat } from '../../test/support/fixtures/tiny-texts.ts';
import { checkData } from './check-data.ts';
import { photograph } from './formats/annotations/testing/load-images.ts';
import { smallBucket } from './remote/testing/small-bucket.ts';
import { assertMessages } from './testing/assert-messages.ts';

const image = await photograph({ width: 4, height: 4 });

/** Decoders ignore the bytes after an image. */
const distinctImage = (name: string): Buffer => Buffer.concat([image, Buffer.from(name)]);

/** The spec of a job that sets only its task and its data. */
function specOf(task: string, data: Fields) {
  const spec = { task, model: { source: 'file:model' }, data };
  const job = { apiVersion: 'thaw.dev/v1alpha1', kind: 'FineTuneJob', metadata: { name: 'checked' }, spec };
  return parseJobFile(JSON.stringify(job), 'job.yaml').job.spec;
}

/** Texts in two classes, assigned to the three splits in turn. Binary files are unreadable as text. */
async function checked(context: TestContext, files: Readonly<Record<string, string | Uint8Array>>, maxBadSamples = 0) {
  const folder = await temporaryFolder(context);
  const rows = Array.from({ length: 20 }, (_, i) => `${i}.txt,${i % 2 ? 'odd' : 'even'},${setOf(i)}`);
  const texts = Object.fromEntries(rows.map((_, i) => [`${i}.txt`, `text number ${i}`]));
  const present = Object.entries({ ...texts, ...files }).filter(([, content]) => content !== '');
  await writeFiles(folder, { 'list.csv': ['path,label,split', ...rows].join('\n'), ...Object.fromEntries(present) });
  const told: number[] = [];
  const found = await checkData(
    specOf('textClassification', { source: 'file:list.csv', maxBadSamples }),
    { baseDirectory: folder, cacheDirectory: `${folder}/cache` },
    (done, total) => told.push(done, total),
  );
  return { ...found, told };
}

const setOf = (i: number): string => (i < 12 ? 'train' : i < 16 ? 'validation' : 'test');

test('the data check passes a clean dataset and reads each sample once', async (context) => {
  const { told, ...found } = await checked(context, {});
  assert.deepEqual(found, {
    samples: 20,
    isEnough: true,
    missing: [],
    unreadable: [],
    copies: [],
    over: [],
    reading: {
      format: 'CSV',
      input: 'texts in the column "path"',
      labels: 'the column "label"',
      splits: 'the column "split"',
      unused: [],
    },
    warnings: [],
  });
  assert.deepEqual([told.length, told.at(-2), told.at(-1)], [40, 20, 20]);
});

test('the data check fails if the fraction of unreadable samples in one split exceeds the limit', async (context) => {
  const torn = Uint8Array.of(0xff, 0xfe, 0xfd);
  const one = await checked(context, { '12.txt': torn }, 0.25);
  assert.deepEqual(
    one.unreadable.map(({ id, set }) => [id, set]),
    [['12.txt', 'validation']],
  );
  assert.deepEqual([one.isEnough, one.over], [true, []]);
  const two = await checked(context, { '12.txt': torn, '15.txt': torn }, 0.25);
  assert.deepEqual([two.isEnough, two.over], [false, [{ of: 'validation', bad: 2, samples: 4, allowed: 1 }]]);
  assert.deepEqual(
    [two.unreadable.map(({ label, line }) => `${label} ${line}`), two.copies],
    [['even 14', 'odd 17'], []],
  );
});

test('the data.maxBadSamples option limits the fraction of missing files in the whole dataset', async (context) => {
  const { samples, missing, isEnough, over } = await checked(context, { '3.txt': '' }, 0.04);
  assert.deepEqual([samples, missing], [20, [{ id: '3.txt', set: null, reason: 'is missing' }]]);
  assert.deepEqual([isEnough, over], [false, [{ of: 'listed', bad: 1, samples: 20, allowed: 0 }]]);
  assert.equal((await checked(context, { '3.txt': '' }, 0.05)).isEnough, true);
});

test('each duplicate sample is reported together with its first occurrence', async (context) => {
  const { copies, isEnough } = await checked(context, { '8.txt': 'text number 4', '2.txt': 'text number 4' });
  assert.equal(isEnough, true);
  assert.deepEqual(
    copies.map(({ reason: _, ...copy }) => copy),
    [
      { set: 'train', id: '4.txt', label: 'even', line: 6 },
      { set: 'train', id: '8.txt', label: 'even', line: 10 },
    ],
  );
  for (const { reason } of copies) assert.match(reason, /duplicate of 2\.txt \(train\)$/);
});

test('a text pair with an empty second text is reported as unreadable', async (context) => {
  const rows = Array.from({ length: 20 }, (_, i) => `first ${i},${i === 13 ? '' : `second ${i}`},${i % 2},${setOf(i)}`);
  const list = ['premise,hypothesis,label,split', ...rows].join('\n');
  const { unreadable, isEnough } = await checked(context, { 'list.csv': list });
  assert.deepEqual([unreadable.map(({ id, set }) => [id, set]), isEnough], [[['list.csv:15', 'validation']], false]);
  assert.match(unreadable[0]?.reason ?? '', /found one text; expected two/);
});

test('an unlabeled row is reported with its line number, even if the dataset has other errors', async (context) => {
  const found = await checked(context, { 'list.csv': 'path,label\n0.txt,even\n1.txt,\n2.txt,even' }, 0.5);
  assert.deepEqual(found.missing, [{ id: '1.txt', set: null, reason: 'has no "label" in line 3', line: 3 }]);
  assert.deepEqual([found.samples, found.isEnough, found.over, found.told], [3, false, [], []]);
  assert.match(found.problem ?? '', /one class \("even"\)/);
  await assert.rejects(checked(context, { 'list.csv': 'path,label\n0.txt,even' }), /one class/);
});

test('the data check reports both labels if two identical texts are labeled differently', async (context) => {
  const { copies } = await checked(context, { '9.txt': 'text number 4' });
  assertMessages(
    copies.map(({ reason }) => reason),
    [/4\.txt \(train\).*"odd" instead of "even"$/],
  );
});

test('in action detection, the data.maxBadSamples limit counts each action segment as one sample', async (context) => {
  const folder = await temporaryFolder(context);
  const rows = ['a.mp4,1,2,run,9', 'a.mp4,3,4,run,9', 'a.mp4,5,4,run,9', 'a.mp4,7,,run,9'];
  await writeFiles(folder, { 'a.mp4': '', 'list.csv': ['path,start,end,label,video_duration', ...rows].join('\n') });
  const directories = { baseDirectory: folder, cacheDirectory: `${folder}/cache` };
  const spec = specOf('actionDetection', { source: 'file:list.csv', maxBadSamples: 0.25 });
  const { samples, missing, moments, over } = await checkData(spec, directories, () => {});
  assert.deepEqual([samples, missing, over], [1, [], [{ of: 'moments', bad: 2, samples: 4, allowed: 1 }]]);
  assert.deepEqual([moments?.listed, moments?.unusable.map(({ id }) => id)], [4, ['list.csv:5', 'list.csv:4']]);
});

test('the data check passes with a warning if a conversation exceeds the token limit', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyChat(folder);
  const lines = Array.from({ length: 10 }, (_, i) => ({ prompt: `Q${i}`, completion: 'a'.repeat(i === 6 ? 50 : 1) }));
  await writeFiles(folder, { 'chat.jsonl': lines.map((one) => JSON.stringify(one)).join('\n') });
  const parsed = parseJobFile(aTinyJob({ spec: chatChanges }), 'job.yaml');
  const { spec } = parsed.job;
  const directories = { baseDirectory: folder, cacheDirectory: `${folder}/cache` };
  const model = await openPretrained({ parsed, spec }, directories);
  const { doubtful = [], isEnough } = await checkData(spec, { ...directories, model }, () => {});
  assert.deepEqual([doubtful.map(({ id }) => id), isEnough], [['chat.jsonl:7'], true]);
  assert.match(doubtful[0]?.reason ?? '', /^is truncated at 40 tokens/);
});

test('texts are read in the encoding that the job names', async (context) => {
  const folder = await temporaryFolder(context);
  const names = ['train', 'val', 'test'].flatMap((set) => [`${set}/ham/1.txt`, `${set}/spam/1.txt`]);
  await writeFiles(
    folder,
    Object.fromEntries(names.map((name) => [`set/${name}`, Buffer.from(`Käfer ${name}`, 'latin1')])),
  );
  const unreadableIn = async (more: Fields) => {
    const spec = specOf('textClassification', { source: 'file:set', ...more });
    const directories = { baseDirectory: folder, cacheDirectory: `${folder}/cache` };
    return (await checkData(spec, directories, () => {})).unreadable.length;
  };
  assert.deepEqual([await unreadableIn({}), await unreadableIn({ encoding: 'windows-1252' })], [6, 0]);
});

/** Checks the data of the tiny job with these changes. */
async function checkedAs(
  context: TestContext,
  spec: Fields,
  files: Parameters<typeof writeFiles>[1],
  s3?: { endpoint: string },
) {
  const folder = await folderWith(context, files);
  const directories = { baseDirectory: folder, cacheDirectory: `${folder}/cache`, s3 };
  return checkData(parseJobFile(aTinyJob({ spec }), 'job.yaml').job.spec, directories, () => {});
}

test('the data check reports a conversation that has no assistant reply', async (context) => {
  for (const answered of [9, 0]) {
    const lines = Array.from({ length: answered }, (_, i) => JSON.stringify({ prompt: `Q${i}`, completion: 'a' }));
    const list = ['{"messages": [{"role": "user", "content": "Who?"}]}', ...lines].join('\n');
    const strict = { ...chatChanges, data: { source: 'file:chat.jsonl', maxBadSamples: 0.01 } };
    const { missing, over, isEnough, problem } = await checkedAs(context, strict, { 'chat.jsonl': list });
    assert.deepEqual(missing, [{ id: 'chat.jsonl:1', set: null, reason: 'has no answer' }]);
    assert.deepEqual(
      [over, isEnough, problem],
      [[{ of: 'listed', bad: 1, samples: answered + 1, allowed: 0 }], false, undefined],
    );
  }
});

test('an unreadable sample in an S3 bucket is reported with its id and label', async (context) => {
  const names = [1, 2, 3, 4].flatMap((i) => [`cat/${i}.jpg`, `dog/${i}.jpg`]);
  const objects = {
    ...Object.fromEntries(names.map((name) => [name, distinctImage(name)])),
    'dog/5.jpg': 'no picture',
  };
  const s3 = { endpoint: await smallBucket(context, objects) };
  const { samples, unreadable } = await checkedAs(context, { data: { source: 's3://data' } }, {}, s3);
  assert.deepEqual(
    [samples, unreadable.map(({ reason: _reason, set: _set, ...one }) => one)],
    [9, [{ id: 'dog/5.jpg', label: 'dog' }]],
  );
});

test('the data check warns about flip augmentation if no left/right keypoint pairs are defined', async (context) => {
  const ids = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
  const coco = JSON.stringify({
    images: ids.map((id) => ({ id, file_name: `${id}.jpg` })),
    categories: [{ id: 1, name: 'fish', keypoints: ['eye'] }],
    annotations: ids.map((id) => ({ image_id: id, category_id: 1, bbox: [0, 0, 2, 2], keypoints: [1, 1, 2] })),
  });
  const files = { 'points.json': coco, ...Object.fromEntries(ids.map((id) => [`${id}.jpg`, distinctImage(`${id}`)])) };
  for (const [more, isWarned] of [
    [[{ flip: {} }], true],
    [[], false],
  ] as const) {
    const data = { source: 'file:points.json', augment: [{ crop: {} }, ...more] };
    const spec = { task: 'keypointDetection', model: { head: undefined }, data, output: { metric: undefined } };
    const { warnings } = await checkedAs(context, spec, files);
    assert.equal(warnings.join().includes('flip_idx'), isWarned);
  }
});

test('the data check warns about a flip of mirrored classes', async (context) => {
  const folder = await temporaryFolder(context);
  for (let i = 0; i < 20; i++) {
    await writeFiles(folder, {
      [`signs/${i % 2 ? 'left' : 'right'}/${i}.jpg`]: await photograph({ width: 4 + i, height: 4 }),
    });
  }
  const { warnings } = await checkData(
    specOf('imageClassification', { source: 'file:signs', augment: [{ flip: {} }] }),
    { baseDirectory: folder, cacheDirectory: `${folder}/cache` },
    () => undefined,
  );
  assert.match(warnings.join(), /horizontal flip.*"left" and "right"/);
});
