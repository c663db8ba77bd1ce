import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DigestColumn, TextList } from '@thaw/common/data/columns.ts';
import { FileDigestColumn } from './digests/digest-files.ts';
import { readDistinctFiles, readLabels } from './index-dataset.ts';
import { SampleList } from './sample-list.ts';

test('a file that contains several samples is hashed only once', async () => {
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

test('label strings are converted to class indices or regression targets', () => {
  const column = (...labels: readonly string[]) =>
    new SampleList(
      '/',
      labels.map((label, i) => ({ id: String(i), file: `/${i}`, label })),
    );
  const reading = { classes: ['b', 'a'] };
  assert.equal(readLabels(column('a', 'b'), { ...reading, labels: 'classes' }).numberOf('a'), 1);
  assert.equal(readLabels(column('2,5', '3'), { ...reading, classes: [], labels: 'numbers' }).numberOf('2,5'), 2.5);
  assert.equal(readLabels(column('a'), { ...reading, labels: 'masks' }).numberOf('a'), 0);
});

test("samples stored in the same file share that file's size and version", async () => {
  const stamps = new DigestColumn(Buffer.from('aabb', 'hex'), 2);
  const found = await readDistinctFiles(['a', 'a', 'b'], async () => ({
    bytes: Float64Array.of(1, 2),
    stamps,
    isFromServer: false,
  }));
  assert.ok('stamps' in found);
  assert.deepEqual(
    [[...found.bytes], [...found.stamps]],
    [
      [1, 1, 2],
      ['aa', 'aa', 'bb'],
    ],
  );
});
