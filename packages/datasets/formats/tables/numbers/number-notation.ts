// Infers the decimal notation of a label column. "1.080" alone could be 1080 or 1.08, but other labels disambiguate it:
// 3,5 or 1.250.000 are valid in only one notation, and prices up to 990 suggest 1080 rather than 1.08.

import { type Notation, parseNumber } from './parse-number.ts';

/** A label that is a different number in each notation. */
export interface AmbiguousLabel {
  readonly label: string;
  readonly english: number;
  readonly european: number;
}

export type ColumnNotation =
  /** `doubt` is the first ambiguous label, for the user to verify. */
  | { readonly notation: Notation; readonly doubt?: AmbiguousLabel }
  | { readonly notation: null; readonly doubt: AmbiguousLabel; readonly evidence?: readonly string[] };

/** Statistics of a label column. */
export interface NumberColumn {
  /** The first non-numeric label. */
  readonly wrong: string | undefined;
  /** The first label with each unit. */
  readonly units: ReadonlyMap<string, string>;
  readonly ambiguous: readonly AmbiguousLabel[];
  /** Absolute values of the labels that are equal in both notations. */
  readonly integers: readonly number[];
  /** For each notation, the first label that is valid only in that notation. */
  readonly evidence: { readonly [notation in Notation]?: string };
}

export function surveyLabels(labels: readonly string[]): NumberColumn {
  const ambiguous: AmbiguousLabel[] = [];
  const integers: number[] = [];
  const units = new Map<string, string>();
  const evidence: { -readonly [notation in Notation]?: string } = {};
  for (const label of labels) {
    const written = parseNumber(label);
    if (!written) return { wrong: label, units, ambiguous, integers, evidence };
    const { english, european, unit } = written;
    if (!units.has(unit)) units.set(unit, label);
    if (european === null) evidence.english ??= label;
    else if (english === null) evidence.european ??= label;
    else if (english === european) integers.push(Math.abs(english));
    else ambiguous.push({ label, english, european });
  }
  return { wrong: undefined, units, ambiguous, integers, evidence };
}

/** Infers the notation of a column. `separator` is the CSV delimiter. */
export function notationOf(
  { ambiguous, integers, evidence }: NumberColumn,
  separator: string | undefined,
): ColumnNotation {
  const [doubt] = ambiguous;
  if (evidence.english !== undefined && evidence.european !== undefined) {
    return doubt ? { notation: null, doubt, evidence: [evidence.english, evidence.european] } : { notation: 'english' };
  }
  if (evidence.european !== undefined) return { notation: 'european' };
  if (evidence.english !== undefined || !doubt) return { notation: 'english' };
  return likelyNotation(ambiguous, { doubt, integers, separator });
}

interface NotationHints {
  readonly doubt: AmbiguousLabel;
  readonly integers: readonly number[];
  readonly separator: string | undefined;
}

/**
 * Returns the most likely notation if no label decides it. A dot is a decimal point unless the column suggests
 * otherwise.
 */
function likelyNotation(
  ambiguous: readonly AmbiguousLabel[],
  { doubt, integers, separator }: NotationHints,
): ColumnNotation {
  const hasDots = isDotted(doubt);
  if (ambiguous.some((one) => isDotted(one) !== hasDots)) return { notation: null, doubt };
  const [decimal, thousands]: readonly Notation[] = hasDots ? ['english', 'european'] : ['european', 'english'];
  const columnHasThousands = areThousands(ambiguous, integers);
  const byColumn = columnHasThousands === null ? null : columnHasThousands ? thousands : decimal;
  // In locales with a decimal comma, spreadsheets use the semicolon as delimiter.
  const defaultNotation = separator === ';' ? 'european' : separator === ',' || hasDots ? 'english' : null;
  const notation = byColumn ?? (hasDots ? 'english' : defaultNotation);
  if (!notation) return { notation: null, doubt };
  const isCorrected = hasDots && notation === 'european';
  const isCertain = notation === defaultNotation && !isCorrected && (notation === byColumn || integers.length === 0);
  return isCertain ? { notation } : { notation, doubt };
}

/** Whether the label's separator is a dot, as in 1.080, instead of a comma. */
function isDotted({ english, european }: AmbiguousLabel): boolean {
  return Math.abs(english) < Math.abs(european);
}

/** Minimum number of distinct nonzero integer labels to compare the ambiguous labels with. */
const integersMin = 3;
/** Minimum ratio of the integers' median to the would-be decimals' median for reading the latter as thousands. */
const distanceMin = 10;

/**
 * Whether the ambiguous labels are thousands; null if undecidable. Programs omit trailing decimal zeros, so a label
 * that ends in 0 was either typed or has a thousands separator.
 */
function areThousands(ambiguous: readonly AmbiguousLabel[], integers: readonly number[]): boolean | null {
  const others = new Set(integers.filter((value) => value !== 0));
  const areGrouped = [...others].every((value) => value < 1000);
  if (others.size < integersMin || !areGrouped || !ambiguous.some(({ label }) => /0\D*$/.test(label))) return null;
  const decimals = ambiguous.map(({ english, european }) => Math.min(Math.abs(english), Math.abs(european)));
  return medianOf([...others]) >= distanceMin * medianOf(decimals);
}

function medianOf(values: readonly number[]): number {
  return Float64Array.from(values).sort()[values.length >> 1] ?? Number.NaN;
}
