// Combines per-shard batch statistics into shared running statistics. A shard sends Σ(x−m) and Σ(x−m)² as integers,
// where m is the reference mean that all trainers have, so the sum is independent of the order and the number of
// trainers. A per-channel power-of-two scale, derived from the reference variance, keeps small activations precise and
// large ones in range.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { notANumber } from '@thaw/common/wire/frames/announcement.ts';
import type { StatisticsEntry, StatisticsLayout } from '@thaw/graph/stages/batch-statistics.ts';
import { magnitudeExponent } from '../collective/core/scale.ts';
import type { TrainState } from './train-state.ts';

/** The reference for centering the sums, identical on every member, and the limits that prevent overflow. */
export interface StatisticsRule {
  readonly layout: StatisticsLayout;
  /** The running statistics that the sums are centered on, by weight name. */
  readonly reference: Weights;
  /** Maximum number of samples in one all-reduced sum. */
  readonly samplesMax: number;
  /** Maximum number of shardStatistics() results that are added together. */
  readonly contributionsMax: number;
}

/** Fractional bits of a channel's mean, in units of its reference standard deviation. */
const meanBits = 30;
const sumMax = 2 ** 62;

interface Channel {
  readonly mean: number;
  /** Sums become integers as value x 2^meanScale, those of squares as value x 2^squareScale. */
  readonly meanScale: number;
  readonly squareScale: number;
}

/** Statistics of `samples` samples, from their mean and biased variance in layout order. */
export function shardStatistics(rule: StatisticsRule, moments: Float32Array, samples: number): BigInt64Array {
  const { layout } = rule;
  const sums = new BigInt64Array(layout.length);
  for (const entry of layout.entries) {
    const { offset, channels, valuesPerSample } = entry;
    const values = samples * valuesPerSample;
    for (const [c, { mean, meanScale, squareScale }] of channelsOf(rule, entry).entries()) {
      const meanOffset = (moments[offset + c] as number) - mean;
      const meanSquaredOffset = (moments[offset + channels + c] as number) + meanOffset * meanOffset;
      sums[offset + c] = toInteger(values * meanOffset * 2 ** meanScale, rule);
      sums[offset + channels + c] = toInteger(values * meanSquaredOffset * 2 ** squareScale, rule);
    }
  }
  return sums;
}

/** The largest magnitude that one shard may add to a sum. */
export function contributionMax({ contributionsMax }: Pick<StatisticsRule, 'contributionsMax'>): number {
  return sumMax / contributionsMax;
}

/** Fractional bits of a layer's sums, in units of a channel's reference standard deviation. */
export function fractionBits({ samplesMax }: Pick<StatisticsRule, 'samplesMax'>, entry: StatisticsEntry): number {
  return meanBits - bitsFor(samplesMax * entry.valuesPerSample);
}

function toInteger(value: number, rule: StatisticsRule): bigint {
  return Math.abs(value) <= contributionMax(rule) ? BigInt(Math.round(value)) : notANumber;
}

/** Paths of layers with an invalid sum: NaN, or 65,000 reference standard deviations out of range. */
export function invalidStatistics({ entries }: StatisticsLayout, sums: BigInt64Array): string[] {
  return entries
    .filter(({ offset, channels }) => sums.subarray(offset, offset + 2 * channels).includes(notANumber))
    .map(({ path }) => path);
}

/** Mean and biased variance of all samples, in layout order. */
export function pooledMoments(rule: StatisticsRule, sums: BigInt64Array, samples: number): Float64Array {
  const { layout } = rule;
  invariant(samples > 0 && sums.length === layout.length, `${sums.length} statistics of ${samples} samples`);
  const pooled = new Float64Array(layout.length);
  for (const entry of layout.entries) {
    const { offset, channels, valuesPerSample } = entry;
    const values = samples * valuesPerSample;
    for (const [c, { mean, meanScale, squareScale }] of channelsOf(rule, entry).entries()) {
      const meanOffset = (Number(sums[offset + c]) * 2 ** -meanScale) / values;
      const meanSquaredOffset = (Number(sums[offset + channels + c]) * 2 ** -squareScale) / values;
      pooled[offset + c] = mean + meanOffset;
      pooled[offset + channels + c] = Math.max(0, meanSquaredOffset - meanOffset * meanOffset);
    }
  }
  return pooled;
}

/** Updates running statistics as Keras does: running x momentum + pooled x (1 − momentum). `set` replaces them. */
export function updateRunningStatistics(
  state: TrainState,
  { entries }: StatisticsLayout,
  { pooled, set }: { readonly pooled: ArrayLike<number>; readonly set: boolean },
): void {
  for (const { mean, variance, offset, channels, momentum } of entries) {
    const keep = set ? 0 : momentum;
    for (const [name, start] of [
      [mean, offset],
      [variance, offset + channels],
    ] as const) {
      // biome-ignore format: a table
      const tensor = state.get(name);
      invariant(tensor !== undefined, `the running statistic ${name} is not in the state`);
      tensor.updates += 1;
      for (let c = 0; c < channels; c++) {
        tensor.value[c] = (tensor.value[c] as number) * keep + (pooled[start + c] as number) * (1 - keep);
      }
    }
  }
}

function channelsOf({ reference, samplesMax }: StatisticsRule, entry: StatisticsEntry): Channel[] {
  const means = valuesOf(reference, entry.mean);
  const variances = valuesOf(reference, entry.variance);
  const bits = fractionBits({ samplesMax }, entry);
  return Array.from(means, (mean, c) => {
    const deviation = deviationExponent((variances[c] as number) + entry.epsilon);
    return { mean, meanScale: bits - deviation, squareScale: bits - 2 * deviation };
  });
}

/** The least k with variance <= 4^k. */
function deviationExponent(variance: number): number {
  const bits = new Uint32Array(Float32Array.of(variance).buffer)[0] as number;
  return Math.ceil(magnitudeExponent(bits) / 2);
}

function bitsFor(count: number): number {
  let bits = 0;
  while (2 ** bits < count) bits++;
  return bits;
}

function valuesOf(reference: Weights, name: string): Float32Array {
  const tensor = reference.get(name);
  invariant(tensor !== undefined, `${name} has no reference value`);
  return tensor.data;
}
