import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { newBoardBuffer, progressBoard } from '../comms/progress-board.ts';
import type { StageProgram } from '../engine/engine.ts';
import { blocksOf, companionsOf } from './companions.ts';
import type { SampleRef } from './level.ts';
import { programSource } from './program-source.ts';
import type { StoreFit } from './store-fit.ts';

const blockSize = 4;
const samples = 23;
const ids = Array.from({ length: samples }, (_, i) => `sample ${i}`);
/** Dealt out of order. */
const shards = [0, 1].map((shard) =>
  Uint32Array.from({ length: samples }, (_, i) => (i * 5) % samples).filter((index) => index % 2 === shard),
);
const manifest = { digest: 'a set', sets: { train: { ids }, validation: { ids } } } as unknown as DataManifest;

/** An engine whose features depend on the place in the block and on all that lies there. */
const program = {
  partition: { boundary: ['byte'], boundaryFloats: 1 },
  features(input: Uint8Array) {
    const sum = input.reduce((all, one) => all + one, 0);
    return Float32Array.from(input, (pixel, place) => pixel + place / 10 + sum / 1000);
  },
} as unknown as StageProgram;

function aTrainer(memoryBytes: number, onFull: (fit: StoreFit) => void = () => undefined) {
  return programSource({
    ...{ program, blockSize, memoryBytes, onFull, companions: companionsOf({ manifest, shards }, blockSize) },
    board: progressBoard(newBoardBuffer()),
    checkpoint: async () => {},
    loadBlock: async (refs) => {
      const input = new Uint8Array(blockSize);
      for (const [row, { index }] of refs.entries()) input[row] = index + 1;
      return { input, present: refs.map(() => true) };
    },
  });
}

const refsTo = (set: SampleRef['set'], indices: Iterable<number>): SampleRef[] =>
  Array.from(indices, (index) => ({ set, index, view: 0 }));

for (const set of ['train', 'validation'] as const) {
  test(`a sample of ${set} has the same features, whoever computes them, when and with what memory`, async () => {
    const all = refsTo(set, ids.keys());
    const whole = aTrainer(1e6);
    await whole.fill(all);
    await whole.prepare(all);
    const expected = whole.rows(all, samples).features;
    assert.equal(new Set(expected).size, samples);
    for (const memoryBytes of [0, 12, 1e6]) {
      const other = aTrainer(memoryBytes);
      await other.fill(refsTo(set, shards[1] as Uint32Array));
      for (const step of [[22, 3, 8], [1], [9, 7, 5, 3, 0], [...ids.keys()].reverse()]) {
        const refs = refsTo(set, step);
        await other.prepare(refs, refsTo(set, [2, 4]));
        assert.deepEqual(
          [...other.rows(refs, step.length).features],
          step.map((index) => expected[index]),
        );
      }
    }
  });
}

test('a block is a run of a shard or of another set, and another dealing has another key', () => {
  const { of, key } = companionsOf({ manifest, shards }, blockSize);
  assert.deepEqual(of({ set: 'train', index: 20, view: 0 }), refsTo('train', [0, 10, 20, 2]));
  assert.deepEqual(of({ set: 'validation', index: 21, view: 0 }), refsTo('validation', [20, 21, 22]));
  const others = [
    { manifest, shards: shards.slice(1) },
    { manifest: { ...manifest, digest: 'another set' }, shards },
  ];
  for (const other of others) assert.notEqual(companionsOf(other, blockSize).key, key);
});

test('a fill has room for the companions of its samples, and says only of a full memory that it is full', async () => {
  const heldWith = async (rows: number): Promise<number[]> => {
    const said: number[] = [];
    const source = aTrainer(rows * Float32Array.BYTES_PER_ELEMENT, ({ held }) => said.push(held));
    await source.fill(refsTo('validation', [1, 6, 11]));
    return said;
  };
  assert.deepEqual(await heldWith(3 * blockSize), []);
  assert.deepEqual(await heldWith(2 * blockSize), [2]);
});

test('the last block of a shard may be short, and companions are in the view of their sample', () => {
  assert.deepEqual(blocksOf(Uint32Array.of(5, 3, 9), 2), [Uint32Array.of(5, 3), Uint32Array.of(9)]);
  const { of } = companionsOf({ manifest, shards: [Uint32Array.of(1, 2, 3, 4, 9, 7)] }, blockSize);
  const inView = (index: number): SampleRef => ({ set: 'train', index, view: 2 });
  assert.deepEqual(of(inView(7)), [9, 7].map(inView));
});
