// Determines how much generated text is safe to stream. It holds back incomplete characters and any suffix that could
// become a stop sequence.

export interface StreamableText {
  readonly text: string;
  /** Whether a stop sequence was found; `text` ends before it. */
  readonly isAtStop: boolean;
}

/** The stop sequences in `stops` must not be empty. */
export function streamableText(generated: string, stops: readonly string[]): StreamableText {
  // A character may span several tokens, and decodes as U+FFFD until its last token arrives.
  const whole = generated.replace(/\ufffd+$/, '');
  const found = stops.map((stop) => whole.indexOf(stop)).filter((offset) => offset >= 0);
  if (found.length > 0) return { text: whole.slice(0, Math.min(...found)), isAtStop: true };
  let end = Math.max(0, whole.length - Math.max(0, ...stops.map(({ length }) => length)));
  while (end < whole.length && !stops.some((stop) => stop.startsWith(whole.slice(end)))) end += 1;
  return { text: whole.slice(0, end), isAtStop: false };
}
