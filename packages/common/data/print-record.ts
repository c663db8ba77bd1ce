// The fingerprints of the samples that a model, or a model before it, was trained on (ADR 57). A fingerprint reveals a part of
// its sample, so the record stays in the run's private folder. Pure.

import { ThawError } from '../errors/thaw-error.ts';
import { viewBytes } from './view-bytes.ts';

export interface PrintRecord {
  /** Identifies the kind and version of the fingerprints. Only those with equal rules can be compared. */
  readonly rules: string;
  readonly rowBytes: number;
  /** [rows, rowBytes] */
  readonly prints: Uint8Array;
  /** For each row, a hash of its class name, or 0. */
  readonly labels: Int32Array;
}

const version = 1;

/** A line of JSON, the labels, and the fingerprints. */
export function encodePrints({ rules, rowBytes, prints, labels }: PrintRecord): Uint8Array<ArrayBuffer> {
  const header = Buffer.from(`${JSON.stringify({ version, rules, rowBytes, rows: labels.length })}\n`);
  const bytes = new Uint8Array(header.length + labels.byteLength + prints.length);
  bytes.set(header);
  bytes.set(viewBytes(labels), header.length);
  bytes.set(prints, header.length + labels.byteLength);
  return bytes;
}

/** `what` names the bytes in messages. Throws VersionUnknown or ModelInvalid. */
export function decodePrints(bytes: Uint8Array, what: string): PrintRecord {
  const start = bytes.indexOf('\n'.charCodeAt(0)) + 1;
  const [, found, rules = '', rowBytes, rows] =
    headerForm.exec(new TextDecoder().decode(bytes.subarray(0, start))) ?? [];
  if (found !== undefined && Number(found) !== version)
    throw new ThawError('VersionUnknown', `${what}: found version ${found}; expected ${version}`);
  const end = start + Number(rows) * Int32Array.BYTES_PER_ELEMENT;
  if (bytes.length !== end + Number(rows) * Number(rowBytes))
    throw new ThawError('ModelInvalid', `${what}: the fingerprints are damaged; restore the file, or delete it`);
  const labels = new Int32Array(Uint8Array.from(bytes.subarray(start, end)).buffer);
  return { rules, rowBytes: Number(rowBytes), prints: bytes.subarray(end), labels };
}

const headerForm = /^\{"version":(\d+)(?:,"rules":"([^"]*)","rowBytes":(\d+),"rows":(\d+)\})?/;

export function areComparable(one: Pick<PrintRecord, 'rules' | 'rowBytes'>, other: typeof one): boolean {
  return one.rules === other.rules && one.rowBytes === other.rowBytes;
}

/** Appends the rows of `earlier` that `own` lacks, if the two are comparable. */
export function withEarlierPrints(own: PrintRecord, earlier: PrintRecord | undefined): PrintRecord {
  if (!earlier || !areComparable(own, earlier)) return own;
  const { rowBytes } = own;
  const rowOf = ({ prints }: PrintRecord, row: number) => prints.subarray(row * rowBytes, (row + 1) * rowBytes);
  const known = new Set(Array.from(own.labels, (_, row) => hashOf(rowOf(own, row))));
  const added = [...earlier.labels.keys()].filter((row) => !known.has(hashOf(rowOf(earlier, row))));
  if (added.length === 0) return own;
  const prints = new Uint8Array(own.prints.length + added.length * rowBytes);
  prints.set(own.prints);
  for (const [i, row] of added.entries()) prints.set(rowOf(earlier, row), own.prints.length + i * rowBytes);
  const labels = Int32Array.from([...own.labels, ...added.map((row) => earlier.labels[row] as number)]);
  return { ...own, prints, labels };
}

/** Two multiplicative hashes, of 53 bits together. */
function hashOf(print: Uint8Array): number {
  let [low, high] = [0x811c9dc5, 0];
  for (const byte of print) {
    low = Math.imul(low ^ byte, 0x01000193);
    high = Math.imul(high + byte + (low >>> 15), 0x85ebca6b);
  }
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}
