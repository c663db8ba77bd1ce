// Parses JSON Lines, as in event files, logs and the output of --json.

export function jsonLines<Line = Record<string, unknown>>(text: string): Line[] {
  const lines = text.trim().split('\n');
  return lines.map((line) => JSON.parse(line) as Line);
}
