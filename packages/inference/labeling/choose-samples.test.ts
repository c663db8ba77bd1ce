import assert from 'node:assert/strict';
import { truncate } from 'node:fs/promises';
import { test } from 'node:test';
import { viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import sharp from 'sharp';
import { temporaryFolder, writeFiles } from '../../../test/support/fixtures/temporary-folder.ts';
import { chooseSamples } from './choose-samples.ts';
import { relativeNames } from './label-inputs.ts';

const label = { kind: 'classes', name: 'a', score: 0.5 } as const;

test('near-duplicate images are skipped when selecting a limited number of samples for labeling', async (context) => {
  const root = await temporaryFolder(context);
  const drawn = (seed: number) =>
    sharp(
      Uint8Array.from({ length: 3 * 24 * 24 }, (_, i) => ((i * i + seed) * 7919) % 251),
      {
        raw: { width: 24, height: 24, channels: 3 },
      },
    ).resize(96, 96);
  await writeFiles(root, {
    'a.png': await drawn(1).png().toBuffer(),
    'smaller.jpg': await drawn(1).resize(64, 64).jpeg({ quality: 90 }).toBuffer(),
    'b.png': await drawn(5).png().toBuffer(),
    'c.png': await drawn(9).png().toBuffer(),
  });
  const samples = ['c.png', 'b.png', 'smaller.jpg', 'a.png'].map((name, i) => {
    return { name, file: `${root}/${name}`, doubt: i / 4, label };
  });
  const namesOf = async (limit: number | undefined) => {
    const { chosen, copies } = await chooseSamples(samples, { limit, task: 'imageClassification' });
    return [chosen.map(({ name }) => name).join(' '), copies];
  };
  assert.deepEqual(await namesOf(2), ['a.png b.png', 1]);
  assert.deepEqual(await namesOf(undefined), ['a.png smaller.jpg b.png c.png', 0]);
});

test('sample selection for labeling skips texts that are identical or share most of their words', async (context) => {
  const root = await temporaryFolder(context);
  const long = Array.from({ length: 60 }, (_, i) => `word${i}`).join(' ');
  const all = { 'a.txt': long, 'b.txt': `${long} more`, 'c.txt': 'Yes.', 'd.txt': 'Yes.', 'e.txt': 'No.' };
  await writeFiles(root, all);
  const samples = Object.keys(all).map((name, i) => ({ name, file: `${root}/${name}`, doubt: 1 - i / 9, label }));
  const { chosen, copies } = await chooseSamples(samples, { limit: 5, task: 'textClassification' });
  assert.deepEqual([chosen.map(({ name }) => name), copies], [['a.txt', 'c.txt', 'e.txt'], 2]);
});

test('samples copied for labeling keep their paths relative to their common parent folder', () => {
  const files = ['/d/new/x/1.jpg', '/d/new/1.jpg', '/d/new/1.png', '/d/new/..a.jpg'];
  const named = relativeNames(files.map((file) => ({ name: file, file })));
  assert.deepEqual(named, ['x/1.jpg', '1.jpg', '1-2.png', '..a.jpg']);
});

test('samples copied for labeling get a numeric suffix if their names differ only in case', () => {
  const below = (...files: string[]) => relativeNames(files.map((file) => ({ name: file, file })));
  assert.deepEqual(below('/d/a.jpg', '/d/A.png', '/d/etc../b.png'), ['a.jpg', 'A-2.png', 'etc../b.png']);
  assert.deepEqual(relativeNames([{ name: 'new/a.csv:2', file: '/d/texts', piece: { offset: 0, bytes: 1 } }]), [
    'new-a.csv-2.txt',
  ]);
});

test('the near-duplicate check skips a file that exceeds the size limit', async (context) => {
  const file = `${await temporaryFolder(context)}/large`;
  await writeFiles('/', { [file]: 'Yes.Yes.' });
  await truncate(file, viewedBytesMax + 1);
  const whole = { name: 'large', file, doubt: 1, label };
  const pieces = [0, 4].map((offset) => ({ ...whole, piece: { offset, bytes: 4 } }));
  const { chosen, copies } = await chooseSamples([whole, whole, ...pieces], { limit: 4, task: 'textClassification' });
  assert.deepEqual([chosen, copies], [[whole, whole, pieces[0]], 1]);
});

test('sample selection for labeling treats undecodable images as duplicates only if byte-identical', async (context) => {
  const root = await temporaryFolder(context);
  const all = { 'a.png': 'torn', 'b.png': 'torn too', 'c.png': 'torn' };
  await writeFiles(root, all);
  const samples = Object.keys(all).map((name) => ({ name, file: `${root}/${name}`, doubt: 1, label }));
  assert.deepEqual(await chooseSamples(samples, { limit: 3, task: 'imageClassification' }), {
    chosen: samples.slice(0, 2),
    copies: 1,
  });
});
