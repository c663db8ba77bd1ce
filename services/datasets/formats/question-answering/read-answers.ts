// Reads questions about texts from files of SQuAD, or one at a time as the datasets library and spreadsheets have them.
// An answer is a piece of the text, and counts only if it is at the given place.

import { type EarlierRules, isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { joinQuestion } from '@thaw/common/modalities/texts/question-text.ts';
import { plainLines } from '@thaw/common/modalities/texts/read-text.ts';
import { countings, placeReader } from '@thaw/common/text/characters.ts';
import { objectsOf } from '../tables/json-objects.ts';

export interface ListedQuestion {
  /** Place of the question in its file: its line, or its own name. */
  readonly place: string;
  readonly context: string;
  /** The question with its context, as the sample is written. */
  readonly text: string;
  /** Places of the answers in `text`; none where the context has no answer. */
  readonly answers: readonly { readonly start: number; readonly end: number }[];
  /** Reasons why answers were left out. */
  readonly misplaced: readonly string[];
}

type Fields = Readonly<Record<string, unknown>>;

interface Place {
  readonly file: string;
  readonly place: string;
}

const expected =
  'expected "question", "context" and "answers", such as {"text": ["Rome"], "answer_start": [13]}, or a file of SQuAD; ' +
  'in a CSV the columns question, context, answer and answer_start';

export interface Reading {
  /** False for questions whose answers are not known. */
  readonly needsAnswers: boolean;
  /** The rules by which a run was begun that is resumed. */
  readonly dataRules?: EarlierRules | undefined;
}

/** Reads the questions of a list. Throws DataInvalid. */
export function* readQuestions(text: string, file: string, reading: Reading): Generator<ListedQuestion> {
  const squad = squadIn(text);
  if (squad) {
    for (const [i, fields] of squad.entries()) {
      yield questionOf(fields, { file, place: String(fields.id ?? i + 1) }, reading);
    }
    return;
  }
  for (const { object, line } of objectsOf(text, file)) {
    yield questionOf(object, { file, place: String(line) }, reading);
  }
}

/** All questions with their paragraphs; null for a list of another form. */
function squadIn(text: string): Fields[] | null {
  if (!/^\s*\{[^{]*"data"\s*:|"paragraphs"\s*:/.test(text.slice(0, headCharacters))) return null;
  try {
    const { data } = JSON.parse(text) as { data?: unknown };
    if (!Array.isArray(data)) return null;
    return data.flatMap(({ paragraphs }) =>
      paragraphs.flatMap(({ context, qas }: Fields) => (qas as Fields[]).map((one) => ({ ...one, context }))),
    );
  } catch {
    return null;
  }
}

const headCharacters = 1000;

/** Reads a question from an object of a list, or from a row whose columns have these names. Throws DataInvalid. */
export function questionOf(fields: Fields, { file, place }: Place, reading: Reading): ListedQuestion {
  const { needsAnswers, dataRules } = reading;
  const { question, context = fields.text } = fields;
  const refuse = (found: string): never => {
    throw new ThawError('DataInvalid', `${file}:${place}: found ${found}; ${expected}`);
  };
  if (typeof question !== 'string' || question.trim() === '') return refuse('no question');
  if (typeof context !== 'string' || context.trim() === '') return refuse('a question without a context');
  const listed = fields.is_impossible === true ? [] : answersIn(fields);
  if (needsAnswers && listed === null) return refuse('a question without answers');
  // Whoever asks has the context as it was given, and is told places in that; a data set has \n as its only line end.
  const linesOf = needsAnswers ? plainLines : (given: string): string => given;
  const shown = linesOf(context);
  const text = joinQuestion(question, shown);
  const offset = text.length - shown.length;
  const ways = isReadBy(3, dataRules) ? countings.slice(0, 2) : countings;
  const indicesOf = ways.map((counting) => placeReader(context, counting));
  const startsOf = (start: number): number[] => indicesOf.flatMap((indexOf) => indexOf(start) ?? []);
  const found = (listed ?? []).map((one) => findAnswer(one, context, { linesOf, startsOf }));
  const answers = found.flatMap((one) => (typeof one === 'string' ? [] : [one]));
  return {
    place,
    context: shown,
    text,
    answers: answers.map(({ start, end }) => ({ start: offset + start, end: offset + end })),
    misplaced: found.filter((one) => typeof one === 'string'),
  };
}

interface Answer {
  readonly text: string;
  /** First character of the answer in its text; absent where the list does not say. */
  readonly start?: number;
}

/** The answers of a question; null where it does not mention any. */
function answersIn({ answers, answer, answer_start: start }: Fields): Answer[] | null {
  if (typeof answer === 'string') return answer.trim() === '' ? [] : [answerOf(answer, start)];
  if (Array.isArray(answers)) {
    return answers.map((one) => (typeof one === 'string' ? answerOf(one) : answerOf(one?.text, one?.answer_start)));
  }
  const { text, answer_start: starts } = Object(answers) as Fields;
  if (!Array.isArray(text)) return null;
  return text.map((one, i) => answerOf(one, Array.isArray(starts) ? starts[i] : undefined));
}

function answerOf(text: unknown, start?: unknown): Answer {
  const place = typeof start === 'string' && start.trim() !== '' ? Number(start) : start;
  return { text: String(text ?? ''), ...(typeof place === 'number' && { start: place }) };
}

const shownMax = 40;

interface Finding {
  readonly linesOf: (text: string) => string;
  /** The indices at which an answer may begin, by the ways in which programs count. */
  readonly startsOf: (start: number) => readonly number[];
}

/** Place of an answer without spaces around it, or why it has none, as the end of a sentence about the question. */
function findAnswer(
  { text, start }: Answer,
  context: string,
  { linesOf, startsOf }: Finding,
): { start: number; end: number } | string {
  const shown = JSON.stringify(text.length > shownMax ? `${text.slice(0, shownMax)}…` : text);
  if (text.trim() === '') return 'has an empty answer';
  const starts = start === undefined ? occurrences(text, context) : startsOf(start);
  const found = starts.find((one) => context.startsWith(text, one));
  if (found === undefined || (start === undefined && starts.length > 1)) {
    if (start === undefined) return `has the answer ${shown}, which stands ${starts.length} times in the text`;
    return `has the answer ${shown} at ${start}, where ${JSON.stringify(context.slice(start, start + text.length))} stands`;
  }
  const before = linesOf(context.slice(0, found)).length + text.length - text.trimStart().length;
  return { start: before, end: before + linesOf(text.trim()).length };
}

function occurrences(text: string, context: string): number[] {
  const places: number[] = [];
  for (let at = context.indexOf(text); at >= 0; at = context.indexOf(text, at + 1)) places.push(at);
  return places;
}
