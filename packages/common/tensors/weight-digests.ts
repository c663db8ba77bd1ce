// Caches digests and checks of large weights across runs. Scanning a gigabyte takes seconds, so the cache is keyed by
// the tensors' origins, which require no reading.

import { createHash } from 'node:crypto';
import { DigestCache } from '../data/digest-cache.ts';
import { bytePieces, storedFormOf } from './large-tensor.ts';
import type { Tensor, Weights } from './tensor.ts';

interface CacheOptions {
  readonly cacheDirectory?: string | undefined;
  /** False for a command that writes nothing. */
  readonly keepsDigests?: boolean | undefined;
}

/** Opens the cache, or returns null without a cache folder. */
export function weightDigestCache({ cacheDirectory, keepsDigests: keeps }: CacheOptions): DigestCache | null {
  return cacheDirectory === undefined ? null : new DigestCache({ cacheDirectory, name: 'weights-1', keeps });
}

/** Memoized digests of immutable tensors. */
const digests = new WeakMap<Tensor, string>();

/**
 * Returns the hex SHA-256 of a tensor's values as float32, regardless of the stored dtype. The values must never
 * change.
 */
export function tensorDigest(tensor: Tensor, findings: DigestCache | null = null): string {
  const compute = (): string => {
    const hash = createHash('sha256');
    for (const piece of bytePieces(tensor)) hash.update(piece);
    return hash.digest('hex');
  };
  const { origin } = storedFormOf(tensor) ?? {};
  const digest = digests.get(tensor) ?? (findings && origin ? findings.once({ tensor: origin }, compute) : compute());
  digests.set(tensor, digest);
  return digest;
}

/**
 * Returns a cache key for weights: origins for large tensors and digests for the others. Returns null if no tensor has
 * an origin, because the key would then cost as much as the cached computation.
 */
export function weightsCacheKey(weights: Weights): readonly unknown[] | null {
  if (![...weights.values()].some((tensor) => storedFormOf(tensor)?.origin)) return null;
  return [...weights].map(([name, tensor]) => [
    name,
    tensor.shape,
    storedFormOf(tensor)?.origin ?? tensorDigest(tensor),
  ]);
}

interface CachedQuery {
  /** The disk cache of results; null disables caching. */
  readonly findings: DigestCache | null;
  readonly weights: Weights;
  /** Identifies the computation and all of its inputs other than the weights. */
  readonly query: unknown;
}

/** Returns the cached value for these weights, or computes and caches it. */
export function memoizeByWeights<Found extends string>(
  { findings, weights, query }: CachedQuery,
  compute: () => Found,
): Found {
  const facts = findings && weightsCacheKey(weights);
  return facts ? findings.once({ query, facts }, compute) : compute();
}
