// Finds the notation in which a column of labels writes its numbers. "1.080" alone may be 1080 or 1.08, but the other
// labels tell: 3,5 or 1.250.000 prove a notation, and prices up to 990 continue with 1080, not with 1.08.

import { type Notation, writtenNumber } from './written-number.ts';

/** A label that is a different number in each notation. */
export interface TwoReadings {
  readonly label: string;
  readonly english: number;
  readonly european: number;
}

export type ColumnNotation =
  /** `doubt`: the first label by which somebody could see that the other notation is meant. */
  | { readonly notation: Notation; readonly doubt?: TwoReadings }
  | { readonly notation: null; readonly doubt: TwoReadings; readonly proofs?: readonly string[] };

/** What the labels of a column show together. */
export interface NumberColumn {
  /** The first label that is no number. */
  readonly wrong: string | undefined;
  /** The first label with each unit. */
  readonly units: ReadonlyMap<string, string>;
  readonly ambiguous: readonly TwoReadings[];
  /** Numbers that are the same in both notations, without their signs. */
  readonly wholes: readonly number[];
  /** The first label that is a number in one notation alone, for each notation that has one. */
  readonly proofs: { readonly [notation in Notation]?: string };
}

export function surveyed(labels: readonly string[]): NumberColumn {
  const ambiguous: TwoReadings[] = [];
  const wholes: number[] = [];
  const units = new Map<string, string>();
  const proofs: { -readonly [notation in Notation]?: string } = {};
  for (const label of labels) {
    const written = writtenNumber(label);
    if (!written) return { wrong: label, units, ambiguous, wholes, proofs };
    const { english, european, unit } = written;
    if (!units.has(unit)) units.set(unit, label);
    if (european === null) proofs.english ??= label;
    else if (english === null) proofs.european ??= label;
    else if (english === european) wholes.push(Math.abs(english));
    else ambiguous.push({ label, english, european });
  }
  return { wrong: undefined, units, ambiguous, wholes, proofs };
}

/** Finds the notation of a column. `separator`: the character between the list's columns. */
export function notationOf({ ambiguous, wholes, proofs }: NumberColumn, separator: string | undefined): ColumnNotation {
  const [doubt] = ambiguous;
  if (proofs.english !== undefined && proofs.european !== undefined) {
    return doubt ? { notation: null, doubt, proofs: [proofs.english, proofs.european] } : { notation: 'english' };
  }
  if (proofs.european !== undefined) return { notation: 'european' };
  if (proofs.english !== undefined || !doubt) return { notation: 'english' };
  return likely(ambiguous, { doubt, wholes, separator });
}

interface Around {
  readonly doubt: TwoReadings;
  readonly wholes: readonly number[];
  readonly separator: string | undefined;
}

/**
 * The most likely notation where none is proved. A dot has always been read as a decimal point, and still is unless the
 * column speaks against it.
 */
function likely(ambiguous: readonly TwoReadings[], { doubt, wholes, separator }: Around): ColumnNotation {
  const hasDots = isDotted(doubt);
  if (ambiguous.some((one) => isDotted(one) !== hasDots)) return { notation: null, doubt };
  const [decimal, thousands]: readonly Notation[] = hasDots ? ['english', 'european'] : ['european', 'english'];
  const ofColumn = goesOnInThousands(ambiguous, wholes);
  const byColumn = ofColumn === null ? null : ofColumn ? thousands : decimal;
  // Where commas are decimal, spreadsheets separate columns by semicolons.
  const usual = separator === ';' ? 'european' : separator === ',' || hasDots ? 'english' : null;
  const notation = byColumn ?? (hasDots ? 'english' : usual);
  if (!notation) return { notation: null, doubt };
  const isCorrected = hasDots && notation === 'european';
  const isSure = notation === usual && !isCorrected && (notation === byColumn || wholes.length === 0);
  return isSure ? { notation } : { notation, doubt };
}

function isDotted({ english, european }: TwoReadings): boolean {
  return Math.abs(english) < Math.abs(european);
}

const wholesMin = 3;
/**
 * Smallest ratio between the median of the whole numbers and that of the would-be decimals at which the latter are
 * thousands.
 */
const distanceMin = 10;

/**
 * Whether ambiguous numbers are thousands; null where the column does not show it. Programs write no zero at the end of
 * a decimal, so a label with one was either typed or is a thousand.
 */
function goesOnInThousands(ambiguous: readonly TwoReadings[], wholes: readonly number[]): boolean | null {
  const others = new Set(wholes.filter((value) => value !== 0));
  const areGrouped = [...others].every((value) => value < 1000);
  if (others.size < wholesMin || !areGrouped || !ambiguous.some(({ label }) => /0\D*$/.test(label))) return null;
  const decimals = ambiguous.map(({ english, european }) => Math.min(Math.abs(english), Math.abs(european)));
  return middleOf([...others]) >= distanceMin * middleOf(decimals);
}

function middleOf(values: readonly number[]): number {
  return Float64Array.from(values).sort()[values.length >> 1] ?? Number.NaN;
}
