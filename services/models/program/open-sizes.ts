// Sizes that the caller of an exported file chooses: how many samples, and how many tokens a text has. While a program
// is written down, a prime number stands for each, larger than the sizes around it or dividing none of them. So the
// layers reckon with shapes as always, and a size that was made of an open one is known by its factor.

import type { Graph } from '@thaw/common/model/graph.ts';
import { inputShapeOf } from '@thaw/common/model/grid.ts';
import { textPlaces, withTokens } from '@thaw/common/model/text-places.ts';

/** The number of samples. No network has so many channels. */
export const samples = 1_000_003;

/** The network for texts of any length, with the prime number that stands for it. */
export interface OpenTexts {
  readonly graph: Graph;
  readonly tokens: number;
}

const tokensMax = 4096;

/**
 * Opens the length of texts. Null where the network needs just one length, as a flattened text does, and for networks
 * of other samples.
 */
export function openTexts(graph: Graph): OpenTexts | null {
  if (inputShapeOf(graph).length !== 1 || !graph.layers.some(({ kind }) => kind === 'Embedding')) return null;
  const sizes = [...new Set(graph.layers.flatMap(({ weights }) => weights.flatMap(({ shape }) => shape)))];
  let tokens = Math.min(textPlaces(graph), tokensMax);
  while (tokens > 2 && !(isPrime(tokens) && sizes.every((size) => size % tokens !== 0))) tokens -= 1;
  const opened = tokens > 2 ? withTokens(graph, tokens) : null;
  return opened && { graph: opened, tokens };
}

function isPrime(number: number): boolean {
  for (let factor = 2; factor * factor <= number; factor++) if (number % factor === 0) return false;
  return number > 1;
}
