// Quotes a name for a POSIX shell in commands that users copy, so that a folder named `$(x)` runs nothing.

const plain = /^[\p{L}\p{N}_./:@%+=,-]+$/u;

/** Returns the name unchanged if it is safe, and otherwise in single quotes. */
export function shellWord(text: string): string {
  return plain.test(text) && !text.startsWith('-') ? text : quoted(text);
}

function quoted(text: string): string {
  const name = text.startsWith('-') ? `./${text}` : text;
  return plain.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`;
}
