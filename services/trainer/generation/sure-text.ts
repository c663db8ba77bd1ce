// Tells how much of a text that is being written can be shown: not half a character, and nothing that may turn out to
// begin a stop.

export interface SureText {
  readonly text: string;
  /** Whether a stop has come, before which the text ends. */
  readonly isAtStop: boolean;
}

/** `stops`: none of them is empty. */
export function sureText(written: string, stops: readonly string[]): SureText {
  // A character may be several tokens, and is decoded as the sign for unreadable bytes until the last one has come.
  const whole = written.replace(/\ufffd+$/, '');
  const found = stops.map((stop) => whole.indexOf(stop)).filter((place) => place >= 0);
  if (found.length > 0) return { text: whole.slice(0, Math.min(...found)), isAtStop: true };
  let end = Math.max(0, whole.length - Math.max(0, ...stops.map(({ length }) => length)));
  while (end < whole.length && !stops.some((stop) => stop.startsWith(whole.slice(end)))) end += 1;
  return { text: whole.slice(0, end), isAtStop: false };
}
