// The verdicts of the GPU self-test, each from two finished runs of the same job.

import { shortText } from '@thaw/common/text/number-text.ts';
import type { Trained } from './run-job.ts';

export interface Verdict {
  readonly ok: boolean;
  /** Set with `ok` if a failure only makes jobs slower. */
  readonly isWarning?: boolean;
  readonly found: string;
  /** The measurements behind `found`, for the report. */
  readonly values?: object;
}

/**
 * The largest relative error of a healthy GPU: 20 times the largest one measured for the workloads on a CPU. Other
 * float32 kernels (Eigen or WebAssembly instead of oneDNN) gave 2.3e-5. Rounding the inputs of every matmul and
 * convolution, forward and backward, to TF32's 10 mantissa bits gave 1.0e-3. Measure again after changing a workload.
 */
export const tolerances = { float32: 5e-4, tf32: 2e-2 } as const;

/**
 * Lower bound of the denominator of a relative error. The updates of weight matrices have norms of 5e-3 to 2e-2, but
 * some updates are only rounding noise, such as that of attention's key bias, whose exact gradient is zero.
 */
const normMin = 3e-3;

/** Compares the losses, and each tensor's update separately, so that large tensors cannot hide a wrong small one. */
export function compareResults(gpu: Trained, cpu: Trained, tolerance: number): Verdict {
  const errors: Record<string, number> = {};
  for (const [name, update] of cpu.updates) errors[name] = relativeError(gpu.updates.get(name) ?? [], update);
  errors.losses = relativeError(gpu.losses, cpu.losses);
  const error = Math.max(...Object.values(errors));
  const ok = error <= tolerance;
  const where = ok ? '' : ` in ${Object.keys(errors).find((name) => Object.is(errors[name], error))}`;
  const found = `relative error ${error.toExponential(1)} (limit ${tolerance.toExponential()})${where}`;
  return { ok, found, values: { error, tolerance, errors } };
}

function relativeError(found: ArrayLike<number>, expected: ArrayLike<number>): number {
  const norm = (values: number[]): number => Math.sqrt(values.reduce((sum, value) => sum + value ** 2, 0));
  const difference = Array.from(expected, (value, i) => Number(found[i]) - value);
  return norm(difference) / Math.max(norm(Array.from(expected)), normMin);
}

export function compareDigests(run: Trained, other: Trained): Verdict {
  const values = { digests: [run.weightsDigest, other.weightsDigest] };
  if (run.weightsDigest !== other.weightsDigest) return { ok: false, found: 'the weights differ', values };
  if (run.hasZeroKernel) return { ok: false, found: 'the trained weights are zero', values };
  // Only kernels count: the statistics of batch normalization also move when every result is zero.
  const ok = [...run.updates].some(([name, update]) => name.endsWith('kernel') && update.some((value) => value !== 0));
  return { ok, found: ok ? 'bitwise identical weights' : 'training did not change the weights', values };
}

/** Never fails: the models are too small to saturate a GPU. */
export function compareSpeed({ stepSeconds: gpuSeconds }: Trained, { stepSeconds: cpuSeconds }: Trained): Verdict {
  const found = `GPU ${shortText(1000 * gpuSeconds)} ms, one CPU thread ${shortText(1000 * cpuSeconds)} ms`;
  return { ok: true, found, values: { gpuSeconds, cpuSeconds } };
}
