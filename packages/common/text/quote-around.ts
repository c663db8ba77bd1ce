// Extracts a span of text with its surrounding context, for display.

export interface Quote {
  readonly before: string;
  readonly found: string;
  readonly after: string;
}

/** A one-line quote. `room`: maximum characters of context on each side, trimmed to whole words. */
export function quoteAround(text: string, start: number, end: number, room: number): Quote {
  const before = oneLine(text.slice(0, start));
  const after = oneLine(text.slice(end));
  return {
    before: before.length <= room ? before.trimStart() : `…${before.slice(-room).replace(/^\S*/, '')}`,
    found: oneLine(text.slice(start, end)),
    after: after.length <= room ? after.trimEnd() : `${after.slice(0, room).replace(/\S*$/, '')}…`,
  };
}

function oneLine(text: string): string {
  return text.replace(/\s+/g, ' ');
}
