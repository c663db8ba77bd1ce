// Decides which samples are near-duplicates of those in a record of training samples (ADR 55). A job's evaluations,
// `thaw evaluate` and `thaw model compare` all use it, so they leave out the same samples.

import type { ChunkedVideo, SetName } from '@thaw/common/data/manifest.ts';
import { areComparable, type PrintRecord } from '@thaw/common/data/print-record.ts';
import { printRules } from '@thaw/tasks/evaluation/pixel-print.ts';
import type { SampleRef } from '../cache/level.ts';
import { type Match, PrintIndex } from './print-index.ts';
import type { PrintRow, PrintWork, SamplePrints } from './sample-prints.ts';

export type Sample = Pick<SampleRef, 'set' | 'index'>;

export interface DuplicateCheck {
  /** False in an official split, whose near-duplicates are only counted. */
  readonly leavesOut: boolean;
  /** Loads the training samples' fingerprints, and the cached ones of `samples`. */
  prepare(samples: readonly Sample[]): Promise<void>;
  matches(samples: readonly Sample[]): Promise<(Match | null)[]>;
}

export class SampleMatcher {
  readonly #prints: SamplePrints;
  readonly #index: PrintIndex | undefined;
  /** By split and first row. */
  readonly #found = new Map<string, Match | null>();

  /** Scenes match too if the record has labels. A record of other fingerprints matches nothing. */
  constructor(prints: SamplePrints, record: PrintRecord) {
    const { rowBytes: printBytes, prints: bytes, labels } = record;
    this.#prints = prints;
    if (!areComparable(record, { rules: printRules, rowBytes: prints.level.rowBytes })) return;
    const signed = new Int8Array(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#index = new PrintIndex(signed, { printBytes, labels: labels[0] ? labels : undefined });
  }

  prepare(samples: readonly Sample[], work: PrintWork): Promise<void> {
    return this.#prints.read(this.#undecided(samples), work);
  }

  async matches(samples: readonly Sample[], work: PrintWork): Promise<(Match | null)[]> {
    await this.#prints.compute(this.#undecided(samples), work);
    return samples.map((sample) => {
      const rows = this.#rowsOf(sample);
      if (!this.#found.has(keyOf(rows)))
        this.#found.set(keyOf(rows), alignedMatch(rows.map((row) => this.#index?.find(this.#prints.of(row)) ?? null)));
      return this.#found.get(keyOf(rows)) ?? null;
    });
  }

  #undecided(samples: readonly Sample[]): PrintRow[] {
    const distinct = new Map(samples.map((sample) => this.#rowsOf(sample)).map((rows) => [keyOf(rows), rows]));
    return [...distinct].flatMap(([key, rows]) => (this.#found.has(key) ? [] : rows));
  }

  #rowsOf({ set, index }: Sample): PrintRow[] {
    return this.#prints
      .ofSplit(set)
      .rows.rowsOf(index)
      .map((row) => ({ set, row }));
  }
}

function keyOf([first]: readonly PrintRow[]): string {
  return `${first?.set}/${first?.row}`;
}

/**
 * At least half of a video's windows must match consecutive rows, as those of a copy do. The still windows of another
 * video from the same camera match in any order.
 */
export function alignedMatch(matches: readonly (Match | null)[]): Match | null {
  const offsets = matches.map((match, i) => match && match.row - i);
  const isAligned = (offset: number | null | undefined) =>
    offset !== null && 2 * offsets.filter((other) => other === offset).length >= matches.length;
  return matches.find((_, i) => isAligned(offsets[i])) ?? null;
}

interface EvaluatedVideos {
  readonly set: SetName;
  readonly parts: ReadonlyMap<number, readonly number[]>;
  readonly videos?: readonly ChunkedVideo[] | undefined;
  readonly duplicates?: DuplicateCheck | undefined;
}

/** Returns the videos of a split without the near-duplicates among those that begin in `parts`. */
export async function scoredVideos({ set, parts, videos, duplicates }: EvaluatedVideos) {
  if (!videos || !duplicates?.leavesOut) return videos;
  const own = new Set([...parts.values()].flat());
  const firsts = videos.flatMap(({ rows: [index = -1] }) => (own.has(index) ? [{ set, index }] : []));
  await duplicates.prepare(firsts);
  const matches = await duplicates.matches(firsts);
  const leftOut = new Set(firsts.filter((_, i) => matches[i]).map(({ index }) => index));
  return videos.filter(({ rows: [index = -1] }) => !leftOut.has(index));
}
