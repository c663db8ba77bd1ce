// Globs over layer paths: `*` matches within one path segment, `**` across segments, and `?` one character. The whole
// path must match. Matching takes O(path length x glob length) time for any pattern.

const anyStar = /(\*{2,}|\*|\?)/;

export interface Glob {
  test(path: string): boolean;
}

export function globPattern(glob: string): Glob {
  const tokens = glob.split(anyStar).flatMap((part) => (anyStar.test(part) ? [part] : [...part]));
  return { test: (path) => matches(tokens, path) };
}

/** Matches by NFA simulation: reads the path once and tracks every reachable position in the glob. */
function matches(tokens: readonly string[], path: string): boolean {
  let positions = afterStars(tokens, new Set([0]));
  for (const character of path) {
    const next = new Set<number>();
    for (const position of positions) {
      const token = tokens[position];
      if (token === undefined) continue;
      if (token.startsWith('**') || (token === '*' && character !== '/')) next.add(position);
      else if (token === character || (token === '?' && character !== '/')) next.add(position + 1);
    }
    positions = afterStars(tokens, next);
  }
  return positions.has(tokens.length);
}

/** Adds the positions after stars, because a star also matches the empty string. */
function afterStars(tokens: readonly string[], positions: Set<number>): Set<number> {
  // The loop also visits positions that are added while it runs.
  for (const position of positions) if (tokens[position]?.startsWith('*')) positions.add(position + 1);
  return positions;
}
