// Parses labels or folder names as regression targets. The decimal notation is inferred from all labels together. An
// ambiguous label causes a warning or an error that suggests an unambiguous spelling.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelColumn } from '../../../sample-list.ts';
import { mayBeMissingValue, whyNoValue } from '../missing-values.ts';
import { type AmbiguousLabel, notationOf, surveyLabels } from './number-notation.ts';
import { type Notation, type ParsedNumber, parseNumber } from './parse-number.ts';

export interface NumberLabels {
  readonly numberOf: (label: string) => number;
  /** Warnings for the user, one sentence each. */
  readonly warnings: readonly string[];
}

/**
 * Parses labels as numbers. `field` is the job field or command to name in errors. Throws DataInvalid for a non-numeric
 * or ambiguous label.
 */
export function readNumbers(column: LabelColumn, field: string): NumberLabels {
  const { labels, separator } = column;
  const refuse = (label: string, problem: string): never => {
    throw new ThawError('DataInvalid', `${field}: ${column.locationOf(label)}: found the label "${label}"${problem}`);
  };
  const survey = surveyLabels(labels);
  if (survey.wrong !== undefined) refuse(survey.wrong, notANumberText(survey.wrong));
  requireOneUnit(survey.units, refuse);
  const { notation, doubt, ...found } = notationOf(survey, separator);
  if (notation === null)
    return refuse(doubt.label, ambiguityText(doubt, 'evidence' in found ? found.evidence : undefined));
  const numberOf = (label: string): number => valueIn(notation, parseNumber(label));
  const warnings = doubt ? [`${column.locationOf(doubt.label)}: ${readAs(doubt, notation)}`] : [];
  return {
    numberOf,
    warnings: [...warnings, ...percentWarnings(labels, numberOf), ...outlierWarnings(column, numberOf)],
  };
}

/**
 * Returns a label's value. A label that is valid in only one notation uses that one, whatever the column's notation.
 */
function valueIn(notation: Notation, written: ParsedNumber | null): number {
  const { english = null, european = null } = written ?? {};
  return (notation === 'english' ? (english ?? european) : (european ?? english)) ?? Number.NaN;
}

/** Returns the rest of a message that starts with a non-numeric label. */
export function notANumberText(label: string): string {
  if (!mayBeMissingValue(label)) return '; expected a number';
  const why = whyNoValue(label) ?? 'a missing value';
  return `, ${why}; expected a number in every row: fix or delete the row`;
}

function ambiguityText({ label, english, european }: AmbiguousLabel, evidence: readonly string[] = []): string {
  const others = evidence.length > 0 ? `, in a column with "${evidence.join('" and "')}"` : '';
  const [less, more] = [english, european].sort((a, b) => Math.abs(a) - Math.abs(b));
  return `, which could be ${less} or ${more}${others}; write ${more} without a separator, or ${less} as "${asDecimal(label)}"`;
}

function readAs({ label, ...readings }: AmbiguousLabel, notation: Notation): string {
  const other = readings[notation === 'english' ? 'european' : 'english'];
  const isThousand = Math.abs(readings[notation]) > Math.abs(other);
  const remedy = isThousand ? `write "${asDecimal(label)}"` : 'write it without a separator';
  const what = isThousand ? 'a thousands separator' : 'a decimal separator';
  return `the label "${label}" is read as ${readings[notation]}, assuming ${what}; if you mean ${other}, ${remedy}`;
}

/** Appends a zero to the decimals, which makes the label unambiguous. */
function asDecimal(label: string): string {
  return label.replace(/\d(?=\D*$)/, (digit) => `${digit}0`);
}

type Refuse = (label: string, problem: string) => never;

/** Requires the same unit on all labels: different currencies, or fractions and percentages, are not comparable. */
function requireOneUnit(units: ReadonlyMap<string, string>, refuse: Refuse): void {
  const bare = units.get('');
  const [one, other] = [...units].filter(([unit]) => unit !== '').map(([, label]) => label);
  if (one === undefined) return;
  if (other !== undefined) refuse(other, ` and also "${one}"; expected the same unit on all labels`);
  if (units.has('%') && bare !== undefined) {
    refuse(bare, ` and also "${one}"; expected a percent sign on all labels or on none`);
  }
}

function percentWarnings([label = '']: readonly string[], numberOf: (label: string) => number): string[] {
  if (parseNumber(label)?.unit !== '%') return [];
  return [`percent labels are not divided by 100: "${label}" is read as ${numberOf(label)}`];
}

function outlierWarnings(column: LabelColumn, numberOf: (label: string) => number): string[] {
  const outliers = findOutliers(Float64Array.from(column.labels, numberOf));
  if (outliers.length === 0) return [];
  const named = outliers.map((value) => {
    const label = column.labels.find((one) => numberOf(one) === value) as string;
    return `${label} (${column.locationOf(label)})`;
  });
  return [
    `${named.join(', ')}: outlier among the labels, but used for training; if it marks a missing value, delete the row`,
  ];
}

/** Minimum number of distinct values for a meaningful median. */
const valuesMin = 10;
/** Maximum number of outliers; more than that are part of the distribution. */
const outliersMax = 3;
/** An outlier is at least this many times as far from the median as the next value. */
const distanceMin = 10;
/** How many times larger than the next number a code of nines must be. */
const codeRatioMin = 2;

/** Returns the distinct outliers among regression targets: typos, or missing-value codes such as 9999 or -1. */
export function findOutliers(labels: Float64Array): number[] {
  const values = labels.toSorted().filter((value, i, sorted) => i === 0 || value !== sorted[i - 1]);
  if (values.length < valuesMin) return [];
  const median = values[values.length >> 1] as number;
  const ends = [...values.slice(0, outliersMax + 1), ...values.slice(-outliersMax - 1)];
  const distanceOf = (value: number): number => Math.abs(value - median);
  const outermost = ends.sort((a, b) => distanceOf(a) - distanceOf(b)).slice(-outliersMax - 1);
  const first = outermost.findIndex((value, i) => {
    const next = i === 0 ? 0 : distanceOf(outermost[i - 1] as number);
    return next > 0 && distanceOf(value) >= distanceMin * next;
  });
  return [...new Set([...(first < 0 ? [] : outermost.slice(first)), ...codesIn(values)])];
}

/**
 * Finds missing-value codes in sorted `values`: the maximum if it is all nines, and the only negative value if it is -1
 * or all nines.
 */
function codesIn(values: Float64Array): number[] {
  const [smallest = 0, above = 0] = values;
  const [next = 0, largest = 0] = values.slice(-2);
  const isOver = /^9{4,}$/.test(String(largest)) && largest > codeRatioMin * next;
  const isUnder = /^-(1|9+)$/.test(String(smallest)) && above >= 0;
  return [...(isOver ? [largest] : []), ...(isUnder ? [smallest] : [])];
}
