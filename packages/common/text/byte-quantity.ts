// Parses byte counts in Kubernetes quantity notation: 20Gi, 512Mi, 1.5G, 1000.

import { invariant } from '../errors/thaw-error.ts';

export const byteQuantityPattern = /^(\d{1,15}(?:\.\d{1,15})?)(Ki|Mi|Gi|Ti|k|M|G|T)?$/;

const unitBytes: Readonly<Record<string, number>> = {
  Ki: 2 ** 10,
  Mi: 2 ** 20,
  Gi: 2 ** 30,
  Ti: 2 ** 40,
  k: 1e3,
  M: 1e6,
  G: 1e9,
  T: 1e12,
};

/** The quantity in whole bytes. `text` has to fit the pattern. */
export function bytesOfQuantity(text: string): number {
  const parts = byteQuantityPattern.exec(text);
  invariant(parts !== null, `"${text}" is not a byte quantity`);
  const [, amount = '', unit = ''] = parts;
  return Math.floor(Number(amount) * (unitBytes[unit] ?? 1));
}

/** Parses a Kubernetes CPU quantity, such as 2 or `500m`. NaN if it is absent. */
export function coresInQuantity(given: string | number | undefined): number {
  const text = String(given);
  return text.endsWith('m') ? Number(text.slice(0, -1)) / 1000 : Number(text);
}
