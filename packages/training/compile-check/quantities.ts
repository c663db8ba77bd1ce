// The results that the compilation check compares, and how far they may differ. Pure.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { sameBytes } from '../probe/determinism.ts';

export interface Quantity {
  readonly name: string;
  readonly kind: keyof typeof tolerances;
  /** Such as the tensors of a gradient. Each is compared separately, so that a large one cannot hide a wrong small one. */
  readonly parts: ReadonlyMap<string, Float32Array>;
}

/** Several times the relative errors of bfloat16 in a few transformer blocks (ADR 44). Zeros have an error of 1. */
const tolerances = { forward: 0.15, gradient: 0.3 };

/** Runs of a compiled computation, which must be bitwise identical. */
export const repetitions = 4;
const partValuesMax = 4096;
/** A part counts as at least this share of a typical one, because some are only rounding noise, such as a key's bias. */
const normShareMin = 0.25;

/** Returns evenly spread values. The stride is odd, so that they do not all come from the same few columns. */
export function sampled(values: Float32Array): Float32Array {
  const stride = Math.ceil(values.length / partValuesMax) | 1;
  return Float32Array.from({ length: Math.ceil(values.length / stride) }, (_, i) => values[i * stride] as number);
}

export function forwardQuantity(name: string, values: Float32Array): Quantity {
  return { name, kind: 'forward', parts: new Map([['', sampled(values)]]) };
}

/** Throws EngineUnavailable unless two runs have the same result. */
export function requireRepeated(name: string, first: Float32Array, again: Float32Array): void {
  if (!sameBytes(first, again)) throw new ThawError('EngineUnavailable', `${name}: two runs gave different results`);
}

export interface Deviation {
  readonly name: string;
  readonly error: number;
  readonly limit: number;
}

/** Returns the deviation that comes closest to its limit, or exceeds it most. */
export function worstDeviation(
  found: readonly Quantity[],
  expected: readonly Quantity[],
  limits = tolerances,
): Deviation {
  const deviations = expected.flatMap((quantity, i) => deviationsOf(found[i], quantity, limits[quantity.kind]));
  return deviations.reduce((worst, one) => (one.error / one.limit > worst.error / worst.limit ? one : worst));
}

/** Describes the worst deviation; null if all are within their limits. */
export function disagreement(found: readonly Quantity[], expected: readonly Quantity[]): string | null {
  const { name, error, limit } = worstDeviation(found, expected);
  return error <= limit
    ? null
    : `${name}: found a relative error of ${error.toPrecision(2)}; expected at most ${limit}`;
}

function deviationsOf(found: Quantity | undefined, { name, parts }: Quantity, limit: number): Deviation[] {
  const norms = Array.from(parts.values(), rootMeanSquare).sort((a, b) => a - b);
  const normMin = normShareMin * (norms[norms.length >> 1] ?? 0);
  return Array.from(parts, ([part, expected]) => {
    const values = found?.parts.get(part);
    // Training reports a non-finite reference itself.
    const difference = rootMeanSquare(
      expected.map((value, i) => (Number.isFinite(value) ? Number(values?.[i]) - value : 0)),
    );
    const error =
      difference === 0 ? 0 : difference / Math.max(rootMeanSquare(expected.filter(Number.isFinite)), normMin || 0);
    return { name: part ? `${name} of ${part}` : name, error: Number.isNaN(error) ? Infinity : error, limit };
  });
}

function rootMeanSquare(values: Float32Array): number {
  return Math.sqrt(values.reduce((sum, value) => sum + value * value, 0) / Math.max(1, values.length));
}
