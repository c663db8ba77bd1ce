// Normalizes whitespace in a job file pasted from a web page, word processor or old editor. The length is unchanged, so
// error locations stay correct.

/** Unicode spaces other than U+0020, which YAML does not treat as separators or indentation. */
const oddSpace = /[\u00A0\u2000-\u200A\u202F\u205F\u3000]/;

/** Converts lone CRs to LF, and Unicode spaces to ASCII spaces except inside a value. */
export function plainText(text: string): string {
  const lined = text.replace(/\r(?!\n)/g, '\n');
  return oddSpace.test(lined) ? lined.split('\n').map(plainLine).join('\n') : lined;
}

function plainLine(line: string): string {
  if (!oddSpace.test(line)) return line;
  const characters = [...line.trimEnd().padEnd(line.length)];
  let quote: string | null = null;
  let before = ' ';
  for (const [at, character] of characters.entries()) {
    const isBetween = /[\s:,[\]{}-]/.test(before);
    if (quote !== null) quote = character === quote ? null : quote;
    else if (isBetween && /['"]/.test(character)) quote = character;
    else if (isBetween && oddSpace.test(character)) characters[at] = ' ';
    before = characters[at] as string;
  }
  return characters.join('');
}
