import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { readFile, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { it, type TestContext } from 'node:test';
import { openEmbeddingSet } from '@thaw/inference/embeddings/embedding-files.ts';
import type { EmbeddingMetadata, Entry } from '@thaw/inference/embeddings/embedding-set.ts';
import { writeEmbeddings } from '@thaw/inference/embeddings/testing/stored-embeddings.ts';
import type { Embedded, SampleInput } from '@thaw/inference/process/messages.ts';
import sharp from 'sharp';
import { tarFile } from '../../test/support/fixtures/tar-file.ts';
import { temporaryFolder, writeFiles } from '../../test/support/fixtures/temporary-folder.ts';
import { writeTinyModel } from '../../test/support/fixtures/tiny-model.ts';
import { capturedWorld } from '../testing/captured-world.ts';
import { scriptedModels } from '../testing/scripted-processes.ts';
import { embedCommand } from './embed.ts';
import { nearestCommand } from './nearest.ts';

async function run(cwd: string, command: typeof embedCommand, args: readonly string[], stdin = '') {
  const world = capturedWorld({ cwd, cacheDirectory: path.join(cwd, 'cache'), stdin });
  await command(world).parseAsync([...args, '--engine', 'cpu'], { from: 'user' });
  return world;
}

/** Their cosines with the first one are 0.8, 0 and -1. */
const directions = [[1, 0], [4, 3], [0, 1], [-2, 0]]; // biome-ignore format: a table

/** Writes sets/a.npy for samples in its parent folder, and returns a search function. */
async function aSet(context: TestContext, samples: EmbeddingMetadata['samples'], entries: readonly Entry[]) {
  const cwd = await temporaryFolder(context);
  const about: EmbeddingMetadata = {
    version: 1,
    model: 'net',
    set: [],
    digest: 'sha256:1',
    samples,
    width: 2,
    folder: '..',
  };
  const rows = entries.map((entry, i) => [entry, Float32Array.from(directions[i % 4] ?? [])] as const);
  await writeEmbeddings(path.join(cwd, 'sets/a.npy'), rows, about);
  const nearest = (...args: string[]) => run(cwd, nearestCommand, ['sets/a.npy', ...args]);
  return { cwd, nearest, page: () => readFile(path.join(cwd, 'near.html'), 'utf8') };
}

const anImage = (width: number) =>
  sharp({ create: { width, height: 2, channels: 3, background: 'red' } })
    .png()
    .toBuffer();

it('thaw nearest finds the neighbors of an already embedded sample without loading the model', async (context) => {
  const { cwd, nearest } = await aSet(context, 'picture', [
    { id: 'a' },
    { id: 'b', file: 'x/b.png' },
    { id: 'c' },
    { id: 'd' },
  ]);
  await writeFiles(cwd, { 'x/b.png': '' });
  const world = await nearest('d', 'x/b.png', '--top', '2');
  assert.equal(world.stdoutText(), 'd\n   0.000  c\n  -0.800  b\n\nb\n   0.800  a\n   0.600  c\n');
  assert.deepEqual([world.stderrText(), world.status()], ['', 0]);
});

it('thaw nearest reports invalid queries, but still prints results for the valid queries', async (context) => {
  const images = await aSet(context, 'picture', [{ id: 'a' }]);
  const world = await images.nearest('a', 'a red car', 'sets');
  assert.match(world.stdoutText(), /^a\n .*no other sample\n$/);
  assert.equal(world.status(), 1);
  assert.match(world.stderrText(), /^sets .*no image.*\na red car .* by text\n2 of 3 .*\n$/);
  const texts = await aSet(context, 'text', [{ id: 'a', text: 'One.' }]);
  await writeFiles(texts.cwd, { 'b.png': '' });
  assert.match(
    (await texts.nearest('b.png', 'list.csv:7')).stderrText(),
    /^b\.png .*text query\nlist\.csv:7 .*id of sets\/a\.npy\n/,
  );
  await assert.rejects(texts.nearest('a', '--page', 'b.png'), { code: 'NotSupported' });
});

it('thaw nearest prints each text on one line next to its ID, truncated to the terminal width', async (context) => {
  const entries = [
    { id: 'a', text: 'One.' },
    { id: 'bb', text: ' Two\nlines. ' },
    { id: 'c', text: 'x'.repeat(30) },
  ];
  const { cwd } = await aSet(context, 'text', entries);
  const world = capturedWorld({ cwd, cacheDirectory: cwd });
  Object.assign(world.stdout, { isTTY: true, columns: 30 });
  await nearestCommand(world).parseAsync(['sets/a.npy', 'a'], { from: 'user' });
  assert.equal(world.stdoutText(), `a: One.\n   0.800  bb  Two lines.\n   0.000  c   ${'x'.repeat(15)}…\n`);
});

it('the HTML page of thaw nearest truncates each text to 2000 characters', async (context) => {
  const entries = [
    { id: 'a', text: '🦊'.repeat(2001) },
    { id: 'b', file: 'all.txt', offset: 4, bytes: 3 },
    { id: 'gone.txt' },
  ];
  const { cwd, nearest, page } = await aSet(context, 'text', entries);
  await writeFiles(cwd, { 'all.txt': 'one two three' });
  const world = await nearest('a', '--page', 'near.html');
  const quoted = [...(await page()).matchAll(/<blockquote>(.*?)<\/blockquote>/g)].map(([, text]) => text);
  assert.deepEqual(quoted.slice(0, -1), [`${'🦊'.repeat(2000)}…`, 'two']);
  assert.match(quoted.at(-1) ?? '', /^\(.*no longer.*\)$/);
  assert.match(world.stderrText(), /^warning: .*gone\.txt; .*\nwrote near\.html\n$/);
});

it('thaw nearest limits the size of its HTML page, and says how many of the queries are shown', async (context) => {
  const entries = Array.from({ length: 1000 }, (_, i) => ({ id: `t${i}`, text: 'a' }));
  const { nearest, page } = await aSet(context, 'text', entries);
  const world = await nearest('t0', 't1', 't2', '--top', '999', '--json', '--page', 'near.html');
  assert.match(world.stderrText(), /^wrote near\.html, .* 2 of 3 queries\n$/);
  assert.match(await page(), /The first 2 of 3 queries are shown/);
});

/** A model whose embedding direction is a sample's byte count, and which cannot read an empty sample. */
async function bySize(sample: SampleInput): Promise<Embedded> {
  const bytes = typeof sample === 'string' ? (await readFile(sample)).length : (sample as { bytes: number }).bytes;
  if (bytes === 0) return { kind: 'unreadable', reason: 'is empty' };
  const vector = new Float32Array(16);
  vector.set(directions[bytes - 1] ?? [0, 0, 1]);
  return { kind: 'embedded', vector, isKept: bytes === 1 };
}

async function withNetwork(context: TestContext, files: Readonly<Record<string, string | Uint8Array>>, see = bySize) {
  const cwd = await temporaryFolder(context);
  await writeTinyModel(path.join(cwd, 'net'));
  await writeFiles(cwd, files);
  scriptedModels(context, { embed: async ({ samples }) => ({ embedded: await Promise.all(samples.map(see)) }) });
  const embed = (...args: string[]) =>
    run(cwd, embedCommand, ['net', '--set', 'model.input.preset=unit', '--out', 'a.npy', ...args]);
  return { cwd, embed };
}

it('thaw nearest embeds a new query with the model that produced the stored embeddings', async (context) => {
  const { cwd, embed } = await withNetwork(context, {
    'set/a.png': '1',
    'set/b.png': '22',
    'new.png': '333',
    'empty.png': '',
  });
  const embedded = await embed('set', 'set/a.png', 'empty.png');
  assert.match(embedded.stdoutText(), /^2 embeddings .* 16 in a\.npy, .* a\.ids\.jsonl\n$/);
  assert.match(
    embedded.stderrText(),
    /^empty\.png is empty\n1 of 3 could not be read\n1 of them was in the feature cache\n/m,
  );
  const nearest = async (...args: string[]) =>
    (await run(cwd, nearestCommand, ['a.npy', '--top', '1', ...args], '4444')).stdoutText();
  assert.equal(await nearest('new.png', 'empty.png', '-'), 'new.png\n   0.600  set/b.png\n\n-\n  -0.800  set/b.png\n');
  await rename(path.join(cwd, 'net'), path.join(cwd, 'moved'));
  await assert.rejects(nearest('new.png'), { code: 'SourceNotFound', message: /^a\.npy: .*--model$/ });
  await assert.rejects(nearest('new.png', '--model', 'gone'), { message: /^gone: does not exist/ });
  assert.equal(await nearest('new.png', '--model', 'moved'), 'new.png\n   0.600  set/b.png\n');
  await rename(path.join(cwd, 'moved'), path.join(cwd, 'net'));
  await rm(path.join(cwd, 'a.npy'));
  await assert.rejects(embed('empty.png'), { code: 'DataInvalid', message: /no readable image.*a\.npy/ });
});

it('thaw nearest displays images that thaw embed read from a tar archive', async (context) => {
  const [first, second] = [await anImage(3), await anImage(5)];
  const { cwd, embed } = await withNetwork(context, { 'all.tar': tarFile({ '1.png': first, '2.png': second }) });
  await embed('all.tar');
  const entries: Entry[] = [];
  for await (const some of (await openEmbeddingSet(cwd, 'a.npy')).entries()) entries.push(...some);
  assert.deepEqual(entries, [
    { id: 'all.tar/1.png', file: 'all.tar', offset: 512, bytes: first.length },
    { id: 'all.tar/2.png', file: 'all.tar', offset: 3 * 512, bytes: second.length },
  ]);
  await run(cwd, nearestCommand, ['a.npy', 'all.tar/2.png', '--page', 'near.html']);
  const page = await readFile(path.join(cwd, 'near.html'), 'utf8');
  assert.deepEqual(page.match(/width="\d+" height="2" alt="[^"]+"/g), [
    'width="5" height="2" alt="image all.tar/2.png"',
    'width="3" height="2" alt="image all.tar/1.png"',
  ]);
});

it('thaw embed writes no embeddings after Ctrl-C, and explains how to resume', async (context) => {
  const { cwd, embed } = await withNetwork(
    context,
    { 'a.png': '1' },
    () => new Promise(() => process.emit('SIGINT', 'SIGINT')),
  );
  const world = await embed('a.png');
  assert.match(world.stderrText(), /\nstopped; .*resume.*\n$/);
  assert.deepEqual([world.stdoutText(), world.status(), existsSync(path.join(cwd, 'a.npy'))], ['', 130, false]);
});
