import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chunkCount } from '@thaw/common/features/chunk-count.ts';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { packBlocks } from '../cache/block-positions.ts';
import { chunkLayout } from './chunk-layout.ts';

test('feature extraction puts all samples from one file into the same work unit', () => {
  fc.assert(
    fc.property(fc.array(fc.nat(30), { maxLength: 80 }), fc.integer({ min: 1, max: 20 }), (files, chunks) => {
      const fileOf = (sample: number): string => String(files[sample]);
      const layout = chunkLayout([...files.keys()], { chunks, fileOf, blockSize: 4, fileSamplesMax: 80 });
      assert.deepEqual([layout.length, layout.flat().sort((a, b) => a - b)], [chunks, [...files.keys()]]);
      assert.equal(layout.flatMap((chunk) => [...new Set(chunk.map(fileOf))]).length, new Set(files).size);
    }),
  );
});

test('feature extraction splits a file with too many samples into several work units', () => {
  const layout = chunkLayout([0, 1, 2, 3, 4], { chunks: 3, fileOf: () => 'long.mp4', blockSize: 2, fileSamplesMax: 4 });
  assert.deepEqual(layout, [[0, 1], [2, 3], [4]]);
});

test('feature extraction divides the samples into work units of nearly equal size, with little padding', () => {
  const samples = [...permutation(keyedStream(1, 'order'), 4000)];
  const blocks = { blockSize: 8, positionOf: (sample: number) => sample % 8 };
  const layout = chunkLayout(samples, { ...blocks, chunks: chunkCount(4000, 8), fileOf: String, fileSamplesMax: 1 });
  const counts = layout.map((chunk) => packBlocks(chunk, blocks).length);
  assert.ok(Math.max(...counts) - Math.min(...counts) <= 1);
  assert.ok(counts.reduce((sum, count) => sum + count) * 8 * 0.9 <= 4000);
});
