// Exact nearest-neighbor search by cosine similarity, in a single pass over all embeddings.

export interface Query {
  readonly vector: Float32Array;
  /** The query's own row, which is excluded. Absent if the query is not in the set. */
  readonly row?: number | undefined;
}

export interface Neighbor {
  readonly row: number;
  /** Cosine similarity from -1 to 1; 0 if either vector is all zeros. */
  readonly similarity: number;
}

/** Returns the `top` nearest rows for each query, nearest first. Ties go to the earlier row. */
export async function nearestRows(
  parts: AsyncIterable<Float32Array> | Iterable<Float32Array>,
  queries: readonly Query[],
  top: number,
): Promise<Neighbor[][]> {
  const searches = queries.map((query) => ({ ...query, found: [] as Neighbor[], least: Number.NEGATIVE_INFINITY }));
  const width = queries[0]?.vector.length ?? 1;
  const keepBest = (found: Neighbor[]): Neighbor[] => found.sort((a, b) => b.similarity - a.similarity).slice(0, top);
  let first = 0;
  for await (const part of parts) {
    const rowNorms = Float64Array.from({ length: part.length / width }, (_, row) =>
      normOf(part.subarray(row * width, (row + 1) * width)),
    );
    for (const search of searches) {
      const queryNorm = normOf(search.vector);
      for (let row = 0; row < rowNorms.length; row++) {
        const scale = queryNorm * (rowNorms[row] as number);
        const similarity = scale === 0 ? 0 : Math.max(-1, Math.min(1, dot(search.vector, part, row * width) / scale));
        if (!(similarity > search.least) || first + row === search.row) continue;
        if (search.found.push({ row: first + row, similarity }) < 2 * top) continue;
        search.found = keepBest(search.found);
        search.least = (search.found.at(-1) as Neighbor).similarity;
      }
    }
    first += rowNorms.length;
  }
  return searches.map(({ found }) => keepBest(found));
}

function normOf(vector: Float32Array): number {
  return Math.sqrt(dot(vector, vector, 0));
}

/** Dot product with the vector at offset `start` in `others`. Four accumulators keep the CPU pipeline full. */
function dot(vector: Float32Array, others: Float32Array, start: number): number {
  let a = 0;
  let b = 0;
  let c = 0;
  let d = 0;
  let i = 0;
  for (; i + 4 <= vector.length; i += 4) {
    a += (vector[i] as number) * (others[start + i] as number);
    b += (vector[i + 1] as number) * (others[start + i + 1] as number);
    c += (vector[i + 2] as number) * (others[start + i + 2] as number);
    d += (vector[i + 3] as number) * (others[start + i + 3] as number);
  }
  for (; i < vector.length; i++) a += (vector[i] as number) * (others[start + i] as number);
  return a + b + (c + d);
}
