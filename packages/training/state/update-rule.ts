// One weight update, identical on every member: converts integer sums to gradients, adds penalties once after the
// all-reduce, clips by global norm, then runs the optimizer. Arithmetic is float64, in order of tensor names; stored
// values are float32.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { WeightRole } from '@thaw/graph/layers/layer.ts';
import type { LayoutEntry, TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Optimizer } from '@thaw/schedule/resolved-stage.ts';
import { decayOf, updateTensor } from './optimizers.ts';
import type { TensorState, TrainState } from './train-state.ts';
import { blocksOf, bytesIn, type Range, readSums, updateBlock } from './update-kernels.ts';
import { updateAverage } from './weight-averages.ts';

export interface UpdateRule {
  readonly optimizer: Optimizer;
  /** Factor on the learning rate of each layout entry, from `layerDecay`. */
  readonly rateFactors: readonly number[];
  readonly roles: readonly WeightRole[];
  /** Strength λ of the penalty λ/2·‖w‖² on kernels. */
  readonly l2: number;
  /** Strength α of the penalty α/2·‖w − w₀‖², w₀ from `pretrained`; plain L2 for tensors that it does not hold. */
  readonly l2sp: number;
  readonly pretrained: Weights;
  readonly clipNorm: number | null;
  /** A factor on the squared gradient in the second moment; 1 by default. */
  readonly squareFactor?: number;
  /** Decay of the moving average of the weights; null = none. */
  readonly emaDecay: number | null;
  /** The stage that is named when a value becomes NaN or infinite. */
  readonly stage: { readonly index: number; readonly name: string };
}

export interface ReducedGradient {
  readonly step: number;
  /** Integer sums of the gradients, in layout order. */
  readonly sums: Int32Array;
  /** An exponent for each layout entry: gradient sum = sums x 2^-exponent. */
  readonly exponents: Int32Array;
  /** The divisor of the gradient sum; greater than 0. */
  readonly weight: number;
}

/** One shard's gradient in a local step. */
export interface LocalGradient extends Pick<ReducedGradient, 'step' | 'weight'> {
  /** The sum over the samples, in layout order. */
  readonly gradient: Float32Array;
}

type Gradient = ReducedGradient | LocalGradient;

/** The metrics of an applied optimizer update. */
export interface Applied {
  readonly learningRate: number;
  /** Global norm of the gradient before clipping, penalties included. */
  readonly gradientNorm: number;
  /** Value of the penalties before the update. */
  readonly penalty: number;
}

/**
 * Updates the state in place by one step. Throws NonFinite when a value becomes NaN or infinite: the state is then lost
 * and must not be stored.
 */
export function applyUpdate(
  state: TrainState,
  layout: TensorLayout,
  options: { readonly rule: UpdateRule; readonly reduced: Gradient; readonly learningRate: number },
): Applied {
  const { rule, reduced, learningRate } = options;
  invariant(reduced.weight > 0, 'an update without samples');
  const tensors = layout.entries.map((entry, index) => tensorOf(state, entry, { index, rule, reduced }));
  const { gradientNorm, penalty } = measure(tensors);
  const factor = clipFactor(rule, gradientNorm);
  for (const [index, tensor] of tensors.entries()) {
    const { current, name } = tensor;
    current.updates += 1;
    const nonFinite = updateTensor(rule.optimizer, {
      value: current.value,
      slots: current.slots,
      update: current.updates,
      learningRate: learningRate * (rule.rateFactors[index] as number),
      decay: rule.roles[index] === 'kernel' ? decayOf(rule.optimizer) : 0,
      squareFactor: rule.squareFactor,
      readGradient(range) {
        readGradient(tensor, range);
        if (factor !== null) updateBlock().kernels.clip(bytesIn(range), factor);
      },
    });
    // Optimizer slots are checked too, because an infinite slot would silently stop its tensor from training.
    if (nonFinite !== null) throw becameNonFinite(name, nonFinite, options);
    if (rule.emaDecay !== null) updateAverage(current, { stage: rule.stage.index, decay: rule.emaDecay });
  }
  return { learningRate, gradientNorm, penalty };
}

/** The factor that clips the gradient; null if it is not clipped. */
function clipFactor({ clipNorm }: UpdateRule, gradientNorm: number): number | null {
  return clipNorm !== null && gradientNorm > clipNorm ? clipNorm / gradientNorm : null;
}

/** A trainable tensor and the inputs to its gradient. */
interface Trained {
  readonly name: string;
  /** The tensor's values and optimizer slots in the training state. */
  readonly current: TensorState;
  /** Sums of this tensor's gradient: all-reduced integers, or a shard's floats. */
  readonly sums: Int32Array | Float32Array;
  /** The dequantization factor. The mean gradient is sums x scale / weight. */
  readonly scale: number;
  readonly weight: number;
  readonly l2: number;
  readonly l2sp: number;
  /** The values that L2-SP pulls toward; null means zero. */
  readonly pretrained: Float32Array | null;
}

function tensorOf(
  state: TrainState,
  { name, offset, length }: LayoutEntry,
  { index, rule, reduced }: { index: number; rule: UpdateRule; reduced: Gradient },
): Trained {
  const current = state.get(name);
  invariant(current !== undefined, `${name} is trained but not in the state`);
  return {
    name,
    current,
    sums: ('sums' in reduced ? reduced.sums : reduced.gradient).subarray(offset, offset + length),
    scale: 'sums' in reduced ? 2 ** -(reduced.exponents[index] as number) : 1,
    weight: reduced.weight,
    l2: rule.roles[index] === 'kernel' ? rule.l2 : 0,
    l2sp: rule.l2sp,
    pretrained: rule.pretrained.get(name)?.data ?? null,
  };
}

/**
 * Gradient norm and penalty over all tensors, before anything is changed. The update computes the gradient again, which
 * is cheaper than keeping it.
 */
function measure(tensors: readonly Trained[]): Omit<Applied, 'learningRate'> {
  const { kernels, value } = updateBlock();
  let squares = 0;
  let penalty = 0;
  for (const tensor of tensors) {
    let tensorPenalty = 0;
    for (const range of blocksOf(tensor.sums.length)) {
      if (isPenalized(tensor)) value.set(tensor.current.value.subarray(range.start, range.end));
      tensorPenalty = readGradient(tensor, range, tensorPenalty);
      squares = kernels.addSquares(bytesIn(range), squares);
    }
    penalty += tensorPenalty / 2;
  }
  return { gradientNorm: Math.sqrt(squares), penalty };
}

/**
 * Writes the mean gradient, including penalties, to the block, which must contain the values. Returns `penalty` plus
 * this range's contribution.
 */
function readGradient(tensor: Trained, range: Range, penalty = 0): number {
  const block = updateBlock();
  const bytes = bytesIn(range);
  const lead = readSums(block, tensor.sums, range);
  if (tensor.sums instanceof Float32Array) block.kernels.readFloats(bytes, lead, tensor.weight);
  else block.kernels.readGradient(bytes, lead, tensor.scale, tensor.weight);
  if (!isPenalized(tensor)) return penalty;
  if (tensor.pretrained) block.anchor.set(tensor.pretrained.subarray(range.start, range.end));
  else block.anchor.fill(0);
  return block.kernels.addPenalties(bytes, tensor.l2, tensor.l2sp, penalty);
}

export function isPenalized({ l2, l2sp }: Pick<UpdateRule, 'l2' | 'l2sp'>): boolean {
  return l2 !== 0 || l2sp !== 0;
}

/** The error for a tensor that became NaN or infinite. `part`: `value`, or the name of an optimizer slot. */
export function becameNonFinite(
  tensor: string,
  part: string,
  { rule: { stage }, reduced: { step } }: { readonly rule: UpdateRule; readonly reduced: Pick<Gradient, 'step'> },
): ThawError {
  const what = part === 'value' ? tensor : `the optimizer's ${part} of ${tensor}`;
  return new ThawError(
    'NonFinite',
    `stage "${stage.name}", step ${step}: ${what} became NaN or infinite; lower the learningRate or set gradientClip`,
    { data: { stage: stage.index, step, tensor } },
  );
}
