import assert from 'node:assert/strict';
import { copyFile, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { test } from 'node:test';
import { smallHub } from '@thaw/fetching/hub/testing/small-hub.ts';
import { anOnnxFile } from '@thaw/models/onnx/reading/testing/an-onnx-file.ts';
import { type PrepareOptions, prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeImages } from '../../test/support/fixtures/tiny-images.ts';
import { aTinyJob, type Fields, writeTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeTinyEncoder } from '../../test/support/fixtures/tiny-pairs.ts';
import {
  chatChanges,
  entityChanges,
  questionChanges,
  textChanges,
  textClassChanges,
  writeTinyChat,
  writeTinyQuestions,
  writeTinyTexts,
} from '../../test/support/fixtures/tiny-texts.ts';
import { type JobText, readSavedJob, requireSameJob, writeSavedJob } from './output/saved-job.ts';
import { prepareAgain } from './prepare-again.ts';

/** What a run is prepared as today, when `begun` is what an earlier Thaw wrote beside its results in `out`. */
async function goneOnWith(out: string, options: PrepareOptions & JobText, begun: PreparedJob): Promise<PreparedJob> {
  await writeSavedJob(out, options, begun);
  const given = await readSavedJob(out);
  const again = await prepareAgain({ ...options, out }, given);
  requireSameJob(given, again);
  return again;
}

test('a run started by an older version resumes with the same samples and splits', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { classes: ['circle', 'square', 'stripes', 'rhombus', 'cross'], perClass: 4 } });
  const images = path.join(folder, 'images');
  await writeImages(images, { classes: ['circle'], perClass: 10 });
  for (const name of ['photo.jfif', 'photo.heic']) {
    await copyFile(path.join(images, 'circle', '000.png'), path.join(images, 'circle', name));
  }
  const text = { jobText: aTinyJob(), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
  const begun = await prepareJob({ ...options, dataRules: 1 });
  assert.deepEqual(begun.plan.samples, { train: 20, validation: 5, test: 1 });
  assert.notEqual((await prepareJob(options)).manifest.digest, begun.manifest.digest);
  const out = path.join(folder, 'out');
  await writeSavedJob(out, text, begun);
  const given = await readSavedJob(out);
  const again = await prepareAgain({ ...options, out }, given);
  requireSameJob(given, again);
  assert.deepEqual(again.manifest, begun.manifest);
  await rm(path.join(images, 'cross', '000.png'));
  const changed = await prepareAgain({ ...options, out }, given);
  assert.throws(() => requireSameJob(given, changed), /dataset .* has changed/);
});

test('a resumed run from an older release still treats the label "#N/A" as a class', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { classes: ['circle', 'square'], perClass: 4 } });
  const rows = ['circle', 'square'].flatMap((name) =>
    [0, 1, 2, 3].map((i) => `images/${name}/00${i}.png,${name === 'square' ? '#N/A' : name}`),
  );
  await writeFile(path.join(folder, 'list.csv'), ['path,label', ...rows].join('\n'));
  const text = { jobText: aTinyJob().replace('file:images', 'file:list.csv'), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
  const begun = await prepareJob({ ...options, dataRules: 2 });
  const out = path.join(folder, 'out');
  const again = await goneOnWith(out, options, begun);
  assert.deepEqual(again.manifest, begun.manifest);
  await copyFile(path.join(folder, 'images/circle/001.png'), path.join(folder, 'images/circle/000.png'));
  await assert.rejects(prepareAgain({ ...options, out }, await readSavedJob(out)), /found the label "#N\/A"/);
});

test("a run from an older version, which ignored the CSV's group column, resumes with the same splits", async (context) => {
  const folder = await temporaryFolder(context);
  const classes = ['circle', 'square'];
  await writeTinyJob(folder, { images: { classes, perClass: 12 } });
  const rows = classes.flatMap((name) =>
    Array.from({ length: 12 }, (_, i) => `images/${name}/0${String(i).padStart(2, '0')}.png,${name},${name} ${i >> 1}`),
  );
  await writeFile(path.join(folder, 'list.csv'), ['path,label,group', ...rows].join('\n'));
  const text = { jobText: aTinyJob().replace('file:images', 'file:list.csv'), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
  const begun = await prepareJob({ ...options, dataRules: 2 });
  assert.notEqual((await prepareJob(options)).manifest.digest, begun.manifest.digest);
  const again = await goneOnWith(path.join(folder, 'out'), options, begun);
  assert.deepEqual(again.manifest, begun.manifest);
});

test('an NER run from an older version resumes with the same entities and tokens', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const text = { jobText: aTinyJob({ spec: entityChanges }), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
  const resumed = async (before: string) => {
    const lines = Array.from({ length: 30 }, (_, i) => ({ text: `${before}Ann ${i} went`, entities: [[2, 5, 'PER']] }));
    await writeFile(path.join(folder, 'names.jsonl'), lines.map((one) => JSON.stringify(one)).join('\n'));
    const begun = await prepareJob({ ...options, dataRules: 3 });
    assert.notEqual((await prepareJob(options)).manifest.digest, begun.manifest.digest);
    const again = await goneOnWith(path.join(folder, 'out'), options, begun);
    assert.deepEqual(again.manifest, begun.manifest);
  };
  await resumed('🙂 ');
  await resumed('A ');
});

test('a language model run started by an older version resumes with the same tokenization', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  await writeFile(path.join(folder, 'all.txt'), 'A line of some words.<|endoftext|>\n\n'.repeat(600));
  for (const source of ['file:texts', 'file:all.txt']) {
    const jobText = aTinyJob({ spec: { ...textChanges, data: { source } } });
    const text = { jobText, fileName: 'job.yaml', baseDir: folder };
    const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
    const begun = await prepareJob({ ...options, dataRules: 3 });
    assert.notEqual((await prepareJob(options)).manifest.digest, begun.manifest.digest);
    const out = path.join(folder, 'out', source.slice('file:'.length));
    const again = await goneOnWith(out, options, begun);
    assert.deepEqual(again.manifest, begun.manifest);
  }
});

test('a BERT run that an older version started without token type embeddings resumes with the same model', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyQuestions(folder);
  await writeTinyEncoder(folder, 'bert');
  const spec = { ...questionChanges, model: { ...(questionChanges.model as Fields), source: 'file:bert' } };
  const text = { jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hasTensorflow: true };
  const hasTypes = ({ graph }: PreparedJob): boolean => graph.layers.some(({ kind }) => kind === 'TokenTypes');
  const begun = await prepareJob({ ...options, dataRules: 3 });
  assert.deepEqual([hasTypes(begun), hasTypes(await prepareJob(options))], [false, true]);
  const again = await goneOnWith(path.join(folder, 'out'), options, begun);
  assert.deepEqual(again.graph, begun.graph);
});

test('a run that started without TensorFlow resumes on wasm, even if TensorFlow is now available', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder, { images: { classes: ['circle', 'square'], perClass: 4 } });
  const jobText = aTinyJob({ spec: { trainers: { engine: undefined } } });
  const text = { jobText, fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache') };
  const out = path.join(folder, 'out');
  await writeSavedJob(out, text, await prepareJob({ ...options, hasTensorflow: false }));
  const given = await readSavedJob(out);
  const again = await prepareAgain({ ...options, out, hasTensorflow: true }, given);
  assert.equal(again.job.trainers.engine, 'wasm');
  requireSameJob(given, again);
});

test('a resumed run keeps its original micro-batch size and number of augmented views', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const jobText = aTinyJob({ spec: { data: { augment: [{ flip: {} }] }, train: { microBatch: undefined } } });
  const options = { jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  const begun = await prepareJob({ ...options, overrides: { microBatch: 6, views: 1 } });
  assert.equal((await prepareJob(options)).job.train.microBatch, 16);
  const { job } = await goneOnWith(path.join(folder, 'out'), options, begun);
  assert.deepEqual([job.train.microBatch, job.stages[0]?.microBatch, job.data.views], [6, 6, 1]);
});

test('a run resumes with its original hub commit after the branch has moved', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const bert = path.join(folder, 'bert');
  const files = await Promise.all(
    (await readdir(bert)).map(async (name) => [name, await readFile(path.join(bert, name))]),
  );
  const hub = await smallHub(Object.fromEntries(files));
  context.after(hub.close);
  const spec = { ...textClassChanges, model: { ...(textClassChanges.model as Fields), source: 'hf:owner/net' } };
  const text = { jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder };
  const options = { ...text, cacheDirectory: path.join(folder, 'cache'), hub: { endpoint: hub.endpoint } };
  const begun = await prepareJob(options);
  hub.commit = 'b'.repeat(40);
  const { pretrained } = await goneOnWith(path.join(folder, 'out'), options, begun);
  assert.equal(pretrained?.commit, 'a'.repeat(40));
});

test('a run resumes with the defaults that it started with', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  const jobText = aTinyJob({ spec: { ...textClassChanges, train: undefined } });
  const options = { jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  const out = path.join(folder, 'out');
  assert.equal((await goneOnWith(out, options, await prepareJob(options))).job.model.cut, 'mean_tokens');
  await writeSavedJob(out, options, await prepareJob({ ...options, defaults: 1 }));
  const { defaults: _unversioned, ...saved } = await readSavedJob(out);
  const again = await prepareAgain({ ...options, out }, saved);
  requireSameJob(saved, again);
  assert.deepEqual([again.job.model.cut, again.job.stages[0]?.learningRate], ['first_token', 1e-3]);
});

test('a chat run from an older version resumes with the same turns and chat template', async (context) => {
  const moving =
    "{% for m in messages %}{% if m.role != 'system' or add_generation_prompt %}{{ m.content }};{% endif %}{% endfor %}";
  const config = { 'llama/tokenizer_config.json': JSON.stringify({ chat_template: moving }) };
  for (const [fields, files, isSame] of [
    [{}, config, true],
    [{ system: 'Hm' }, config, false],
    [{ context: 'Hm' }, {}, false],
    [{}, { 'llama/chat_template.jinja': moving }, false],
  ] as const) {
    const folder = await temporaryFolder(context);
    await writeTinyChat(folder);
    const lines = Array.from({ length: 40 }, (_, i) =>
      JSON.stringify({ prompt: `Q${i}`, completion: 'A', ...(i === 7 && fields) }),
    );
    await writeFiles(folder, { ...files, 'chat.jsonl': lines.join('\n') });
    const jobText = aTinyJob({
      spec: { ...chatChanges, data: { source: 'file:chat.jsonl', maxBadSamples: 0.5 } },
    });
    const options = { jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
    const begun = await prepareJob({ ...options, dataRules: 4 });
    assert.equal((await prepareJob(options)).jobDigest === begun.jobDigest, isSame);
    await goneOnWith(path.join(folder, 'out'), options, begun);
  }
});

test('an ONNX run from an older version resumes with the same backbone output layer and preprocessing', async (context) => {
  const folder = await temporaryFolder(context);
  await writeTinyJob(folder);
  const nodes = [
    ['a', 'Conv', 'x v'],
    ['b', 'Conv', 'a w'],
    ['c', 'GlobalAveragePool', 'b'],
    ['d', 'Softmax', 'c'],
  ] as const;
  await writeFile(
    path.join(folder, 'net.onnx'),
    anOnnxFile({ nodes, weights: { v: [4, 3, 1, 1], w: [5, 4, 1, 1] }, version: 11 }),
  );
  const jobText =
    'task: imageClassification\nmodel: {source: "file:net.onnx"}\ndata: {source: "file:images", shards: 1}';
  const options = { jobText, fileName: 'job.yaml', baseDir: folder, cacheDirectory: path.join(folder, 'cache') };
  for (const processor of [{}, { do_flip_channel_order: true }]) {
    await writeFiles(folder, { 'preprocessor_config.json': JSON.stringify({ size: 8, ...processor }) });
    const begun = await prepareJob({ ...options, dataRules: 4 });
    assert.notEqual((await prepareJob(options).catch(() => null))?.jobDigest, begun.jobDigest);
    await goneOnWith(path.join(folder, 'out'), options, begun);
  }
});
