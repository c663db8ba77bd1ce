// Which files a job file names, and under which path the cluster gets them.

import assert from 'node:assert/strict';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { fileSources, isInClusterFolder } from '@thaw/cluster/job-sources.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { photograph } from '@thaw/datasets/formats/annotations/testing/load-images.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { imageModality } from '@thaw/tasks/modalities/images/images.ts';
import { modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { tarFile } from '../../../test/support/fixtures/tar-file.ts';
import { folderWith, temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../../test/support/fixtures/tiny-job.ts';
import { sourceFiles } from './source-files.ts';

const parsed = (spec: object) => parseJobFile(aTinyJob({ spec }), 'job.yaml');

async function pathsOf(
  context: TestContext,
  spec: object,
  files: readonly string[],
  texts: Record<string, string> = {},
) {
  const folder = await temporaryFolder(context);
  const baseDirectory = path.join(folder, 'jobs');
  for (const name of [...files, ...Object.keys(texts)]) {
    const file = path.join(baseDirectory, name);
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, texts[name] ?? name);
  }
  const places = { baseDirectory, cacheDirectory: path.join(folder, 'cache'), of: imageModality };
  const found = [];
  for (const source of fileSources(parsed(spec))) found.push(await sourceFiles(source, places));
  return found.map(({ isFolder, files: all }) => ({ isFolder, paths: all.map((file) => file.path) }));
}

it('the upload of a dataset with one folder per class includes only the images', async (context) => {
  const model = { source: 'file:models/net.h5' };
  const files = [
    'models/net.h5',
    'pictures/a/1.png',
    'pictures/a/in/2.JPG',
    'pictures/b/3.png',
    'pictures/b/notes.txt',
  ];
  assert.deepEqual(await pathsOf(context, { model, data: { source: 'file:./pictures/' } }, files), [
    { isFolder: false, paths: ['models/net.h5'] },
    { isFolder: true, paths: ['pictures/a/1.png', 'pictures/a/in/2.JPG', 'pictures/b/3.png'] },
  ]);
});

it('an upload includes the images listed in a CSV dataset and the weight files of a TF.js model', async (context) => {
  const list = 'path,label\npictures/1.png,a\npictures/2.png,b\n';
  const modelJson = JSON.stringify({
    modelTopology: {},
    weightsManifest: [{ paths: ['one.bin', 'two.bin'], weights: [] }],
  });
  const spec = { model: { source: 'file:net' }, data: { source: 'file:data/list.csv' } };
  const files = ['net/one.bin', 'net/two.bin', 'net/other.bin', 'data/pictures/1.png', 'data/pictures/2.png'];
  const texts = { 'data/list.csv': list, 'net/model.json': modelJson };
  assert.deepEqual(await pathsOf(context, spec, files, texts), [
    { isFolder: false, paths: ['net/model.json', 'net/one.bin', 'net/two.bin'] },
    { isFolder: false, paths: ['data/list.csv', 'data/pictures/1.png', 'data/pictures/2.png'] },
  ]);
});

it('the upload of an object detection dataset includes symlinked images', async (context) => {
  const folder = await folderWith(context, {
    'photographs/a.jpg': await photograph({ width: 10, height: 8 }),
    'jobs/yolo/labels/a.txt': '0 0.5 0.5 0.4 0.5\n',
    'jobs/yolo/data.yaml': 'names: [cat]\n',
    'jobs/coco/labels.json': JSON.stringify({
      images: [{ id: 1, file_name: 'b.jpg', width: 10, height: 8 }],
      annotations: [{ id: 1, image_id: 1, category_id: 1, bbox: [1, 1, 4, 4] }],
      categories: [{ id: 1, name: 'cat' }],
    }),
    'jobs/coco/b.jpg': await photograph({ width: 10, height: 8 }),
    'jobs/coco/notes.txt': 'nothing of a job',
  });
  await symlink('../../photographs', path.join(folder, 'jobs', 'yolo', 'images'));
  const source = fileSources(parsed({ data: { source: 'file:yolo' } })).find(({ kind }) => kind === 'data');
  assert.ok(source);
  const places = { baseDirectory: path.join(folder, 'jobs'), cacheDirectory: path.join(folder, 'cache') };
  const { files } = await sourceFiles(source, { ...places, of: modalityOf('objectDetection'), labels: 'boxes' });
  assert.deepEqual(files.map((file) => file.path).sort(), ['yolo/data.yaml', 'yolo/images/a.jpg', 'yolo/labels/a.txt']);
});

const photographed = await photograph({ width: 10, height: 8 });
const coco = JSON.stringify({
  images: [{ id: 1, file_name: 'b.jpg', width: 10, height: 8 }],
  annotations: [{ id: 1, image_id: 1, category_id: 1, bbox: [1, 1, 4, 4] }],
  categories: [{ id: 1, name: 'cat' }],
});
const mails = ['test/ham/1.txt', 'test/spam/2.txt', 'train/ham/3.txt', 'train/spam/4.txt'];

interface Sent {
  readonly task: TaskName;
  readonly source: string;
  readonly files: Readonly<Record<string, string | Buffer>>;
  /** Those of the files that another machine needs. */
  readonly sent: readonly string[];
}

const sources: Readonly<Record<string, Sent>> = {
  'the data.yaml in the parent folder of a YOLO split': {
    task: 'objectDetection',
    source: 'set/train',
    files: {
      'set/data.yaml': 'names: [cat]\n',
      'set/notes.txt': 'nothing of a job',
      'set/train/images/a.jpg': photographed,
      'set/train/labels/a.txt': '0 0.5 0.5 0.4 0.5\n',
      'set/train/out/model.bin': 'a result of somebody',
    },
    sent: ['set/data.yaml', 'set/train/images/a.jpg', 'set/train/labels/a.txt'],
  },
  'the referenced images next to a COCO annotations folder': {
    task: 'objectDetection',
    source: 'coco/annotations',
    files: {
      'coco/annotations/instances_all.json': coco,
      'coco/images/b.jpg': photographed,
      'coco/images/of-no-list.jpg': photographed,
    },
    sent: ['coco/annotations/instances_all.json', 'coco/images/b.jpg'],
  },
  'the text files in per-split class folders': {
    task: 'textClassification',
    source: 'mails',
    files: Object.fromEntries(mails.map((name) => [`mails/${name}`, name])),
    sent: mails.map((name) => `mails/${name}`),
  },
  'a CSV file with inline texts exactly once': {
    task: 'textClassification',
    source: 'mails.csv',
    files: { 'mails.csv': 'text,label\ncome soon,ham\nbuy now,spam\n' },
    sent: ['mails.csv'],
  },
};

for (const [what, { task, source: location, files: written, sent }] of Object.entries(sources)) {
  it(`the upload includes ${what}`, async (context) => {
    const folder = await folderWith(context, written);
    const source = fileSources(parsed({ data: { source: `file:${location}` } })).find(({ kind }) => kind === 'data');
    assert.ok(source);
    const places = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
    const { files } = await sourceFiles(source, { ...places, of: modalityOf(task), labels: objectiveOf(task).labels });
    assert.deepEqual(files.map((file) => file.path).sort(), sent);
  });
}

it('a symlinked data folder is uploaded under the name of the symlink', async (context) => {
  const folder = await temporaryFolder(context);
  await mkdir(path.join(folder, 'mnt', 'a'), { recursive: true });
  await writeFile(path.join(folder, 'mnt', 'a', '1.png'), '1');
  await mkdir(path.join(folder, 'jobs'));
  await symlink('../mnt', path.join(folder, 'jobs', 'pictures'));
  const source = fileSources(parsed({ data: { source: 'file:pictures' } })).find(({ kind }) => kind === 'data');
  assert.ok(source);
  const places = { baseDirectory: path.join(folder, 'jobs'), cacheDirectory: path.join(folder, 'cache') };
  assert.deepEqual(
    (await sourceFiles(source, places)).files.map((file) => file.path),
    ['pictures/a/1.png'],
  );
});

for (const source of ['file:/mnt/pictures', 'file:../pictures', 'file:a/../../pictures', 'file:..']) {
  it(`the upload rejects the data source ${source}, which is outside the job folder`, () => {
    assert.throws(() => fileSources(parsed({ data: { source } })), {
      code: 'JobInvalid',
      message: /^job\.yaml:\d+:\d+: spec\.data\.source: file:.* outside .*`ln -s /,
    });
  });
}

it("a model source under jobs/ refers to another job's output on the cluster, not to a local file", () => {
  const sources = fileSources(parsed({ model: { source: 'file:jobs/team/digits' }, data: { source: 'file:data' } }));
  assert.deepEqual(sources.map(isInClusterFolder), [true, false]);
});

it('the upload rejects a missing source, and a sample outside the job folder', async (context) => {
  const spec = { model: { source: 'file:net.h5' }, data: { source: 'file:list.csv' } };
  await assert.rejects(pathsOf(context, spec, []), {
    code: 'SourceNotFound',
    message: /^spec\.model\.source: file:net\.h5 does not exist \(.* \S+\/jobs\/net\.h5\)$/,
  });
  const list = { 'list.csv': 'path,label\n1.png,a\n../2.png,b\n' };
  await assert.rejects(pathsOf(context, spec, ['net.h5', '1.png', '../2.png'], list), { code: 'DataInvalid' });
});

const aTar = (name: string) => tarFile({ [`${name}.png`]: Buffer.from(name), [`${name}.cls`]: Buffer.from(name) });
const adapters = ['a/adapter_config.json', 'a/adapter_model.safetensors'];
/** A model of ONNX whose graph has an output and nothing else. */
const onnx = Buffer.from('08083a0562030a01794202100d', 'hex');

for (const [what, kind, location, written, sent] of [
  ['a transformers model without its unused weight files', 'model', 'a', { 'a/config.json': '', 'a/model.safetensors': '', 'a/b.bin': '' }, ['a/config.json', 'a/model.safetensors']],
  ['an ONNX file with its preprocessor config', 'model', 'a.onnx', { 'a.onnx': onnx, 'preprocessor_config.json': '' }, ['a.onnx', 'preprocessor_config.json']],
  ['a .keras archive', 'model', 'a.keras', { 'a.keras': '' }, ['a.keras']],
  ['a Keras file with the uppercase extension .HDF5', 'model', 'A.HDF5', { 'A.HDF5': '' }, ['A.HDF5']],
  ['a safetensors file', 'model', 'a.safetensors', { 'a.safetensors': '' }, ['a.safetensors']],
  ['adapter files without their README', 'adapters', 'a', Object.fromEntries([...adapters, 'a/README.md'].map((name) => [name, ''])), adapters],
  ['no files for the root folder of separately specified splits', 'place', 'a', { 'a/cat/1.png': '' }, []],
  ['a CSV file and its images if the splits are specified separately', 'place', 'a.csv', { 'a.csv': 'path,label\n1.png,cat\n', '1.png': '' }, ['a.csv', '1.png']],
  ['the tar shards that match a brace pattern', 'data', '{0..1}.tar', { '0.tar': aTar('0'), '1.tar': aTar('1'), '2.tar': aTar('2') }, ['0.tar', '1.tar']],
] as const) {
  it(`the upload includes ${what}`, async (context) => {
    const folder = await folderWith(context, written);
    const places = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache'), of: imageModality };
    const { isFolder, files } = await sourceFiles({ field: ['spec'], kind, location }, places);
    assert.deepEqual([isFolder, files.map((file) => file.path)], [false, sent]);
  });
} // biome-ignore format: a table
