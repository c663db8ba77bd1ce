import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineModel, PrefixPass } from '@thaw/engine/engine.ts';
import { blockSize } from '@thaw/graph/block-size.ts';
import type { Partition } from '@thaw/graph/graph.ts';
import { prefixFeatures } from './probe-prefix.ts';

/** Each sample is one byte: its number, from 1. */
const input = Uint8Array.from({ length: blockSize }, (_, row) => row + 1);

/** The partition after the last of these layers. */
function behind(...layers: readonly string[]): Partition {
  return { prefix: ['input', ...layers], suffix: [], boundary: layers.slice(-1), boundaryFloats: 1 };
}

function verified(featureOf: (block: Uint8Array, row: number) => number, hasFixedPositions: boolean): number[] {
  const model = { graph: { layers: [] } } as unknown as EngineModel;
  const featuresOf = prefixFeatures({ model, partitions: [], input, hasFixedPositions, tick: () => undefined });
  const features = (block: Uint8Array) => Float32Array.from(block, (_, row) => featureOf(block, row));
  return [...featuresOf({ partition: behind('a'), features })];
}

const dependencies: Readonly<Record<string, (block: Uint8Array, row: number) => number>> = {
  'its position in the batch': (_, row) => row,
  'the other samples in the batch': (block) => block.reduce((sum, byte) => sum + byte),
  'its position in the batch and the other samples': (block) => Number(block[1] === 0 && block[0] !== 1),
};

for (const [what, featureOf] of Object.entries(dependencies)) {
  test(`the determinism check fails if a sample's frozen-layer output depends on ${what}`, () => {
    const message = new RegExp(`depend on ${what}\\)`);
    assert.throws(() => verified(featureOf, false), { code: 'EngineUnavailable', message });
  });
}

test("features may depend on a sample's batch position if every sample has a fixed position", () => {
  assert.deepEqual(
    verified((_, row) => row, true),
    [...input.keys()],
  );
  for (const distance of [1, blockSize / 2]) {
    const mixed = (block: Uint8Array, row: number) => block[row ^ distance] as number;
    assert.throws(() => verified(mixed, true), { code: 'EngineUnavailable', message: /other samples/ });
  }
});

test("the determinism check fails if a batch's features differ between two runs", () => {
  let rows = 0;
  assert.throws(() => verified(() => rows++, true), { message: /prefix differs/ });
});

test('the determinism check covers several frozen layers with one shared forward pass', () => {
  const passes: string[] = [];
  const prefixProgram = ({ targets }: PrefixPass) => {
    passes.push(targets.map(({ boundary }) => boundary).join());
    return { run: (block: Uint8Array) => targets.map(() => Float32Array.from(block)), dispose: () => undefined };
  };
  const model = { graph: { layers: [] }, canPass: () => true, prefixProgram } as unknown as EngineModel;
  const partitions = [behind('a'), behind('x'), behind('a', 'b', 'c'), behind('a', 'b')];
  prefixFeatures({ model, partitions, input, hasFixedPositions: false, tick: () => undefined });
  assert.deepEqual(passes, ['c,b,a']);
});

test('the determinism check does not recompute the features of a layer that it has already checked', ({ mock }) => {
  const [tick, features] = [mock.fn(), mock.fn((block: Uint8Array) => Float32Array.from(block))];
  const model = { graph: { layers: [] } } as unknown as EngineModel;
  const featuresOf = prefixFeatures({ model, partitions: [], input, hasFixedPositions: false, tick });
  assert.equal(featuresOf({ partition: behind('a'), features }), featuresOf({ partition: behind('a'), features }));
  assert.deepEqual([features.mock.callCount(), tick.mock.callCount()], [2, 2]);
});
