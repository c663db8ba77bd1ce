// Gradient accumulation in GPU jobs. The copies of micro-batches and their losses run on other threads, so the host queues a
// micro-batch while the GPU still computes the previous one.

import { type DeviceTensor, disposeAll, settled } from '@thaw/engine/device/device.ts';
import { deviceKernel, fusedKernel } from '@thaw/engine/device/device-kernel.ts';
import type { DeviceGradient, UploadedBatch } from '@thaw/engine/engine.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ShardContribution, StepResult } from '../collective/collective.ts';
import type { Chunks, DeviceMatrix } from '../device/device-matrix.ts';
import type { DeviceOptimizer } from '../device/device-optimizer.ts';
import type { DeviceState } from '../device/device-state.ts';
import { deviceTransfer } from '../device/device-transfer.ts';
import { withSquares } from '../device/update-graph.ts';
import type { Applied } from '../state/update-rule.ts';
import { emptyShard, type StepOptions } from '../step/training-step.ts';
import type { AccumulatedStep, Accumulator, UploadedShard } from './accumulator.ts';
import { shardScale } from './shard-scale.ts';

export interface AccumulatorParts {
  readonly matrix: DeviceMatrix;
  readonly state: DeviceState;
  readonly optimizer: DeviceOptimizer;
  readonly kernels: AccumulatorKernels;
  /** Updates the state with all members' sums, which it disposes. Throws NonFinite. */
  update(sums: Chunks, reduced: StepResult, learningRate: number): Applied;
}

/** The kernels that the steps of a stage share. */
export function accumulatorKernels({ device, layout }: DeviceMatrix, options: StepOptions) {
  const { elementMax, unit } = shardScale(options);
  // The totals only detect NaN and infinity.
  const adding = fusedKernel(device, 'shard_sum', (ops, totals, entries, gradient, sum) => {
    const scaled = ops.mul(ops.minimum(ops.maximum(gradient, -elementMax), elementMax), unit);
    const integers = ops.cast(ops.op('Rint', [scaled]), 'int32');
    return [
      withSquares(ops, totals, { tensors: layout.entries.length, entries, gradient, penalties: null }),
      ops.bitcast(ops.add(integers, ops.bitcast(sum, 'int32')), 'float32'),
    ];
  });
  const zeros = deviceKernel(device, 'zeros', (ops, like) => [ops.op('ZerosLike', [like])]);
  return { adding, zeros, dispose: () => disposeAll([adding, zeros]) };
}

export type AccumulatorKernels = ReturnType<typeof accumulatorKernels>;

interface DeviceShard extends UploadedShard {
  /** Null for a shard without samples. */
  readonly batch: UploadedBatch | null;
}

export function deviceAccumulator(options: StepOptions, parts: AccumulatorParts): Accumulator {
  return {
    async upload({ shard, batch, count }): Promise<DeviceShard> {
      const uploaded = count > 0 ? await options.program.uploadBatch(batch) : null;
      return { shard, count, batch: uploaded, dispose: () => uploaded?.dispose() };
    },
    begin: () => beginStep(options, parts),
  };
}

function beginStep(options: StepOptions, parts: AccumulatorParts): AccumulatedStep {
  const { matrix, state, optimizer, kernels } = parts;
  const { device } = matrix;
  // Every shard adds to a sum, so that XLA compiles one kernel, and rounding cannot depend on the shard's member.
  const sum = [(state.matrices[0] as Chunks).map((chunk) => kernels.zeros.run(chunk)[0])];
  const transfer = deviceTransfer(matrix, () => sum.pop() as Chunks);
  const shards: (ShardContribution | Promise<ShardContribution>)[] = [];
  const nonFinite: number[] = [];

  /** Takes over both arguments. */
  const download = async ({ shard, count }: DeviceShard, computed: DeviceGradient, totals: DeviceTensor) => {
    try {
      await settled([computed.prefetchSums(), device.prefetch(totals)]);
      nonFinite.push(...optimizer.read(totals).nonFinite);
      const { loss, metrics } = computed.sums();
      const statistics = packMetrics(metrics, new BigInt64Array(0));
      return { shard, gradient: null, count, weight: count, loss, statistics };
    } finally {
      disposeAll([computed, totals]);
    }
  };

  return {
    add(uploaded: DeviceShard) {
      if (!uploaded.batch) return void shards.push(emptyShard(uploaded.shard, 0));
      const computed = uploaded.batch.gradients();
      uploaded.dispose();
      const gradient = matrix.chunksOf(computed.gradient);
      const read = [matrix.entries, gradient];
      const totals = matrix.pass({ kernel: kernels.adding, constants: [], read, replaced: sum });
      disposeAll(gradient);
      const downloaded = download(uploaded, computed, totals);
      // collect() reports a failure.
      downloaded.catch(() => undefined);
      shards.push(downloaded);
    },
    async collect() {
      const contributions = await Promise.all(shards);
      const measured = { maxima: shardScale(options).maxima(nonFinite), statistics: new BigInt64Array(0) };
      return { shards: contributions, summed: { ...transfer, ...measured } };
    },
    apply: (reduced, learningRate) => parts.update(transfer.sums(reduced), reduced, learningRate),
    async close() {
      await Promise.allSettled(shards);
      disposeAll([transfer, ...sum.flat()]);
    },
  };
}
