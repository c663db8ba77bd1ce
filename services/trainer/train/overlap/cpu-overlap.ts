// The overlapped steps of CPU jobs. The communication thread exchanges one step while this thread computes the next.

import { copyBytes } from '@thaw/common/system/copy-bytes.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ShardContribution } from '../../collective/collective.ts';
import type { ShardWork } from '../../engine/engine.ts';
import { forecastSlot, type TensorState, valuesOf } from '../state/train-state.ts';
import { applyUpdate } from '../state/update-rule.ts';
import { emptyShard, type StepOptions } from '../step/training-step.ts';
import { forecastSteps, type Overlap, type OverlappedStep, type UploadedShard } from './overlap.ts';
import { shardScale } from './shard-scale.ts';

interface CpuShard extends ShardWork, UploadedShard {}

export function cpuOverlap(options: StepOptions): Overlap {
  const { model, program, state } = options;
  const { entries, length } = program.layout;
  const gradient = new Float32Array(length);
  const sums = [new Int32Array(length), new Int32Array(length)];
  return {
    upload: async (work): Promise<CpuShard> => ({ ...work, dispose: () => undefined }),
    begin: (step) => beginStep(options, step, { gradient, sum: (sums[step % 2] as Int32Array).fill(0) }),
    dispose: () =>
      model.writeWeights(
        valuesOf(
          state,
          entries.map(({ name }) => name),
        ),
      ),
  };
}

function beginStep(
  options: StepOptions,
  step: number,
  { gradient, sum }: { readonly gradient: Float32Array; readonly sum: Int32Array },
): OverlappedStep {
  const { model, program, state, rule } = options;
  const { layout } = program;
  const scale = shardScale(options);
  const tensors = layout.entries.map(({ name }) => {
    const { shape, value, slots } = state.get(name) as TensorState;
    return { name, shape, value, forecast: slots.get(forecastSlot(step)) as Float32Array };
  });
  model.writeWeights(new Map(tensors.map(({ name, shape, forecast }) => [name, { shape, data: forecast }])));
  const shards: ShardContribution[] = [];
  const nonFinite: number[] = [];
  return {
    add({ shard, batch, count }: CpuShard) {
      if (count === 0) return void shards.push(emptyShard(shard, 0));
      const { loss, metrics } = program.gradients(batch, gradient);
      nonFinite.push(...addClipped(sum, gradient, layout, scale));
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
    async apply(reduced, learningRate) {
      for (const { value, forecast } of tensors) forecast.set(value);
      const sums = reduced.isLocal ? sum : reduced.sums;
      const applied = applyUpdate(state, layout, { rule, reduced: { ...reduced, sums }, learningRate });
      for (const { value, forecast } of tensors)
        for (let i = 0; i < value.length; i++)
          forecast[i] = (value[i] as number) + forecastSteps * ((value[i] as number) - (forecast[i] as number));
      return applied;
    },
    skip() {
      for (const { value, forecast } of tensors) forecast.set(value);
    },
    close: async () => undefined,
  };
}

/** Adds a gradient to the sum, unless it has NaN or infinity. Returns the indices of the tensors that do. */
function addClipped(
  sum: Int32Array,
  gradient: Float32Array,
  { entries }: TensorLayout,
  { normMax, unit }: ReturnType<typeof shardScale>,
): number[] {
  const squares = entries.map(({ offset, length }) => {
    let total = 0;
    for (let i = offset; i < offset + length; i++) total += (gradient[i] as number) * (gradient[i] as number);
    return total;
  });
  const norm = Math.sqrt(squares.reduce((total, one) => total + one, 0));
  if (!Number.isFinite(norm)) return [...squares.keys()].filter((tensor) => !Number.isFinite(squares[tensor]));
  const factor = (unit * normMax) / Math.max(norm, normMax);
  // Math.round() branches on each value, which takes several times as long.
  for (let i = 0; i < sum.length; i++) (sum[i] as number) += Math.floor((gradient[i] as number) * factor + 0.5);
  return [];
}
