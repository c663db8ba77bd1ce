import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyedStream } from '@thaw/common/random/stream.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { dropoutMask, type MaskOptions } from './dropout-mask.ts';

const floats = 64;
const base = { seed: 3, layer: 'head/dropout', rate: 0.3, epoch: 2 };

function maskOf(sampleIds: readonly string[], changes: Partial<MaskOptions> = {}): Float32Array {
  return dropoutMask({ ...base, sampleIds, shape: [sampleIds.length, floats], ...changes });
}

function rowOf(mask: Float32Array, row: number): number[] {
  return [...mask.subarray(row * floats, (row + 1) * floats)];
}

test('a dropout mask can be reproduced from the seed, layer, epoch and sample ID', () => {
  for (const [length, rate] of [
    [1, 0.5],
    [67, 0.3],
    [20_000, 0.1],
  ] as const) {
    // biome-ignore format: a table
    const stream = keyedStream(base.seed, 'dropout', base.layer, base.epoch, 'a');
    const expected = Float32Array.from({ length }, () => (stream.uniform() < rate ? 0 : 1 / (1 - rate)));
    assert.deepEqual(maskOf(['a'], { rate, shape: [1, length] }), expected);
  }
});

test('a dropout mask drops values at the given rate and rescales the rest', () => {
  for (const rate of [0, 0.1, 0.5, 0.9]) {
    const ids = Array.from({ length: 400 }, (_, i) => `sample-${i}`);
    const mask = maskOf(ids, { rate });
    const kept = mask.filter((value) => value !== 0);
    assert.ok(kept.every((value) => value === Math.fround(1 / (1 - rate))));
    const deviations = 5 * Math.sqrt((rate * (1 - rate)) / mask.length);
    assert.ok(Math.abs(kept.length / mask.length - (1 - rate)) <= deviations, `kept ${kept.length} of ${mask.length}`);
  }
});

test("a sample's dropout mask does not depend on the other samples or on its row in the batch", () => {
  const ids = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 6 }), { minLength: 1, maxLength: 12 });
  fc.assert(
    fc.property(ids, fc.nat(11), (sampleIds, place) => {
      const row = place % sampleIds.length;
      const alone = rowOf(maskOf([sampleIds[row] as string]), 0);
      assert.deepEqual(rowOf(maskOf(sampleIds), row), alone);
      const turned = [...sampleIds.slice(row), ...sampleIds.slice(0, row)];
      assert.deepEqual(rowOf(maskOf(turned), 0), alone);
    }),
  );
});

test('dropout masks differ by sample, layer, epoch and seed', () => {
  const masks = [
    maskOf(['a']),
    maskOf(['b']),
    maskOf(['a'], { layer: 'head/dropout_1' }),
    maskOf(['a'], { epoch: 3 }),
    maskOf(['a'], { seed: 4 }),
  ];
  assert.equal(new Set(masks.map((mask) => mask.join())).size, masks.length);
});

test('padding rows get no dropout', () => {
  const mask = maskOf(['a'], { shape: [3, floats] });
  assert.ok(mask.subarray(floats).every((value) => value === 1));
});
