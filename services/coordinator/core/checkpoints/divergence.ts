// Finds the members that disagree on a value that must be identical on all of them.

/** Describes the members whose value differs: the minority, or all if there is no majority. Null if all are equal. */
export function describeDivergence(names: readonly string[], values: readonly string[]): string | null {
  const byValue = new Map<string, string[]>();
  for (const [i, key] of values.entries()) byValue.set(key, [...(byValue.get(key) ?? []), names[i] as string]);
  if (byValue.size <= 1) return null;
  const groups = [...byValue].sort(([, a], [, b]) => a.length - b.length);
  const all = groups.map(([value, members]) => `${members.join(', ')}: ${value}`).join('; ');
  const [[, fewest], [, next]] = groups as [[string, string[]], [string, string[]]];
  const who = fewest.length < next.length ? `${fewest.join(', ')} differs from the others` : 'the trainers differ';
  return `${who}: ${all}`;
}
