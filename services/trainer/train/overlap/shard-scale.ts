// The fixed scale at which an overlapped step turns its shards' gradients into integers.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { nonFiniteBits } from '@thaw/common/wire/frames/announcement.ts';
import { scaleExponent } from '../../collective/core/scale.ts';
import type { StepOptions } from '../step/training-step.ts';

/** A higher clipping norm would make the integers too coarse. */
const clipNormMax = 16;

/**
 * A shard's gradient is clipped to `normMax`, which bounds all of its elements. The scale is therefore known before the
 * step, and a member adds up its shards in constant memory. A micro-batch's gradient is mostly noise, so it is about
 * √shards times as large as that of the global batch.
 */
export function shardScale({ rule, shards, statistics, program }: StepOptions) {
  invariant(statistics.layout.length === 0, 'overlapped steps do not update running statistics');
  const microBatch = statistics.samplesMax / shards;
  const normMax = Math.fround(Math.min(clipNormMax, rule.clipNorm ?? clipNormMax) * Math.sqrt(shards) * microBatch);
  const [bits = 0] = new Uint32Array(Float32Array.of(normMax).buffer);
  return {
    normMax,
    /** The integer that stands for a gradient of 1. */
    unit: 2 ** scaleExponent(bits, shards),
    /** The announcement from which all members derive that scale. */
    maxima: (nonFinite: readonly number[]): Uint32Array =>
      Uint32Array.from(program.layout.entries, (_, tensor) => (nonFinite.includes(tensor) ? nonFiniteBits : bits)),
  };
}
