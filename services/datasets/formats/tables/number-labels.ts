// Reads the labels of a list, or the names of folders, as numbers. All labels together show in which notation they are
// written. What can be read in two ways causes a warning with what to write instead, or is refused.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelColumn } from '../../sample-list.ts';
import { farNumbers } from './far-numbers.ts';
import { isPossibleGap, whyNoValue } from './gap-words.ts';
import { notationOf, surveyed, type TwoReadings } from './number-notation.ts';
import { type Notation, type WrittenNumber, writtenNumber } from './written-number.ts';

export interface NumberLabels {
  readonly numberOf: (label: string) => number;
  /** What the user must not overlook, one sentence each. */
  readonly warnings: readonly string[];
}

/**
 * Reads labels as numbers. `field`: of the job, or of the command. Throws DataInvalid for a label that is no number, or
 * that could be two different ones.
 */
export function readNumbers(column: LabelColumn, field: string): NumberLabels {
  const { labels, separator } = column;
  const refuse = (label: string, problem: string): never => {
    throw new ThawError('DataInvalid', `${field}: ${column.placeOf(label)}: found the label "${label}"${problem}`);
  };
  const survey = surveyed(labels);
  if (survey.wrong !== undefined) refuse(survey.wrong, noNumber(survey.wrong));
  requireOneUnit(survey.units, refuse);
  const { notation, doubt, ...found } = notationOf(survey, separator);
  if (notation === null) return refuse(doubt.label, twoReadings(doubt, 'proofs' in found ? found.proofs : undefined));
  const numberOf = (label: string): number => valueIn(notation, writtenNumber(label));
  const warnings = doubt ? [`${column.placeOf(doubt.label)}: ${readAs(doubt, notation)}`] : [];
  return { numberOf, warnings: [...warnings, ...percentWarnings(labels, numberOf), ...farWarnings(column, numberOf)] };
}

/** Reads a label by itself, with a decimal point, as versions did that did not compare labels with each other. */
export function numberByItself(label: string): number {
  const value = label.trim() === '' ? Number.NaN : Number(label);
  if (Number.isFinite(value)) return value;
  throw new ThawError('DataInvalid', `found the label "${label}"; expected a number`);
}

/**
 * The value of a label. Where a column has both notations, a label that is a number in only one of them is that number.
 */
function valueIn(notation: Notation, written: WrittenNumber | null): number {
  const { english = null, european = null } = written ?? {};
  return (notation === 'english' ? (english ?? european) : (european ?? english)) ?? Number.NaN;
}

function noNumber(label: string): string {
  if (!isPossibleGap(label)) return '; expected a number';
  const why = whyNoValue(label) ?? 'a missing value';
  return `, ${why}; expected a number in every row: mend it, or delete the row`;
}

function twoReadings({ label, english, european }: TwoReadings, proofs: readonly string[] = []): string {
  const others = proofs.length > 0 ? `, beside "${proofs.join('" and "')}"` : '';
  const [less, more] = [english, european].sort((a, b) => Math.abs(a) - Math.abs(b));
  return `, which is ${less} or ${more}${others}; expected ${more} without a separator, or ${less} as "${asDecimal(label)}"`;
}

function readAs({ label, ...readings }: TwoReadings, notation: Notation): string {
  const other = readings[notation === 'english' ? 'european' : 'english'];
  const isThousand = Math.abs(readings[notation]) > Math.abs(other);
  const remedy = isThousand ? `write "${asDecimal(label)}"` : 'write it without a separator';
  const what = isThousand
    ? 'its separator is taken for that of thousands'
    : 'its separator is taken for the decimal one';
  return `the label "${label}" is read as ${readings[notation]}, because ${what}; if ${other} is meant, ${remedy}`;
}

/** The label with another digit after the separator, which leaves only one reading. */
function asDecimal(label: string): string {
  return label.replace(/\d(?=\D*$)/, (digit) => `${digit}0`);
}

type Refuse = (label: string, problem: string) => never;

/**
 * Requires one unit for all labels: an amount in another currency is another number, and a share is a hundredth of its
 * percentage.
 */
function requireOneUnit(units: ReadonlyMap<string, string>, refuse: Refuse): void {
  const bare = units.get('');
  const [one, other] = [...units].filter(([unit]) => unit !== '').map(([, label]) => label);
  if (one === undefined) return;
  if (other !== undefined) refuse(other, ` beside "${one}"; expected one unit for all`);
  if (units.has('%') && bare !== undefined) {
    refuse(bare, ` beside "${one}"; expected a percent sign behind every number, or none`);
  }
}

function percentWarnings([label = '']: readonly string[], numberOf: (label: string) => number): string[] {
  if (writtenNumber(label)?.unit !== '%') return [];
  return [`labels in percent are read as they stand: "${label}" as ${numberOf(label)}`];
}

function farWarnings(column: LabelColumn, numberOf: (label: string) => number): string[] {
  const far = farNumbers(Float64Array.from(column.labels, numberOf));
  if (far.length === 0) return [];
  const named = far.map((value) => {
    const label = column.labels.find((one) => numberOf(one) === value) as string;
    return `${label} (${column.placeOf(label)})`;
  });
  return [
    `${named.join(', ')}: far outside of the other labels, and learnt like them; where it stands for a missing number, ` +
      'delete the row',
  ];
}
