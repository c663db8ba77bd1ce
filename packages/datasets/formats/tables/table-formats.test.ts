import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { assertMessages } from '../../testing/assert-messages.ts';
import { type DatasetFiles, indexFiles } from '../../testing/index-files.ts';
import { recordFiles } from '../../testing/record-files.ts';

const { csv, jsonl, parquet } = recordFiles;
const rows = <Row>(length: number, row: (i: number) => Row): Row[] => Array.from({ length }, (_, i) => row(i));
const texts = (length: number, more: (i: number) => object = () => ({})) =>
  rows(length, (i) => ({ text: `This is text ${i} of ${length}`, label: i % 2, ...more(i) }));
const task = 'textClassification';

test('if a split exists as both JSONL and CSV, one file is read and the other is reported', async (context) => {
  const files = {
    'train.jsonl': jsonl(texts(20)),
    'dev.jsonl': jsonl(texts(6)),
    'eval.jsonl': jsonl(texts(8)),
    'train.csv': csv(texts(20)),
  };
  const { counts, reading, warnings } = await indexFiles(context, task, files);
  assert.deepEqual(counts, [20, 6, 8]);
  assert.equal(reading.splits, 'train from train.jsonl, validation from dev.jsonl, test from eval.jsonl');
  assertMessages(warnings, [/^not used: the file train\.csv;/]);
});

test('a sharded Hugging Face dataset gets its class names from the Parquet metadata', async (context) => {
  const write = (records: readonly Fields[]) =>
    parquet(records, { label: { _type: 'ClassLabel', names: ['neg', 'pos'] } });
  const { counts, manifest, warnings } = await indexFiles(context, task, {
    'README.md': '# Reviews',
    'data/train-00000-of-00002.parquet': write(texts(20)),
    'data/train-00001-of-00002.parquet': write(texts(10)),
    'data/validation-00000-of-00001.parquet': write(texts(8)),
    'data/test-00000-of-00001.parquet': write(texts(6, () => ({ label: -1 }))),
  });
  assert.deepEqual(
    [counts, manifest.classes],
    [
      [30, 4, 4],
      ['neg', 'pos'],
    ],
  );
  assertMessages(warnings, [/test-00000.*needs labels/]);
});

test('a Hugging Face dataset with several configurations or a corrupt Parquet file is rejected', async (context) => {
  const table = parquet(texts(20));
  await assert.rejects(
    indexFiles(context, task, { 'de/train.parquet': table, 'en/train.parquet': table }),
    /several folders, such as de and en/,
  );
  await assert.rejects(indexFiles(context, task, { 'a.parquet': table.subarray(0, 200) }), {
    code: 'DataInvalid',
    message: /a\.parquet: .*not valid Parquet/,
  });
  await assert.rejects(
    indexFiles(context, task, { 'a.parquet': 'version https://git-lfs.github.com/spec/v1\n' }),
    /git lfs pull/,
  );
});

test('images embedded in a Parquet file keep their bytes and labels across row groups', async (context) => {
  const records = rows(30, (i) => ({ image: i === 9 ? null : Uint8Array.of(0xff, i), label: i % 2 }));
  const { manifest, root, missing } = await indexFiles(
    context,
    'imageClassification',
    { 'a.parquet': parquet(records) },
    { maxBadSamples: 0.1 },
  );
  assert.deepEqual(missing, ['a.parquet:10']);
  for (const [index, id] of [...manifest.sets.train.ids].entries()) {
    const row = Number(id.split(':')[1]) - 1;
    const bytes = await readSampleFile(sampleFile(manifest, root, { set: 'train', index }));
    assert.deepEqual([...bytes, manifest.sets.train.labels[index]], [0xff, row, row % 2]);
  }
});

test('the images of train.csv and test.csv are found in train_images/ and test_images/', async (context) => {
  const split = (name: string) => [
    ...rows(20, (i) => [`${name}_images/${i}.png`, `${name} ${i}`]),
    [`${name}.csv`, csv(rows(20, (i) => ({ image: i, label: i % 2 })))],
  ];
  const { manifest, warnings } = await indexFiles(
    context,
    'imageClassification',
    Object.fromEntries(['train', 'test'].flatMap(split)),
  );
  assert.deepEqual([manifest.sets.test.paths.at(0), warnings], ['test_images/0.png', []]);
});

test('the first line of a table without a header is a sample', async (context) => {
  for (const line of [
    (i: number) => `This is text ${i},${'ab'[i % 2]}`,
    (i: number) => `${'ab'[i % 2]}\tWell, yes, it is ${i}`,
  ]) {
    const { counts, manifest, warnings } = await indexFiles(context, task, { 'a.csv': rows(40, line).join('\n') });
    assert.deepEqual([counts, manifest.classes, warnings], [[32, 4, 4], ['a', 'b'], []]);
  }
  const wide = { 'a.csv': rows(40, (i) => `${i % 2},t${i},This is text ${i}`).join('\n') };
  await assert.rejects(indexFiles(context, task, wide), /no header/);
  const { warnings } = await indexFiles(context, task, wide, { columns: { text: 'column 3', label: 'column 1' } });
  assertMessages(warnings, [/"column 2" \(40 values/]);
});

test('a single malformed row in a large table is skipped with a warning that gives its line number', async (context) => {
  for (const [name, text] of [
    ['a.csv', `${csv(texts(199))}Well, yes,1`],
    ['a.csv', `${csv(texts(199))}Yes,#N/A`],
    ['a.jsonl', `${jsonl(texts(200))}\n{"text": "cut`],
  ] as const) {
    const { missing, warnings } = await indexFiles(context, task, { [name]: text });
    assert.deepEqual(missing, [`${name}:201`]);
    assertMessages(warnings, [/1 is invalid \(.*:201: found/]);
  }
});

test('multi-label data is read identically from label lists, multi-hot vectors and Python tuples', async (context) => {
  const flags = (i: number) => rows(3, (bit) => (((i % 7) + 1) >> bit) & 1);
  const names = (i: number) => flags(i).flatMap((flag, bit) => (flag ? [String(bit)] : []));
  const digestWith = async (label: (i: number) => unknown) =>
    (await indexFiles(context, 'textTagging', { 'a.jsonl': jsonl(texts(42, (i) => ({ label: label(i) }))) })).manifest
      .digest;
  const expected = await digestWith(names);
  const notations: readonly ((i: number) => unknown)[] = [
    flags,
    (i) => flags(i).join(),
    (i) => `[${flags(i).join('. ')}.]`,
    (i) => ({ ...flags(i) }),
    (i) => `('${names(i).join("', '")}',)`,
    (i) => `[${names(i).join(' ')}]`,
  ];
  for (const notation of notations) assert.equal(await digestWith(notation), expected, String(notation));
});

test('a label column with nearly all-distinct, fractional or constant values is reported as suspicious', async (context) => {
  const labeled = (label: (i: number) => unknown) => ({ 'a.csv': csv(texts(100, (i) => ({ label: label(i) }))) });
  await assert.rejects(
    indexFiles(
      context,
      task,
      labeled((i) => `c${i}`),
    ),
    /"label" are nearly all different/,
  );
  assertMessages(
    (
      await indexFiles(
        context,
        task,
        labeled((i) => (i % 10) + 0.5),
      )
    ).warnings,
    [/regression/],
  );
  assertMessages(
    (
      await indexFiles(
        context,
        'textRegression',
        labeled(() => 3),
      )
    ).warnings,
    [/are all 3/],
  );
});

test('NER and language modeling datasets keep their predefined splits', async (context) => {
  const records = rows(30, (i) => ({
    tokens: ['Ada', `${i}`],
    tags: ['B-PER', 'O'],
    split: ['train', 'dev', 'test'][i % 3],
  }));
  assert.deepEqual(
    (await indexFiles(context, 'tokenClassification', { 'a.jsonl': jsonl(records) })).counts,
    [10, 10, 10],
  );
  const { manifest } = await indexFiles(context, 'languageModeling', {
    'train.txt': 'One',
    'valid.txt': 'Two',
    'test.txt': 'Three',
  });
  assert.deepEqual(
    splitNames.map((set) => manifest.sets[set].ids.at(0)?.split('.')[0]),
    ['train', 'valid', 'test'],
  );
});

test('two text files that differ only in line endings are duplicates', async (context) => {
  const files = Object.fromEntries(rows(12, (i) => [`${splitNames[i % 3]}/${i % 2}/${i}.txt`, `Text\n${i}\n`]));
  const { reading } = await indexFiles(context, task, { ...files, 'test/0/copy.txt': 'Text\r\n0\r\n' });
  assert.match(reading.splits ?? '', /copy\.txt to train\/0\/0\.txt/);
});

test('the tables in a folder are assigned to splits by their file names', async (context) => {
  const [large, small] = [csv(texts(40)), csv(texts(20))];
  const marked = csv(texts(40, (i) => ({ split: i < 10 ? 'val' : 'train' })));
  const cases: readonly (readonly [DatasetFiles, readonly number[], RegExp?])[] = [
    [{ 'train.csv': large, 'sample_submission.csv': small }, [32, 4, 4]],
    [{ 'citation_train.csv': large, 'citation_test.csv': small }, [36, 4, 20]],
    [{ 'train.csv': large, 'test.jsonl': jsonl(texts(20, (i) => ({ label: `${i % 2}.0` }))) }, [36, 4, 20]],
    [{ 'train.csv': marked, 'test.csv': small }, [36, 4, 20], /"split" \(10 values/],
    [{ 'mine.csv': large, 'old/train.csv': small, 'old/test.csv': small }, [32, 4, 4], /"old\/\*\*"/],
    [{ 'train_a.csv': large, 'train_b.csv': small, 'test.csv': csv(texts(8)) }, [54, 6, 8], /joined into the train/],
  ];
  for (const [files, expected, warning] of cases) {
    const { counts, warnings } = await indexFiles(context, task, files);
    assert.deepEqual(counts, expected, Object.keys(files).join());
    assertMessages(warnings, warning ? [warning] : []);
  }
});

test('a missing training image is not replaced by a test image with the same name', async (context) => {
  const images = Object.fromEntries(rows(30, (i) => [`${i < 29 ? 'train' : 'test'}/${i}.png`, `${i}`]));
  const files = { ...images, 'train.csv': csv(rows(30, (i) => ({ path: `${i}.png`, label: i % 2 }))) };
  const { missing, counts } = await indexFiles(context, 'imageClassification', files, {
    maxBadSamples: 0.1,
    ignore: ['train/1?.png'],
  });
  assert.deepEqual([missing, counts.reduce((sum, count) => sum + count)], [['train.csv:29.png'], 19]);
});

test('a likely split column such as partition or fold causes a warning that shows how to use it', async (context) => {
  for (const name of ['set', 'partition', 'usage', 'phase', 'fold']) {
    const { warnings } = await indexFiles(context, task, {
      'a.csv': csv(texts(40, (i) => ({ [name]: splitNames[i % 3] }))),
    });
    assertMessages(warnings, [new RegExp(`\\{split: "${name}"\\}`)]);
  }
});

test('the value -1 is rejected in indicator columns and in multi-hot vectors', async (context) => {
  const flag = (i: number) => (i === 1 ? -1 : i % 2);
  const columns = csv(rows(20, (i) => ({ text: `Text ${i}`, mass: flag(i), cyst: 1, node: 1 })));
  const strict = { maxBadSamples: 0 };
  await assert.rejects(
    indexFiles(context, 'textTagging', { 'a.csv': columns }, strict),
    /a\.csv:3: found "-1" .*"mass"/,
  );
  const vectors = jsonl(texts(20, (i) => ({ label: [flag(i), 1, 0] })));
  await assert.rejects(
    indexFiles(context, 'textTagging', { 'a.jsonl': vectors }, strict),
    /a\.jsonl:2: found \[-1,1,0\]/,
  );
});

test('a text from test.csv gets the SHA-256 of its own content when read with train.csv and val.csv', async (context) => {
  const tableOf = (split: string, count: number) =>
    ['text,label', ...Array.from({ length: count }, (_, i) => `${split} text ${i},${i % 2}`)].join('\n');
  const files = { 'test.csv': tableOf('test', 4), 'train.csv': tableOf('train', 8), 'val.csv': tableOf('val', 4) };
  const { manifest } = await indexFiles(context, 'textClassification', files);
  const expected = createHash('sha256').update('test text 0').digest('hex');
  assert.ok(expected.startsWith(manifest.sets.test.contents?.at(0) as string));
});
