// Handles lists with mistakes. Some name files that are missing: 5 to 10 % in Kinetics, because videos vanish from the
// web. Others have rows without a label, or answers that are not where the list says. A few of these are left out with
// a warning.

import { allowedText, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Objective } from '@thaw/common/objectives/objective.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { LackingRow, SampleList } from '../../sample-list.ts';
import type { ListColumns } from './column-names.ts';
import type { Row } from './list-rows.ts';

const namedMax = 3;

interface Limit {
  /** Largest part of the listed samples that may be left out; where it is absent, none may. */
  readonly missingMax?: number | undefined;
}

type LeftOut = Pick<SampleList, 'length' | 'missing' | 'lacking'>;
type SampleColumns = Pick<ListColumns, 'path' | 'label' | 'holdsSamples'>;

/**
 * Whether a row names neither a file nor a label. Spreadsheets save such rows below a table where another column was
 * filled in further down, and people write headings and remarks into them.
 */
export function isNothing(row: Row, { path, label, holdsSamples }: ListColumns): boolean {
  return isEmpty(row, path) && (label === undefined ? !holdsSamples : isEmpty(row, label));
}

/**
 * The first column that every sample needs and this row lacks; undefined for a whole row. No sample may fall back to
 * another rule than the others. An empty text is a bad sample, as an empty file is.
 */
export function lackingColumn(row: Row, columns: SampleColumns & Partial<ListColumns>): number | undefined {
  const { path, label, id, split, group, stretch, holdsSamples } = columns;
  const needed = [holdsSamples ? undefined : path, label, id, split, group, stretch?.start];
  return needed.find((place) => place !== undefined && isEmpty(row, place));
}

/** Whether a row is one that nobody has labelled yet, for which annotation tools write an empty list. */
export function isUnlabelled({ structures }: Row, { label }: Pick<ListColumns, 'label'>): boolean {
  const found = label === undefined ? undefined : structures?.get(label);
  return Array.isArray(found) && found.length === 0;
}

/** The rows with a sample and a label. Rows that are left out must not decide what a column is for. */
export function wholeRows(rows: Iterable<Row>, { path, label, holdsSamples }: SampleColumns): Iterable<Row> {
  const columns = { path, label, holdsSamples };
  const whole = function* (): Generator<Row> {
    for (const row of rows) if (lackingColumn(row, columns) === undefined && !isUnlabelled(row, columns)) yield row;
  };
  return { [Symbol.iterator]: whole };
}

function isEmpty({ values, structures }: Row, place: number): boolean {
  return isBlank(values[place]) && !structures?.has(place);
}

function isBlank(value = ''): boolean {
  // Most values begin with a character that everybody sees, which is the quickest to look at.
  const first = value.charCodeAt(0);
  return !(first > 0x20 && first < 0x7f) && nameKey(value) === '';
}

/** Refuses rows that lack a value, where none may be left out. Throws DataInvalid. */
export function requireNoGaps({ lacking }: Pick<SampleList, 'lacking'>, file: string): void {
  const [first, ...others] = lacking;
  if (!first) return;
  const lines = others.length > 0 ? `, also in line ${firstOf(others.map(({ line }) => String(line)))}` : '';
  const found = `column "${first.column}" is empty`;
  throw new ThawError('DataInvalid', `${file}:${first.line}: ${found}; expected a value in every row${lines}`);
}

/**
 * Requires that no more files are missing and rows lack a value, both together, than the job allows. Throws
 * SourceNotFound or DataInvalid.
 */
export function requireFewMissing(samples: LeftOut, { missingMax = 0 }: Limit): void {
  const left = samples.missing.length + samples.lacking.length;
  const all = samples.length + left;
  if (left <= badSamplesAllowed(missingMax, all)) return;
  const code = samples.missing.length > 0 ? 'SourceNotFound' : 'DataInvalid';
  throw new ThawError(code, `spec.data.source: ${missingText(samples)}; ${atMost(missingMax, left / all)}`);
}

/** Warnings about missing files and rows that lack a value. */
export function missingWarnings(samples: LeftOut): string[] {
  const left = samples.missing.length + samples.lacking.length;
  return left === 0 ? [] : [`${missingText(samples)}; ${left === 1 ? 'it is' : 'they are'} left out`];
}

/** What is wrong with a row that lacks a value, as the end of a sentence. */
export function lackText({ column, line, why }: LackingRow): string {
  return `has no "${column}"${line === undefined ? '' : ` in line ${line}`}${why === undefined ? '' : `, ${why}`}`;
}

/** What to write into the job, or behind a command, so that this part of the samples may be bad. */
export function allowing(part: number): string {
  // Two digits say enough, rounded up, so that the limit is never below the part.
  const digit = 10 ** (Math.floor(Math.log10(part)) - 1);
  const limit = Math.min(1, Number((Math.ceil(part / digit - 1e-9) * digit).toPrecision(2)));
  return `data.maxBadSamples=${limit}`;
}

function atMost(part: number, found: number): string {
  const limit = `expected at most ${allowedText(part)} of them, which is data.maxBadSamples`;
  return `${limit}; \`--set ${allowing(found)}\` leaves them out, and \`thaw data check\` names all`;
}

/** What may be misplaced, and what is wrong then: words behind "3 of 40", for one and for several. */
const misplacedWords = {
  entities: ['text', 'has a name that does not stand where the list says', 'texts'],
  moments: ['moment', 'cannot be used', 'moments'],
  answers: ['question', 'has an answer that does not stand where the list says', 'answers'],
  replies: ['conversation', 'has no answer', 'conversations'],
} as const;

/**
 * Warnings about misplaced answers, names or moments, and conversations without an answer. Throws DataInvalid where there are more than the job allows.
 */
export function misplacedWarnings(
  samples: Pick<SampleList, 'length' | 'misplaced'> & Partial<Pick<SampleList, 'momentCount'>>,
  { missingMax = 0, labels }: Limit & { readonly labels?: Objective['labels'] | undefined },
): string[] {
  const { length, misplaced, momentCount = 0 } = samples;
  if (misplaced.length === 0) return [];
  const kind = labels === 'entities' || labels === 'moments' || labels === 'replies' ? labels : 'answers';
  const [noun, what, left] = misplacedWords[kind];
  // A question without its answers may stay in the list, and a text without its names does not.
  const all = {
    entities: length + misplaced.length,
    replies: length + misplaced.length,
    moments: momentCount,
    answers: Math.max(length, misplaced.length),
  };
  const named = firstOf(misplaced.map(({ id, reason }) => (kind === 'replies' ? id : `${id} ${reason}`)));
  const wrong = misplaced.length === 1 ? what : what.replace(/^has/, 'have');
  const found = `${misplaced.length} of ${plural(all[kind], noun)} ${wrong}`;
  if (misplaced.length <= badSamplesAllowed(missingMax, all[kind]))
    return [`${found}, and such ${left} are left out: ${named}`];
  const part = misplaced.length / all[kind];
  throw new ThawError('DataInvalid', `spec.data.source: ${found}: ${named}; ${atMost(missingMax, part)}`);
}

/** Counts samples that are left out and names the first ones, in a part of a sentence. */
export function missingText({ length, missing, lacking }: LeftOut): string {
  const left = missing.length + lacking.length;
  const are = missing.length === 1 ? 'is' : 'are';
  const absent = missing.length === 0 ? [] : [`${missing.length} ${are} not there (${firstOf(missing)})`];
  const have = lacking.length === 1 ? 'lacks' : 'lack';
  const rows = lacking.map((row) => `${row.id} ${lackText(row)}`);
  const gaps = lacking.length === 0 ? [] : [`${lacking.length} ${have} a value (${firstOf(rows)})`];
  return `${left} of ${length + left} listed samples cannot be used: ${[...absent, ...gaps].join(', and ')}`;
}

function firstOf(missing: readonly string[]): string {
  const more = missing.length > namedMax ? ` and ${missing.length - namedMax} more` : '';
  return `${missing.slice(0, namedMax).join(', ')}${more}`;
}
