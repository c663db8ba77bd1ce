// Finds the training sample of which a held-out sample is a near-duplicate (ADR 55). Pure.

import { copyValues, isDetailed, mirrored, sceneValues } from '@thaw/tasks/evaluation/pixel-print.ts';
import { correlationIn, type Neighbor, PrintNeighbors, type Range } from './print-neighbors.ts';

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

/** A match must be much closer than the neighbor of this rank. All takes from one fixed camera are similar to each other. */
const referenceRank = 16;
/**
 * The largest distance of a match between unit vectors, and its largest ratio to the reference. Compression changes clips
 * more than images.
 */
const limits = {
  strict: { distance: 0.075, ratio: 0.2 },
  clip: { distance: 0.2, ratio: 0.2 },
  scene: { distance: 0.6, ratio: 0.7 },
};

type Limit = typeof limits.strict;

/** Compression alone causes this distance, so a smaller one is no stronger evidence. */
const distanceMin = 0.015;

/** A scene is compared by its colors, which survive a camera's movement. The thumbnail's share tells gray scenes apart. */
const thumbnailShare = 0.08;

export class PrintIndex {
  readonly #prints: Int8Array;
  readonly #options: IndexOptions;
  /** The number of rows that are not blank. */
  readonly #size: number;
  readonly #copies: PrintNeighbors;
  readonly #scenes: PrintNeighbors | undefined;
  readonly #classSizes = new Map<number | undefined, number>();

  /** `prints` is [rows, printBytes], with zeros for an unreadable sample. */
  constructor(prints: Int8Array, options: IndexOptions) {
    const { printBytes, labels } = options;
    [this.#prints, this.#options] = [prints, options];
    const at = (row: number) => this.#at(row);
    const all = Uint32Array.from({ length: prints.length / printBytes }, (_, row) => row);
    const rows = all.filter((row) => at(row).some((value) => value !== 0));
    this.#size = rows.length;
    const scene: Range = [0, sceneValues];
    const [copy, colors]: [Range, Range] = [
      [0, Math.min(printBytes, copyValues)],
      [copyValues, printBytes],
    ];
    this.#copies = new PrintNeighbors(rows, at, {
      // Half of a clip's bits describe its motion, which tells apart the takes of one camera.
      hashed: printBytes > sceneValues ? [scene, [sceneValues, copyValues]] : [scene],
      correlation: (one, other) => correlationIn(copy, one, other),
    });
    this.#scenes =
      labels &&
      new PrintNeighbors(rows, at, {
        hashed: [colors],
        correlation: (one, other) =>
          thumbnailShare * correlationIn(scene, one, other) + (1 - thumbnailShare) * correlationIn(colors, one, other),
      });
    for (const label of Array.from(labels ?? [])) this.#classSizes.set(label, (this.#classSizes.get(label) ?? 0) + 1);
  }

  find(print: Int8Array): Match | null {
    if (print.every((value) => value === 0)) return null;
    const similar = this.#copies.of(print);
    if (!isDetailed(print)) return this.#copyIn(similar, limits.strict);
    const limit = print.length > sceneValues ? limits.clip : limits.strict;
    return (
      this.#copyIn(similar, limit) ??
      this.#copyIn(this.#copies.of(mirrored(print)), limit) ??
      this.#sceneOf(print, similar)
    );
  }

  #copyIn(neighbors: readonly Neighbor[], limit: Limit): Match | null {
    return matchIn(neighbors, referenceOf(neighbors, this.#size), limit);
  }

  /** A scene that occurs with several labels reveals none of them, and one that fills a class is that class's setting. */
  #sceneOf(print: Int8Array, similar: readonly Neighbor[]): Match | null {
    const [{ labels }, scenes] = [this.#options, this.#scenes];
    // Gray scenes all have one hash of colors, so the rows with similar thumbnails are candidates too.
    const neighbors = scenes?.of(print, similar) ?? [];
    const [nearest] = neighbors;
    if (!labels || !scenes || !nearest) return null;
    const label = labels[nearest.row];
    const toOthers = neighbors
      .filter(({ row }) => labels[row] !== label)
      .flatMap(({ row, distance }) => [distance, scenes.distance(this.#at(nearest.row), row)]);
    const reference = Math.min(...toOthers, referenceOf(neighbors, this.#classSizes.get(label) ?? 0));
    return matchIn(neighbors, reference, limits.scene);
  }

  #at(row: number): Int8Array {
    return this.#prints.subarray(row * this.#options.printBytes, (row + 1) * this.#options.printBytes);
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
