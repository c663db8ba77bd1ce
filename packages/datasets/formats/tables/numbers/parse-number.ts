// Parses one number in both English and European notation. English notation accepts everything that JavaScript's
// Number() does.

import { numberIn } from '../../shared/cell-values.ts';

/** How numbers are written: 1,234.5 is English, 1.234,5 is European. */
export type Notation = 'english' | 'european';

export interface ParsedNumber {
  readonly english: number | null;
  readonly european: number | null;
  /** A currency or a percent sign; empty without one. */
  readonly unit: string;
}

const minus = /[\u2010-\u2013\u2212\uFE63\uFF0D]/g;
const currency = String.raw`(?:[A-Z]{0,3}\p{Sc}|${Intl.supportedValuesOf('currency').join('|')}|kr\.?|zł|Kč|Ft|Fr\.)`;
const numberWithUnit = new RegExp(String.raw`^(-?)(${currency}?)\s*(-?)([\d.,'’\s]*[\d.,])\s*(${currency}|%|)$`, 'u');

/** Digit grouping in threes, or Indian grouping (pairs before a final three). A grouped number cannot start with 0. */
const forms = {
  english: /^(?:[1-9]\d{0,2}(?:([,'’\s])\d{3})(?:\1\d{3})*|[1-9]\d?(?:,\d{2})+,\d{3}|\d*)(?:\.\d*)?$/,
  european: /^(?:[1-9]\d{0,2}(?:([.'’\s])\d{3})(?:\1\d{3})*|\d*)(?:,\d*)?$/,
};

/** Reads a label; null for one that is a number in neither notation. */
export function parseNumber(label: string): ParsedNumber | null {
  const plain = numberIn(label);
  if (plain !== undefined && !/^\s*[-+]?[1-9]\d{0,2}\.\d{3}\s*$/.test(label)) {
    return { english: plain, european: label.includes('.') ? null : plain, unit: '' };
  }
  // Fast path for most labels with a decimal comma; there may be a million.
  if (/^-?\d*,(?:\d{1,2}|\d{4,})$/.test(label)) {
    return { english: null, european: Number(label.replace(',', '.')), unit: '' };
  }
  const typed = label.trim().replace(/[０-９．，]/g, (wide) => String.fromCharCode(wide.charCodeAt(0) - 0xfee0));
  const [, outer, before = '', inner, digits = '', after = ''] =
    numberWithUnit.exec(typed.replace(/^\+/, '').replace(minus, '-')) ?? [];
  const sign = outer || inner ? -1 : 1;
  const read = (notation: Notation): number | null => {
    if (!forms[notation].test(digits)) return null;
    const [groups, decimal] = notation === 'english' ? [/[,'’\s]/g, '.'] : [/[.'’\s]/g, ','];
    const value = numberIn(digits.replace(groups, '').replace(decimal, '.'));
    return value === undefined ? null : sign * value;
  };
  const [english, european] = [read('english'), read('european')];
  return english === null && european === null ? null : { english, european, unit: before || after };
}
