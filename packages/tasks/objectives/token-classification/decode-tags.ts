// Chooses one BIO tag per word from the model's probabilities.

import type { GridSize } from '@thaw/graph/output-spec.ts';
import { argmax } from '../classification/argmax.ts';
import { tagOf, typeOf } from './bio-tags.ts';

/** Keeps a probability that underflowed to 0 from making all sequences equally unlikely. */
const probabilityMin = 1e-45;

/** `words` has the probabilities of each word's tags. Without a `decoding`, each word's tag is chosen separately. */
export function decodeTags(words: readonly Float32Array[], decoding: GridSize['decoding']): number[] {
  return decoding === 'viterbi' ? viterbi(words) : words.map(argmax);
}

/**
 * The most probable sequence in which every I- tag continues an entity of its type. Without that constraint, a model
 * that is unsure of an entity's type splits it into several wrong entities.
 */
function viterbi(words: readonly Float32Array[]): number[] {
  const predecessors: number[][] = [];
  // The log probability of the best sequence that ends in each tag. A text starts outside any entity.
  let scores: number[] = Array.from(words[0] ?? [], (_, tag) => (tag === 0 ? 0 : -Infinity));
  for (const probabilities of words) {
    const [before, best] = [scores, argmax(scores)];
    const from = before.map((_, tag) => (isInside(tag) ? bestOfEntity(before, tag) : best));
    scores = from.map((previous, tag) => (before[previous] as number) + logOf(probabilities[tag] as number));
    predecessors.push(from);
  }
  const tags: number[] = [];
  let tag = argmax(scores);
  for (const from of predecessors.toReversed()) {
    tags.push(tag);
    tag = from[tag] as number;
  }
  return tags.reverse();
}

const isInside = (tag: number): boolean => tag !== 0 && tag === tagOf(typeOf(tag), false);
const logOf = (probability: number): number => Math.log(Math.max(probability, probabilityMin));

/** The better of the two tags that may precede an I- tag. */
function bestOfEntity(scores: readonly number[], inside: number): number {
  const begin = tagOf(typeOf(inside), true);
  return (scores[inside] as number) > (scores[begin] as number) ? inside : begin;
}
