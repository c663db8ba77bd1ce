// Scans JSON without building objects: annotation files can have hundreds of megabytes, of which each image needs only
// a few lines. Values are addressed by half-open byte ranges, and are validated only when they are parsed.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { pieceDecoder, type TextFile } from '@thaw/common/text/decode-text.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { readFile } from '../../../storage/mounts.ts';
import { datasetFile, type Encoding } from '../../records/read-text.ts';
import { structureIn } from '../../shared/cell-values.ts';

const [quote, backslash, comma, openList, closeList, openObject, closeObject] = Buffer.from('"\\,[]{}');

const previewBytes = 60;

type Visit = (start: number, end: number) => void;

export class JsonScanner {
  readonly #bytes: Buffer;
  readonly #file: string;
  #fields: Map<string, readonly [start: number, end: number]> | undefined;

  constructor(bytes: Buffer, file: string) {
    this.#bytes = bytes;
    this.#file = file;
  }

  /** Returns the byte range of each top-level field; empty if the document is not an object. */
  fields(): ReadonlyMap<string, readonly [start: number, end: number]> {
    if (this.#fields) return this.#fields;
    const fields = new Map<string, readonly [number, number]>();
    this.#fields = fields;
    const start = this.#spaceEnd(0);
    if (this.#bytes[start] !== openObject) return fields;
    this.eachField(start, (key, keyEnd, value, end) => {
      fields.set(String(this.parse(key, keyEnd, 'a key')), [value, end]);
    });
    return fields;
  }

  /** Throws DataInvalid unless the document starts with an object. */
  requireObject(): void {
    const start = this.#spaceEnd(0);
    if (this.#bytes[start] === openObject) return;
    const [line] = this.#bytes.toString('utf8', start, start + previewBytes).split(/[\r\n]/, 1);
    this.#refuse(`the file starts with "${line}"; expected a JSON object, with nothing before its "{"`);
  }

  /** Returns the top-level fields for accounting. A long value is represented by its start. */
  preview(): Record<string, unknown> {
    const entries = Array.from(this.fields(), ([key, [start, end]]) => {
      const text = this.#bytes.toString('utf8', start, Math.min(end, start + previewBytes));
      const parsed = end - start > previewBytes ? null : structureIn(`[${text}]`);
      return [key, Array.isArray(parsed) ? parsed[0] : text];
    });
    return Object.fromEntries(entries);
  }

  eachElement(start: number, visit: Visit): void {
    for (let at = this.#spaceEnd(start + 1); this.#bytes[at] !== closeList; at = this.#next(at)) {
      const end = this.#valueEnd(at);
      visit(at, end);
      at = end;
    }
  }

  /** Calls `visit` with each field of an object. Keys include their quotation marks. */
  eachField(start: number, visit: (key: number, keyEnd: number, value: number, end: number) => void): void {
    for (let at = this.#spaceEnd(start + 1); this.#bytes[at] !== closeObject; at = this.#next(at)) {
      if (this.#bytes[at] !== quote) this.#refuse(`found no key at byte ${at}`);
      const keyEnd = this.#stringEnd(at);
      const value = this.#spaceEnd(this.#spaceEnd(keyEnd) + 1);
      const end = this.#valueEnd(value);
      visit(at, keyEnd, value, end);
      at = end;
    }
  }

  /** Parses one value. `what` names the value in errors. Throws DataInvalid. */
  parse(start: number, end: number, what: string): unknown {
    try {
      return JSON.parse(this.#bytes.toString('utf8', start, end));
    } catch (cause) {
      return this.#refuse(`${what} is not valid JSON: ${(cause as Error).message.replace(/\s+/g, ' ')}`);
    }
  }

  /** Returns a byte range as a string, assuming ASCII. */
  slice(start: number, end: number): string {
    return this.#bytes.toString('latin1', start, end);
  }

  #refuse(found: string): never {
    throw new ThawError('DataInvalid', `${this.#file}: ${found}`);
  }

  /** Returns the offset of the next element, key or closing bracket. */
  #next(end: number): number {
    const at = this.#spaceEnd(end);
    return this.#bytes[at] === comma ? this.#spaceEnd(at + 1) : at;
  }

  #spaceEnd(start: number): number {
    let at = start;
    while ((this.#bytes[at] ?? this.#cutShort()) <= 0x20) at += 1;
    return at;
  }

  #stringEnd(start: number): number {
    for (let at = start + 1; at < this.#bytes.length; at++) {
      const byte = this.#bytes[at];
      if (byte === backslash) at += 1;
      else if (byte === quote) return at + 1;
    }
    return this.#cutShort();
  }

  #valueEnd(start: number): number {
    const first = this.#bytes[start];
    if (first === quote) return this.#stringEnd(start);
    let [at, depth] = [start, 0];
    for (; at < this.#bytes.length; at++) {
      const byte = this.#bytes[at] as number;
      if (byte === quote) at = this.#stringEnd(at) - 1;
      else if (byte === openList || byte === openObject) depth += 1;
      else if (byte === closeList || byte === closeObject) {
        if (depth === 0) return this.#notEmpty(start, at);
        depth -= 1;
        if (depth === 0) return at + 1;
      } else if (depth === 0 && (byte === comma || byte <= 0x20)) return this.#notEmpty(start, at);
    }
    return this.#cutShort();
  }

  #notEmpty(start: number, end: number): number {
    return end > start ? end : this.#refuse(`found no value at byte ${start}`);
  }

  #cutShort(): never {
    if (this.#bytes.length === 0) return this.#refuse('the file is empty; expected JSON');
    return this.#refuse('the file is truncated: it ends inside an object or array');
  }
}

/** Largest file that Node.js reads at once. */
const fileBytesMax = 2 ** 31 - 1;

/** Opens a JSON file. Throws SourceNotFound or DataInvalid. */
export async function openJson(file: string, source: Encoding = {}): Promise<JsonScanner> {
  const bytes = await readFile(file).catch((cause: NodeJS.ErrnoException) => {
    if (cause.code !== 'ERR_FS_FILE_TOO_LARGE')
      throw new ThawError('SourceNotFound', `${file} cannot be read (${cause.code})`, { cause });
    const expected = `expected at most ${bytesText(fileBytesMax)}: split it into several files`;
    throw new ThawError('DataInvalid', `${file}: the file is too large; ${expected}`, { cause });
  });
  return new JsonScanner(asUtf8(bytes, datasetFile(file, source, 'JSON')), file);
}

const pieceBytes = 2 ** 24;

/** Decodes in pieces, because the file may exceed the longest string. Unchanged pieces are not copied. */
function asUtf8(bytes: Buffer, file: TextFile): Buffer {
  const decode = pieceDecoder(file);
  const changed: Buffer[] = [];
  let unchangedBytes = 0;
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    const piece = Buffer.from(decode(bytes.subarray(at, at + pieceBytes), at + pieceBytes >= bytes.length));
    const original = bytes.subarray(unchangedBytes, unchangedBytes + piece.length);
    if (changed.length === 0 && piece.equals(original)) unchangedBytes += piece.length;
    else changed.push(piece);
  }
  const start = bytes.subarray(0, unchangedBytes);
  return changed.length === 0 ? start : Buffer.concat([start, ...changed]);
}
