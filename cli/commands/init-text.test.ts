// Tests the job file and the messages of `thaw init`.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { tarFile } from '../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeShapes } from '../../test/support/fixtures/tiny-shapes.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { initCommand, initJob } from './init.ts';
import { datasetNotes, jobText } from './job-text.ts';
import { jobFileFor } from './job-to-run.ts';

async function aFolder(context: TestContext, files: Readonly<Record<string, string | Uint8Array>>) {
  const cwd = path.join(await temporaryFolder(context), 'here');
  await writeFiles(cwd, files);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  const init = (data: string) => initCommand(world).parseAsync([data], { from: 'user' });
  return { world, init, read: (file: string) => readFile(path.join(cwd, file), 'utf8') };
}

const imageModel = 'hf:timm/efficientnet_b0.ra_in1k';
const pets = { 'My pets/cat/1.png': '', 'My pets/cat/2.png': '', 'My pets/dog/3.png': '' };
const talks = { 'talks.jsonl': '{"prompt": "Who?", "completion": "Ada."}' };
const chatModel = { source: 'hf:HuggingFaceTB/SmolLM2-135M-Instruct', adapters: { rank: 8 } };

for (const [data, files, file, job, offered] of [
  [
    'My pets',
    pets,
    'my-pets.yaml',
    { task: 'imageClassification', model: imageModel, data: 'file:My pets' },
    { schedule: { preset: 'last-blocks' }, seed: 1 },
  ],
  [
    '.',
    { 'a.txt': 'One.' },
    'here.yaml',
    { task: 'languageModeling', model: 'hf:distilbert/distilgpt2', data: '.' },
    { schedule: { preset: 'full' }, seed: 1 },
  ],
  [
    'talks.jsonl',
    talks,
    'talks.yaml',
    { task: 'chat', model: chatModel, data: { source: 'talks.jsonl', shards: 4 } },
    { schedule: { preset: 'full', epochs: 5 }, seed: 1 },
  ],
] as const) {
  test(`thaw init writes a minimal ${job.task} job, with optional settings commented out`, async (context) => {
    const { world, init, read } = await aFolder(context, files);
    await init(data);
    assert.match(world.stdoutText(), new RegExp(`^${file}: .*\`thaw run ${file}\`\n$`));
    const text = await read(file);
    assert.deepEqual(parse(text), job);
    assert.deepEqual(parse(text.replaceAll(/# (?=\s*(train|schedule|seed):)/g, '')).train, offered);
  });
}

const reviews = (rows: number) =>
  `text,label\n${Array.from({ length: rows }, (_, row) => `review number ${row},${row % 2 ? 'good' : 'bad'}\n`).join('')}`;

test('thaw init chooses the last-blocks fine-tuning preset for a classifier only if the dataset is large', async (context) => {
  const { init, read } = await aFolder(context, { 'many.csv': reviews(2600), 'few.csv': reviews(2400) });
  await init('many.csv');
  await init('few.csv');
  const text = await read('many.yaml');
  assert.match(text, /preset: last-blocks # .*2000/);
  assert.deepEqual(parse(text.replace('# seed', 'seed')).train, { schedule: { preset: 'last-blocks' }, seed: 1 });
  assert.equal(parse(await read('few.yaml')).train, undefined);
});

test('thaw init on a GPU chooses linear probing then fine-tuning for images, and partial tuning for texts', async (context) => {
  const { world, read } = await aFolder(context, { 'many.csv': reviews(2600) });
  const { guessed } = await initJob(world, 'many.csv', { gpus: 1 });
  assert.deepEqual(parse(await read('many.yaml')).train, { schedule: { preset: 'last-blocks' } });
  assert.ok(guessed);
  const ofImages = jobText({ ...guessed, task: 'imageClassification' }, { dataPath: 'many', gpus: 1 });
  assert.deepEqual(parse(ofImages).train, { schedule: { preset: 'lp-ft' } });
});

test('thaw init writes the head-only preset if it skips unfreezing, and otherwise suggests it', async (context) => {
  const { world } = await aFolder(context, pets);
  const { guessed } = await initJob(world, 'My pets', { gpus: 0 });
  assert.ok(guessed);
  const videos = (isSkipped: boolean) =>
    ({ ...guessed, task: 'videoClassification', unfreezing: { seconds: 5 * 3600, isSkipped } }) as const;
  const written = (isSkipped: boolean) => jobText(videos(isSkipped), { dataPath: 'clips', gpus: 0 });
  assert.deepEqual(parse(written(true)).train, { schedule: { preset: 'linear-probe' } });
  assert.match(datasetNotes(videos(true)).join(), /unfreezing would take up to about 5.* without a GPU/);
  assert.equal(parse(written(false)).train, undefined);
  assert.match(written(false), /# +schedule: \{preset: linear-probe\}/);
});

test('thaw init chooses full fine-tuning for NER only if the dataset is large enough', async (context) => {
  const sentence = (row: number) => JSON.stringify({ tokens: ['Ada', 'wrote', `${row}`], tags: ['B-PER', 'O', 'O'] });
  const sentences = (rows: number) => Array.from({ length: rows }, (_, row) => `${sentence(row)}\n`).join('');
  const { init, read } = await aFolder(context, { 'many.jsonl': sentences(140), 'few.jsonl': sentences(110) });
  await init('many.jsonl');
  await init('few.jsonl');
  const { data, train } = parse(await read('many.yaml'));
  assert.deepEqual([data.shards, train], [2, { schedule: { preset: 'full' } }]);
  assert.equal(parse(await read('few.yaml')).train, undefined);
});

for (const field of ['model.adapters.rank=4', 'train.schedule.stages=[{name: a, epochs: 1}]']) {
  test(`thaw init adds no training schedule of its own if the user passes --set ${field}`, async (context) => {
    const { world, read } = await aFolder(context, { 'many.csv': reviews(2600) });
    await initJob(world, 'many.csv', { set: [field] });
    assert.equal(parse(await read('many.yaml')).train, undefined);
  });
}

test('thaw init prints the sample count, classes and task that it detected in the dataset', async (context) => {
  const { world, init } = await aFolder(context, pets);
  await init('My pets');
  await assert.rejects(init('My pets'), { code: 'OutputConflict', message: /^my-pets\.yaml: .*exists/ });
  await assert.rejects(init('My pet'), { code: 'SourceNotFound', message: /^My pet: .*My pets/ });
  assert.deepEqual(world.stderrText().split('\n').slice(0, 3), [
    `found 3 images in 2 classes: imageClassification with ${imageModel}`,
    '  format    one folder per class',
    '  labels    the folder names',
  ]);
});

test('thaw init suggests the keypoint and instance segmentation tasks for data with keypoints and masks', async (context) => {
  const { world, init, read } = await aFolder(context, {});
  await writeShapes(world.cwd, 1);
  await init('shapes');
  for (const text of [world.stderrText(), await read('shapes.yaml')]) {
    assert.match(text, /--task keypointDetection /);
    assert.match(text, /--task instanceSegmentation /);
  }
  assert.equal(parse(await read('shapes.yaml')).data, 'shapes');
});

test('thaw init suggests action detection for a CSV file with several labeled time ranges per video', async (context) => {
  const list = 'path,start,end,label\na.mp4,1,2,run\na.mp4,3,4,jump\nb.mp4,1,2,run\nb.mp4,3,4,jump\n';
  const { world, init } = await aFolder(context, { 'list.csv': list, 'a.mp4': '', 'b.mp4': '' });
  await init('list.csv');
  assert.match(world.stderrText(), /--task actionDetection /);
});

test('thaw run generates a job file when given a dataset folder or tar shards', async (context) => {
  const aTar = (name: string) => tarFile({ [`${name}.png`]: Buffer.from(name), [`${name}.cls`]: Buffer.from(name) });
  const { world, read } = await aFolder(context, { ...pets, 'birds/0.tar': aTar('0'), 'birds/1.tar': aTar('1') });
  assert.equal(await jobFileFor(world, 'My pets'), 'my-pets.yaml');
  assert.equal(await jobFileFor(world, 'birds/{0..1}.tar'), 'birds.yaml');
  assert.equal(parse(await read('birds.yaml')).data, 'file:birds/{0..1}.tar');
  assert.equal(await jobFileFor(world, 'gone.csv'), 'gone.csv');
});

test('thaw run treats a JSON file that holds an array as a dataset rather than a job file', async (context) => {
  const records = Array.from({ length: 10 }, (_, i) => ({ text: `It is day ${i}`, stars: i % 2 }));
  const job = { task: 'textClassification', model: 'hf:a/b', data: 'days.json' };
  const { world, read } = await aFolder(context, {
    'days.json': JSON.stringify(records),
    'job.json': JSON.stringify(job),
  });
  assert.equal(await jobFileFor(world, 'job.json'), 'job.json');
  assert.equal(await jobFileFor(world, 'days.json', { task: 'textRegression' }), 'days.yaml');
  assert.equal(parse(await read('days.yaml')).task, 'textRegression');
  await assert.rejects(jobFileFor(world, 'days.json', { task: 'chat' }), {
    code: 'JobInvalid',
    message: /^days\.yaml: .*textRegression.*--task chat/,
  });
});
