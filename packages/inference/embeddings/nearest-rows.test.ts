import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fc } from '../../../test/support/fast-check.ts';
import { nearestRows } from './nearest-rows.ts';

/** Small integers make many ties, and their sums are exact in any order. */
const searches = fc.integer({ min: 1, max: 9 }).chain((width) => {
  const vector = fc.array(fc.integer({ min: -2, max: 2 }), { minLength: width, maxLength: width });
  return fc.record({
    parts: fc.array(fc.array(vector, { maxLength: 12 })),
    queries: fc.array(fc.record({ vector, row: fc.option(fc.nat(9), { nil: undefined }) }), { minLength: 1 }),
    top: fc.integer({ min: 1, max: 7 }),
  });
});

function cosine(one: readonly number[], other: readonly number[]): number {
  const dot = (a: readonly number[], b: readonly number[]) => a.reduce((sum, x, i) => sum + x * (b[i] as number), 0);
  const scale = Math.sqrt(dot(one, one)) * Math.sqrt(dot(other, other));
  return scale === 0 ? 0 : Math.max(-1, Math.min(1, dot(one, other) / scale));
}

it('nearest-neighbor search matches a brute-force sort, however the embeddings are chunked', async () => {
  const property = fc.asyncProperty(searches, async ({ parts, queries, top }) => {
    const expected = queries.map((query) =>
      parts
        .flat()
        .map((vector, row) => ({ row, similarity: cosine(query.vector, vector) }))
        .filter(({ row }) => row !== query.row)
        .sort((a, b) => b.similarity - a.similarity || a.row - b.row)
        .slice(0, top),
    );
    const asked = queries.map(({ vector, row }) => ({ vector: Float32Array.from(vector), row }));
    const stored = parts.map((part) => Float32Array.from(part.flat()));
    assert.deepEqual(await nearestRows(stored, asked, top), expected);
  });
  await fc.assert(property, { seed: 1 });
});
