// What was found out about large weights in earlier runs. Going through a gigabyte of them takes seconds each time, so
// digests and checks are found again by the origins of the tensors, which cost nothing.

import { createHash } from 'node:crypto';
import { KeptFindings } from '../data/kept-findings.ts';
import type { Tensor, Weights } from '../model/graph.ts';
import { bytePieces, storedFormOf } from './large-tensor.ts';

interface Place {
  readonly cacheDirectory?: string | undefined;
  /** False for a command that writes nothing. */
  readonly keepsDigests?: boolean | undefined;
}

/** The findings of a cache folder; null without one. */
export function weightFindings({ cacheDirectory, keepsDigests: keeps }: Place): KeptFindings | null {
  return cacheDirectory === undefined ? null : new KeptFindings({ cacheDirectory, name: 'weights-1', keeps });
}

/** Digests of tensors whose values never change, each computed when it is first asked for. */
const digests = new WeakMap<Tensor, string>();

/** The hex sha256 of a tensor's values as float32, whatever numbers they are stored in. They must never change. */
export function tensorDigest(tensor: Tensor, findings: KeptFindings | null = null): string {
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
 * All that decides weights, as the facts of a finding: large tensors by their origins, the others by their values. Null
 * where none has an origin, so that the facts would cost as much as the finding.
 */
export function factsOfWeights(weights: Weights): readonly unknown[] | null {
  if (![...weights.values()].some((tensor) => storedFormOf(tensor)?.origin)) return null;
  return [...weights].map(([name, tensor]) => [
    name,
    tensor.shape,
    storedFormOf(tensor)?.origin ?? tensorDigest(tensor),
  ]);
}

interface Question {
  readonly findings: KeptFindings | null;
  readonly weights: Weights;
  /** What is asked, with all that decides the answer beside the weights. */
  readonly asked: unknown;
}

/** The digest that was found of these weights before, or else the one that `compute` finds now. */
export function foundOnce<Found extends string>({ findings, weights, asked }: Question, compute: () => Found): Found {
  const facts = findings && factsOfWeights(weights);
  return facts ? findings.once({ asked, facts }, compute) : compute();
}
