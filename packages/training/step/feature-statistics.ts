// Measures the mean and variance of a linear probe's features on cached training samples. Each shard sums its own
// samples in a fixed order, and the shards' sums are all-reduced as integers, so the result does not depend on the
// number of trainers.

import { epochOrder } from '@thaw/common/data/epoch-order.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Label } from '@thaw/common/labels/label.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { notANumber } from '@thaw/common/wire/frames/announcement.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { clipProbeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { standardizationWeights } from '@thaw/graph/standardization.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { ShardContribution } from '../collective/collective.ts';
import { labelsOf } from '../data/labels.ts';
import { firstView, trainRefs } from '../stage/train-refs.ts';
import { type FillWork, fillFeatures } from './epoch-data.ts';
import { type EpochWork, ownedShards } from './epoch-work.ts';
import { listedFrom } from './reading-order.ts';

export interface MeasureWork extends FillWork, Pick<EpochWork, 'collective' | 'link'> {}

/** With this many samples, the error of a mean is 2% of the standard deviation. */
const samplesMax = 2048;
/** This fraction of the median variance is added to each variance, so that nearly constant features stay small. */
const varianceFloor = 0.02;
/** A sum is sent as its integer part and its fraction, each in this range. 4096 shards cannot overflow an int64. */
const wordRange = 2 ** 50;

/** Returns the weights of the standardization `layer`. The exchange counts as the step before the stage. */
export async function measureFeatures(work: MeasureWork, layer: Layer): Promise<Weights> {
  const { context, directive, collective, link, runtime } = work;
  await fillFeatures(work);
  const shards: ShardContribution[] = [];
  for (const shard of ownedShards(work)) {
    const statistics = toWords(await sumShard(work, layer, shard));
    shards.push({ shard, gradient: null, count: 0, weight: 0, loss: 0, statistics });
  }
  link.board.enter('exchange');
  const exchange = collective.exchange({ step: directive.firstStep - 1, acknowledgedSyncPoint: 0, shards });
  const { statistics } = await link.interruptible(exchange);
  if (!statistics.includes(notANumber)) {
    const clipProbe = clipProbeOf(context.job.model.head, context.graph);
    return clipProbe ? scaledStatistics(statisticsOf(statistics), layer, clipProbe.scale) : statisticsOf(statistics);
  }
  throw new ThawError(
    'NonFinite',
    `stage "${runtime.stage.name}": the features of ${layer.inputs[0]} are too large to standardize; correct model.input, and start a new run`,
    { data: { stage: directive.stage, step: directive.firstStep } },
  );
}

/** Gives the measured features the standard deviation `scale`. The layer's other inputs pass through unchanged. */
function scaledStatistics(measured: Weights, { outputShape: shape }: Layer, scale: number): Weights {
  const [mean, variance] = [...measured.values()].map(({ data }) => data) as [Float32Array, Float32Array];
  const [length = 0] = shape;
  const scaled = variance.map((value) => value / (scale * scale));
  const values = [
    Float32Array.from({ length }, (_, i) => mean[i] ?? 0),
    Float32Array.from({ length }, (_, i) => scaled[i] ?? 1),
  ];
  return new Map(values.map((data, index) => [standardizationWeights[index] as string, { shape, data }]));
}

/** Returns the sum of each feature, the sums of their squares, and the number of feature vectors. */
async function sumShard(work: MeasureWork, layer: Layer, shard: number): Promise<Float64Array> {
  const { context, runtime, link, revision } = work;
  const { job, shards, graph } = context;
  const order = epochOrder({ seed: job.train.seed, epoch: 0, shard, rows: shards[shard] as Uint32Array });
  const refs = trainRefs(context)(order.subarray(0, Math.ceil(samplesMax / shards.length)), firstView(job));
  const clipProbe = clipProbeOf(job.model.head, graph);
  const width = clipProbe?.width ?? (layer.outputShape.at(-1) as number);
  const blockSize = blockSizeOf(graph);
  const { labeledPositions } = objectiveOf(job.task).linearProbe ?? {};
  const sums = new Float64Array(2 * width + 1);
  for (let start = 0; start < refs.length; start += blockSize) {
    const block = refs.slice(start, start + blockSize);
    await runtime.features.prepare(block, listedFrom(refs, start + blockSize));
    link.check(revision);
    link.board.tick();
    const labels = labelsOf(context, block);
    for (const [index, ref] of block.entries()) {
      const { features, present } = runtime.features.rows([ref], 1);
      // The training step reports or skips NaN features, as `onNonFinite` specifies.
      if (!present[0] || !features.every(Number.isFinite)) continue;
      const positions = labeledPositions?.(labels[index] as Label);
      for (const row of positions?.map((at) => features.subarray(at * width, (at + 1) * width)) ?? [features])
        addPooled(sums, clipProbe?.pool(row) ?? row);
    }
  }
  return sums;
}

/** Adds one vector to the sums: the mean of `features`, [positions, width], as the head's pooling computes it. */
export function addPooled(sums: Float64Array, features: Float32Array): void {
  const width = (sums.length - 1) / 2;
  for (let channel = 0; channel < width; channel++) {
    let total = 0;
    for (let i = channel; i < features.length; i += width) total += features[i] as number;
    const value = total / (features.length / width);
    sums[channel] = (sums[channel] as number) + value;
    sums[width + channel] = (sums[width + channel] as number) + value * value;
  }
  sums[2 * width] = (sums[2 * width] as number) + 1;
}

export function toWords(sums: Float64Array): BigInt64Array {
  return BigInt64Array.from(
    [...sums].flatMap((sum) =>
      Math.abs(sum) < wordRange ? [Math.trunc(sum), Math.round((sum % 1) * wordRange)].map(BigInt) : [notANumber, 0n],
    ),
  );
}

/** Converts the all-reduced words to the layer's weights. */
export function statisticsOf(words: BigInt64Array): Weights {
  const width = (words.length / 2 - 1) / 2;
  const sumAt = (index: number): number => Number(words[2 * index]) + Number(words[2 * index + 1]) / wordRange;
  const count = Math.max(1, sumAt(2 * width));
  const means = Float64Array.from({ length: width }, (_, channel) => sumAt(channel) / count);
  const variances = means.map((mean, channel) => {
    const variance = sumAt(width + channel) / count - mean * mean;
    // Anything smaller is the rounding error of a constant feature.
    return variance > 1e-12 * mean * mean ? variance : 0;
  });
  const varying = variances.filter((variance) => variance > 0).sort();
  const floor = varianceFloor * (varying[varying.length >> 1] ?? 1);
  const values = [Float32Array.from(means), Float32Array.from(variances, (variance) => variance + floor)];
  return new Map(values.map((data, index) => [standardizationWeights[index] as string, { shape: [width], data }]));
}
