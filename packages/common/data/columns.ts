// Dataset columns, with one entry per sample. Small columns are arrays. Columns that may have millions of entries are
// packed into one buffer, because JavaScript strings would take three times the memory and slow down startup.

import { invariant } from '../errors/thaw-error.ts';

/** What an array and a packed column have in common. */
export interface Column<T> extends Iterable<T> {
  readonly length: number;
  /** The entry of a row, counted from the end where `row` is negative. */
  at(row: number): T | undefined;
}

/** An array of numbers, or a typed one. */
export type NumberColumn = ArrayLike<number> & Iterable<number>;

/** Concatenated UTF-8 strings. */
export class TextColumn implements Column<string> {
  readonly bytes: Buffer;
  /** End offset of each string. */
  readonly ends: Uint32Array;

  constructor(bytes: Uint8Array, ends: Uint32Array) {
    this.bytes = bufferOf(bytes);
    this.ends = ends;
  }

  get length(): number {
    return this.ends.length;
  }

  at(index: number): string | undefined {
    const row = index < 0 ? index + this.length : index;
    const end = this.ends[row];
    return end === undefined ? undefined : this.bytes.toString('utf8', this.ends[row - 1] ?? 0, end);
  }

  equals({ bytes, ends }: TextColumn): boolean {
    return this.bytes.equals(bytes) && this.ends.every((end, row) => end === ends[row]);
  }

  [Symbol.iterator](): Iterator<string> {
    return eachOf(this);
  }
}

/** Hexadecimal digests of equal length, packed as bytes. */
export class DigestColumn implements Column<string> {
  readonly bytes: Buffer;
  readonly #width: number;

  /** `digits`: the length of each digest. */
  constructor(bytes: Uint8Array, digits: number) {
    this.bytes = bufferOf(bytes);
    this.#width = digits / 2;
  }

  get length(): number {
    return this.bytes.length / this.#width;
  }

  at(index: number): string | undefined {
    const row = index < 0 ? index + this.length : index;
    if (!(row >= 0 && row < this.length)) return undefined;
    return this.bytes.toString('hex', row * this.#width, (row + 1) * this.#width);
  }

  /** Returns a column with the digests in these rows, each truncated to `digits` hex digits. */
  pick(rows: Uint32Array, digits: number): DigestColumn {
    const picked = Buffer.allocUnsafe((rows.length * digits) / 2);
    for (const [i, row] of rows.entries()) {
      const start = row * this.#width;
      this.bytes.copy(picked, (i * digits) / 2, start, start + digits / 2);
    }
    return new DigestColumn(picked, digits);
  }

  [Symbol.iterator](): Iterator<string> {
    return eachOf(this);
  }
}

/** A Buffer over the same memory. */
function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer as ArrayBuffer, byteOffset, length);
}

export function* eachOf<T>(column: Pick<Column<T>, 'length' | 'at'>): Generator<T> {
  for (let row = 0; row < column.length; row++) yield column.at(row) as T;
}

/** Concatenated byte strings of any length. */
export class PieceColumn implements Column<Uint8Array> {
  readonly bytes: Uint8Array;
  /** End offset of each byte string. */
  readonly ends: Uint32Array;

  constructor(bytes: Uint8Array, ends: Uint32Array) {
    this.bytes = bytes;
    this.ends = ends;
  }

  get length(): number {
    return this.ends.length;
  }

  at(index: number): Uint8Array | undefined {
    const row = index < 0 ? index + this.length : index;
    const end = this.ends[row];
    return end === undefined ? undefined : this.bytes.subarray(this.ends[row - 1] ?? 0, end);
  }

  [Symbol.iterator](): Iterator<Uint8Array> {
    return eachOf(this);
  }
}

/** Collects byte strings in one growing buffer. */
class GrowingPieces {
  #bytes = Buffer.allocUnsafe(1024);
  #used = 0;
  readonly ends = new CountList();

  get bytes(): Buffer {
    return this.#bytes;
  }

  /** Appends at most `bytesMax` bytes. `write` fills the buffer and returns the number of bytes written. */
  push(bytesMax: number, write: (buffer: Buffer, start: number) => number): void {
    const needed = this.#used + bytesMax;
    if (needed > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(needed, 2 * this.#bytes.length));
      this.#bytes.copy(larger, 0, 0, this.#used);
      this.#bytes = larger;
    }
    this.#used += write(this.#bytes, this.#used);
    invariant(this.#used < 2 ** 32, 'the pieces of a column have less than 4 GiB');
    this.ends.push(this.#used);
  }

  packed(): readonly [bytes: Buffer, ends: Uint32Array] {
    return [this.#bytes.subarray(0, this.#used), this.ends.packed()];
  }
}

/** An append-only packed list of byte strings. */
export class PieceList {
  readonly #pieces = new GrowingPieces();

  get length(): number {
    return this.#pieces.ends.length;
  }

  at(index: number): Uint8Array | undefined {
    const { bytes, ends } = this.#pieces;
    const end = ends.at(index);
    return end === undefined ? undefined : bytes.subarray(ends.at(index - 1) ?? 0, end);
  }

  push(piece: Uint8Array): void {
    this.#pieces.push(piece.length, (buffer, start) => {
      buffer.set(piece, start);
      return piece.length;
    });
  }

  /** The pieces that were added so far, as a column. */
  packed(): PieceColumn {
    return new PieceColumn(...this.#pieces.packed());
  }
}

/** An append-only packed list of strings. */
export class TextList implements Column<string> {
  readonly #pieces = new GrowingPieces();

  get length(): number {
    return this.#pieces.ends.length;
  }

  push(text: string): void {
    // A UTF-16 unit takes at most three bytes in UTF-8.
    this.#pieces.push(3 * text.length, (buffer, start) => buffer.write(text, start));
  }

  at(index: number): string | undefined {
    const { bytes, ends } = this.#pieces;
    const end = ends.at(index);
    return end === undefined ? undefined : bytes.toString('utf8', ends.at(index - 1) ?? 0, end);
  }

  [Symbol.iterator](): Iterator<string> {
    return eachOf(this);
  }

  /** Row indices, stably sorted by the bytes of their strings. */
  order(): Uint32Array {
    const [bytes, ends] = this.#pieces.packed();
    const startOf = (index: number): number => ends[index - 1] ?? 0;
    const compare = (a: number, b: number): number =>
      bytes.compare(bytes, startOf(b), ends[b], startOf(a), ends[a]) || a - b;
    // The input is usually almost sorted. Array's sort exploits that; a typed array's does not.
    return Uint32Array.from(Array.from(ends, (_, index) => index).sort(compare));
  }

  /** The texts that were added so far, as a column. */
  packed(): TextColumn {
    return new TextColumn(...this.#pieces.packed());
  }
}

/** An append-only list of uint32 values. */
export class CountList implements Column<number> {
  #counts = new Uint32Array(256);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  push(count: number): void {
    if (this.#length === this.#counts.length) {
      const larger = new Uint32Array(2 * this.#length);
      larger.set(this.#counts);
      this.#counts = larger;
    }
    this.#counts[this.#length] = count;
    this.#length += 1;
  }

  at(index: number): number | undefined {
    return index < this.#length ? this.#counts[index] : undefined;
  }

  [Symbol.iterator](): Iterator<number> {
    return this.packed()[Symbol.iterator]();
  }

  packed(): Uint32Array {
    return this.#counts.subarray(0, this.#length);
  }
}

/** Packs the text of each key into a column. */
export function textColumn<Key>(keys: Iterable<Key>, textOf: (key: Key) => string): TextColumn {
  const texts = new TextList();
  for (const key of keys) texts.push(textOf(key));
  return texts.packed();
}
