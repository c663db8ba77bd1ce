// The overlapped steps of GPU jobs. Every copy from or to the GPU runs on another thread, so the host queues a micro-batch
// while the GPU still computes the previous one.

import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import type { ShardContribution } from '../../collective/collective.ts';
import { type DeviceTensor, disposeAll, settled } from '../../engine/device/device.ts';
import { deviceKernel, fusedKernel } from '../../engine/device/device-kernel.ts';
import type { DeviceGradient, UploadedBatch } from '../../engine/engine.ts';
import type { Chunks, DeviceMatrix } from '../device/device-matrix.ts';
import type { DeviceOptimizer } from '../device/device-optimizer.ts';
import type { DeviceState } from '../device/device-state.ts';
import { backgroundTransfer } from '../device/device-transfer.ts';
import { clipFactor, withSquares } from '../device/update-graph.ts';
import type { Applied } from '../state/update-rule.ts';
import { emptyShard, type StepOptions } from '../step/training-step.ts';
import { forecastSteps, type Overlap, type OverlappedStep, type UploadedShard } from './overlap.ts';
import { shardScale } from './shard-scale.ts';

export interface OverlapParts {
  readonly matrix: DeviceMatrix;
  readonly state: DeviceState;
  readonly optimizer: DeviceOptimizer;
  readonly kernels: OverlapKernels;
  /** Reads the totals of an update. Throws NonFinite. */
  readUpdate(totals: DeviceTensor, step: number): Omit<Applied, 'learningRate'>;
}

/** The kernels that the steps of a stage share. */
export function overlapKernels({ device, layout }: DeviceMatrix, options: StepOptions) {
  const { normMax, unit } = shardScale(options);
  const measuring = fusedKernel(device, 'shard_norm', (ops, totals, entries, gradient) => [
    withSquares(ops, totals, { tensors: layout.entries.length, entries, gradient, penalties: null }),
  ]);
  const adding = fusedKernel(device, 'shard_sum', (ops, totals, gradient, sum) => {
    const scaled = ops.mul(gradient, ops.mul(clipFactor(ops, totals, normMax), unit));
    const integers = ops.cast(ops.op('Rint', [scaled]), 'int32');
    return [totals, ops.bitcast(ops.add(integers, ops.bitcast(sum, 'int32')), 'float32')];
  });
  const forecasting = fusedKernel(device, 'forecast', (ops, after, before) => [
    ops.add(after, ops.mul(ops.sub(after, before), forecastSteps)),
  ]);
  const zeros = deviceKernel(device, 'zeros', (ops, like) => [ops.op('ZerosLike', [like])]);
  return { measuring, adding, forecasting, zeros, dispose: () => disposeAll([measuring, adding, forecasting, zeros]) };
}

export type OverlapKernels = ReturnType<typeof overlapKernels>;

interface DeviceShard extends UploadedShard {
  /** Null for a shard without samples. */
  readonly batch: UploadedBatch | null;
}

export function deviceOverlap(options: StepOptions, parts: OverlapParts): Overlap {
  return {
    async upload({ shard, batch, count }): Promise<DeviceShard> {
      const uploaded = count > 0 ? await options.program.uploadBatch(batch) : null;
      return { shard, count, batch: uploaded, dispose: () => uploaded?.dispose() };
    },
    begin: (step) => beginStep(options, parts, step),
    dispose: () => parts.state.publish(parts.state.matrices),
  };
}

function beginStep(options: StepOptions, parts: OverlapParts, step: number): OverlappedStep {
  const { matrix, state, optimizer, kernels } = parts;
  const { device } = matrix;
  const forecast = state.forecastOf(step);
  state.publish(forecast);
  // Every shard adds to a sum, so that XLA compiles one kernel, and rounding cannot depend on the shard's member.
  const sum = [(forecast[0] as Chunks).map((chunk) => kernels.zeros.run(chunk)[0])];
  const transfer = backgroundTransfer(matrix, () => sum.pop() as Chunks);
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
      const totals = matrix.pass({ kernel: kernels.measuring, constants: [], read: [matrix.entries, gradient] });
      const added = matrix.pass({ kernel: kernels.adding, totals, constants: [], read: [gradient], replaced: sum });
      disposeAll([added, ...gradient]);
      const downloaded = download(uploaded, computed, totals);
      // collect() reports a failure.
      downloaded.catch(() => undefined);
      shards.push(downloaded);
    },
    async collect(isAlone) {
      if (!isAlone) await transfer.download();
      const contributions = await Promise.all(shards);
      const measured = { maxima: shardScale(options).maxima(nonFinite), statistics: new BigInt64Array(0) };
      return { shards: contributions, summed: { ...transfer, ...measured } };
    },
    async apply(reduced, learningRate, queued) {
      const updates = state.tensors.map((tensor) => tensor.updates + 1);
      const uploading = device.uploadInBackground(optimizer.factorsOf({ ...reduced, learningRate, updates }));
      const [table] = await settled([uploading, transfer.upload(reduced)]);
      const sums = transfer.sums(reduced);
      const before = (state.matrices[0] as Chunks).map((chunk) => device.share(chunk));
      state.count(1);
      const measured = optimizer.measure(table, sums, state.matrices);
      const totals = optimizer.update(table, sums, state.matrices, measured);
      const next = before.map((chunk, i) => kernels.forecasting.run(state.matrices[0]?.[i] as DeviceTensor, chunk)[0]);
      disposeAll([table, measured, ...sums, ...before, ...forecast.splice(0, 1, next).flat()]);
      try {
        const downloading = device.prefetch(totals);
        queued();
        await downloading;
        return { learningRate, ...parts.readUpdate(totals, step) };
      } finally {
        totals.dispose();
      }
    },
    skip() {
      const weights = (state.matrices[0] as Chunks).map((chunk) => device.share(chunk));
      disposeAll(forecast.splice(0, 1, weights).flat());
    },
    async close() {
      await Promise.allSettled([...shards, transfer.close()]);
      disposeAll(sum.flat());
    },
  };
}
