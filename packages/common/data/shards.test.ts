import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { packAnnotations } from '../labels/annotations.ts';
import { PieceList } from './columns.ts';
import type { SampleColumns } from './manifest.ts';
import { shardTrainSet } from './shards.ts';

const none: SampleColumns = { ids: [], paths: [], labels: [], byteLengths: [] };

function aSet(labels: number[]): SampleColumns {
  const ids = labels.map((_, i) => `sample-${i}`);
  return { ids, paths: ids, labels, byteLengths: labels.map(() => 1) };
}

test('sharding partitions the training samples evenly, both overall and per class', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(3), { maxLength: 200 }), fc.integer({ min: 1, max: 16 }), (labels, count) => {
      const classes = ['a', 'b', 'c', 'd'];
      const shards = shardTrainSet({ classes, sets: { train: aSet(labels), validation: none, test: none } }, count);
      const rows = shards.flatMap((shard) => [...shard]).sort((a, b) => a - b);
      assert.deepEqual(rows, [...labels.keys()]);
      for (const label of [null, 0, 1, 2, 3]) {
        const sizes = shards.map((shard) => [...shard].filter((row) => label === null || labels[row] === label).length);
        assert.ok(Math.max(...sizes) - Math.min(...sizes) <= 1, `sizes ${sizes}`);
      }
    }),
  );
});

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
const byDigest = (texts: Iterable<string>): string[] => [...texts].sort((a, b) => (sha256(a) < sha256(b) ? -1 : 1));

function dealt(train: SampleColumns, shards: number): (string | undefined)[][] {
  const rows = shardTrainSet({ classes: [], sets: { train, validation: none, test: none } }, shards);
  return rows.map((own) => Array.from(own, (row) => train.ids.at(row)));
}

test('samples without class labels are distributed over the shards round robin', () => {
  const train = aSet([0.5, 7, 2, 2, 9]);
  const [a, b, c, d, e] = byDigest(train.ids);
  assert.deepEqual(dealt(train, 2), [[a, c, e], [b, d]]); // biome-ignore format: a table
  // Only samples with both time ranges and annotations are sharded by file.
  for (const more of [{ regions: new PieceList().packed() }, { timeRanges: [] }]) {
    assert.deepEqual(dealt({ ...train, ...more }, 2), dealt(train, 2));
  }
});

test('samples are grouped by source video before they are split into shards', () => {
  const ids = ['a1', 'b1', 'a2', 'c1', 'b2', 'a3', 'd1'];
  const paths = ids.map((id) => `${id[0]}.mp4`);
  const train = { ...none, ids, paths, regions: new PieceList().packed(), timeRanges: [] };
  const inOrder = byDigest(new Set(paths)).flatMap((file) => ids.filter((_, row) => paths[row] === file));
  assert.deepEqual(dealt(train, 3), [inOrder.slice(0, 3), inOrder.slice(3, 5), inOrder.slice(5)]);
});

function limited(train: SampleColumns, classes: number, shards: number, samplesMax: number): number[][] {
  const manifest = { classes: Array.from({ length: classes }, String), sets: { train, validation: none, test: none } };
  return shardTrainSet(manifest, shards, samplesMax).map((rows) => [...rows]);
}

test('a limit selects that many distinct samples, the same for any number of shards', () => {
  const sorted = (shards: number[][]) => shards.flat().sort((a, b) => a - b);
  fc.assert(
    fc.property(fc.array(fc.nat(3), { maxLength: 200 }), fc.integer({ min: 1, max: 220 }), (labels, limit) => {
      const shards = limited(aSet(labels), 4, 5, limit);
      const [size, lengths] = [Math.min(limit, labels.length), shards.map(({ length }) => length)];
      assert.deepEqual([shards.flat().length, new Set(shards.flat()).size], [size, size]);
      assert.ok(Math.max(...lengths) - Math.min(...lengths) <= 1);
      assert.deepEqual(sorted(shards), sorted(limited(aSet(labels), 4, 1, limit)));
    }),
  );
});

test('a limit divides half the samples equally among the classes, and the rest by their sizes', () => {
  const labels = [2010, 1010, 10, 3].flatMap((size, label) => Array<number>(size).fill(label));
  const rows = limited(aSet(labels), 4, 8, 81).flat();
  assert.deepEqual(
    [0, 1, 2, 3].map((label) => rows.filter((row) => labels[row] === label).length),
    [10 + 32, 10 + 16, 10, 3],
  );
});

test('a limit keeps the samples of a rare tag', () => {
  const regions = new PieceList();
  for (let row = 0; row < 1000; row++)
    regions.push(packAnnotations({ kind: 'tags', width: 0, height: 0, tags: row < 5 ? [0, 1] : [0] }));
  const rows = limited({ ...aSet(Array(1000).fill(0)), regions: regions.packed() }, 2, 4, 20).flat();
  assert.deepEqual([rows.length, rows.filter((row) => row < 5).length], [20, 5]);
});
