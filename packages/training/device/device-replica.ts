// The replica of GPU jobs. Tensors on a device are immutable, so a shard starts from references to the shared state.
// Only labels, losses and a few numbers cross the bus in a local step.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { deviceKernel, fusedKernel } from '@thaw/engine/device/device-kernel.ts';
import type { DeviceGradient } from '@thaw/engine/engine.ts';
import { constantOf } from '@thaw/engine/tensorflow/tensor-memory.ts';
import { localRule, type Replica, type ScheduledRound, wordMaxima } from '../rounds/replica.ts';
import { courseOf, wordFormat, wordKeys } from '../rounds/round-words.ts';
import { powerOf, slotNames } from '../state/optimizers.ts';
import { becameNonFinite } from '../state/update-rule.ts';
import type { StepOptions } from '../step/training-step.ts';
import type { Chunks, DeviceMatrix } from './device-matrix.ts';
import { deviceOptimizer, type Totals } from './device-optimizer.ts';
import type { DeviceState } from './device-state.ts';
import type { DeviceStatistics } from './device-statistics.ts';
import { keysOf } from './device-sum.ts';
import { deviceTransfer } from './device-transfer.ts';
import { changeGraph, courseNames, meanGraph } from './round-graph.ts';

export interface SharedState {
  readonly matrix: DeviceMatrix;
  readonly state: DeviceState;
  readonly statistics: DeviceStatistics | null;
}

/** The kernels that the rounds of a stage share. */
export function roundKernels(matrix: DeviceMatrix, { rule, shards }: StepOptions) {
  const slots = slotNames(rule.optimizer);
  const kind = {
    format: wordFormat(rule.optimizer, shards),
    slots,
    hasAverage: rule.emaDecay !== null,
  };
  const optimizer = deviceOptimizer(matrix, { rule: localRule(rule, shards), isLocal: true });
  const encoding = fusedKernel(matrix.device, 'change', (ops, ...inputs) => changeGraph(ops, kind, inputs));
  const decoding = fusedKernel(matrix.device, 'mean', (ops, ...inputs) => meanGraph(ops, kind, inputs));
  const zeros = deviceKernel(matrix.device, 'zeros', (ops, like) => [ops.op('ZerosLike', [like])]);
  return { optimizer, encoding, decoding, zeros, dispose: () => disposeAll([optimizer, encoding, decoding, zeros]) };
}

export type RoundKernels = ReturnType<typeof roundKernels>;

/** A backward pass that has been started. */
interface Pending {
  readonly step: number;
  readonly computed: DeviceGradient;
  readonly gradient: Chunks;
  readonly table: DeviceTensor;
  readonly totals: DeviceTensor;
  measured?: Totals;
}

export function deviceReplica(
  options: StepOptions,
  shared: SharedState & RoundKernels,
  round: ScheduledRound,
): Replica {
  const { matrix, state, statistics, optimizer } = shared;
  const { device, layout } = matrix;
  const trained = (): Chunks[] => state.matrices.slice(0, 1 + slotNames(options.rule.optimizer).length);
  const words: Chunks[] = [];
  const transfer = deviceTransfer(matrix, () => words.pop() ?? null);
  let local: Chunks[] = [];
  let running: DeviceTensor | null = null;
  let assembled: DeviceTensor | null = null;
  let pending: Pending | null = null;
  let published: Chunks[] | null = null;
  const publish = (matrices: Chunks[]): void => {
    state.publish(matrices);
    published = matrices;
  };
  /** Tables that are the same for all shards. */
  const tables = new Map<string, DeviceTensor>();
  const tableOf = (key: string, upload: () => DeviceTensor): DeviceTensor => {
    const table = tables.get(key) ?? upload();
    tables.set(key, table);
    return table;
  };
  const started = (): Pending => {
    invariant(pending !== null, 'a local step begins with its backward pass');
    return pending;
  };
  const endStep = (): void => {
    if (pending) disposeAll([pending.computed, pending.totals, ...pending.gradient]);
    pending = null;
  };
  const update = ({ step, computed, gradient, table, totals }: Pending): void => {
    optimizer.update(table, gradient, local, totals).dispose();
    if (statistics) running = statistics.follow(running as DeviceTensor, computed.moments as DeviceTensor);
    // After its last step, the shard's weights are not needed. Switching now overlaps with the GPU's work.
    publish(step < round.last ? local : state.matrices);
  };
  const dropLocal = (): void => {
    endStep();
    disposeAll([running, ...local.flat()]);
  };
  return {
    beginShard() {
      dropLocal();
      if (published !== state.matrices) publish(state.matrices);
      local = trained().map((chunks) => chunks.map((chunk) => device.share(chunk)));
      running = statistics?.share() ?? null;
    },
    prefetch(work) {
      assembled?.dispose();
      const tensor = options.program.featuresOnDevice(work.batch.features);
      assembled = tensor;
      return { ...work, batch: { ...work.batch, features: { assemble: () => device.share(tensor) } } };
    },
    backward(step, { batch, count: weight }) {
      endStep();
      const learningRate = round.learningRates[step - round.first] as number;
      const updates = state.tensors.map((tensor) => tensor.updates + 1 + step - round.first);
      // An upload waits for the device, so it comes before the backward pass.
      const table = tableOf(`${step} ${weight}`, () =>
        device.upload(optimizer.factorsOf({ learningRate, weight, updates })),
      );
      const computed = options.program.gradientsOnDevice(batch);
      const gradient = matrix.chunksOf(computed.gradient);
      pending = { step, computed, gradient, table, totals: optimizer.measure(table, gradient, local) };
      if (!round.maySkip) update(pending);
    },
    measure() {
      const step = started();
      step.measured = optimizer.read(step.totals);
      const { loss, metrics } = step.computed.sums();
      return { loss, metrics, nonFinite: step.measured.nonFinite };
    },
    update() {
      const step = started();
      if (round.maySkip) update(step);
      endStep();
      return step.measured as Totals;
    },
    endShard(shard) {
      // Every shard adds to a sum, so that XLA compiles one kernel, and rounding cannot depend on the shard's member.
      words[0] ??= (local[0] as Chunks).map((chunk) => shared.zeros.run(chunk)[0]);
      const keys = device.upload(keysOf(wordKeys(round, shard)));
      const constants = [tableOf('course', () => courseTable(options, shared, round, 1)), keys];
      const read = [matrix.entries, matrix.starts, ...trained(), ...local];
      const totals = matrix.pass({ kernel: shared.encoding, constants, read, replaced: words });
      const [entry] = optimizer.read(totals).nonFinite;
      disposeAll([totals, keys]);
      const name = layout.entries[entry ?? -1]?.name;
      if (name) throw becameNonFinite(name, 'value', { rule: options.rule, reduced: { step: round.last } });
      return statistics?.sum([{ moments: running, count: shardSamples(options) }]) ?? new BigInt64Array(0);
    },
    sum() {
      dropLocal();
      return { ...transfer, maxima: wordMaxima(layout.entries.length), statistics: new BigInt64Array(0) };
    },
    average(reduced) {
      dropLocal();
      const steps = round.learningRates.length;
      const [sums, table] = [transfer.sums(reduced), courseTable(options, shared, round, reduced.weight)];
      const pass = {
        kernel: shared.decoding,
        constants: [table],
        read: [matrix.entries, sums],
        replaced: state.matrices,
      };
      disposeAll([matrix.pass(pass), table, ...sums]);
      state.count(steps);
      statistics?.set(reduced.statistics, reduced.weight * shardSamples(options), steps);
    },
    dispose() {
      dropLocal();
      disposeAll([transfer, assembled, ...tables.values(), ...words.flat()]);
      state.publish(state.matrices);
    },
  };
}

/** A shard's running statistics count as those of one full micro-batch. */
function shardSamples({ statistics, shards }: StepOptions): number {
  return statistics.samplesMax / shards;
}

function courseTable(options: StepOptions, { matrix, state }: SharedState, round: ScheduledRound, shards: number) {
  const emaShare = 1 - powerOf(options.rule.emaDecay ?? 0, round.learningRates.length);
  const rows = state.tensors.flatMap(({ updates }, index) => {
    const course = { ...courseOf(options, round, index, updates), share: 1 / shards, emaShare };
    return courseNames.map((name) => course[name]);
  });
  return matrix.device.upload(constantOf(rows, 'float32', [state.tensors.length, courseNames.length]));
}
