// Parses the 512-byte headers of tar archives, in the V7, POSIX (pax) and GNU formats.

export const blockBytes = 512;

export interface TarHeader {
  readonly name: string;
  /** The entry's type flag. */
  readonly type: string;
  /** Size of the entry's content, excluding block padding. */
  readonly bytes: number;
}

/** Type flags. A member is a regular file; long name and pax entries contain metadata for the next member. */
export const entryTypes = {
  members: ['0', '\0', '7'],
  links: ['1', '2'],
  longName: 'L',
  pax: 'x',
  sparse: 'S',
} as const;

/** Byte ranges of the header fields. */
const fields = {
  name: [0, 100],
  bytes: [124, 136],
  sum: [148, 156],
  type: [156, 157],
  magic: [257, 263],
  prefix: [345, 500],
} as const;

/** Parses a header; null if the block is not a valid header. */
export function readHeader(block: Buffer): TarHeader | null {
  const sum = numberIn(block, 'sum');
  if (sum !== sumOf(block, (byte) => byte) && sum !== sumOf(block, (byte) => (byte << 24) >> 24)) return null;
  const [name, type, bytes] = [
    textIn(block, 'name'),
    block.toString('latin1', ...fields.type),
    numberIn(block, 'bytes'),
  ];
  // The GNU format uses the prefix field for other data.
  const prefix = block.toString('latin1', ...fields.magic) === 'ustar\0' ? textIn(block, 'prefix') : '';
  return Number.isSafeInteger(bytes) ? { name: prefix === '' ? name : `${prefix}/${name}`, type, bytes } : null;
}

/** Reads pax records, such as "18 path=a/b.jpg\n", where the number is the length of its record. */
export function readPaxRecords(bytes: Buffer): ReadonlyMap<string, string> {
  const records = new Map<string, string>();
  for (let at = 0; at < bytes.length; ) {
    const length = Number.parseInt(bytes.toString('latin1', at, at + 20), 10);
    const space = bytes.subarray(at, at + 20).indexOf(' ');
    if (!(length > 0) || space < 0) break;
    const record = bytes.toString('utf8', at + space + 1, at + length - 1);
    const middle = record.indexOf('=');
    records.set(record.slice(0, middle), record.slice(middle + 1));
    at += length;
  }
  return records;
}

/** Decodes a NUL-terminated string. */
export function textUntilZero(bytes: Buffer): string {
  const end = bytes.indexOf(0);
  return bytes.toString('utf8', 0, end < 0 ? bytes.length : end);
}

function textIn(block: Buffer, field: keyof typeof fields): string {
  return textUntilZero(block.subarray(...fields[field]));
}

/** Parses a numeric field: octal, or base-256 with the high bit set for large values. */
function numberIn(block: Buffer, field: keyof typeof fields): number {
  const [start, end] = fields[field];
  if (((block[start] as number) & 0x80) === 0) {
    const digits = block
      .toString('latin1', start, end)
      .replace(/[\0 ]+$/, '')
      .trim();
    return /^[0-7]*$/.test(digits) ? Number.parseInt(digits || '0', 8) : Number.NaN;
  }
  return block.subarray(start + 1, end).reduce((number, byte) => number * 256 + byte, 0);
}

/** Computes the header checksum, counting the checksum field as spaces. Some old programs sum signed bytes. */
function sumOf(block: Buffer, readAs: (byte: number) => number): number {
  const [start, end] = fields.sum;
  const space = 32;
  let sum = 0;
  for (let at = 0; at < block.length; at++) sum += at >= start && at < end ? space : readAs(block[at] as number);
  return sum;
}
