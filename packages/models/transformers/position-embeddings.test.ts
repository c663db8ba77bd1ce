import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resizePositionEmbeddings, withClassToken } from './position-embeddings.ts';

/** A table of one column: a token, and a grid of two rows that are [0, 32] and [100, 132]. */
const table = { shape: [5, 1], data: Float32Array.of(7, 0, 32, 100, 132) };
const resized = (grid: readonly [number, number], smooths: boolean): number[] =>
  Array.from(
    resizePositionEmbeddings(table, grid, { tokens: 1, antialias: smooths }).data,
    (value) => Math.round(1000 * value) / 1000,
  );

test('position embeddings are upsampled with bicubic interpolation', () => {
  // With a = -0.75 the filter is 0.2617, -0.1055 and -0.0352 at the distances 0.75, 1.25 and 1.75.
  const row = [-3.375, 7.25, 24.75, 35.375];
  assert.deepEqual(resized([2, 4], false), [7, ...row, ...row.map((value) => value + 100)]);
});

test('antialiased resizing of position embeddings gives correct values at the grid borders', () => {
  // With a = -0.5 the filter is 111, 29 and -9 parts of 128 at the distances 0.25, 0.75 and 1.25.
  const row = [-9 / 102, 29 / 140, 111 / 140, 111 / 102].map((share) => Math.round(32_000 * share) / 1000);
  assert.deepEqual(resized([2, 4], true).slice(0, 5), [7, ...row]);
  assert.deepEqual(resized([1, 2], true), [7, 50, 82]);
});

test('position embeddings are left unchanged if resizing is unnecessary or impossible', () => {
  assert.equal(resizePositionEmbeddings(table, [2, 2], { tokens: 1, antialias: false }), table);
  assert.equal(resizePositionEmbeddings(table, [3, 3], { tokens: 0, antialias: false }), table);
});

test('loading a ViT folds the class token into the first position embedding', () => {
  const positions = { shape: [2, 2], data: Float32Array.of(1, 2, 3, 4) };
  const { data } = withClassToken(positions, { shape: [1, 1, 2], data: Float32Array.of(10, 20) });
  assert.deepEqual([...data], [11, 22, 3, 4]);
  const wider = { shape: [3], data: Float32Array.of(10, 20, 30) };
  assert.equal(withClassToken(positions, wider), wider, 'which the reader refuses by its shape');
});

test('resizing position embeddings does not mix their channels', () => {
  const wide = { shape: [5, 2], data: Float32Array.from([...table.data].flatMap((value) => [value, -2 * value])) };
  const how = { tokens: 1, antialias: false };
  const expected = [...resizePositionEmbeddings(table, [3, 4], how).data].flatMap((value) => [value, -2 * value]);
  assert.deepEqual(resizePositionEmbeddings(wide, [3, 4], how), { shape: [13, 2], data: Float32Array.from(expected) });
});
