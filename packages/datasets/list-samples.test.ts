import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { classesIn } from '@thaw/common/labels/annotations.ts';
import { clipModality } from '@thaw/tasks/modalities/clips/clips.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { photograph } from './formats/annotations/testing/load-images.ts';
import { type DataSpec, listSamples } from './list-samples.ts';

type Lists = readonly [train: string, validation: string, test: string];

const image = await photograph({ width: 4, height: 4 });

/** Lists the samples of three tables, one per split, next to three images and three videos. */
async function listed(context: TestContext, ending: string, [train, validation, test]: Lists, spec: Partial<DataSpec>) {
  const folder = await folderWith(context, {
    [`a.${ending}`]: train,
    [`b.${ending}`]: validation,
    [`c.${ending}`]: test,
  });
  await writeFiles(folder, {
    '1.jpg': image,
    '2.jpg': image,
    '3.jpg': image,
    '1.mp4': '',
    '2.mp4': '',
    '3.mp4': '',
  });
  const split = {
    kind: 'explicit',
    train: `file:a.${ending}`,
    validation: `file:b.${ending}`,
    test: `file:c.${ending}`,
  } as const;
  const written = { add: (text: string) => ({ file: 'texts', offset: 0, bytes: text.length }) };
  const options = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache'), written };
  return listSamples({ source: 'file:.', split, of: textModality, ...spec }, folder, options);
}

test('separate tables for the splits share one class list', async (context) => {
  const lists = [
    'path,label\n1.jpg,run|jump',
    'path,label\n2.jpg,fly|jump\ngone.jpg,run',
    'path,label\n3.jpg,fly\n,run',
  ] as const;
  const { samples } = await listed(context, 'csv', lists, { of: imageModality, labels: 'tags', missingMax: 1 });
  const labelsOf = (regions?: Uint8Array) =>
    Array.from(classesIn(regions as Uint8Array), (label) => samples.annotationClasses[label]).sort();
  assert.deepEqual(
    Array.from(samples, ({ id, regions }) => `${id} ${labelsOf(regions)}`),
    ['train/1.jpg jump,run', 'validation/2.jpg fly,jump', 'test/3.jpg fly'],
  );
  assert.deepEqual(
    [samples.missing, samples.lacking],
    [['validation/gone.jpg'], [{ id: 'test/c.csv:3', column: 'path', line: 3 }]],
  );
});

test('the report of an answer that is missing from its context names the split, file and line', async (context) => {
  const asked = (answer: string) => JSON.stringify({ question: 'Who?', context: 'Ada', answer });
  const { samples } = await listed(context, 'jsonl', [asked('Ada'), asked('Bob'), asked('Ada')], { labels: 'answers' });
  assert.deepEqual(
    samples.misplaced.map(({ id }) => id),
    ['validation/b.jsonl:1'],
  );
});

test('a dataset is rejected if only some of its splits contain text pairs', async (context) => {
  const [pair, single] = ['premise,hypothesis,label\nIt rains.,It is wet.,yes', 'text,label\nIt rains.,yes'];
  const { arePairs, warnings } = await listed(context, 'csv', [pair, pair, pair], {});
  assert.deepEqual([arePairs, warnings], [true, []]);
  assert.equal((await listed(context, 'csv', [single, single, single], {})).arePairs, undefined);
  await assert.rejects(listed(context, 'csv', [pair, single, pair], {}), {
    code: 'DataInvalid',
    message: /^spec\.data\.split\.folders: .*pairs in train and test, /,
  });
});

test('a split whose keypoint names differ from those of the training set is rejected', async (context) => {
  const coco = (id: number, point: string) =>
    JSON.stringify({
      images: [{ id, file_name: `${id}.jpg` }],
      categories: [{ id: 1, name: 'fish', keypoints: [point] }],
      annotations: [{ image_id: id, category_id: 1, bbox: [0, 0, 2, 2], keypoints: [1, 1, 2] }],
    });
  const withLast = (point: string) =>
    listed(context, 'json', [coco(1, 'eye'), coco(2, 'eye'), coco(3, point)], { of: imageModality, labels: 'points' });
  assert.deepEqual((await withLast('eye')).samples.skeleton?.names, ['eye']);
  await assert.rejects(
    withLast('fin'),
    /spec\.data\.split\.folders\.test: found "fin" as keypoint 1; expected "eye" as in the training set/,
  );
});

test('the data.format option does not prevent a question answering file from being read', async (context) => {
  const asked = JSON.stringify({ question: 'Who?', context: 'Ada', answer: 'Ada' });
  const { format } = await listed(context, 'jsonl', [asked, asked, asked], {
    labels: 'answers',
    format: 'imageFolder',
  });
  assert.equal(format, 'imageFolder');
});

test('the group field of conversations is recognized when each split is a separate file', async (context) => {
  const asked = (prompt: string) => JSON.stringify({ prompt, completion: 'Yes', group: 'one' });
  const both = `${asked('Is it?')}\n${asked('Was it?')}`;
  const { samples } = await listed(context, 'jsonl', [both, asked('Will it?'), asked('May it?')], {
    labels: 'replies',
  });
  assert.match(samples.likelyGroupSource ?? '', /^of conversations .*group/);
});

test('samples from separate train, validation and test tables keep their line numbers and group column', async (context) => {
  const list = (label: string) => `text,label,group\nHi,ham,1\nHo,${label},1`;
  const { samples, areParts } = await listed(context, 'csv', [list('ham'), list('spam'), list('ham')], {});
  assert.deepEqual(
    [
      path.basename(samples.locationOf('spam')),
      samples.labelForm,
      samples.groupColumn,
      samples.likelyGroupSource,
      areParts,
    ],
    ['b.csv:3', 'csv', 'group', 'from the column "group"', undefined],
  );
});

test("the dataset's count of action segments is the sum over all splits", async (context) => {
  const list = (video: number) => `path,start,end,label,video_duration\n${video}.mp4,1,2,run,9\n${video}.mp4,3,4,run,9`;
  const of = { ...clipModality, secondsOf: async () => null };
  const { samples } = await listed(context, 'csv', [list(1), list(2), list(3)], { of, labels: 'moments' });
  assert.deepEqual([samples.length, samples.segmentCount], [3, 6]);
});

test('language modeling splits long texts into samples even if each split is given as a separate file', async (context) => {
  const text = 'A line of some words.\n\n'.repeat(20);
  assert.equal((await listed(context, 'txt', [text, text, text], { labels: 'none' })).areParts, true);
});
