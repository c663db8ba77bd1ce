// The training step of GPU jobs. Weights, optimizer state and gradients stay on the device. A single trainer moves no
// gradient at all; with several, each downloads the quantized sum of its shards and uploads the all-reduced sum.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { type Device, disposeAll } from '@thaw/engine/device/device.ts';
import { type Partitioning, paddedLayout } from '@thaw/engine/device/padded-layout.ts';
import type { DeviceGradient } from '@thaw/engine/engine.ts';
import { withTrainingRemedies } from '@thaw/engine/gpu-memory-error.ts';
import { statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { packMetrics } from '@thaw/tasks/evaluation/step-metrics.ts';
import { type AccumulatorKernels, accumulatorKernels, deviceAccumulator } from '../accumulation/device-accumulator.ts';
import type { ShardContribution, StepResult } from '../collective/collective.ts';
import type { SumBits } from '../collective/core/scale.ts';
import type { Replica } from '../rounds/replica.ts';
import { snapshotOf, stateDigest, type TensorState, valuesOf } from '../state/train-state.ts';
import { type Applied, becameNonFinite } from '../state/update-rule.ts';
import { averagesOf } from '../state/weight-averages.ts';
import { type ComputedShard, emptyShard, type StepOptions, type TrainingStep } from '../step/training-step.ts';
import { type Chunks, deviceMatrix } from './device-matrix.ts';
import { type DeviceOptimizer, deviceOptimizer } from './device-optimizer.ts';
import { deviceReplica, type RoundKernels, roundKernels, type SharedState } from './device-replica.ts';
import { deviceState } from './device-state.ts';
import { deviceStatistics } from './device-statistics.ts';
import { type DeviceSum, deviceSum, type MeasuredGradient } from './device-sum.ts';
import { type DeviceTransfer, deviceTransfer } from './device-transfer.ts';

export interface DeviceStepOptions extends StepOptions {
  readonly device: Device;
  readonly bits: SumBits;
  readonly microBatch: number;
  /** Tests set fewer rows than the default, to split small models into several chunks and pieces. */
  readonly partitioning?: Partitioning;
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
interface Resident extends SharedState {
  readonly sum: DeviceSum;
  /** A stage uses one of these two, which is created on first use. */
  optimizer?: DeviceOptimizer;
  rounds?: RoundKernels;
  accumulation?: AccumulatorKernels;
  /** The shards with samples in the step that is being all-reduced, and the transfer of their sum. */
  collected: { readonly shards: readonly DeviceShard[]; readonly transfer: DeviceTransfer } | null;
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
    collect: (step, shards) => onDevice((loaded) => collect(loaded, { ...options, step }, shards)),
    apply: (result, learningRate) => onDevice((loaded) => apply(loaded, options, result, learningRate)),
    beginRound: (round) =>
      onDevice((loaded) => {
        loaded.rounds ??= roundKernels(loaded.matrix, options);
        loaded.isAhead = true;
        return withRemedies(deviceReplica(options, { ...loaded, ...loaded.rounds }, round), options.microBatch);
      }),
    beginAccumulation: () =>
      onDevice((loaded) => {
        loaded.optimizer ??= deviceOptimizer(loaded.matrix, { rule: options.rule, isLocal: false });
        loaded.accumulation ??= accumulatorKernels(loaded.matrix, options);
        return deviceAccumulator(options, {
          ...loaded,
          optimizer: loaded.optimizer,
          kernels: loaded.accumulation,
          update: (sums, reduced, learningRate) =>
            onDevice(() => update(loaded, options, { sums, reduced, learningRate })),
        });
      }),
    digest: () =>
      onDevice((loaded) => {
        loaded.statistics?.download();
        return stateDigest(options.state, {
          tensors: new Set(loaded.state.tensors),
          checksum: loaded.state.checksum(),
        });
      }),
    snapshot() {
      if (!resident?.isAhead) return snapshotOf(options.state);
      resident.statistics?.download();
      return resident.state.snapshot();
    },
    useAverages: () =>
      resident ? onDevice(({ state }) => state.useAverages()) : options.model.writeWeights(averagesOf(options.state)),
    syncState() {
      if (!resident?.isAhead) return;
      resident.state.download();
      resident.statistics?.download();
      resident.isAhead = false;
    },
    release() {
      if (!resident) return;
      const { collected, optimizer, rounds, accumulation, sum, matrix } = resident;
      disposeAll([
        collected?.transfer,
        optimizer,
        rounds,
        accumulation,
        resident.state,
        resident.statistics,
        sum,
        matrix,
      ]);
      // The model's weights are views, and a single one would keep all values on the device.
      const { model, state, program, statistics } = options;
      model.writeWeights(
        valuesOf(state, [...program.layout.entries.map(({ name }) => name), ...statisticsNames(statistics.layout)]),
      );
      resident = null;
    },
  };
}

function load(options: DeviceStepOptions): Resident {
  const matrix = deviceMatrix(options.device, paddedLayout(options.program.layout, options.partitioning));
  return {
    matrix,
    sum: deviceSum(matrix, options.bits),
    state: deviceState(matrix, options),
    statistics: options.statistics.layout.length > 0 ? deviceStatistics(options.device, options) : null,
    collected: null,
    isAhead: false,
  };
}

const resultsOf = (shards: readonly DeviceShard[]): ShardResults[] => shards.flatMap(({ results }) => results ?? []);

function contributionOf({ shard, results }: DeviceShard): ShardContribution {
  if (!results) return emptyShard(shard, 0);
  const { count } = results;
  const { loss, metrics } = results.sums();
  return { shard, gradient: null, count, weight: count, loss, statistics: packMetrics(metrics, new BigInt64Array(0)) };
}

function collect(resident: Resident, options: StepOptions & { step: number }, all: readonly DeviceShard[]) {
  const { matrix, sum, statistics } = resident;
  const shards = all.filter(({ results }) => results !== null);
  const results = resultsOf(shards);
  const transfer = deviceTransfer(matrix, (exponents) =>
    results.length > 0 && resultsOf(shards).length === results.length
      ? sum.quantize(results, { step: options.step, exponents })
      : null,
  );
  resident.collected?.transfer.dispose();
  resident.collected = { shards, transfer };
  if (results.length === 0)
    return { shards: all.map(({ shard }) => emptyShard(shard, options.statistics.layout.length)) };
  const measured = { maxima: sum.maximaOf(results), statistics: statistics?.sum(results) ?? new BigInt64Array(0) };
  return { shards: all.map(contributionOf), summed: { ...transfer, ...measured } };
}

function apply(resident: Resident, options: StepOptions, reduced: StepResult, learningRate: number): Applied {
  const { statistics, collected } = resident;
  invariant(collected !== null && reduced.weight > 0, 'an update without samples');
  const sums = collected.transfer.sums(reduced);
  disposeAll([collected.transfer, ...collected.shards]);
  statistics?.update(reduced.statistics, reduced.count);
  return update(resident, options, { sums, reduced, learningRate });
}

interface Update {
  readonly sums: Chunks;
  readonly reduced: StepResult;
  readonly learningRate: number;
}

/** Runs the optimizer, and disposes the sums. Throws NonFinite. */
function update(resident: Resident, { rule }: StepOptions, { sums, reduced, learningRate }: Update): Applied {
  resident.optimizer ??= deviceOptimizer(resident.matrix, { rule, isLocal: false });
  const { matrix, state, optimizer } = resident;
  state.count(1);
  const updates = state.tensors.map((tensor) => tensor.updates);
  const table = matrix.device.upload(optimizer.factorsOf({ ...reduced, learningRate, updates }));
  const measured = optimizer.measure(table, sums, state.matrices);
  const totals = optimizer.update(table, sums, state.matrices, measured);
  disposeAll([table, measured, ...sums]);
  state.publish(state.matrices);
  resident.isAhead = true;
  const { nonFinite, ...applied } = optimizer.read(totals);
  totals.dispose();
  if (nonFinite.length === 0) return { learningRate, ...applied };
  state.download();
  throw becameNonFinite(...firstNonFinite(resident, nonFinite), { rule, reduced });
}

/** Names the tensor, and `value` or its slot. A gradient whose square overflows counts against the value. */
function firstNonFinite(
  { matrix, state }: SharedState,
  [entry = 0]: readonly number[],
): [tensor: string, part: string] {
  const { value, slots } = state.tensors[entry] as TensorState;
  const [part = 'value'] = [['value', value] as const, ...slots].find(([, all]) => !all.every(Number.isFinite)) ?? [];
  return [matrix.layout.entries[entry]?.name as string, part];
}

/** Adds the remedies to an out-of-memory error of the methods that allocate. */
function withRemedies(replica: Replica, microBatch: number): Replica {
  const guarded =
    <Args extends unknown[], T>(method: (...args: Args) => T) =>
    (...args: Args): T =>
      withTrainingRemedies(microBatch, () => method(...args));
  const { beginShard, prefetch, backward, update, endShard, average } = replica;
  return {
    ...replica,
    beginShard: guarded(beginShard),
    prefetch: guarded(prefetch),
    backward: guarded(backward),
    update: guarded(update),
    endShard: guarded(endShard),
    average: guarded(average),
  };
}
