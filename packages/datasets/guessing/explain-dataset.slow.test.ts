import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseJobFile } from '@thaw/job/parse.ts';
import { csv, guessFiles, mediaFiles, range } from '../testing/media-files.ts';

const ids = range(40);
const action = (i: number): string => (i % 2 ? 'run' : 'jump');

/** Returns the job that an error proposes. */
async function proposedJob(guess: Promise<unknown>) {
  const error = await guess.then(
    () => assert.fail('the guess was accepted'),
    (thrown: Error & { code?: string }) => thrown,
  );
  assert.equal(error.code, 'DataInvalid');
  return parseJobFile(error.message.slice(error.message.indexOf('\n')), 'job.yaml').job.spec;
}

test('video classification is inferred for a folder of videos, even if it also has CSV files of text', async (context) => {
  const tableOf = (split: string) =>
    csv(
      'title,label',
      ids.slice(20).map((i) => [`${split} title ${i}`, action(i)]),
    );
  const files = {
    ...mediaFiles(ids.map((i) => `videos/x${i}.mp4`)),
    'train.csv': tableOf('train'),
    'val.csv': tableOf('val'),
  };
  const { task, data } = await proposedJob(guessFiles(context, files));
  assert.deepEqual([task, data.columns], ['videoClassification', { path: 'NAME', label: 'NAME' }]);
  assert.equal((await guessFiles(context, files, 'textClassification')).task, 'textClassification');
});

test('a folder of text tables is inferred as text classification even if it contains a few images', async (context) => {
  const figures = mediaFiles(range(3).map((i) => `figures/${i}.png`));
  const tableOf = (split: string) =>
    csv(
      'id,text,label',
      ids.map((i) => [i, `The ${split} text number ${i}`, action(i)]),
    );
  const files = { ...figures, 'train.csv': tableOf('train'), 'val.csv': tableOf('val') };
  assert.equal((await guessFiles(context, files)).task, 'textClassification');
});

const labeled = {
  ...mediaFiles(range(12).map((i) => `train/a${i}.jpg`)),
  'train.csv': csv(
    'path,label',
    range(12).map((i) => [`train/a${i}.jpg`, action(i)]),
  ),
};

test('the inferred job excludes a large folder of unlabeled images with the data.ignore option', async (context) => {
  const { data } = await proposedJob(
    guessFiles(context, { ...labeled, ...mediaFiles(ids.map((i) => `more/b${i}.jpg`)) }),
  );
  assert.deepEqual(data.ignore, ['more/**']);
});

for (const [what, others] of [
  ['folder', mediaFiles(ids.map((i) => `test/b${i}.jpg`))],
  [
    'table',
    {
      ...mediaFiles(ids.map((i) => `more/b${i}.jpg`)),
      'test.csv': csv(
        'path',
        ids.map((i) => [`more/b${i}.jpg`]),
      ),
    },
  ],
] as const) {
  test(`task inference succeeds even if most images are in an unlabeled test ${what}`, async (context) => {
    assert.match((await guessFiles(context, { ...labeled, ...others })).found, /^12 images/);
  });
}

test('folders of images and masks are inferred as segmentation, not as two classes', async (context) => {
  const folders = (...names: string[]) => mediaFiles(names.flatMap((name) => ids.map((i) => `${name}/${i}.jpg`)));
  assert.equal((await proposedJob(guessFiles(context, folders('originals', 'manual')))).task, 'semanticSegmentation');
  assert.equal((await guessFiles(context, folders('with_mask', 'without_mask'))).task, 'imageClassification');
});

for (const [what, folders, table, columns] of [
  [
    'participants',
    ['S1', 'S2', 'S3'],
    csv(
      'clip,exercise',
      ids.map((i) => [`x${i}`, action(i)]),
    ),
    { label: 'NAME' },
  ],
  ['splits', ['train_splits', 'dev_splits'], 'a,b\n1,2\n', { path: 'NAME', label: 'NAME' }],
  ['a file type', ['videos', 'previews'], 'a,b\n1,2\n', { path: 'NAME', label: 'NAME' }],
] as const) {
  test(`folders that are named after ${what} are not classes`, async (context) => {
    const files = { ...mediaFiles(ids.map((i) => `${folders[i % folders.length]}/x${i}.mp4`)), 'all.csv': table };
    assert.deepEqual((await proposedJob(guessFiles(context, files))).data.columns, columns);
  });
}

test('a table of video ids without the videos is rejected instead of being read as texts', async (context) => {
  const files = {
    'train.csv': csv(
      'youtube_id,label',
      ids.map((i) => [`x${i}-yz`, action(i)]),
    ),
  };
  await assert.rejects(guessFiles(context, files), { code: 'DataInvalid', message: /"youtube_id"/ });
});

test('task inference identifies the path, label and split columns of a headerless table by position', async (context) => {
  const rows = ids.map((i) => `x${i},${action(i)},${i < 30 ? 'train' : 'test'}`);
  const files = { ...mediaFiles(ids.map((i) => `videos/x${i}.mp4`)), 'all.csv': rows.join('\n') };
  assert.deepEqual((await guessFiles(context, files)).columns, {
    path: 'column 1',
    label: 'column 2',
    split: 'column 3',
  });
});

test('the task inference error for unlabeled videos names a JSON file that might hold the labels', async (context) => {
  const files = { ...mediaFiles(ids.map((i) => `videos/x${i}.mp4`)), 'all.json': '[{"a": 1, "b": 2}]' };
  await assert.rejects(guessFiles(context, files), { code: 'DataInvalid', message: /"videos".*all\.json/ });
});
