// Finds the training sample of which a held-out sample is a near-duplicate (ADR 55). A hash of 128 bits selects candidates,
// and their fingerprints decide. Pure.

import { keyedStream } from '@thaw/common/random/stream.ts';
import { isDetailed, mirrored, sceneValues } from './pixel-print.ts';

export interface Match {
  /** The row of the training sample. */
  readonly row: number;
  /** The correlation of the two fingerprints. */
  readonly likeness: number;
}

export interface IndexOptions {
  readonly printBytes: number;
  /** One label for each row, if other parts of the same recording match too. */
  readonly labels?: ArrayLike<number> | undefined;
}

const candidatesMax = 64;
/** A match must be much closer than the neighbor of this rank. All takes from one fixed camera are similar to each other. */
const referenceRank = 16;
/**
 * The largest distance of a match between unit vectors, and its largest ratio to the reference. Compression changes clips
 * more than images.
 */
const limits = {
  strict: { distance: 0.075, ratio: 0.2 },
  clip: { distance: 0.2, ratio: 0.2 },
  scene: { distance: 0.6, ratio: 0.55 },
};

type Limit = typeof limits.strict;

/** Compression alone causes this distance, so a smaller one is no stronger evidence. */
const distanceMin = 0.015;

const [hashWords, termsPerBit] = [4, 16];

interface Neighbor {
  readonly row: number;
  readonly distance: number;
}

export class PrintIndex {
  readonly #prints: Int8Array;
  readonly #options: IndexOptions;
  /** The rows that are not blank, and their hashes. */
  readonly #rows: Uint32Array;
  readonly #hashes: Int32Array;
  readonly #mean: Float64Array;
  /** Each bit is the sign of a sum of differences between these pairs of values. */
  readonly #terms: Uint16Array;
  readonly #distances: Uint8Array;
  readonly #classSizes = new Map<number | undefined, number>();

  /** `prints` is [rows, printBytes], with zeros for an unreadable sample. */
  constructor(prints: Int8Array, options: IndexOptions) {
    const { printBytes } = options;
    [this.#prints, this.#options] = [prints, options];
    const all = Uint32Array.from({ length: prints.length / printBytes }, (_, row) => row);
    this.#rows = all.filter((row) => this.#at(row).some((value) => value !== 0));
    this.#mean = new Float64Array(printBytes);
    for (const row of this.#rows) {
      const print = this.#at(row);
      const scale = 1 / (lengthOf(print) * this.#rows.length);
      for (let i = 0; i < printBytes; i++) (this.#mean[i] as number) += scale * (print[i] as number);
    }
    const stream = keyedStream(0, 'fingerprint');
    // Half of a clip's bits describe its motion, which tells apart the takes of one camera.
    this.#terms = Uint16Array.from({ length: 32 * hashWords * termsPerBit }, (_, i) =>
      printBytes > sceneValues && i >= 16 * hashWords * termsPerBit
        ? sceneValues + stream.below(printBytes - sceneValues)
        : stream.below(sceneValues),
    );
    this.#hashes = new Int32Array(hashWords * this.#rows.length);
    for (const [i, row] of this.#rows.entries()) this.#hashes.set(this.#hashOf(this.#at(row)), hashWords * i);
    this.#distances = new Uint8Array(this.#rows.length);
    for (const label of Array.from(options.labels ?? []))
      this.#classSizes.set(label, (this.#classSizes.get(label) ?? 0) + 1);
  }

  find(print: Int8Array): Match | null {
    if (print.every((value) => value === 0)) return null;
    if (!isDetailed(print)) return this.#copyOf(print, limits.strict);
    const limit = print.length > sceneValues ? limits.clip : limits.strict;
    return this.#copyOf(print, limit) ?? this.#copyOf(mirrored(print), limit) ?? this.#sceneOf(print);
  }

  #copyOf(print: Int8Array, limit: Limit): Match | null {
    const neighbors = this.#neighbors(print, hashWords, print.length);
    return matchIn(neighbors, referenceOf(neighbors, this.#rows.length), limit);
  }

  /** A scene that occurs with several labels reveals none of them, and one that fills a class is that class's setting. */
  #sceneOf(print: Int8Array): Match | null {
    const { labels } = this.#options;
    if (!labels) return null;
    const neighbors = this.#neighbors(print.subarray(0, sceneValues), hashWords / 2, sceneValues);
    const label = neighbors[0] && labels[neighbors[0].row];
    const other = neighbors.find(({ row }) => labels[row] !== label)?.distance ?? Number.POSITIVE_INFINITY;
    return matchIn(neighbors, Math.min(other, referenceOf(neighbors, this.#classSizes.get(label) ?? 0)), limits.scene);
  }

  /** Returns the rows whose first `words` of the hash are closest, ordered by the distance of their first `values`. */
  #neighbors(print: Int8Array, words: number, values: number): Neighbor[] {
    const [hashes, distances, counts] = [this.#hashes, this.#distances, new Uint32Array(32 * hashWords + 1)];
    const [a = 0, b = 0, c = 0, d = 0] = this.#hashOf(print);
    for (let i = 0; i < distances.length; i++) {
      let distance = bitsIn(a ^ (hashes[4 * i] as number), b ^ (hashes[4 * i + 1] as number));
      if (words > 2) distance += bitsIn(c ^ (hashes[4 * i + 2] as number), d ^ (hashes[4 * i + 3] as number));
      distances[i] = distance;
      (counts[distance] as number) += 1;
    }
    const neighbors: Neighbor[] = [];
    for (const [bits, count] of counts.entries()) {
      for (let left = count, at = -1; left > 0 && neighbors.length < candidatesMax; left--) {
        at = distances.indexOf(bits, at + 1);
        const row = this.#rows[at] as number;
        neighbors.push({ row, distance: distanceOf(print, this.#at(row).subarray(0, values)) });
      }
    }
    return neighbors.sort((one, other) => one.distance - other.distance || one.row - other.row);
  }

  #at(row: number): Int8Array {
    return this.#prints.subarray(row * this.#options.printBytes, (row + 1) * this.#options.printBytes);
  }

  /** The bits describe the difference from the mean, because a fixed camera gives all samples a large common part. */
  #hashOf(print: Int8Array): Int32Array {
    const [hash, terms, scale] = [new Int32Array(hashWords), this.#terms, 1 / lengthOf(print)];
    const values = this.#mean.map((mean, i) => scale * (print[i] ?? 0) - mean);
    for (let bit = 0; bit < 32 * hashWords; bit++) {
      let sum = 0;
      for (let i = bit * termsPerBit; i < (bit + 1) * termsPerBit; i += 2)
        sum += (values[terms[i] as number] as number) - (values[terms[i + 1] as number] as number);
      if (sum > 0) (hash[bit >> 5] as number) |= 1 << (bit & 31);
    }
    return hash;
  }
}

/** Among few `samples`, the reference is their median. */
function referenceOf(neighbors: readonly Neighbor[], samples: number): number {
  return neighbors[Math.min(referenceRank, samples >> 1)]?.distance ?? 0;
}

function matchIn([nearest]: readonly Neighbor[], reference: number, limit: Limit): Match | null {
  if (!nearest || Math.max(nearest.distance, distanceMin) >= Math.min(limit.distance, limit.ratio * reference))
    return null;
  return { row: nearest.row, likeness: 1 - nearest.distance ** 2 / 2 };
}

function lengthOf(print: Int8Array): number {
  return Math.sqrt(dot(print, print));
}

/** The distance between the two prints at unit length. */
function distanceOf(one: Int8Array, other: Int8Array): number {
  const correlation = dot(one, other) / Math.max(1, Math.sqrt(dot(one, one) * dot(other, other)));
  return Math.sqrt(Math.max(0, 2 - 2 * correlation));
}

function dot(one: Int8Array, other: Int8Array): number {
  let sum = 0;
  for (let i = 0; i < one.length; i++) sum += (one[i] as number) * (other[i] as number);
  return sum;
}

/** Counts the set bits of two words (Warren, Hacker's Delight, 5-1). */
function bitsIn(first: number, second: number): number {
  const [x, y] = [first - ((first >>> 1) & 0x55555555), second - ((second >>> 1) & 0x55555555)];
  const nibbles = (x & 0x33333333) + ((x >>> 2) & 0x33333333) + (y & 0x33333333) + ((y >>> 2) & 0x33333333);
  return Math.imul((nibbles & 0x0f0f0f0f) + ((nibbles >>> 4) & 0x0f0f0f0f), 0x01010101) >>> 24;
}
