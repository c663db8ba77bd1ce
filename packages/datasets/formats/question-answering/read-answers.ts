// Reads questions from SQuAD files, or one per record as in Hugging Face datasets and spreadsheets. An answer is a span
// of the context, and is valid only if it occurs at the given offset.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { offsetConventions, offsetConverter } from '@thaw/common/text/characters.ts';
import type { Fields } from '@thaw/common/text/parsed-fields.ts';
import { joinQuestion } from '@thaw/tasks/modalities/texts/question-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { quoted } from '../entities/align-entities.ts';
import { booleanIn, isEmptyValue, structureIn } from '../shared/cell-values.ts';

export interface ListedQuestion {
  /** The question's line number or id in its file. */
  readonly position: string;
  readonly context: string;
  /** The stored sample: the question joined with its context. */
  readonly text: string;
  /** Answer spans in `text`; empty for an unanswerable question. */
  readonly answers: readonly { readonly start: number; readonly end: number }[];
  /** The reason for each skipped answer. */
  readonly misplaced: readonly string[];
}

interface QuestionLocation {
  readonly file: string;
  readonly position: string;
}

const expected =
  'expected "question", "context" and "answers", such as {"text": ["Rome"], "answer_start": [13]}, a SQuAD file, ' +
  'or a CSV file with the columns question, context, answer and answer_start';

export interface QuestionOptions {
  /** False for inference, where questions have no answers. */
  readonly needsAnswers: boolean;
}

/** Flattens a SQuAD file to questions with the fields of their paragraphs and articles; null for another format. */
export function squadIn(text: string): Fields[] | null {
  if (!/^\s*\{[^{]*"data"\s*:|"paragraphs"\s*:/.test(text.slice(0, headCharacters))) return null;
  try {
    const { data, ...dataset } = JSON.parse(text) as Fields;
    if (!Array.isArray(data)) return null;
    return data.flatMap(({ paragraphs, ...article }) =>
      paragraphs.flatMap(({ context, qas, ...paragraph }: Fields) =>
        (qas as Fields[]).map((one) => ({ ...dataset, ...article, ...paragraph, id: undefined, ...one, context })),
      ),
    );
  } catch {
    return null;
  }
}

/** Number of leading characters that are searched to detect a SQuAD file. */
const headCharacters = 1000;

/** Parses a question from a JSON object or a table row. Throws DataInvalid. */
export function questionOf(
  fields: Fields,
  { file, position }: QuestionLocation,
  { needsAnswers }: QuestionOptions,
): ListedQuestion {
  const { question, context = fields.text } = fields;
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:${position}: found ${found}; ${expected}`);
  };
  if (typeof question !== 'string' || question.trim() === '') return refuse('no question');
  if (typeof context !== 'string' || context.trim() === '') return refuse('a question without a context');
  const isImpossible = booleanIn(fields.is_impossible);
  const listed = isImpossible ? [] : answersIn(fields);
  if (needsAnswers && listed === null) return refuse('a question without answers');
  // Datasets normalize line endings to \n. Inference does not, because returned offsets refer to the caller's context.
  const linesOf = needsAnswers ? normalizeNewlines : (given: string): string => given;
  const shown = linesOf(context);
  const text = joinQuestion(question, shown);
  const offset = text.length - shown.length;
  const indicesOf = offsetConventions.map((counting) => offsetConverter(context, counting));
  const startsOf = (start: number): number[] => indicesOf.flatMap((indexOf) => indexOf(start) ?? []);
  const found = (listed ?? []).map((one) => findAnswer(one, context, { linesOf, startsOf }));
  const answers = found.flatMap((one) => (typeof one === 'string' ? [] : [one]));
  return {
    position,
    context: shown,
    text,
    answers: answers.map(({ start, end }) => ({ start: offset + start, end: offset + end })),
    misplaced: found.filter((one) => typeof one === 'string'),
  };
}

interface Answer {
  readonly text: string;
  /** Offset of the answer in the context; absent if the file has none. */
  readonly start?: number;
}

/** Returns a question's answers; null if it has no answer field. */
function answersIn({ answers: cell, answer, answer_start: start }: Fields): Answer[] | null {
  const answers = isScalar(answer) ? answer : structureIn(cell ?? answer);
  if (isScalar(answers)) return isEmptyValue(answers) ? [] : [answerOf(answers, start)];
  if (Array.isArray(answers)) {
    return answers.map((one) => (isScalar(one) ? answerOf(one) : answerOf(one?.text, one?.answer_start)));
  }
  const { text, answer_start: starts } = Object(answers) as Fields;
  if (text === undefined) return null;
  return isEmptyValue(text) ? [] : [text].flat().map((one, i) => answerOf(one, [starts].flat()[i]));
}

const isScalar = (value: unknown): boolean => typeof value === 'string' || typeof value === 'number';

/** Returns the fields that questionOf() reads in a record. */
export function usedFields({ context, answer, answers }: Fields): string[] {
  const answerField = isScalar(answer) || answers === undefined ? 'answer' : 'answers';
  return ['question', context === undefined ? 'text' : 'context', answerField, 'answer_start', 'is_impossible'];
}

function answerOf(text: unknown, start?: unknown): Answer {
  const offset = typeof start === 'string' && start.trim() !== '' ? Number(start) : start;
  return { text: String(text ?? ''), ...(typeof offset === 'number' && { start: offset }) };
}

interface AnswerSearch {
  /** Normalizes line endings in the same way as for the stored context. */
  readonly linesOf: (text: string) => string;
  /** Returns the candidate string indices for an offset, one per offset unit. */
  readonly startsOf: (start: number) => readonly number[];
}

/** Returns the span of the trimmed answer, or the problem as a predicate to follow the question's id. */
function findAnswer(
  { text, start }: Answer,
  context: string,
  { linesOf, startsOf }: AnswerSearch,
): { start: number; end: number } | string {
  const shown = quoted(text);
  if (text.trim() === '') return 'has an empty answer';
  const starts = start === undefined ? occurrences(text, context) : startsOf(start);
  const found = starts.find((one) => context.startsWith(text, one));
  if (found === undefined || (start === undefined && starts.length > 1)) {
    if (start === undefined) return `has the answer ${shown}, which occurs ${starts.length} times in the context`;
    return (
      `has the answer ${shown} at offset ${start}, ` +
      `but the text there is ${JSON.stringify(context.slice(start, start + text.length))}`
    );
  }
  const before = linesOf(context.slice(0, found)).length + text.length - text.trimStart().length;
  return { start: before, end: before + linesOf(text.trim()).length };
}

function occurrences(text: string, context: string): number[] {
  const offsets: number[] = [];
  for (let at = context.indexOf(text); at >= 0; at = context.indexOf(text, at + 1)) offsets.push(at);
  return offsets;
}
