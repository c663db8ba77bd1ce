// "Did you mean": the candidates nearest to a misspelled name, by edit distance.

import { distance as editDistance } from 'fastest-levenshtein';

const nameCharactersMax = 300;

/** Finds at most `limit` candidates, nearest first, none further than half of the name's length. */
export function nearest(name: string, candidates: readonly string[], limit = 1): string[] {
  // A string this long is not a typo, and the comparison is quadratic.
  if (name.length > nameCharactersMax) return [];
  const furthest = Math.max(1, Math.floor(name.length / 2));
  return candidates
    .filter((candidate) => Math.abs(candidate.length - name.length) <= furthest)
    .map((candidate) => ({ candidate, distance: editDistance(name.toLowerCase(), candidate.toLowerCase()) }))
    .filter(({ distance }) => distance <= furthest)
    .sort((a, b) => a.distance - b.distance)
    .slice(0, limit)
    .map(({ candidate }) => candidate);
}
