// Handles bad rows: missing files (5 to 10% in Kinetics, because videos disappear from the web), missing labels, and
// wrong label offsets. Up to data.maxBadSamples of them are skipped with a warning.

import { allowedText, type BadSampleLimit, badSamplesAllowed } from '@thaw/common/data/bad-sample-limit.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import type { IncompleteRow, SampleList } from '../../sample-list.ts';
import type { TableColumns } from './column-names.ts';
import type { Row } from './table-rows.ts';

const namedMax = 3;

interface Limit extends Pick<BadSampleLimit, 'badSampleFloor'> {
  /** Maximum fraction of the listed samples that may be skipped. Default: 0. */
  readonly missingMax?: number | undefined;
}

type SkippedSamples = Pick<SampleList, 'length' | 'missing' | 'lacking'> & Partial<Pick<SampleList, 'searched'>>;
type SampleColumns = Pick<TableColumns, 'path' | 'label' | 'hasInlineSamples'>;

/**
 * Whether a row has neither a file nor a label. Spreadsheets save such rows below a table if another column is longer,
 * and users put headings and notes in them.
 */
export function isBlankRow(row: Row, { path, label, hasInlineSamples }: TableColumns): boolean {
  return isEmpty(row, path) && (label === undefined ? !hasInlineSamples : isEmpty(row, label));
}

/**
 * Returns the first required column that is empty in this row; undefined for a complete row. A row cannot fall back to
 * a default that the other rows do not use. An empty text is reported later as a bad sample, like an empty file.
 */
export function lackingColumn(row: Row, columns: SampleColumns & Partial<TableColumns>): number | undefined {
  const { path, label, id, split, group, timeRange, hasInlineSamples } = columns;
  const needed = [hasInlineSamples ? undefined : path, label, id, split, group, timeRange?.start];
  return needed.find((index) => index !== undefined && isEmpty(row, index));
}

/** Whether a row is not labeled yet, for which annotation tools write an empty array. */
export function isUnlabeled({ structures }: Row, { label }: Pick<TableColumns, 'label'>): boolean {
  const found = label === undefined ? undefined : structures?.get(label);
  return Array.isArray(found) && found.length === 0;
}

/** Returns the rows with a sample and a label. Skipped rows must not influence column detection. */
export function completeRows(rows: Iterable<Row>, { path, label, hasInlineSamples }: SampleColumns): Iterable<Row> {
  const columns = { path, label, hasInlineSamples };
  const whole = function* (): Generator<Row> {
    for (const row of rows) if (lackingColumn(row, columns) === undefined && !isUnlabeled(row, columns)) yield row;
  };
  return { [Symbol.iterator]: whole };
}

function isEmpty({ values, structures }: Row, index: number): boolean {
  return isBlank(values[index]) && !structures?.has(index);
}

function isBlank(value = ''): boolean {
  // Fast path: most values start with a printable ASCII character.
  const first = value.charCodeAt(0);
  return !(first > 0x20 && first < 0x7f) && nameKey(value) === '';
}

/** Rejects incomplete rows, for callers that may not skip any. Throws DataInvalid. */
export function requireCompleteRows({ lacking }: Pick<SampleList, 'lacking'>, file: string): void {
  const [first, ...others] = lacking;
  if (!first) return;
  const lines =
    others.length > 0
      ? ` (also empty in line ${listText(
          others.map(({ line }) => String(line)),
          namedMax,
        )})`
      : '';
  const found = `column "${first.column}" is empty`;
  throw new ThawError('DataInvalid', `${file}:${first.line}: ${found}; expected a value in every row${lines}`);
}

/**
 * Checks the total of missing files and incomplete rows against the job's limit. Throws SourceNotFound or DataInvalid.
 */
export function requireFewMissing(samples: SkippedSamples, { missingMax = 0, badSampleFloor }: Limit): void {
  const limit = { maxBadSamples: missingMax, badSampleFloor };
  const skipped = samples.missing.length + samples.lacking.length;
  const all = samples.length + skipped;
  if (skipped <= badSamplesAllowed(limit, all)) return;
  const code = samples.missing.length > 0 ? 'SourceNotFound' : 'DataInvalid';
  throw new ThawError(code, `spec.data.source: ${missingText(samples)}; ${limitText(limit, skipped, all)}`);
}

/** Warnings about missing files and rows that lack a value. */
export function missingWarnings(samples: SkippedSamples): string[] {
  const skipped = samples.missing.length + samples.lacking.length;
  return skipped === 0 ? [] : [`${missingText(samples)}; skipping ${skipped === 1 ? 'it' : 'them'}`];
}

/** Describes an incomplete row, as a predicate to follow its id. */
export function incompleteRowText({ column, line, why, problem }: IncompleteRow): string {
  if (problem !== undefined) return `is invalid: ${problem.replace(/^.*?:[\d.]+: /, '')}`;
  return `has no "${column}"${line === undefined ? '' : ` in line ${line}`}${why === undefined ? '' : `, ${why}`}`;
}

/** Returns the `--set` argument that allows this fraction of bad samples. */
export function maxBadSamplesSetting(fraction: number): string {
  // Round up to two significant digits, so that the limit is never below the fraction.
  const digit = 10 ** (Math.floor(Math.log10(fraction)) - 1);
  const limit = Math.min(1, Number((Math.ceil(fraction / digit - 1e-9) * digit).toPrecision(2)));
  return `data.maxBadSamples=${limit}`;
}

function limitText(limit: BadSampleLimit, bad: number, all: number): string {
  const allowed = `data.maxBadSamples allows at most ${allowedText(limit, all)}`;
  if (bad >= all) return allowed;
  return `${allowed}; skip them with \`--set ${maxBadSamplesSetting(bad / all)}\`, or list them with \`thaw data check\``;
}

interface MisplacedWords {
  /** The noun after "3 of 40". */
  readonly noun: string;
  readonly problem: string;
  /** The items that are skipped. */
  readonly skipped: string;
  /** Set if a sample with a bad label may remain, because it has other labels. */
  readonly mayRemain?: true;
}

const misplacedWords: Partial<Record<LabelKind, MisplacedWords>> = {
  entities: { noun: 'text', problem: 'has an entity with wrong offsets', skipped: 'texts' },
  moments: { noun: 'segment', problem: 'cannot be used', skipped: 'segments' },
  answers: { noun: 'question', problem: 'has an answer with a wrong offset', skipped: 'answers', mayRemain: true },
  replies: { noun: 'conversation', problem: 'has no answer', skipped: 'conversations' },
};
const otherWords: MisplacedWords = { noun: 'sample', problem: 'has an invalid label', skipped: 'samples' };

/**
 * Warns about misaligned answers, entities or action segments, and conversations without an answer. Throws DataInvalid
 * if there are more than the job allows.
 */
export function misplacedWarnings(
  samples: Pick<SampleList, 'length' | 'misplaced'> & Partial<Pick<SampleList, 'segmentCount'>>,
  { missingMax = 0, badSampleFloor, labels = 'answers' }: Limit & { readonly labels?: LabelKind | undefined },
): string[] {
  const { length, misplaced, segmentCount = 0 } = samples;
  if (misplaced.length === 0) return [];
  const { noun, problem: what, skipped, mayRemain } = misplacedWords[labels] ?? otherWords;
  const total = segmentCount || (mayRemain ? Math.max(length, misplaced.length) : length + misplaced.length);
  const named = listText(
    misplaced.map(({ id, reason }) => (reason === what ? id : `${id} ${reason}`)),
    namedMax,
  );
  const wrong = misplaced.length === 1 ? what : what.replace(/^has/, 'have');
  const found = `${misplaced.length} of ${plural(total, noun)} ${wrong}`;
  const limit = { maxBadSamples: missingMax, badSampleFloor };
  if (misplaced.length <= badSamplesAllowed(limit, total)) return [`${found}; skipping these ${skipped}: ${named}`];
  throw new ThawError(
    'DataInvalid',
    `spec.data.source: ${found}: ${named}; ${limitText(limit, misplaced.length, total)}`,
  );
}

/** Returns a clause that counts the unusable samples and names the first few. */
export function missingText({ length, missing, lacking, searched }: SkippedSamples): string {
  const skipped = missing.length + lacking.length;
  const are = missing.length === 1 ? 'is' : 'are';
  const absent =
    missing.length === 0
      ? []
      : [
          `${missing.length} ${are} missing (${listText(missing, namedMax)}${searched ? `; searched ${searched}` : ''})`,
        ];
  const rows = lacking.filter(({ problem }) => !problem).map((row) => `${row.id} ${incompleteRowText(row)}`);
  const have = rows.length === 1 ? 'lacks' : 'lack';
  const incomplete = rows.length === 0 ? [] : [`${rows.length} ${have} a value (${listText(rows, namedMax)})`];
  const [first, ...others] = lacking.filter(({ problem }) => problem);
  const lead = others.length === 0 ? '1 is invalid (' : `${others.length + 1} are invalid (such as `;
  const causes = [...absent, ...incomplete, ...(first ? [`${lead}${first.problem})`] : [])];
  return `${skipped} of ${length + skipped} listed samples cannot be used: ${causes.join(', and ')}`;
}
