// The fixed scale at which a step with gradient accumulation turns its shards' gradients into integers.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { nonFiniteBits } from '@thaw/common/wire/frames/announcement.ts';
import { scaleExponent } from '../collective/core/scale.ts';
import type { StepOptions } from '../step/training-step.ts';

/**
 * Four times the largest element of V-JEPA 2's gradient per sample (ADR 53). A power of two would cost the integers one more
 * bit.
 */
const sampleElementMax = 7.5;

/**
 * The elements of a shard's gradient are clamped to ±`elementMax`. The scale is therefore known before the step, and a
 * member adds up its shards in constant memory.
 */
export function shardScale({ shards, statistics, program }: StepOptions) {
  invariant(statistics.layout.length === 0, 'gradient accumulation does not update running statistics');
  const elementMax = (sampleElementMax * statistics.samplesMax) / shards;
  const [bits = 0] = new Uint32Array(Float32Array.of(elementMax).buffer);
  return {
    elementMax,
    /** The integer that stands for a gradient of 1. */
    unit: 2 ** scaleExponent(bits, shards),
    /** The announcement from which all members derive that scale. */
    maxima: (nonFinite: readonly number[]): Uint32Array =>
      Uint32Array.from(program.layout.entries, (_, tensor) => (nonFinite.includes(tensor) ? nonFiniteBits : bits)),
  };
}
