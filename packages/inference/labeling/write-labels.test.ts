import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import type { LabelWriter } from '@thaw/datasets/formats/label-writer.ts';
import { folderWith, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import type { TrainedModel } from '../model/open-trained-model.ts';
import { chosenWriter } from './label-inputs.ts';
import { type SuggestedFile, writeLabels } from './write-labels.ts';

/** Labels the middle of a file of texts as a cat, in a form. */
async function labelling(context: TestContext, form: string, changes: Partial<TrainedModel> = {}) {
  const folder = await folderWith(context, { texts: '--One?\nTwo.--' });
  const result = {
    name: 'pets',
    task: 'textClassification',
    labels: ['cat'],
    preprocessing: {},
    ...changes,
  } as TrainedModel;
  const label = { kind: 'classes', name: 'cat', score: 0.5 } as const;
  const sample = { name: 'a', file: path.join(folder, 'texts'), piece: { offset: 2, bytes: 9 }, below: 'a.txt' };
  const target = { result, writer: await chosenWriter(result, form), destination: path.join(folder, 'todo') };
  return {
    folder,
    write: () => writeLabels([{ ...sample, label, doubt: 0.25, size: undefined }], target),
    read: (name = '') => readFile(path.join(target.destination, name), 'utf8'),
  };
}

test('exporting labels as class folders writes each text to its own file', async (context) => {
  const { write, read } = await labelling(context, 'folders');
  await write();
  assert.equal(await read('cat/a.txt'), 'One?\nTwo.');
});

test('a CSV label file stores a text pair in the columns "text" and "text_pair"', async (context) => {
  const { write, read } = await labelling(context, 'csv', {
    preprocessing: { hasPairs: true },
    columns: { label: 'pet' },
  });
  await write();
  assert.equal(await read(), '"text","text_pair","pet","probability"\n"One?","Two.","cat",0.5\n');
});

test('the Label Studio format inlines texts instead of copying files', async (context) => {
  const { folder, write, read } = await labelling(context, 'labelstudio');
  await write();
  assert.deepEqual((await readdir(path.join(folder, 'todo'))).sort(), [
    '.thaw-outputs',
    'label_config.xml',
    'tasks.json',
  ]);
  const [{ data, predictions }] = JSON.parse(await read('tasks.json'));
  assert.deepEqual([data.text, predictions[0].model_version, predictions[0].score], ['One?\nTwo.', 'pets', 0.75]);
});

test('writing labels fails instead of overwriting an existing file', async (context) => {
  const { folder, write, read } = await labelling(context, 'folders');
  await writeFiles(folder, { 'todo/cat/a.txt': 'corrected' });
  await assert.rejects(write(), { code: 'StorageFailed' });
  assert.deepEqual([(await readdir(folder)).sort(), await read('cat/a.txt')], [['texts', 'todo'], 'corrected']);
});

const tags = ['O', 'B-PER', 'I-PER'];
for (const [what, form, task, name, classes] of [
  [
    'a CSV label file references samples relative to its parent folder',
    { extension: '.csv' },
    'imageClassification',
    'a.txt',
    tags,
  ],
  ['a label folder without copies references samples relative to itself', {}, 'imageClassification', '../a.txt', tags],
  [
    'a label folder with copies references the copied files',
    { copyTo: () => 'copy' },
    'imageClassification',
    'b/a.txt',
    tags,
  ],
  ['a NER label writer receives entity types instead of BIO tags', {}, 'tokenClassification', '../a.txt', ['PER']],
] as const) {
  test(what, async (context) => {
    const folder = await folderWith(context, { 'a.txt': 'Ada' });
    const given: unknown[] = [];
    const write: LabelWriter['write'] = ([sample], known) => {
      given.push(sample?.name, known.classes);
      return [];
    };
    const result = { task, labels: tags } as unknown as TrainedModel;
    const file = { file: path.join(folder, 'a.txt'), below: 'b/a.txt' } as SuggestedFile;
    await writeLabels([file], {
      result,
      writer: { ...form, write } as LabelWriter,
      destination: path.join(folder, 'todo'),
    });
    assert.deepEqual(given, [name, classes]);
  });
}
