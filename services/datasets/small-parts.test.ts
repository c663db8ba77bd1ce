import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { DigestColumn, TextList } from '@thaw/common/data/columns.ts';
import { parseJobFile } from '@thaw/common/job/parse.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { aTinyJob } from '../../test/support/fixtures/tiny-job.ts';
import { writeModel } from '../../test/support/fixtures/tiny-texts.ts';
import { dataSpecOf } from './data-spec.ts';
import { FileDigestColumn } from './digests/digest-files.ts';
import { eosTokenFor } from './eos-token.ts';
import { readDistinctFiles, readLabels } from './index-dataset.ts';
import { locate } from './locate-source.ts';
import { mapConcurrently } from './map-concurrently.ts';
import { SampleList } from './sample-list.ts';

test('a file with several samples is read once, and each sample gets its size and digest', async () => {
  const files = new TextList();
  for (const file of ['b', 'a', 'b', 'c', 'a']) files.push(file);
  const facts = await readDistinctFiles(files, async (unique) => {
    assert.deepEqual([...unique], ['b', 'a', 'c']);
    return new FileDigestColumn(
      Float64Array.of(1, 2, 3),
      Uint8Array.from({ length: 96 }, (_, i) => Math.floor(i / 32)),
    );
  });
  assert.deepEqual([...facts.bytes], [1, 2, 1, 3, 2]);
  assert.ok(facts instanceof FileDigestColumn);
  assert.deepEqual(
    [...facts.digests].map((digest) => digest.slice(-2)),
    ['00', '01', '00', '02', '01'],
  );
});

test('the data spec maps jsonl to csv, and leaves an unset format to detection', () => {
  const specOf = (data: object) => dataSpecOf(parseJobFile(aTinyJob({ spec: { data } }), 'job.yaml').job.spec);
  const { split, labels, missingMax, source } = specOf({ maxBadSamples: 0.25 });
  assert.deepEqual([source, labels, missingMax], ['file:images', 'classes', 0.25]);
  assert.deepEqual(split, { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1 });
  const { columns, encoding } = specOf({ source: 'file:a.csv', columns: { label: 'kind' }, encoding: 'windows-1252' });
  assert.deepEqual([columns, encoding], [{ label: 'kind' }, 'windows-1252']);
  for (const [format, found] of [
    ['jsonl', 'csv'],
    ['csv', 'csv'],
    ['imageFolder', 'imageFolder'],
    ['webdataset', 'webdataset'],
    [undefined, undefined],
  ]) {
    assert.equal(specOf({ format }).format, found);
  }
});

test('a source is relative to the job file, unless its path is absolute', async (context) => {
  const folder = await temporaryFolder(context);
  await writeFiles(folder, { 'data/a.csv': '', 'jobs/b.csv': '' });
  const directories = { baseDirectory: path.join(folder, 'jobs'), cacheDirectory: folder };
  assert.equal(await locate('file:b.csv', 'x', directories), path.join(folder, 'jobs/b.csv'));
  assert.equal(await locate('file:../data/a.csv', 'x', directories), path.join(folder, 'data/a.csv'));
  assert.equal(await locate(`file:${folder}/data`, 'x', directories), path.join(folder, 'data'));
  for (const [source, code, message] of [
    ['file:c.csv', 'SourceNotFound', new RegExp(`^x: file:c.csv .* ${folder}/jobs/c.csv\\)$`)],
    ['b.csv', 'NotSupported', /^x: found "b\.csv"; .*file:PATH/],
    ['example:nothing', 'SourceNotFound', /^x: .*"nothing"; .*mnist-digits, /],
  ] as const) {
    await assert.rejects(() => locate(source, 'x', directories), { code, message });
  }
});

test('labels become class indices, regression targets or 0', () => {
  const column = (...labels: readonly string[]) =>
    new SampleList(
      '/',
      labels.map((label, i) => ({ id: String(i), file: `/${i}`, label })),
    );
  const reading = { classes: ['b', 'a'], parsesIndependently: false };
  assert.equal(readLabels(column('a', 'b'), { ...reading, labels: 'classes' }).numberOf('a'), 1);
  assert.equal(readLabels(column('2,5', '3'), { ...reading, classes: [], labels: 'numbers' }).numberOf('2,5'), 2.5);
  assert.equal(readLabels(column('a'), { ...reading, labels: 'masks' }).numberOf('a'), 0);
});

test("each sample of an unhashed file gets the file's stamp", async () => {
  const looks = new DigestColumn(Buffer.from('aabb', 'hex'), 2);
  const found = await readDistinctFiles(['a', 'a', 'b'], async () => ({
    bytes: Float64Array.of(1, 2),
    looks,
    isFromServer: false,
  }));
  assert.ok('looks' in found);
  assert.deepEqual(
    [[...found.bytes], [...found.looks]],
    [
      [1, 1, 2],
      ['aa', 'aa', 'bb'],
    ],
  );
});

test('a repeating job uses a stable split', () => {
  const { spec } = parseJobFile(aTinyJob({ spec: { repeat: { schedule: '@daily' } } }), 'job.yaml').job;
  assert.deepEqual(dataSpecOf(spec).split, { kind: 'hash', train: 0.8, validation: 0.1, test: 0.1, isStable: true });
});

test('a few items are worked on ahead, and their results and errors come in their order', async () => {
  const journal: string[] = [];
  const work = async (item: string): Promise<string> => {
    journal.push(item);
    if (item === 'd') throw new Error('d is torn');
    await turn();
    return item.toUpperCase();
  };
  await assert.rejects(async () => {
    for await (const result of mapConcurrently('abcd', work, 3)) journal.push(result);
  }, /d is torn/);
  assert.equal(journal.join(''), 'abcAdBC');
});

test('only language modeling splits files at an end-of-text token', async (context) => {
  const folder = await temporaryFolder(context);
  await writeModel(folder, {}, new Map());
  const files = { tokenizer: path.join(folder, 'tokenizer.json'), config: path.join(folder, 'tokenizer_config.json') };
  assert.equal(await eosTokenFor('languageModeling', files), '<|endoftext|>');
  assert.equal(await eosTokenFor('textClassification', files), undefined);
});
