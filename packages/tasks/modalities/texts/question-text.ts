// The sample format for question answering: the question on the first line, then the context. Files, tables and single
// requests are all converted to it.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';

export interface QuestionWithContext {
  readonly question: string;
  /** The context. */
  readonly text: string;
  /** The character offset of the context in the sample. */
  readonly start: number;
}

export function joinQuestion(question: string, text: string): string {
  return `${question.replace(/\s+/g, ' ').trim()}\n${text}`;
}

export function splitQuestion(sample: string): QuestionWithContext {
  const end = sample.indexOf('\n');
  const start = end < 0 ? sample.length : end + 1;
  return { question: sample.slice(0, end < 0 ? undefined : end), text: sample.slice(start), start };
}

/** Splits a sample into a text pair. Throws BadSample if either text is missing. */
export function splitPair(sample: string): readonly [first: string, second: string] {
  const { question: first, text: second } = splitQuestion(sample);
  if (first.trim() !== '' && second.trim() !== '') return [first, second];
  throw new BadSample('found one text; expected two, with the first on a line of its own');
}
