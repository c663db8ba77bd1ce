// Iterates over lines lazily, because splitting a million lines at once would use too much memory.

export interface TextLine {
  readonly content: string;
  /** Number of the line, counted from 1. */
  readonly line: number;
}

/** The lines of a text that are not blank. */
export function* linesOf(text: string): Generator<TextLine> {
  let line = 1;
  for (let start = 0; start < text.length; line++) {
    const found = text.indexOf('\n', start);
    const end = found < 0 ? text.length : found;
    const content = text.slice(start, end);
    if (content.trim() !== '') yield { content, line };
    start = end + 1;
  }
}
