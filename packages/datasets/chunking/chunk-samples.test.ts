import assert from 'node:assert/strict';
import { readdir, readFile, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { parseJobFile } from '@thaw/job/parse.ts';
import { prepareJob } from '@thaw/plan/prepare-job.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import type { Chunker, ChunkerOptions } from '@thaw/tasks/modalities/modality.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob, type Fields } from '../../../test/support/fixtures/tiny-job.ts';
import { textChanges, writeTinyTexts } from '../../../test/support/fixtures/tiny-texts.ts';
import { indexDataset } from '../index-dataset.ts';
import { smallBucket } from '../remote/testing/small-bucket.ts';
import { assertMessages } from '../testing/assert-messages.ts';
import { type ChunkingOptions, chunkSamples, readerOf, type UnchunkedData } from './chunk-samples.ts';

async function aFolder(context: TestContext): Promise<string> {
  const folder = await temporaryFolder(context);
  await writeTinyTexts(folder);
  return folder;
}

function prepared(folder: string, data: Fields = {}, task = 'languageModeling', s3 = {}): Promise<PreparedJob> {
  const spec = {
    ...textChanges,
    task,
    data: { ...(textChanges.data as Fields), shards: 2, ...data },
    trainers: { max: 2 },
  };
  const cacheDirectory = path.join(folder, 'cache');
  return prepareJob({ jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder, cacheDirectory, s3 });
}

test('tokenized sequences are cached, and rebuilt identically after the cache is deleted', async (context) => {
  const folder = await aFolder(context);
  const first = await prepared(folder);
  const cut = path.join(folder, 'cache/cut');
  const [, rows = ''] = (await readdir(cut)).sort();
  const { ino } = await stat(path.join(cut, rows));
  const place = { set: 'test', index: 1 } as const;
  const row = await readSampleFile(sampleFile(first.manifest, first.dataRoot, place));
  const second = await prepared(folder);
  assert.equal((await stat(path.join(cut, rows))).ino, ino);
  assert.deepEqual([second.jobDigest, second.plan], [first.jobDigest, first.plan]);
  await rm(path.join(cut, rows));
  const third = await prepared(folder);
  assert.equal(third.jobDigest, first.jobDigest);
  assert.deepEqual(await readSampleFile(sampleFile(third.manifest, third.dataRoot, place)), row);
});

test('a denied text is skipped, and is used again once it can be read', async (context) => {
  const folder = await aFolder(context);
  const files = (await readdir(path.join(folder, 'texts'), { recursive: true })).filter((file) =>
    file.endsWith('.txt'),
  );
  const objects: Record<string, Buffer> = {};
  for (const file of files) objects[file] = await readFile(path.join(folder, 'texts', file));
  let [denied] = files;
  const errorOf = (key: string) => (key === denied ? '<Code>AccessDenied</Code>' : undefined);
  const endpoint = await smallBucket(context, objects, objects, { errorOf });
  const prepare = () => prepared(folder, { source: 's3://data', maxBadSamples: 0.5 }, undefined, { endpoint });
  const partial = await prepare();
  await readSampleFile(sampleFile(partial.manifest, partial.dataRoot, { set: 'train', index: 0 }));
  denied = undefined;
  assert.notEqual((await prepare()).manifest.digest, partial.manifest.digest);
});

test('by default, only the last two blocks of a language model are fine-tuned', async (context) => {
  const folder = await aFolder(context);
  const spec = { ...textChanges, train: { schedule: undefined, microBatch: undefined, optimizer: undefined } };
  const cacheDirectory = path.join(folder, 'cache');
  const job = { jobText: aTinyJob({ spec }), fileName: 'job.yaml', baseDir: folder, cacheDirectory };
  const { stages, plan } = await prepareJob(job);
  assert.deepEqual(stages.map(({ stage }) => [stage.select, stage.microBatch]), [[['last(2)'], 2]]); // biome-ignore format: one line
  assert.equal(plan.prompts?.length, 3);
});

test('text classification rejects a model that outputs one prediction per token instead of per text', async (context) => {
  const folder = await aFolder(context);
  await assert.rejects(prepared(folder, {}, 'textClassification'), {
    code: 'HeadMismatch',
    message: /spec\.model.*: .*16 positions; .*per text/,
  });
});

test('tokenization skips unreadable texts with a warning, unless they exceed the data.maxBadSamples limit', async (context) => {
  const folder = await aFolder(context);
  await writeFiles(folder, {
    'texts/calm/empty.txt': ' \n',
    'texts/calm/page.txt': '<!doctype html><html><body>Sign in</body></html>',
    'texts/calm/old.txt': Buffer.from('Caf\xe9 au lait', 'latin1'),
  });
  const strict = () => prepared(folder, { maxBadSamples: 0.01 });
  await assert.rejects(strict(), { code: 'DataInvalid', message: /cannot be read: .*data\.maxBadSamples/ });
  const { plan } = await prepared(folder);
  const said = plan.warnings?.join() ?? '';
  for (const one of [/^3 texts are skipped: /, /whitespace/, /a web page/, /UTF-8.*windows-1252/])
    assert.match(said, one);
  await assert.rejects(strict(), { code: 'DataInvalid' }, 'the cache of a laxer job is not reused');
  const named = await prepared(folder, { maxBadSamples: 0.9, encoding: 'windows-1252' });
  assert.match(named.plan.warnings?.join() ?? '', /^2 texts are skipped: /);
});

test('data.encoding is applied once to the texts of a table and to text files', async (context) => {
  const folder = await temporaryFolder(context);
  const texts = Array.from({ length: 40 }, (_, i) => `Käfer ${i} `.repeat(20));
  const firstWordOf = async (form: 'table' | 'files'): Promise<string> => {
    const encoding = 'latin1';
    const files =
      form === 'table' ? [['a.csv', `text\n${texts.join('\n')}`]] : texts.map((text, i) => [`${i}.txt`, text]);
    await writeFiles(
      `${folder}/${form}`,
      Object.fromEntries(files.map(([file, text = '']) => [file, Buffer.from(text, encoding)])),
    );
    const data = await indexDataset(
      {
        source: `file:${form}`,
        split: { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 },
        of: textModality,
        labels: 'none',
        encoding,
      },
      { baseDirectory: folder, cacheDirectory: `${folder}/cache` },
    );
    return String(await readerOf(data, { encoding })('train', 0)).slice(0, 5);
  };
  assert.deepEqual([await firstWordOf('table'), await firstWordOf('files')], ['Käfer', 'Käfer']);
});

test('the warning about skipped texts lists at most three of them', async (context) => {
  const folder = await aFolder(context);
  await writeFiles(
    folder,
    Object.fromEntries([1, 2, 3, 4, 5].map((i) => [`texts/calm/blank-${i}.txt`, ' '.repeat(i)])),
  );
  const { plan } = await prepared(folder, { maxBadSamples: 0.9 });
  assert.match(plan.warnings?.join() ?? '', /5 texts are skipped: ([^;]*blank-\d[^;]*; ){3}and 2 more/);
  await writeFiles(folder, Object.fromEntries([...'abcdefghij'].map((letter) => [`short/${letter}.txt`, letter])));
  await assert.rejects(prepared(folder, { source: 'file:short' }), {
    code: 'DataInvalid',
    message: /the \w+ set .*too short.*model\.input\.tokens/,
  });
});

/** Chunks remote texts into one sequence each. A text consists of its name and stamp; `bad` is unreadable. */
function chunkRemote(
  cacheDirectory: string,
  stampsDigest: string,
  changes: Partial<Chunker> = {},
  { task = 'languageModeling', ...more }: Fields = {},
) {
  const setOf = (...ids: string[]) => ({
    ids,
    paths: ids,
    labels: ids.map((_, i) => i),
    byteLengths: [],
    stamps: ids.map(() => stampsDigest),
  });
  const sets = { train: setOf('a', 'b', 'bad', 'c'), validation: setOf('d'), test: setOf(...'efghij') };
  const read = async ({ path: name, stamp }: { path: string; stamp: string }) => {
    if (name === 'bad') throw new BadSample('is torn');
    return Buffer.from(`${name}${stamp} `);
  };
  const data = {
    manifest: { classes: [], sets, digest: 'd', stampsDigest },
    root: '/',
    warnings: [],
    remote: { read },
  };
  const chunker: Chunker = {
    settings: {},
    key: 'k',
    begin: () => (id, bytes) => [{ id, bytes }],
    warnings: () => [],
    ...changes,
  };
  const { spec } = parseJobFile(aTinyJob({ spec: { ...textChanges, data: { maxBadSamples: 0.25 } } }), 'job.yaml').job;
  const modality = { ...textModality, openChunker: async () => chunker };
  const options = {
    modality,
    spec: { ...spec, task },
    source: { tokenizer: {} },
    cacheDirectory,
    ...more,
  } as unknown as ChunkingOptions;
  return chunkSamples({ data, samples: { settings: {} } } as unknown as UnchunkedData, options);
}

test('remote texts are tokenized again after they change', async (context) => {
  const cache = await temporaryFolder(context);
  for (const stamp of ['1', '2']) {
    const { data } = await chunkRemote(cache, stamp);
    const row = await readSampleFile(sampleFile(data.manifest, data.root, { set: 'train', index: 2 }));
    assert.deepEqual([String(row), data.remote], [`c${stamp} `, undefined]);
    assertMessages(data.warnings, [/^1 text .*: bad: is torn$/]);
  }
});

test('the prompts for generating example text are taken from the test set', async (context) => {
  const { prompts, questions } = await chunkRemote(await temporaryFolder(context), '1', {
    promptOf: (bytes) => (String(bytes) === 'h1 ' ? [] : [...bytes.subarray(0, 1)]),
    questionOf: () => null,
  });
  assert.deepEqual([prompts?.map((tokens) => String.fromCharCode(...tokens)), questions], [['f', 'j'], []]);
});

test('a split that yields no token sequences is rejected with the reason', async (context) => {
  const cutting = chunkRemote(await temporaryFolder(context), '1', { begin: () => () => [], emptyReason: 'no answer' });
  await assert.rejects(cutting, { message: /^spec\.data\.source: .*train set.*: no answer$/ });
});

test('each token sequence gets the label of its source text', async (context) => {
  const twice = (id: string, bytes: Uint8Array) => [1, 2].map((part) => ({ id: `${id}${part}`, bytes }));
  const { data, samples, ...others } = await chunkRemote(await temporaryFolder(context), '1', {
    begin: (set) => Object.assign(twice, { rest: () => [{ id: `end of ${set}`, bytes: Buffer.from('.') }] }),
    classesOf: () => ['O'],
    settings: { tokens: 8 },
    warnings: () => ['one is long'],
  });
  const { ids, labels } = data.manifest.sets.train;
  assert.deepEqual([[...ids].join(), [...labels].join()], ['a1,a2,b1,b2,c1,c2,end of train', '0,0,1,1,3,3,0']);
  assert.deepEqual(
    [data.manifest.classes, samples.settings, data.warnings.at(-1), others],
    [['O'], { tokens: 8 }, 'one is long', {}],
  );
});

test('the cache key of tokenized data depends on the texts and on the tokenization settings', async (context) => {
  const cache = await temporaryFolder(context);
  for (const [task, ...more] of [['textClassification'], ['textRegression', 'any numbers']]) {
    const { data } = await chunkRemote(cache, 'looks', { key: 'rules' }, { task });
    assert.equal(data.manifest.digest, digestOfJson(['rules', 'd', 'looks', 0.25, ...more]));
  }
});

test('tokenizer setup never sees validation or test texts', async (context) => {
  const seen: unknown[] = [];
  const openChunker = async ({ some, labels, input }: ChunkerOptions) => {
    for await (const bytes of some()) seen.push(String(bytes));
    seen.push(labels, input);
    return null;
  };
  await chunkRemote(await temporaryFolder(context), '1', {}, { modality: { ...textModality, openChunker } });
  assert.deepEqual(seen, ['a1 ', 'b1 ', 'c1 ', 'none', { tokens: 16 }]);
});

test('tokenization progress counts the texts of all splits', async (context) => {
  let now = 0;
  context.mock.method(systemClock, 'monotonic', () => {
    now += 1000;
    return now;
  });
  const reported: string[] = [];
  const questionOf = (bytes: Uint8Array) => ({ text: String(bytes), tokens: [1] });
  const { questions } = await chunkRemote(
    await temporaryFolder(context),
    '',
    { questionOf },
    { cutting: (how: string) => reported.push(how) },
  );
  assert.deepEqual(
    [reported, questions?.map(({ text }) => text).join('')],
    [['5 of 11 texts', '10 of 11 texts'], 'e f g h i j '],
  );
});
