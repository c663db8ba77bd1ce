// Encodes what a shard has changed in a round as one int32 word per parameter, and decodes the sum of all shards' words
// (docs/collective.md). The scale follows from the optimizer, so a member adds up its shards as they finish.
// device/round-graph.ts has the same formulas for a GPU.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { roundingKey } from '../collective/core/gradient-sum.ts';
import { decayOf, powerOf, stepSize } from '../state/optimizers.ts';
import type { TensorState } from '../state/train-state.ts';
import type { UpdateRule } from '../state/update-rule.ts';
import type { ScheduledRound } from './replica.ts';

/** A word holds the *direction*, which is the mean step per unit of step size, and the change of a second moment. */
export interface WordFormat {
  /** The slot that is averaged geometrically, in the low 16 bits. Without one, the direction has the whole word. */
  readonly secondMoment: string | null;
  /** The slot that is derived from the mean direction. */
  readonly momentum: 'm' | 'velocity' | 'step' | null;
  /** Adam's epsilon. */
  readonly epsilon: number;
  /** A shard's integers are within ± this, so that no sum overflows. */
  readonly levels: number;
  /** The direction that the integer 1 stands for. */
  readonly directionUnit: number;
  /** The change of the second moment's float32 bit pattern that the integer 1 stands for. */
  readonly momentUnit: number;
}

/** The bit pattern of 2^-64. Smaller second moments, which any epsilon outweighs, are raised to it. */
export const momentBitsMin = (127 - 64) << 23;
/** A second moment can change by a factor of 2^128 in a round. Its bit pattern is a piecewise linear logarithm. */
const momentChangeMax = 128 << 23;
/** The largest gradient that SGD can follow for a whole round. */
const gradientMax = 1024;
/** The limit for adaptive optimizers whose hyperparameters give no lower bound on the ratio of a step. */
const ratioMax = 64;

export function wordFormat(optimizer: Optimizer, shards: number): WordFormat {
  const { directionMax, ...slots } = slotRoles(optimizer, shards);
  const levels = slots.secondMoment ? Math.floor((2 ** 15 - 1) / shards) : 2 ** (Math.clz32(shards - 1) - 2);
  const epsilon = 'epsilon' in optimizer ? optimizer.epsilon : 0;
  return { ...slots, epsilon, levels, directionUnit: directionMax / levels, momentUnit: momentChangeMax / levels };
}

/** An adaptive optimizer's step has an upper bound for any gradients, by the Cauchy-Schwarz inequality. */
function slotRoles(optimizer: Optimizer, shards: number) {
  const bound = (squaredRatio: number): number =>
    Math.sqrt(shards) * (squaredRatio > 0 ? Math.min(ratioMax, Math.sqrt(squaredRatio)) : ratioMax);
  switch (optimizer.kind) {
    case 'sgd':
      return { secondMoment: null, momentum: null, directionMax: gradientMax };
    case 'momentum':
      return {
        secondMoment: null,
        momentum: 'velocity' as const,
        directionMax: gradientMax / (1 - optimizer.momentum),
      };
    case 'adam':
    case 'adamw': {
      const { beta1, beta2 } = optimizer;
      const directionMax = bound(((1 - beta1) * (1 - beta1)) / ((1 - beta2) * (1 - (beta1 * beta1) / beta2)));
      return { secondMoment: 'v', momentum: 'm' as const, directionMax };
    }
    case 'rmsprop': {
      const momentum = optimizer.momentum > 0 ? ('step' as const) : null;
      const directionMax = bound(1 / (1 - optimizer.rho)) / (1 - optimizer.momentum);
      return { secondMoment: 'meanSquare', momentum, directionMax };
    }
    default:
      return assertNever(optimizer, 'optimizer');
  }
}

/** How a round moves one tensor: value = start x kept - direction x stepSizes. */
export interface TensorCourse {
  /** The share of the value that weight decay leaves. */
  readonly kept: number;
  /** The sum of the step sizes, and its inverse, which is 0 if the sum is. */
  readonly stepSizes: number;
  readonly inverse: number;
  readonly lastStepSize: number;
  /** The second moment grows by this share for each unit of the squared mean direction. */
  readonly signalShare: number;
}

/** `updates` is the tensor's count before the round. */
export function courseOf(
  { rule, shards }: { readonly rule: UpdateRule; readonly shards: number },
  round: ScheduledRound,
  index: number,
  updates: number,
): TensorCourse {
  const decay = rule.roles[index] === 'kernel' ? decayOf(rule.optimizer) : 0;
  let [kept, rates, stepSizes, lastStepSize] = [1, 0, 0, 0];
  for (const [step, learningRate] of round.learningRates.entries()) {
    const rate = learningRate * (rule.rateFactors[index] as number);
    lastStepSize = stepSize(rule.optimizer, rate, updates + step + 1);
    rates += rate;
    stepSizes += lastStepSize;
    kept *= 1 - rate * decay;
  }
  if (stepSizes < 2 ** -100) return { kept, stepSizes, inverse: 0, lastStepSize, signalShare: 0 };
  const span = { steps: round.learningRates.length, updates, biasCorrection: stepSizes / rates };
  const signalShare = (1 - 1 / shards) * roundShare(rule.optimizer, span);
  return { kept, stepSizes, inverse: 1 / stepSizes, lastStepSize, signalShare };
}

/**
 * Local steps divide the whole squared gradient by the number of shards, although only its noise averages out. The part
 * that all shards share shows in their mean direction, and is added to the second moment after the round. This is the
 * round's weight in that moment, times the factor from a squared direction to the squared gradient over the moment.
 */
function roundShare(optimizer: Optimizer, span: { steps: number; updates: number; biasCorrection: number }): number {
  const { steps, updates, biasCorrection } = span;
  if (optimizer.kind === 'rmsprop') return (1 - powerOf(optimizer.rho, steps)) * powerOf(1 - optimizer.momentum, 2);
  if (!('beta2' in optimizer)) return 0;
  const weight = (1 - powerOf(optimizer.beta2, steps)) / (1 - powerOf(optimizer.beta2, updates + steps));
  return weight * biasCorrection * biasCorrection;
}

/** The stochastic rounding keys of a shard's direction and second moment. */
export function wordKeys({ last }: ScheduledRound, shard: number): readonly [direction: number, moment: number] {
  return [roundingKey(last, 2 * shard), roundingKey(last, 2 * shard + 1)];
}

/** One tensor in a round. `words` and `offset` are its part of the vector, and where that starts. */
export interface TensorWords {
  readonly format: WordFormat;
  readonly course: TensorCourse;
  readonly shared: TensorState;
  readonly words: Int32Array;
  readonly offset: number;
}

/** Adds a shard's change of the tensor to the words. */
export function addChange(tensor: TensorWords, local: TensorState, keys: ReturnType<typeof wordKeys>): void {
  const { format, course, shared, words, offset } = tensor;
  const { levels, secondMoment, momentUnit } = format;
  const [start, end, { kept }] = [shared.value, local.value, course];
  const perValue = course.inverse / format.directionUnit;
  const factor = secondMoment ? 2 ** 16 : 1;
  for (let i = 0; i < words.length; i++) {
    const direction = ((start[i] as number) * kept - (end[i] as number)) * perValue;
    (words[i] as number) += factor * rounded(direction, levels, offset + i, keys[0]);
  }
  if (!secondMoment) return;
  const [before, after] = [bitsOf(shared, secondMoment), bitsOf(local, secondMoment)];
  for (let i = 0; i < words.length; i++) {
    const change = Math.max(momentBitsMin, after[i] as number) - Math.max(momentBitsMin, before[i] as number);
    (words[i] as number) += rounded(change / momentUnit, levels, offset + i, keys[1]);
  }
}

/** Applies the mean of `shards` changes, whose sums the words hold, to the shared tensor. */
export function applyMeanChange({ format, course, shared, words }: TensorWords, shards: number): void {
  const { secondMoment, momentum, epsilon } = format;
  const { value } = shared;
  const [directionUnit, momentUnit] = [format.directionUnit / shards, format.momentUnit / shards];
  const [squares, bits] = secondMoment ? [shared.slots.get(secondMoment), bitsOf(shared, secondMoment)] : [];
  const derived = momentum && shared.slots.get(momentum);
  const lastStep = momentum === 'velocity' ? -course.lastStepSize : course.lastStepSize;
  for (let i = 0; i < words.length; i++) {
    const word = words[i] as number;
    const high = bits ? (word + 2 ** 15) >> 16 : word;
    let direction = high * directionUnit;
    if (bits) bits[i] = Math.max(momentBitsMin, bits[i] as number) + Math.round((word - (high << 16)) * momentUnit);
    if (squares && course.signalShare > 0) {
      const growth = 1 + course.signalShare * direction * direction;
      (squares[i] as number) *= growth;
      direction /= Math.sqrt(growth);
    }
    value[i] = (value[i] as number) * course.kept - direction * course.stepSizes;
    if (derived) derived[i] = direction * (momentum === 'm' ? Math.sqrt(squares?.[i] as number) + epsilon : lastStep);
  }
}

function bitsOf({ slots }: TensorState, slot: string): Int32Array {
  const { buffer, byteOffset, length } = slots.get(slot) as Float32Array;
  return new Int32Array(buffer, byteOffset, length);
}

/** Rounds without bias, with the noise of int16 gradients (`dither` in vector-kernels.wat), to at most ± levels. */
function rounded(x: number, levels: number, element: number, key: number): number {
  let hash = (4 * (element >>> 3) + (element & 3) + key) | 0;
  hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d);
  hash = Math.imul(hash ^ (hash >>> 15), 0x846ca68b);
  const noise = ((hash ^ (hash >>> 16)) >>> (4 * (element & 4))) & 0xffff;
  return Math.max(-levels, Math.min(levels, Math.floor(x + noise / 2 ** 16)));
}
