// "Did you mean": the candidates nearest to a misspelled name, by edit distance (Levenshtein 1966, one row at a time).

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

export function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const substitute = (row[j - 1] as number) + (a[i - 1] === b[j - 1] ? 0 : 1);
      next.push(Math.min(substitute, (row[j] as number) + 1, (next[j - 1] as number) + 1));
    }
    row = next;
  }
  return row[b.length] as number;
}
