import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { newBoardBuffer, progressBoard } from '../link/progress-board.ts';
import { packBlocks, samplePositions } from './block-positions.ts';
import { programSource } from './program-source.ts';
import { refs } from './testing/two-boundaries.ts';

const blockSize = 32;
const positionsOf = (train: object) =>
  samplePositions({ manifest: { sets: { train } }, data: { augment: [] }, seed: 1 } as never, blockSize);
const ids = Array.from({ length: 20_000 }, (_, index) => `${index}.jpg`);
const positionOf = positionsOf({ ids });
const first = (count: number) => refs(...Array(count).keys());

/** A trainer whose engine adds a sample's position to its feature. */
function aTrainer(memoryBytes: number) {
  const work = { samplesRead: 0, blocks: 0 };
  const source = programSource({
    blockSize,
    positionOf,
    memoryBytes,
    program: {
      partition: { prefix: [], suffix: [], boundary: ['byte'], boundaryFloats: 1 },
      startFeatures(input) {
        work.blocks += 1;
        return () => [Float32Array.from(input, (byte, position) => byte + position / blockSize)];
      },
    },
    board: progressBoard(newBoardBuffer()),
    checkCanceled: async () => {},
    async loadBlock(wanted) {
      work.samplesRead += wanted.length;
      const input = Uint8Array.from({ length: blockSize }, (_, row) => wanted[row]?.index ?? 0);
      return { input, present: wanted.map(() => true) };
    },
  });
  return { source, work };
}

test('a sample has the same features in any batch and with any cache size', async () => {
  const samples = fc.uniqueArray(fc.nat(255), { maxLength: 80, size: 'max' }).map((indices) => refs(...indices));
  const property = fc.asyncProperty(samples, samples, fc.nat(400), async (filled, step, memoryBytes) => {
    const { source } = aTrainer(memoryBytes);
    await source.fill(filled);
    await source.prepare(step);
    const expected = step.map((ref) => ref.index + positionOf(ref) / blockSize);
    assert.deepEqual([...source.rows(step, step.length).features], expected);
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
});

test('each sample is read only once per epoch, even without a feature cache', async () => {
  const { source, work } = aTrainer(0);
  const all = first(4096);
  const step = (number: number) => all.filter(({ index }) => index % 32 === number);
  const order = Array.from({ length: 32 }, (_, number) => step(number));
  for (const [number, own] of order.entries()) await source.prepare(own, () => order.slice(number + 1).flat());
  assert.equal(work.samplesRead, all.length);
  assert.ok(work.blocks < (1.3 * all.length) / blockSize, `${work.blocks} blocks`);
});

test('feature extraction batches are on average about 90% full for a large dataset', () => {
  const all = first(20_000);
  const blocks = packBlocks(all, { blockSize, positionOf });
  assert.equal(new Set(blocks.flat()).size, all.length);
  assert.ok(all.length / (blocks.length * blockSize) > 0.89, `${blocks.length} blocks`);
});

test("changing a file's modification time does not move its sample within a feature extraction batch", () => {
  assert.equal(new Set(first(50).map(positionsOf({ ids, contents: ids.map(() => 'same') }))).size, 1);
  const modifiedAt = (time: string) => first(50).map(positionsOf({ ids, stamps: ids.map(() => time) }));
  assert.deepEqual(modifiedAt('1'), modifiedAt('2'));
});
