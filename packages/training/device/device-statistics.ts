// Holds a stage's running batch statistics on the device, and computes there what state/batch-statistics.ts computes on
// the host, with the same float64 operations. One vector of integer sums crosses the bus each way per step.

import { notANumber } from '@thaw/common/wire/frames/announcement.ts';
import { type Device, type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import { deviceKernel } from '@thaw/engine/device/device-kernel.ts';
import type { GraphOps } from '@thaw/engine/device/graph-ops.ts';
import type { Node } from '@thaw/engine/tensorflow/graph.ts';
import { constantOf } from '@thaw/engine/tensorflow/tensor-memory.ts';
import type { StatisticsEntry } from '@thaw/graph/stages/batch-statistics.ts';
import { magnitudeExponent } from '../collective/core/scale.ts';
import { contributionMax, fractionBits } from '../state/batch-statistics.ts';
import type { TensorState } from '../state/train-state.ts';
import type { StepOptions } from '../step/training-step.ts';

export interface DeviceStatistics {
  /** The sum of the shards' shardStatistics(). */
  sum(shards: readonly { readonly moments: DeviceTensor | null; readonly count: number }[]): BigInt64Array;
  /** Updates the running statistics from the all-reduced sums. */
  update(sums: BigInt64Array, samples: number): void;
  /** Replaces the running statistics with those that the sums describe, after a round of `steps`. */
  set(sums: BigInt64Array, samples: number, steps: number): void;
  /** Returns a reference to the running statistics, which the caller disposes. */
  share(): DeviceTensor;
  /** Updates a replica's running statistics with a micro-batch's, and disposes the old ones. */
  follow(local: DeviceTensor, moments: DeviceTensor): DeviceTensor;
  /** Copies the running statistics into the TrainState. */
  download(): void;
  dispose(): void;
}

type Rule = StepOptions['statistics'];

export function deviceStatistics(device: Device, { model, state, statistics: rule }: StepOptions): DeviceStatistics {
  const { entries, length } = rule.layout;
  const parts = entries.flatMap(({ mean, variance, offset, channels }) =>
    [mean, variance].map((name, half) => ({
      name,
      start: offset + half * channels,
      channels,
      tensor: state.get(name) as TensorState,
    })),
  );
  const summing = deviceKernel(device, 'statistics', (ops, ...inputs) => [sumGraph(ops, rule, inputs)]);
  const updating = deviceKernel(device, 'statistics', (ops, ...inputs) => {
    const updated = updateGraph(ops, rule, inputs);
    return [updated, ...parts.map(({ start, channels }) => ops.slice(updated, start, channels))];
  });
  let running = device.write({ dtype: 'float32', shape: [length] }, (values) => {
    for (const { tensor, start } of parts) (values as Float32Array).set(tensor.value, start);
  });
  const following = deviceKernel(device, 'statistics', (ops, local, moments) => {
    const shares = entries.flatMap(({ channels, momentum }) => new Array<number>(2 * channels).fill(1 - momentum));
    return [ops.add(local, ops.mul(ops.sub(moments, local), ops.vector(shares, 'float32')))];
  });
  /** `kept` is a factor on each layer's momentum. */
  const pool = (sums: BigInt64Array, { samples, kept, steps }: Record<'samples' | 'kept' | 'steps', number>): void => {
    const numbers = constantOf([samples, kept], 'float64');
    const [updated, ...views] = updating.run(running, numbers, { shape: [length], values: sums });
    running.dispose();
    running = updated;
    model.adoptWeights(new Map(parts.map(({ name }, index) => [name, views[index] as DeviceTensor])));
    for (const { tensor } of parts) tensor.updates += steps;
  };
  return {
    sum(shards) {
      const counts = constantOf(
        shards.map(({ count }) => count),
        'float64',
        [shards.length, 1],
      );
      const [sums] = summing.run(running, counts, ...shards.flatMap(({ moments }) => moments ?? []));
      const values = device.read(sums, (read) => read.slice() as BigInt64Array);
      sums.dispose();
      return values;
    },
    update: (sums, samples) => pool(sums, { samples, kept: 1, steps: 1 }),
    set: (sums, samples, steps) => pool(sums, { samples, kept: 0, steps }),
    share: () => device.share(running),
    follow(local, moments) {
      const [followed] = following.run(local, moments);
      local.dispose();
      return followed;
    },
    download: () =>
      device.read(running, (values) => {
        for (const { tensor, start, channels } of parts)
          tensor.value.set(values.subarray(start, start + channels) as Float32Array);
      }),
    dispose: () => disposeAll([summing, updating, following, running]),
  };
}

function sumGraph(ops: GraphOps, rule: Rule, inputs: readonly Node[]): Node {
  const { add, sub, mul } = ops;
  const [running, counts, ...shards] = inputs as [Node, Node, ...Node[]];
  const { reference, meanOf, isVariance, scale, column } = channelsOf(ops, rule, running);
  const moments = ops.cast(ops.stack(shards), 'float64');
  const meanOffset = meanOf(sub(moments, reference));
  const centered = ops.select(isVariance, add(moments, mul(meanOffset, meanOffset)), meanOffset);
  const scaled = mul(
    mul(
      mul(
        counts,
        column(({ valuesPerSample }) => valuesPerSample),
      ),
      centered,
    ),
    scale,
  );
  const isValid = ops.atMost(ops.op('Abs', [scaled]), contributionMax(rule));
  // Math.round, which rounds halves up.
  const floor = ops.op('Floor', [scaled]);
  const rounded = add(floor, ops.cast(ops.atLeast(sub(scaled, floor), 0.5), 'float64'));
  const sums = ops.sum(ops.cast(ops.select(isValid, rounded, 0), 'int64'), [0]);
  return ops.select(ops.all(isValid, [0]), sums, Number(notANumber));
}

function updateGraph(ops: GraphOps, rule: Rule, inputs: readonly Node[]): Node {
  const { add, sub, mul, div } = ops;
  const [running, numbers, sums] = inputs as [Node, Node, Node];
  const [samples, kept] = ops.split(numbers, 0) as [Node, Node];
  const { reference, meanOf, isVariance, scale, column } = channelsOf(ops, rule, running);
  const centered = div(
    div(ops.cast(sums, 'float64'), scale),
    mul(
      samples,
      column(({ valuesPerSample }) => valuesPerSample),
    ),
  );
  const meanOffset = meanOf(centered);
  const variance = ops.maximum(sub(centered, mul(meanOffset, meanOffset)), 0);
  const pooled = ops.select(isVariance, variance, add(reference, meanOffset));
  const before = mul(
    column(({ momentum }) => momentum),
    kept,
  );
  const now = sub(ops.scalar(1, 'float64'), before);
  return ops.cast(add(mul(reference, before), mul(pooled, now)), 'float32');
}

/** Describes each element of the statistics vector, which is the mean or the variance of one channel. */
function channelsOf(ops: GraphOps, rule: Rule, running: Node) {
  const column = (of: (entry: StatisticsEntry, index: number) => number, dtype: Node['dtype'] = 'float64'): Node =>
    ops.vector(
      rule.layout.entries.flatMap((entry) =>
        Array.from({ length: 2 * entry.channels }, (_, index) => of(entry, index)),
      ),
      dtype,
    );
  const half = (x: Node, which: 0 | 1): Node =>
    ops.gather(
      x,
      column(({ offset, channels }, index) => offset + which * channels + (index % channels), 'int64'),
      x.shape.length - 1,
    );
  const isVariance = column(({ channels }, index) => Number(index >= channels), 'bool');
  const reference = ops.cast(running, 'float64');
  // The power of two below 1 / standard deviation is looked up by the variance's float32 exponent.
  const variance = ops.cast(
    ops.add(
      half(reference, 1),
      column(({ epsilon }) => epsilon),
    ),
    'float32',
  );
  const bits = ops.cast(ops.bitcast(ops.op('Abs', [variance]), 'int32'), 'float64');
  const table = Array.from({ length: 256 }, (_, biased) => 2 ** -Math.ceil(magnitudeExponent(biased << 23) / 2));
  const unit = ops.gather(ops.vector(table, 'float64'), ops.cast(ops.mul(bits, 2 ** -23), 'int64'));
  const scale = ops.mul(
    column((entry) => 2 ** fractionBits(rule, entry)),
    ops.select(isVariance, ops.mul(unit, unit), unit),
  );
  return { reference, meanOf: (x: Node): Node => half(x, 0), isVariance, scale, column };
}
