// The optimizers, as Keras 3 defines them. Each updates one tensor in place, elementwise in float64 with a single
// rounding to float32 per stored value, so results are bitwise identical on every machine.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { areFinite, blocksOf, bytesIn, type Range, type UpdateBlock, updateBlock } from './update-kernels.ts';

export interface TensorUpdate {
  /** The tensor's values, [length], changed in place. */
  readonly value: Float32Array;
  /** The optimizer's slots by name, [length] each, changed in place. */
  readonly slots: ReadonlyMap<string, Float32Array>;
  /** This update's number, counted from 1. */
  readonly update: number;
  readonly learningRate: number;
  /** Decoupled weight decay (Loshchilov & Hutter, ICLR 2019); 0 for biases and normalization layers. */
  readonly decay: number;
  /** A factor on the squared gradient in the second moment; 1 by default. */
  readonly squareFactor?: number | undefined;
  /**
   * Puts the gradient of a range into the block, which holds the range's values; penalties and clipping are included.
   */
  readGradient(range: Range): void;
}

/**
 * The optimizer's per-tensor slots. Slots with the same name have the same meaning, so a later stage can reuse them.
 */
export function slotNames(optimizer: Optimizer): readonly string[] {
  switch (optimizer.kind) {
    case 'sgd':
      return [];
    case 'momentum':
      return ['velocity'];
    case 'adam':
    case 'adamw':
      return ['m', 'v'];
    case 'rmsprop':
      return optimizer.momentum > 0 ? ['meanSquare', 'step'] : ['meanSquare'];
    default:
      return assertNever(optimizer, 'optimizer');
  }
}

export function decayOf(optimizer: Optimizer): number {
  return optimizer.kind === 'adamw' ? optimizer.weightDecay : 0;
}

/** Updates one tensor in place. Returns `value` or the name of a slot if it became NaN or infinite, and else null. */
export function updateTensor(optimizer: Optimizer, tensor: TensorUpdate): string | null {
  const block = updateBlock();
  const step = stepOf(optimizer, tensor);
  const slots = slotNames(optimizer).map((name, i) => {
    return { name, values: tensor.slots.get(name) as Float32Array, part: block.slots[i] as Float32Array };
  });
  const all = [{ name: 'value', values: tensor.value, part: block.value }, ...slots];
  const nonFinite = new Set<string>();
  for (const range of blocksOf(tensor.value.length)) {
    const { start, end } = range;
    for (const { values, part } of all) part.set(values.subarray(start, end));
    tensor.readGradient(range);
    step(block.kernels, bytesIn(range));
    for (const { name, values, part } of all) {
      if (!areFinite(block, part, end - start)) nonFinite.add(name);
      values.set(part.subarray(0, end - start), start);
    }
  }
  return all.find(({ name }) => nonFinite.has(name))?.name ?? null;
}

type Step = (kernels: UpdateBlock['kernels'], bytes: number) => void;

/** Returns the kernel call that updates one block. The block's slots are in the order of slotNames. */
function stepOf(
  optimizer: Optimizer,
  { learningRate, decay: decayRate, update, squareFactor = 1 }: TensorUpdate,
): Step {
  const decay = learningRate * decayRate;
  switch (optimizer.kind) {
    case 'sgd':
      return (kernels, bytes) => kernels.sgd(bytes, learningRate, decay);
    case 'momentum': {
      // As in Keras: v = momentum * v - rate * g; w += v, or w += momentum * v - rate * g with Nesterov.
      const { momentum, nesterov } = optimizer;
      return (kernels, bytes) => kernels.momentum(bytes, momentum, nesterov, learningRate, decay);
    }
    case 'adam':
    case 'adamw': {
      // Kingma & Ba, ICLR 2015, with Keras' placement of epsilon.
      const { beta1, beta2, epsilon } = optimizer;
      const rate = stepSize(optimizer, learningRate, update);
      return (kernels, bytes) => kernels.adam(bytes, beta1, beta2, (1 - beta2) * squareFactor, epsilon, rate, decay);
    }
    case 'rmsprop': {
      // Hinton's lecture 6e, with Keras' placement of epsilon and momentum.
      const { rho, epsilon, momentum } = optimizer;
      return (kernels, bytes) =>
        kernels.rmsprop(bytes, rho, (1 - rho) * squareFactor, epsilon, momentum, learningRate, decay);
    }
    default:
      return assertNever(optimizer, 'optimizer');
  }
}

/** The learning rate of an update, with Adam's bias correction. */
export function stepSize(optimizer: Optimizer, learningRate: number, update: number): number {
  if (!('beta1' in optimizer)) return learningRate;
  return (learningRate * Math.sqrt(1 - powerOf(optimizer.beta2, update))) / (1 - powerOf(optimizer.beta1, update));
}

/** Exponentiation by squaring. It uses only multiplication, so it is bitwise identical in every JavaScript engine. */
export function powerOf(base: number, exponent: number): number {
  let power = 1;
  for (let rest = exponent, square = base; rest > 0; rest = Math.floor(rest / 2), square *= square) {
    if (rest % 2 === 1) power *= square;
  }
  return power;
}
