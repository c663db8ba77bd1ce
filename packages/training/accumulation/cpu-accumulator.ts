// Gradient accumulation in CPU jobs.

import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import type { ShardWork } from '@thaw/engine/engine.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ShardContribution } from '../collective/collective.ts';
import { emptyShard, type StepOptions } from '../step/training-step.ts';
import type { AccumulatedStep, Accumulator, UploadedShard } from './accumulator.ts';
import { shardScale } from './shard-scale.ts';

interface CpuShard extends ShardWork, UploadedShard {}

interface StepParts extends Pick<AccumulatedStep, 'apply'> {
  readonly gradient: Float32Array;
  readonly sum: Int32Array;
}

export function cpuAccumulator(options: StepOptions, apply: AccumulatedStep['apply']): Accumulator {
  const { length } = options.program.layout;
  const [gradient, sum] = [new Float32Array(length), new Int32Array(length)];
  return {
    upload: async (work): Promise<CpuShard> => ({ ...work, dispose: () => undefined }),
    begin: () => beginStep(options, { gradient, sum: sum.fill(0), apply }),
  };
}

function beginStep(options: StepOptions, { gradient, sum, apply }: StepParts): AccumulatedStep {
  const { program } = options;
  const { layout } = program;
  const scale = shardScale(options);
  const shards: ShardContribution[] = [];
  const nonFinite: number[] = [];
  return {
    add({ shard, batch, count }: CpuShard) {
      if (count === 0) return void shards.push(emptyShard(shard, 0));
      const { loss, metrics } = program.gradients(batch, gradient);
      nonFinite.push(...addClamped(sum, gradient, layout, scale));
      const statistics = packMetrics(metrics, new BigInt64Array(0));
      shards.push({ shard, gradient: null, count, weight: count, loss, statistics });
    },
    collect: async () => ({
      shards,
      summed: {
        maxima: scale.maxima(nonFinite),
        statistics: new BigInt64Array(0),
        pieceEnds: [sum.length],
        write(_piece, _exponents, parts) {
          copyBytes(parts, sum);
          return true;
        },
      },
    }),
    apply: (reduced, learningRate) => apply(reduced.isLocal ? { ...reduced, sums: sum } : reduced, learningRate),
    close: async () => undefined,
  };
}

/** Adds a gradient to the sum. Returns the indices of the tensors that have NaN or infinity, and make the sum useless. */
function addClamped(
  sum: Int32Array,
  gradient: Float32Array,
  { entries }: TensorLayout,
  { elementMax, unit }: ReturnType<typeof shardScale>,
): number[] {
  return entries.flatMap(({ offset, length }, tensor) => {
    let total = 0;
    for (let i = offset; i < offset + length; i++) {
      const value = gradient[i] as number;
      total += value;
      const clamped = value > elementMax ? elementMax : value < -elementMax ? -elementMax : value;
      // Math.round() branches on each value, which takes several times as long.
      (sum[i] as number) += Math.floor(clamped * unit + 0.5);
    }
    return Number.isFinite(total) ? [] : [tensor];
  });
}
