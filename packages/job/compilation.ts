// The ways in which a GPU can run the backbone, and the order in which a job tries them (ADR 44).

import type { MatmulPrecision } from './resolved-job.ts';

/** XLA in bfloat16 with cuDNN's attention, XLA with plain attention in either precision, or TensorFlow's own kernels. */
export type CompileMode = 'fusedAttention' | 'bfloat16' | 'float32' | 'off';

/** The result of the compilation check. */
export interface CompileChoice {
  readonly mode: CompileMode;
  /** The GPU that was checked, as in the engine class. */
  readonly gpu: string;
  /** The faster modes that failed the check, in order. */
  readonly rejected: readonly { readonly mode: CompileMode; readonly reason: string }[];
}

export const compileModeNames: Readonly<Record<CompileMode, string>> = {
  fusedAttention: 'compiled in bfloat16 with fused attention',
  bfloat16: 'compiled in bfloat16',
  float32: 'compiled in float32',
  off: 'op by op',
};

/** The first compute capability with bfloat16 and with cuDNN's attention (Ampere). */
export const bfloat16CapabilityMin = 8;

/**
 * The last compute capability on which the pinned cuDNN has a deterministic backward pass of attention (Hopper).
 * Capability 10 needs cuDNN 9.18.1, and NVIDIA's Transformer Engine does not use it on 12.
 */
const fusedBackwardCapabilityMax = 9;

/** Reads the major compute capability from an engine class's `gpu`; null for a CPU. */
export function capabilityOf(gpu: string): number | null {
  return gpu === '' ? null : Number(/compute capability (\d+)/.exec(gpu)?.[1]);
}

interface CompileTarget {
  /** The GPU's major compute capability; null for the CPU, on which only tests compile. */
  readonly capability: number | null;
  readonly products?: MatmulPrecision | undefined;
  readonly hasFusableAttention: boolean;
  /** Whether a gradient flows through such an attention layer. */
  readonly trainsAttention: boolean;
}

/** Returns the compiled modes that suit the target, fastest first. */
export function compileModesFor(target: CompileTarget): CompileMode[] {
  const { capability, products, hasFusableAttention, trainsAttention } = target;
  if (products === 'float32' || (capability !== null && capability < bfloat16CapabilityMin)) return ['float32'];
  if (capability === null || !hasFusableAttention) return ['bfloat16'];
  return !trainsAttention || capability <= fusedBackwardCapabilityMax ? ['fusedAttention', 'bfloat16'] : ['bfloat16'];
}

/** Explains why a slower mode runs; null if the fastest one passed. */
export function fallbackWarning({ mode, rejected }: CompileChoice): string | null {
  if (rejected.length === 0) return null;
  const failures = rejected.map((one) => `${compileModeNames[one.mode]}: ${one.reason}`).join('; ');
  return (
    `the model runs ${compileModeNames[mode]}, because a faster mode failed its check on this GPU (${failures}). ` +
    'Please report this, with the output of `thaw doctor --gpu`'
  );
}
