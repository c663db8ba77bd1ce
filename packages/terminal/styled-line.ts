// Represents a terminal line as styled spans of plain text, so that it can be measured and truncated before escape
// codes are added. The styles are semantic, and the text is readable without them.

import { displayWidth, plainText, startWithin } from './display-width.ts';

const codes = { bold: '1', dim: '2', good: '32', warning: '33', bad: '31' } as const;
export type Style = 'plain' | keyof typeof codes;

export interface Span {
  readonly text: string;
  readonly style: Style;
}

export type Line = readonly Span[];

export function span(text: string, style: Style = 'plain'): Span {
  return { text: plainText(text), style };
}

export function line(text: string, style: Style = 'plain'): Line {
  return [span(text, style)];
}

export function lineWidth(spans: Line): number {
  return spans.reduce((sum, { text }) => sum + displayWidth(text), 0);
}

/** Returns the first variant that fits (they are ordered widest first), or else truncates the last one. */
export function fitLine(variants: readonly Line[], width: number): Line {
  return variants.find((variant) => lineWidth(variant) <= width) ?? truncateLine(variants.at(-1) ?? [], width);
}

const ellipsis = '…';

/** Truncates the line to `width` cells, with an ellipsis. */
export function truncateLine(spans: Line, width: number): Line {
  if (lineWidth(spans) <= width) return spans;
  const kept: Span[] = [];
  let left = width - displayWidth(ellipsis);
  for (const { text, style } of spans) {
    const start = startWithin(text, left);
    kept.push({ text: start.length < text.length ? start + ellipsis : start, style });
    if (start.length < text.length) break;
    left -= displayWidth(start);
  }
  return kept;
}

/** Renders the line, with ANSI escape codes if colors are enabled. */
export function paint(spans: Line, color: boolean): string {
  return spans
    .map(({ text, style }) =>
      color && style !== 'plain' && text !== '' ? `\x1b[${codes[style]}m${text}\x1b[0m` : text,
    )
    .join('');
}
