// Normalizes whitespace in a job file pasted from a web page, word processor or old editor. The length is unchanged, so
// error locations stay correct.

/** Unicode spaces other than U+0020, which YAML does not treat as separators or indentation. */
const unicodeSpace = /[\u00A0\u2000-\u200A\u202F\u205F\u3000]/;

/** Converts lone CRs to LF, and Unicode spaces to ASCII spaces except inside a value. */
export function normalizeWhitespace(text: string): string {
  const withLf = text.replace(/\r(?!\n)/g, '\n');
  return unicodeSpace.test(withLf) ? withLf.split('\n').map(normalizeLine).join('\n') : withLf;
}

function normalizeLine(line: string): string {
  if (!unicodeSpace.test(line)) return line;
  const characters = [...line.trimEnd().padEnd(line.length)];
  let quote: string | null = null;
  let before = ' ';
  for (const [at, character] of characters.entries()) {
    const followsSeparator = /[\s:,[\]{}-]/.test(before);
    if (quote !== null) quote = character === quote ? null : quote;
    else if (followsSeparator && /['"]/.test(character)) quote = character;
    else if (followsSeparator && unicodeSpace.test(character)) characters[at] = ' ';
    before = characters[at] as string;
  }
  return characters.join('');
}
