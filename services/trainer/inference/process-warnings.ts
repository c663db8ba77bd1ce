// Warnings of an inference process. What it writes to stderr is kept back, so it sends them, and its parent says them.

export interface ProcessWarning {
  readonly kind: 'warning';
  readonly text: string;
}

/** Sends a warning from the inference process. */
export function warnParent(text: string): void {
  process.send?.({ kind: 'warning', text } satisfies ProcessWarning);
}

const said = new Set<string>();

/** Says a warning in the parent, once: a server has several processes, which all find the same. */
export function sayWarning({ text }: ProcessWarning): void {
  if (!said.has(text)) process.stderr.write(`warning: ${text}\n`);
  said.add(text);
}
