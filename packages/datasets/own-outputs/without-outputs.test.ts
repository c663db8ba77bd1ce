import assert from 'node:assert/strict';
import { rename } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { markOutputs, markUnedited, type OutputKind } from '@thaw/results/output-marks.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { DataPath } from '../formats/data-path.ts';
import { filesBelow } from '../formats/shared/find-file.ts';

type Files = Record<string, string>;
const classes = { 'cat/a.png': '', 'dog/b.png': '' };
const predictions = '"file","label","probability","probabilities: cat"\n"cat/a.png","cat",1,1\n';
const marks = (kind: OutputKind, name: string) => `${JSON.stringify({ version: 1, kind, name })}\n`;

async function aFolder(context: TestContext, files: Files): Promise<string> {
  const root = await temporaryFolder(context);
  await writeFiles(root, files);
  return root;
}

async function listed(root: string, needsLabels = true) {
  const { files, folders, labelOutputs } = await new DataPath(root, {
    field: 'data',
    isFile: false,
    needsLabels,
  }).listing();
  return { files: [...files], folders, areRead: labelOutputs?.areRead };
}

const layouts: Record<string, Files> = {
  'class folders': classes,
  'one class folder': { 'cat/a.png': '' },
  'a table with images': { 'a.png': '', 'labels.csv': 'path,label\n' },
  'COCO annotations': { '_annotations.coco.json': '{}', 'a.png': '' },
  'masks next to their images': { 'a.png': '', 'a_mask.png': '' },
  'folders of images and masks': { 'images/a.png': '', 'masks/a.png': '' },
  'plain texts': { 'a.txt': 'text' },
  conversations: { 'train.jsonl': '{"messages":[]}\n' },
};
const outputs: Files = {
  'p/classes.csv': predictions,
  'tags.csv': '"file","text","labels","probabilities: a"\n',
  'boxes.csv': '"file","class","score","x","y","width","height"\n',
  'found/moments.csv': '"path","start","end","label","score"\n',
  'found/moments.html': '<meta name="generator" content="Thaw">',
  'shares.csv': '"file","shares: road"\n',
  'boxes.json': '{"file":"a.png","objects":[{"class":"a","score":1}]}\n',
  'answers.jsonl': '{"file":"a.txt","question":"?","answer":"","probability":0}\n',
  'evaluation.json': '',
  'data.yaml': 'task: objectDetection\nmodel: a\ndata: .\n',
  'a.csv.partial/000.jsonl': '',
  'todo.0123456789ab.part/cat/a.png': '',
  'only-journal/.a.csv.results/000.jsonl': '',
  'drawn/a.png': '',
  'drawn/.thaw-outputs': marks('drawing', 'a.png'),
  'predicted/a.png': '',
  'predicted/.thaw-outputs': marks('mask', 'a.png'),
  'earlier/a.png': '',
  'earlier/.thaw-drawings': '',
  'review/todo/cat/a.png': '',
  'review/todo/.thaw-outputs': marks('labelFolder', 'todo'),
};

for (const [layout, files] of Object.entries(layouts)) {
  it(`outputs do not change the listing of ${layout}`, async (context) => {
    const root = await aFolder(context, files);
    const before = await listed(root);
    await writeFiles(root, outputs);
    assert.deepEqual(await listed(root), { ...before, areRead: false });
  });
}

it("a user's similar tables and empty folders are listed", async (context) => {
  const own = { 'a.csv': '"file","value"\n', 'b.csv': '"file","label","probability"\n', 'data.yaml': 'task: detect\n' };
  const root = await aFolder(context, { ...own, 'empty/.keep': '', 'p.csv': predictions });
  assert.deepEqual(await listed(root), { files: Object.keys(own), folders: ['empty'], areRead: false });
});

it('drawings in a folder of samples are left out one by one, also in the search for a file', async (context) => {
  const root = await aFolder(context, { ...classes, 'cat/b.png': '' });
  await markOutputs(path.join(root, 'cat'), [{ kind: 'drawing', name: 'b.png' }]);
  assert.deepEqual((await listed(root)).files, Object.keys(classes));
  assert.deepEqual([...filesBelow(root)].map((file) => path.relative(root, file)).sort(), Object.keys(classes));
});

it('a marked table belongs to the user once it is edited', async (context) => {
  const root = await aFolder(context, { ...classes, 'labels.csv': 'path,label\ncat/a.png,dog\n' });
  await markUnedited(path.join(root, 'labels.csv'), 'labelFile');
  assert.ok(!(await listed(root)).files.includes('labels.csv'));
  await writeFiles(root, { 'labels.csv': 'path,label\ncat/a.png,cat\n' });
  assert.ok((await listed(root)).files.includes('labels.csv'));
});

it('pre-labels and masks are a dataset if they are named, and pre-labels also if they are renamed', async (context) => {
  const root = await aFolder(context, { ...classes, ...outputs });
  assert.deepEqual((await listed(path.join(root, 'review/todo'))).files, ['cat/a.png']);
  assert.deepEqual((await listed(path.join(root, 'predicted'))).files, ['a.png']);
  await rename(path.join(root, 'review/todo'), path.join(root, 'review/done'));
  assert.ok((await listed(root)).files.includes('review/done/cat/a.png'));
});

it('predictions label a folder that has no other labels, but are never the input of a prediction', async (context) => {
  const root = await aFolder(context, { 'a.png': '', 'p.csv': predictions });
  assert.deepEqual(await listed(root), { files: ['a.png', 'p.csv'], folders: [], areRead: true });
  assert.deepEqual((await listed(root, false)).files, ['a.png']);
});
