import assert from 'node:assert/strict';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { type DataManifest, splitNames } from '@thaw/common/data/manifest.ts';
import { readSampleFile, sampleFile } from '@thaw/common/data/sample-file.ts';
import { textModality } from '@thaw/tasks/modalities/texts/texts.ts';
import { folderWith } from '../../../../test/support/fixtures/temporary-folder.ts';
import { type IndexedDataset, indexDataset } from '../../index-dataset.ts';
import type { DataSpec } from '../../list-samples.ts';
import { assertMessages } from '../../testing/assert-messages.ts';

const split = { kind: 'hash', train: 0.6, validation: 0.2, test: 0.2 } as const;

type Files = Readonly<Record<string, string | Uint8Array>>;

async function indexed(context: TestContext, files: Files, spec: Partial<DataSpec>): Promise<IndexedDataset> {
  const folder = await folderWith(context, files);
  const directories = { baseDirectory: folder, cacheDirectory: path.join(folder, 'cache') };
  return indexDataset({ source: 'file:set', split, of: textModality, ...spec }, directories);
}

/** Reads the texts of all samples, by the samples' ids. */
async function contentsOf({ manifest, root }: IndexedDataset): Promise<Record<string, string>> {
  const found: Record<string, string> = {};
  for (const set of splitNames) {
    for (const [index, id] of [...manifest.sets[set].ids].entries())
      found[id] = (await readSampleFile(sampleFile(manifest, root, { set, index }))).toString();
  }
  return found;
}

const countOf = ({ sets }: DataManifest): number => splitNames.reduce((sum, set) => sum + sets[set].ids.length, 0);
/** Joins texts that differ, because identical parts would be duplicates. */
const repeated = (length: number, text: (i: number) => string): string =>
  Array.from({ length }, (_, i) => text(i)).join('');
const paragraph = (i: number): string => `A paragraph of ${1000 + i} words.\n\n`;

const reviews = Array.from({ length: 10 }, (_, i) => `"Café, no. ${i}\nsecond line",${i % 2 === 0 ? 'good' : 'bad'}`);

test('texts in a CSV column such as Review are read as samples, with their line numbers as ids', async (context) => {
  const files = { 'reviews.csv': ['Review,Sentiment', ...reviews].join('\n') };
  const data = await indexed(context, files, { source: 'file:reviews.csv' });
  assert.deepEqual(data.manifest.classes, ['bad', 'good']);
  const contents = await contentsOf(data);
  assert.equal(contents['reviews.csv:2'], 'Café, no. 0\nsecond line');
  assert.equal(Object.keys(contents).length, 10);
});

test('language modeling reads an unlabeled JSONL table, which must have a text column', async (context) => {
  const lines = Array.from({ length: 5 }, (_, i) => JSON.stringify({ title: `t${i}`, content: `text ${i}` }));
  const spec = { source: 'file:a.jsonl', labels: 'none' } as const;
  const contents = await contentsOf(await indexed(context, { 'a.jsonl': lines.join('\n') }, spec));
  assert.deepEqual(contents['a.jsonl:3'], 'text 2');
  await assert.rejects(indexed(context, { 'a.jsonl': '{"a": "x", "b": "y"}' }, spec), {
    message: /found columns a, b; expected a column "text"/,
  });
});

test('a table may list text files instead of inline texts', async (context) => {
  const names = Array.from({ length: 5 }, (_, i) => `${i}.txt`);
  const files = Object.fromEntries(names.map((name) => [name, `in ${name}`]));
  const list = ['file,content,label', ...names.map((name, i) => `${name},a summary,${i % 2}`)].join('\n');
  const data = await indexed(context, { ...files, 'list.csv': list }, { source: 'file:list.csv', labels: 'none' });
  assert.equal((await contentsOf(data))['3.txt'], 'in 3.txt');
});

test('language modeling reads all text files under a folder and reports other files as unused', async (context) => {
  const files = { 'set/a.txt': 'a', 'set/b/c.txt': 'c', 'set/b/d/e.md': 'e', 'set/f.txt': 'f', 'set/page.html': 'g' };
  const data = await indexed(context, files, { labels: 'none' });
  assert.deepEqual(Object.keys(await contentsOf(data)).sort(), ['a.txt', 'b/c.txt', 'b/d/e.md', 'f.txt']);
  assertMessages(data.warnings, [/^not used: the file page\.html;/]);
  assert.equal(data.areParts, undefined);
});

test('one large text is split losslessly into parts of whole paragraphs', async (context) => {
  const paragraphs = Array.from({ length: 60 }, (_, i) => `Paragraph ${i}. ${'word '.repeat(40)}\nof two lines.`);
  const whole = `${paragraphs.join('\n\n')}\n`;
  const spec = { source: 'file:book.txt', labels: 'none' } as const;
  const data = await indexed(context, { 'book.txt': whole }, spec);
  const contents = await contentsOf(data);
  const names = Object.keys(contents).sort();
  assert.equal(names.map((name) => contents[name]).join(''), whole);
  for (const name of names) assert.match(contents[name] ?? '', /^Paragraph .*lines\.\n+$/s);
  assert.match(data.warnings.join(), /^book\.txt .*paragraph.* \d+ parts .*2\.0 kB/);
  const bytes = Buffer.from(`\ufeff${whole.replaceAll('\n', '\r\n')}`, 'utf16le');
  const other = await contentsOf(await indexed(context, { 'book.txt': bytes }, spec));
  assert.equal(Object.values(other).join('').length, whole.length);
});

test('a dataset that consists of one long text file is split into several samples', async (context) => {
  const whole = repeated(400, paragraph);
  const data = await indexed(context, { 'set/book.txt': whole }, { labels: 'none' });
  assert.ok(countOf(data.manifest) > 3);
  assert.equal(data.areParts, true);
});

test('a test text is left out of the training set', async (context) => {
  const rows = Array.from({ length: 30 }, (_, i) => `text ${i % 29},${['test', 'validation'][i] ?? 'train'}`);
  const spec = { source: 'file:a.csv', labels: 'none' } as const;
  const { reading, manifest } = await indexed(context, { 'a.csv': ['text,split', ...rows].join('\n') }, spec);
  assert.equal(countOf(manifest), 29);
  assert.match(reading.splits ?? '', /a\.csv:2 to a\.csv:31/);
});

test('a text file is split into one sample per document at end-of-text tokens', async (context) => {
  const texts = Array.from({ length: 30 }, (_, i) => `Letter ${i}, in a line.\n`);
  const spec = { source: 'file:all.txt', labels: 'none' } as const;
  for (const [mark, endMark] of [['<|endoftext|>'], ['\n<|endoftext|>\n'], ['</s>', '</s>']] as const) {
    const files = { 'all.txt': texts.join(mark) };
    const data = await indexed(context, files, { ...spec, endMark });
    const found = Object.values(await contentsOf(data)).map((text) => text.replace(/(<\|endoftext\|>|<\/s>)\n?$/, ''));
    assert.deepEqual(found.map((text) => text.trim()).sort(), texts.map((text) => text.trim()).sort());
    assert.match(data.warnings.join(), /^all\.txt .*end-of-text.* 30 parts/);
    assert.ok(splitNames.every((set) => data.manifest.sets[set].ids.length > 0));
  }
});

test('if a dataset marks document ends with end-of-text tokens, a long file without one stays one sample', async (context) => {
  const long = repeated(1000, paragraph);
  const files = {
    'set/a.txt': 'One.<|endoftext|>Two.<|endoftext|>',
    'set/b/c.txt': 'Three.<|endoftext|>Four.',
    'set/d.txt': long,
  };
  const data = await indexed(context, files, { labels: 'none' });
  const contents = await contentsOf(data);
  assert.deepEqual(Object.keys(contents).sort(), [
    ...['a.txt part 000001', 'a.txt part 000002', 'b/c.txt part 000001', 'b/c.txt part 000002', 'd.txt part 000001'],
  ]);
  assert.equal(contents['d.txt part 000001'], `${long}<|endoftext|>`);
  assertMessages(data.warnings, [/^2 of 3 files are .* 5 texts$/]);
  assert.equal(data.areParts, true);
});

test('a long document is split into parts, with the end-of-text token only after the last part', async (context) => {
  const long = repeated(1000, paragraph);
  const data = await indexed(
    context,
    { 'all.txt': `Short.<|endoftext|>${long}` },
    { source: 'file:all.txt', labels: 'none' },
  );
  const contents = await contentsOf(data);
  const found = Object.keys(contents).sort().map((name) => contents[name]); // biome-ignore format: one chain
  assert.equal(found.join(''), `Short.<|endoftext|>${long}<|endoftext|>`);
  assert.ok(found.length > 3);
});

test('a text without paragraphs is split at the ends of lines', async (context) => {
  const whole = repeated(130, (i) => `${`${i}`.padEnd(99, 'x')}\n`);
  const contents = await contentsOf(
    await indexed(context, { 'a.txt': whole }, { source: 'file:a.txt', labels: 'none' }),
  );
  // A part ends with the line of its 2,049th character, as long as more than four times as many are left.
  assert.deepEqual(
    Object.keys(contents)
      .sort()
      .map((name) => contents[name]?.length),
    [2100, 2100, 2100, 6700],
  );
});

test('a text file that is blank or has the wrong encoding is rejected', async (context) => {
  const spec = { source: 'file:a.txt', labels: 'none' } as const;
  await assert.rejects(indexed(context, { 'a.txt': ' \n\n' }, spec), {
    code: 'DataInvalid',
    message: /a\.txt: .*no text$/,
  });
  const files = { 'a.txt': Buffer.from(`One.\n\n${repeated(600, (i) => `Un café noir ${i}.\n\n`)}`, 'latin1') };
  await assert.rejects(indexed(context, files, spec), {
    code: 'DataInvalid',
    message: /a\.txt: .*UTF-8/,
  });
  const contents = await contentsOf(await indexed(context, files, { ...spec, encoding: 'windows-1252' }));
  assert.match(contents['a.txt part 000001'] ?? '', /^One\.\n\nUn café noir/);
});
