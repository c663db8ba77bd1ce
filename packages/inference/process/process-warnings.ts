// Forwards warnings from an inference process, whose stderr is captured, to its parent, which prints them.

import { writeText } from '@thaw/terminal/write-text.ts';

export interface ProcessWarning {
  readonly kind: 'warning';
  readonly text: string;
}

/** Sends a warning from the inference process. */
export function warnParent(text: string): void {
  process.send?.({ kind: 'warning', text } satisfies ProcessWarning);
}

const printed = new Set<string>();

/** Prints a warning in the parent only once, because all of a server's processes report the same warnings. */
export function printWarning({ text }: ProcessWarning): void {
  if (!printed.has(text)) writeText(process.stderr, `warning: ${text}\n`);
  printed.add(text);
}
