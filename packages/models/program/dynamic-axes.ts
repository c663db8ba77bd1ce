// Dynamic axes of an exported model: batch size and sequence length. During tracing, each is represented by a prime
// that divides no static dimension. Layers can then compute shapes as usual, and a dimension derived from a dynamic one
// is recognized by its prime factor.

import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { contextLengthOf, withSequenceLength } from '@thaw/graph/sequence-length.ts';

/** The prime that represents the batch size. No model has this many channels. */
export const samples = 1_000_003;

/** A graph with a dynamic sequence length, and the prime that represents that length. */
export interface DynamicLengthGraph {
  readonly graph: Graph;
  readonly tokens: number;
}

const tokensMax = 4096;

/**
 * Makes the sequence length dynamic. Returns null for non-text models and for models that need a fixed length, such as
 * those that flatten the sequence.
 */
export function withDynamicLength(graph: Graph): DynamicLengthGraph | null {
  if (inputShapeOf(graph).length !== 1 || !graph.layers.some(({ kind }) => kind === 'Embedding')) return null;
  const sizes = [...new Set(graph.layers.flatMap(({ weights }) => weights.flatMap(({ shape }) => shape)))];
  let tokens = Math.min(contextLengthOf(graph), tokensMax);
  while (tokens > 2 && !(isPrime(tokens) && sizes.every((size) => size % tokens !== 0))) tokens -= 1;
  const resized = tokens > 2 ? withSequenceLength(graph, tokens) : null;
  return resized && { graph: resized, tokens };
}

function isPrime(number: number): boolean {
  for (let factor = 2; factor * factor <= number; factor++) if (number % factor === 0) return false;
  return number > 1;
}
