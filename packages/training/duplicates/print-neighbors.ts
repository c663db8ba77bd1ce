// Finds the fingerprints that are nearest to a given one (ADR 55). A hash of 128 bits selects candidates, and the fingerprints
// order them. Pure.

import { keyedStream } from '@thaw/common/random/stream.ts';

export interface Neighbor {
  readonly row: number;
  readonly distance: number;
}

export type Range = readonly [start: number, end: number];

export interface Comparison {
  /** The values that the hash describes, each range with an equal share of the bits. */
  readonly hashed: readonly Range[];
  readonly correlation: (one: Int8Array, other: Int8Array) => number;
}

const candidatesMax = 64;
const [hashWords, termsPerBit] = [4, 16];

export class PrintNeighbors {
  readonly #printAt: (row: number) => Int8Array;
  readonly #comparison: Comparison;
  /** The range that includes all hashed values. */
  readonly #span: Range;
  readonly #rows: Uint32Array;
  readonly #hashes: Int32Array;
  readonly #mean: Float64Array;
  /** Each bit is the sign of a sum of differences between these pairs of values. */
  readonly #terms: Uint16Array;
  readonly #distances: Uint8Array;

  constructor(rows: Uint32Array, printAt: (row: number) => Int8Array, comparison: Comparison) {
    const { hashed } = comparison;
    [this.#rows, this.#printAt, this.#comparison] = [rows, printAt, comparison];
    const [start, end] = [hashed[0]?.[0] ?? 0, hashed.at(-1)?.[1] ?? 0];
    this.#span = [start, end];
    this.#mean = new Float64Array(end - start);
    for (const row of rows) {
      const print = printAt(row).subarray(start, end);
      const scale = 1 / (lengthOf(print) * rows.length);
      for (let i = 0; i < print.length; i++) (this.#mean[i] as number) += scale * (print[i] as number);
    }
    const [stream, length] = [keyedStream(0, 'fingerprint'), 32 * hashWords * termsPerBit];
    this.#terms = Uint16Array.from({ length }, (_, i) => {
      const [from, to] = hashed[Math.floor((i * hashed.length) / length)] as Range;
      return from - start + stream.below(to - from);
    });
    this.#hashes = new Int32Array(hashWords * rows.length);
    for (const [i, row] of rows.entries()) this.#hashes.set(this.#hashOf(printAt(row)), hashWords * i);
    this.#distances = new Uint8Array(rows.length);
  }

  /** Returns the rows whose hashes are closest, and those of `others`, ordered by their distance. */
  of(print: Int8Array, others: readonly Pick<Neighbor, 'row'>[] = []): Neighbor[] {
    const [hashes, distances, counts] = [this.#hashes, this.#distances, new Uint32Array(32 * hashWords + 1)];
    const [a = 0, b = 0, c = 0, d = 0] = this.#hashOf(print);
    for (let i = 0; i < distances.length; i++) {
      const distance =
        bitsIn(a ^ (hashes[4 * i] as number), b ^ (hashes[4 * i + 1] as number)) +
        bitsIn(c ^ (hashes[4 * i + 2] as number), d ^ (hashes[4 * i + 3] as number));
      distances[i] = distance;
      (counts[distance] as number) += 1;
    }
    const rows = new Set<number>();
    for (const [bits, count] of counts.entries()) {
      for (let left = count, at = -1; left > 0 && rows.size < candidatesMax; left--) {
        at = distances.indexOf(bits, at + 1);
        rows.add(this.#rows[at] as number);
      }
    }
    for (const { row } of others) rows.add(row);
    const neighbors = Array.from(rows, (row) => ({ row, distance: this.distance(print, row) }));
    return neighbors.sort((one, other) => one.distance - other.distance || one.row - other.row);
  }

  /** The distance between unit vectors with the correlation of the two prints. */
  distance(print: Int8Array, row: number): number {
    return Math.sqrt(Math.max(0, 2 - 2 * this.#comparison.correlation(print, this.#printAt(row))));
  }

  /** The bits describe the difference from the mean, because a fixed camera gives all samples a large common part. */
  #hashOf(whole: Int8Array): Int32Array {
    const print = whole.subarray(...this.#span);
    const [hash, terms, scale] = [new Int32Array(hashWords), this.#terms, 1 / lengthOf(print)];
    const values = this.#mean.map((mean, i) => scale * (print[i] as number) - mean);
    for (let bit = 0; bit < 32 * hashWords; bit++) {
      let sum = 0;
      for (let i = bit * termsPerBit; i < (bit + 1) * termsPerBit; i += 2)
        sum += (values[terms[i] as number] as number) - (values[terms[i + 1] as number] as number);
      if (sum > 0) (hash[bit >> 5] as number) |= 1 << (bit & 31);
    }
    return hash;
  }
}

/** The cosine between a range of two prints. */
export function correlationIn([start, end]: Range, one: Int8Array, other: Int8Array): number {
  let [product, ofOne, ofOther] = [0, 0, 0];
  for (let i = start; i < end; i++) {
    const a = one[i] as number;
    const b = other[i] as number;
    product += a * b;
    ofOne += a * a;
    ofOther += b * b;
  }
  return product / Math.max(1, Math.sqrt(ofOne * ofOther));
}

function lengthOf(print: Int8Array): number {
  let sum = 0;
  for (let i = 0; i < print.length; i++) sum += (print[i] as number) ** 2;
  return Math.sqrt(sum);
}

/** Counts the set bits of two words (Warren, Hacker's Delight, 5-1). */
function bitsIn(first: number, second: number): number {
  const [x, y] = [first - ((first >>> 1) & 0x55555555), second - ((second >>> 1) & 0x55555555)];
  const nibbles = (x & 0x33333333) + ((x >>> 2) & 0x33333333) + (y & 0x33333333) + ((y >>> 2) & 0x33333333);
  return Math.imul((nibbles & 0x0f0f0f0f) + ((nibbles >>> 4) & 0x0f0f0f0f), 0x01010101) >>> 24;
}
