// The training step of GPU jobs. Weights, optimizer state and gradients stay on the device. A single trainer moves no
// gradient at all; with several, each downloads the quantized sum of its shards and uploads the all-reduced sum.

import { packMetrics } from '@thaw/common/evaluation/step-metrics.ts';
import { statisticsNames } from '@thaw/common/model/stages/batch-statistics.ts';
import type { ShardContribution, SummedGradients } from '../../collective/collective.ts';
import type { SumBits } from '../../collective/core/scale.ts';
import { type Device, disposeAll } from '../../engine/device/device.ts';
import { paddedLayout } from '../../engine/device/padded-layout.ts';
import type { DeviceGradient } from '../../engine/engine.ts';
import { withTrainingRemedies } from '../../engine/gpu-memory-error.ts';
import { valuesOf } from '../state/train-state.ts';
import { emptyShard } from '../step/host-step.ts';
import type { ComputedShard, StepOptions, TrainingStep } from '../step/training-step.ts';
import { type DeviceMatrix, deviceMatrix } from './device-matrix.ts';
import { type DeviceOptimizer, deviceOptimizer } from './device-optimizer.ts';
import { type DeviceStatistics, deviceStatistics } from './device-statistics.ts';
import { type DeviceSum, deviceSum, type MeasuredGradient } from './device-sum.ts';

export interface DeviceStepOptions extends StepOptions {
  readonly device: Device;
  readonly bits: SumBits;
  readonly microBatch: number;
  /** Tests set fewer than the default, to split small models into several chunks. */
  readonly chunkRows?: number;
}

interface DeviceShard extends ComputedShard {
  /** Null for a shard without samples, and after dispose(). */
  results: ShardResults | null;
  dispose(): void;
}

interface ShardResults extends MeasuredGradient, Pick<DeviceGradient, 'moments' | 'sums'> {
  readonly count: number;
}

/** Everything that the step holds on the device. */
interface Resident {
  readonly matrix: DeviceMatrix;
  readonly sum: DeviceSum;
  readonly optimizer: DeviceOptimizer;
  readonly statistics: DeviceStatistics | null;
  /** The shards with samples in the step that is being all-reduced. */
  collected: readonly DeviceShard[];
  /** Whether the device has newer values than the TrainState. */
  isAhead: boolean;
}

export function deviceStep(options: DeviceStepOptions): TrainingStep<DeviceShard> {
  let resident: Resident | null = null;
  const onDevice = <T>(work: (loaded: Resident) => T): T =>
    withTrainingRemedies(options.microBatch, () => {
      resident ??= load(options);
      return work(resident);
    });
  return {
    backward({ shard, batch, count }) {
      if (count === 0) return { shard, gradient: null, results: null, dispose: () => undefined };
      return onDevice(({ sum }): DeviceShard => {
        const computed = options.program.gradientsOnDevice(batch);
        const results = { ...computed, ...sum.measure(computed.gradient), shard, count };
        return {
          shard,
          gradient: null,
          results,
          dispose() {
            disposeAll([computed, results.maxima, ...results.chunks]);
            this.results = null;
          },
        };
      });
    },
    collect: (step, shards) =>
      onDevice((loaded) => {
        loaded.collected = shards.filter(({ results }) => results !== null);
        if (loaded.collected.length > 0) return { shards: shards.map(contributionOf), summed: summed(loaded, step) };
        return { shards: shards.map(({ shard }) => emptyShard(shard, options.statistics.layout.length)) };
      }),
    apply: (result, learningRate) =>
      onDevice((loaded) => {
        const { sum, optimizer, statistics, collected } = loaded;
        const sums = result.isLocal ? sum.quantize(resultsOf(collected), result) : sum.upload(result.sums);
        disposeAll(collected);
        loaded.isAhead = true;
        try {
          statistics?.update(result.statistics, result.count);
          return optimizer.update(sums, result, learningRate);
        } finally {
          disposeAll(sums);
        }
      }),
    syncState() {
      if (!resident?.isAhead) return;
      resident.optimizer.download();
      resident.statistics?.download();
      resident.isAhead = false;
    },
    release() {
      if (!resident) return;
      disposeAll([resident.optimizer, resident.statistics, resident.sum, resident.matrix]);
      // The model's weights are views, and a single one would keep all values on the device.
      const { model, state, program, statistics } = options;
      model.writeWeights(
        valuesOf(state, [...program.layout.entries.map(({ name }) => name), ...statisticsNames(statistics.layout)]),
      );
      resident.collected = [];
      resident = null;
    },
  };
}

function load(options: DeviceStepOptions): Resident {
  const matrix = deviceMatrix(options.device, paddedLayout(options.program.layout, options.chunkRows));
  return {
    matrix,
    sum: deviceSum(matrix, options.bits),
    optimizer: deviceOptimizer(matrix, options),
    statistics: options.statistics.layout.length > 0 ? deviceStatistics(options.device, options) : null,
    collected: [],
    isAhead: false,
  };
}

const resultsOf = (shards: readonly DeviceShard[]): ShardResults[] => shards.flatMap(({ results }) => results ?? []);

function contributionOf({ shard, results }: DeviceShard): ShardContribution {
  if (!results) return emptyShard(shard, 0);
  const { count } = results;
  const { loss, figures: metrics } = results.sums();
  return { shard, gradient: null, count, weight: count, loss, statistics: packMetrics(metrics, new BigInt64Array(0)) };
}

function summed(resident: Resident, step: number): SummedGradients {
  const { sum, statistics, collected } = resident;
  const results = resultsOf(collected);
  return {
    maxima: sum.maximaOf(results),
    statistics: statistics?.sum(results) ?? new BigInt64Array(0),
    write(exponents, target) {
      if (resident.collected !== collected || resultsOf(collected).length < results.length) return false;
      const sums = sum.quantize(results, { step, exponents });
      sum.download(sums, target);
      disposeAll(sums);
      return true;
    },
  };
}
