// Mixup (Zhang et al., ICLR 2018) and CutMix (Yun et al., ICCV 2019) within one shard's micro-batch, on inputs or
// boundary features. Partners and the mixing ratio are sampled from (seed, step, shard) alone. Partners form a
// permutation and the batch shares one ratio, so every sample keeps its total weight. Padding and bad samples are
// excluded.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { symmetricBeta } from '@thaw/common/random/beta.ts';
import { keyedStream, permutation } from '@thaw/common/random/stream.ts';
import type { Grid } from '@thaw/graph/grid.ts';
import type { Mixing, ResolvedTrain } from '@thaw/job/resolved-job.ts';
import type { BatchPosition } from '@thaw/schedule/rounds.ts';

export interface Mix {
  /** Whether the inputs or the cached boundary features are mixed. */
  readonly at: Mixing['at'];
  /** The mixing ratio λ: the weight of the sample itself. CutMix recomputes it after rounding the box to the grid. */
  readonly share: number;
  /** Center of the CutMix box, as fractions of height and width; null for mixup. */
  readonly cut: { readonly x: number; readonly y: number } | null;
}

type Rules = Pick<ResolvedTrain, 'seed' | 'mixup' | 'cutmix'>;

/**
 * Samples a micro-batch's mixing parameters; null without mixing. If both methods are enabled, each has probability
 * 0.5.
 */
export function mixOf({ seed, mixup, cutmix }: Rules, { step, shard }: BatchPosition): Mix | null {
  if (!mixup && !cutmix) return null;
  const stream = keyedStream(seed, 'mixup', 'share', step, shard);
  const isCutMix = mixup && cutmix ? stream.uniform() < 0.5 : cutmix !== null;
  const { alpha, at } = (isCutMix ? cutmix : mixup) as Mixing;
  const share = symmetricBeta(stream, alpha);
  return { at, share, cut: isCutMix ? { x: stream.uniform(), y: stream.uniform() } : null };
}

/** The row of every row's partner; a row without a sample is its own partner. */
export function partnersOf({ seed }: Rules, { step, shard }: BatchPosition, present: readonly boolean[]): Int32Array {
  const rows = present.flatMap((isThere, row) => (isThere ? [row] : []));
  const order = permutation(keyedStream(seed, 'mixup', 'partner', step, shard), rows.length);
  const partners = Int32Array.from(present, (_, row) => row);
  for (const [i, row] of rows.entries()) partners[row] = rows[order[i] as number] as number;
  return partners;
}

export interface MixRows {
  readonly mix: Mix;
  readonly partners: Int32Array;
  /** The spatial layout of a row's tensors; only CutMix needs it. */
  readonly grids: readonly Grid[];
}

/** Mixes rows of equal length in place and returns the effective mixing ratio. Byte values are rounded. */
export function mixRows(rows: Float32Array | Uint8Array, length: number, { mix, partners, grids }: MixRows): number {
  const original = rows.slice();
  if (mix.cut) return pasteBoxes(rows, original, { length, mix, partners, grids });
  const share = Math.fround(mix.share);
  const rounded = rows instanceof Uint8Array ? Math.round : (value: number) => value;
  for (const [row, partner] of partners.entries()) {
    if (partner === row) continue;
    for (let i = 0; i < length; i++) {
      const [own, other] = [original[row * length + i] as number, original[partner * length + i] as number];
      rows[row * length + i] = rounded(share * own + (1 - share) * other);
    }
  }
  return share;
}

interface Paste extends MixRows {
  readonly length: number;
}

function pasteBoxes(
  rows: Float32Array | Uint8Array,
  original: Float32Array | Uint8Array,
  { length, mix, partners, grids }: Paste,
): number {
  const [first] = grids;
  invariant(first !== undefined, 'CutMix needs tensors with height and width');
  for (const grid of grids) {
    const { left, right, top, bottom } = boxOf(mix, grid);
    for (const [row, partner] of partners.entries()) {
      if (partner === row) continue;
      for (let y = top; y < bottom; y++) {
        const from = grid.offset + (y * grid.width + left) * grid.channels;
        const line = original.subarray(
          partner * length + from,
          partner * length + from + (right - left) * grid.channels,
        );
        rows.set(line, row * length + from);
      }
    }
  }
  const { left, right, top, bottom } = boxOf(mix, first);
  return Math.fround(1 - ((right - left) * (bottom - top)) / (first.height * first.width));
}

/** A box around the center that covers about 1 − share of the area, clipped at the borders, as in the paper. */
function boxOf({ share, cut }: Mix, { height, width }: Grid) {
  const side = Math.sqrt(1 - share);
  const span = (size: number, center: number): readonly [number, number] => {
    const [middle, half] = [Math.floor(center * size), Math.trunc(size * side) / 2];
    return [Math.max(0, Math.floor(middle - half)), Math.min(size, Math.floor(middle + half))];
  };
  const [left, right] = span(width, cut?.x ?? 0);
  const [top, bottom] = span(height, cut?.y ?? 0);
  return { left, right, top, bottom };
}
