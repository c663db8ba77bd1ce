import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Grid } from '@thaw/graph/grid.ts';
import { fc } from '../../../test/support/fast-check.ts';
import { type Mix, mixOf, mixRows, partnersOf } from './mix.ts';

const place = fc.record({ step: fc.integer({ min: 1, max: 1e6 }), shard: fc.integer({ min: 0, max: 100 }) });
const present = fc.array(fc.boolean(), { minLength: 1, maxLength: 24 });
const rules = { seed: 3, mixup: { alpha: 0.4, at: 'boundary' }, cutmix: null } as const;
const cutRules = { seed: 3, mixup: null, cutmix: { alpha: 1, at: 'pixels' } } as const;

test('mixup partners are a permutation of the readable samples, and unreadable samples are not mixed', () => {
  fc.assert(
    fc.property(place, present, (at, isThere) => {
      const partners = partnersOf(rules, at, isThere);
      assert.deepEqual(
        [...partners].sort((a, b) => a - b),
        [...isThere.keys()],
      );
      for (const [row, partner] of partners.entries()) {
        if (isThere[row]) assert.ok(isThere[partner]);
        else assert.equal(partner, row);
      }
    }),
  );
});

test('mixup and CutMix depend only on the seed, step and shard', () => {
  const at = { step: 7, shard: 2 };
  const drawn = (seed: number, where = at) => {
    const of = { ...cutRules, seed };
    return JSON.stringify([mixOf(of, where), [...partnersOf(of, where, new Array<boolean>(16).fill(true))]]);
  };
  const all = [drawn(3), drawn(4), drawn(3, { step: 8, shard: 2 }), drawn(3, { step: 7, shard: 3 })];
  assert.equal(new Set(all).size, 4);
  assert.equal(drawn(3), all[0]);
});

test('with both mixup and CutMix enabled, each is used in about half of the steps', () => {
  assert.equal(mixOf({ seed: 3, mixup: null, cutmix: null }, { step: 1, shard: 0 }), null);
  const both = { ...cutRules, mixup: rules.mixup };
  const drawn = Array.from({ length: 400 }, (_, step) => mixOf(both, { step, shard: 0 }) as Mix);
  const cuts = drawn.filter(({ cut }) => cut !== null);
  assert.ok(cuts.length > 150 && cuts.length < 250, `${cuts.length} cuts`);
  for (const { at, cut } of drawn) assert.equal(at, cut ? 'pixels' : 'boundary');
});

test('a job that enables only mixup or only CutMix uses that method in every step', () => {
  fc.assert(
    fc.property(place, (at) => {
      const [blended, cut] = [mixOf(rules, at), mixOf(cutRules, at)];
      assert.deepEqual(
        [blended?.at, blended?.cut, cut?.at, typeof cut?.cut?.x],
        ['boundary', null, 'pixels', 'number'],
      );
    }),
    { numRuns: 10 },
  );
});

const samples = 5;
const length = 12;
/** Row r holds r * 10 everywhere. */
const rowsOf = (): Float32Array =>
  Float32Array.from({ length: samples * length }, (_, i) => Math.floor(i / length) * 10);
const partners = Int32Array.of(1, 0, 3, 4, 2);

test('mixup replaces each sample with a weighted mean of itself and its partner, using the mixing ratio', () => {
  fc.assert(
    fc.property(fc.double({ min: 0, max: 1, noNaN: true }), (wanted) => {
      const rows = rowsOf();
      const share = mixRows(rows, length, { mix: { at: 'boundary', share: wanted, cut: null }, partners, grids: [] });
      for (const [row, partner] of partners.entries()) {
        const mean = share * row * 10 + (1 - share) * partner * 10;
        assert.ok(Math.abs((rows[row * length] as number) - mean) < 1e-4);
      }
      const sum = (values: Float32Array): number => values.reduce((total, value) => total + value, 0);
      assert.ok(Math.abs(sum(rows) - sum(rowsOf())) < 1e-2);
    }),
  );
});

/** Two tensors side by side in a row: [2, 3, 1] and [2, 3, 1]. */
const grids: readonly Grid[] = [
  { offset: 0, height: 2, width: 3, channels: 1 },
  { offset: 6, height: 2, width: 3, channels: 1 },
];

test("CutMix's label ratio equals the share of the area outside the pasted box", () => {
  const part = fc.double({ min: 0, max: 0.999, noNaN: true });
  fc.assert(
    fc.property(
      fc.record({ share: fc.double({ min: 0, max: 1, noNaN: true }), x: part, y: part }),
      ({ share, ...cut }) => {
        const rows = rowsOf();
        const kept = mixRows(rows, length, { mix: { at: 'boundary', share, cut }, partners, grids });
        for (const [row, partner] of partners.entries()) {
          for (const { offset } of grids) {
            const cells = [...rows.subarray(row * length + offset, row * length + offset + 6)];
            const own = cells.filter((cell) => cell === row * 10).length;
            assert.equal(own + cells.filter((cell) => cell === partner * 10).length, 6);
            assert.equal(Math.fround(own / 6), kept);
            const inside = cells.flatMap((cell, i) =>
              cell === partner * 10 ? [[i % 3, Math.floor(i / 3)] as const] : [],
            );
            const spans = [0, 1].map((axis) => new Set(inside.map((at) => at[axis])).size);
            assert.equal(inside.length, (spans[0] ?? 0) * (spans[1] ?? 0), 'a box');
          }
        }
      },
    ),
  );
});

test('the mixing ratio determines how much of the original image a centered CutMix box leaves visible', () => {
  const side = 200;
  const grid = { offset: 0, height: side, width: side, channels: 1 };
  for (const share of [0, 0.25, 0.5, 0.9, 1]) {
    const mix: Mix = { at: 'pixels', share, cut: { x: 0.5, y: 0.5 } };
    const rows = new Uint8Array(2 * side * side);
    const kept = mixRows(rows, side * side, { mix, partners: Int32Array.of(1, 0), grids: [grid] });
    assert.ok(Math.abs(kept - share) < 0.02, `${kept}`);
  }
});

test('a CutMix box that extends past the edge of the image is clipped', () => {
  const rows = Uint8Array.from({ length: 2 * 32 }, (_, i) => Number(i >= 32));
  const mix: Mix = { at: 'pixels', share: 0.75, cut: { x: 0.75, y: 0 } };
  const grid = { offset: 0, height: 4, width: 4, channels: 2 };
  const share = mixRows(rows, 32, { mix, partners: Int32Array.of(1, 0), grids: [grid] });
  // The upper half of the 2 x 2 box is outside the grid.
  assert.deepEqual([share, rows.subarray(0, 32).join('')], [14 / 16, '00001111'.padEnd(32, '0')]);
});

test('mixed uint8 pixels are rounded to the nearest integer', () => {
  const rows = Uint8Array.of(10, 13);
  const share = mixRows(rows, 1, {
    mix: { at: 'pixels', share: 0.75, cut: null },
    partners: Int32Array.of(1, 0),
    grids: [],
  });
  assert.deepEqual([share, ...rows], [0.75, 11, 12]);
});

test('mixup does not round float32 features', () => {
  const rows = Float32Array.of(10, 13);
  mixRows(rows, 1, { mix: { at: 'boundary', share: 0.75, cut: null }, partners: Int32Array.of(1, 0), grids: [] });
  assert.deepEqual([...rows], [10.75, 12.25]);
});

test('CutMix box coordinates are rounded down to whole pixels', () => {
  const rows = Uint8Array.from({ length: 2 * 35 }, (_, i) => Number(i >= 35));
  const mix: Mix = { at: 'pixels', share: 0.75, cut: { x: 0.5, y: 0.7 } };
  const grid = { offset: 0, height: 5, width: 7, channels: 1 };
  mixRows(rows, 35, { mix, partners: Int32Array.of(1, 0), grids: [grid] });
  // The box is three wide about column 3, and two high about row 3.
  const lines = rows.subarray(0, 35).join('').match(/.{7}/g);
  assert.deepEqual(lines, ['0000000', '0000000', '0111000', '0111000', '0000000']);
});

test('mixup and CutMix draw mixing ratios with separate alpha settings', () => {
  const both = { seed: 3, mixup: { alpha: 1000, at: 'boundary' }, cutmix: { alpha: 0.1, at: 'pixels' } } as const;
  const drawn = Array.from({ length: 100 }, (_, step) => mixOf(both, { step, shard: 0 }) as Mix);
  const farFromHalf = drawn.filter(({ share }) => Math.abs(share - 0.5) > 0.1);
  assert.ok(farFromHalf.length > 25 && farFromHalf.every(({ cut }) => cut));
  const quarters = drawn.flatMap(({ cut }) => (cut ? `${Math.floor(2 * cut.x)} ${Math.floor(2 * cut.y)}` : []));
  assert.deepEqual(new Set(quarters), new Set(['0 0', '0 1', '1 0', '1 1']));
});
