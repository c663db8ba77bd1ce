// The simulated model: four tiny tensors. A shard's gradient is a function of the weights, step and shard only.
// Magnitudes range from zero through denormals to ordinary values, with an occasional NaN, to cover every scaling and
// rounding path.

import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { WeightRole } from '@thaw/graph/layers/layer.ts';
import { type LayoutEntry, type TensorLayout, tensorLayout } from '@thaw/graph/weights/tensor-layout.ts';

const specs: readonly { readonly name: string; readonly shape: readonly number[]; readonly role: WeightRole }[] = [
  { name: 'head/kernel', shape: [3, 4], role: 'kernel' },
  { name: 'head/bias', shape: [3], role: 'bias' },
  { name: 'last/kernel', shape: [5], role: 'kernel' },
  { name: 'first/kernel', shape: [7], role: 'kernel' },
];

export interface StageTensors {
  readonly specs: typeof specs;
  readonly layout: TensorLayout;
}

/** Each stage unfreezes one more tensor. */
const stages = [2, 3, 4].map((count): StageTensors => tensorsOf(count));

/** All tensors, as used for ranking blocks. */
export const wholeModel = tensorsOf(specs.length);

export function stageTensors(stage: number): StageTensors {
  return stages[Math.min(stage, stages.length - 1)] as StageTensors;
}

function tensorsOf(count: number): StageTensors {
  const layout = tensorLayout(specs.slice(0, count));
  return { specs: specs.slice(0, count), layout };
}

export const source: Weights = new Map(
  specs.map(({ name, shape }, tensor) => {
    const length = shape.reduce((product, size) => product * size, 1);
    return [name, { shape, data: Float32Array.from({ length }, (_, i) => signed(mixed(1, tensor, i))) }];
  }),
);

export interface ShardStep {
  readonly step: number;
  readonly shard: number;
  /** An epoch's first step has samples and no NaN, because a job fails if it skips a whole epoch. */
  readonly startsEpoch?: boolean;
  /** Set while divergence restarts the stage. */
  readonly mayDiverge?: boolean | undefined;
}

/** How many samples the shard has in the step. */
export function samplesOf({ step, shard, startsEpoch }: ShardStep): number {
  const drawn = mixed(step, shard, 2);
  return drawn % 9 === 0 && !startsEpoch ? 0 : 1 + (drawn % 16);
}

/** Whether the shard's gradient in the step contains NaN. */
export function hasNan(at: ShardStep): boolean {
  return samplesOf(at) > 0 && !at.startsEpoch && mixed(at.step, at.shard, 3) % 150 === 0;
}

/** Simulates a shard's forward and backward pass: fills `target` in layout order. */
export function computeGradient(
  { entries }: TensorLayout,
  valuesOf: (tensor: string) => Float32Array,
  place: ShardStep,
  target: Float32Array,
): { readonly loss: number; readonly correct: number } {
  const { step, shard } = place;
  const count = samplesOf(place);
  for (const [tensor, entry] of entries.entries()) {
    fillTensor(entry, { ...place, tensor, count, values: valuesOf(entry.name), target });
  }
  if (hasNan(place)) target[mixed(step, shard, 4) % target.length] = Number.NaN;
  // All shards share a factor, so that the loss sometimes rises enough to restart a stage.
  const loss = Math.abs(signed(mixed(step, shard, 5))) * count * 2 ** (mixed(step, 0, 8) % 4);
  const correct = mixed(step, shard, 6) % (count + 1);
  const diverges = place.mayDiverge && !place.startsEpoch && mixed(step, 0, 9) % 5 === 0;
  return { loss: diverges ? loss + 1e12 : loss, correct };
}

interface TensorPass extends ShardStep {
  readonly tensor: number;
  readonly count: number;
  readonly values: Float32Array;
  readonly target: Float32Array;
}

function fillTensor({ offset, length }: LayoutEntry, pass: TensorPass): void {
  const { step, shard, tensor, count, values, target } = pass;
  const kind = mixed(step, tensor, 7) % 16;
  // Zero, denormal, or very large on one shard and small on another.
  const size =
    kind === 0 || mixed(step, 0, 8) % 24 === 0 ? 0 : kind === 1 ? 2 ** -140 : 2 ** -(mixed(step, shard, 9) % 20);
  for (let i = 0; i < length; i++) {
    const pull = size > 2 ** -100 ? 0.1 * (values[i] as number) : 0;
    target[offset + i] = count * size * (pull + signed(mixed(step, 31 * shard + tensor, 64 + i)));
  }
}

/** Hashes three numbers to 32 bits. */
function mixed(a: number, b: number, c: number): number {
  let bits = Math.imul(a, 0x9e3779b1) ^ Math.imul(b + 1, 0x85ebca6b) ^ Math.imul(c + 1, 0xc2b2ae35);
  bits = Math.imul(bits ^ (bits >>> 15), 0x2c1b3c6d);
  bits = Math.imul(bits ^ (bits >>> 12), 0x297a2d39);
  return (bits ^ (bits >>> 15)) >>> 0;
}

/** Turns bits into a number in [-1, 1). */
function signed(bits: number): number {
  return bits / 2 ** 31 - 1;
}
