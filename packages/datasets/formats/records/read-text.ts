// Reads the text of a dataset file.

import { constants } from 'node:buffer';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { knownFile } from '@thaw/common/text/known-files.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { readFile, storageOf } from '../../storage/mounts.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** Reads a file and normalizes its line endings to \n. Throws DataInvalid. */
export async function textOf(file: string, { encoding }: Pick<SampleReadOptions, 'encoding'> = {}): Promise<string> {
  const bytes = await readTextBytes(file);
  const other = knownFile(bytes);
  if (other) {
    const remedy = other.remedy ?? 'expected JSON, JSONL, CSV or a .parquet file';
    throw new ThawError('DataInvalid', `${file}: found ${other.what}; ${remedy}`);
  }
  const text = decodeText(bytes, encoding, { areRows: true });
  if (typeof text === 'string') return text.replace(/\r\n?/g, '\n');
  throw new ThawError('DataInvalid', `${file}: found ${text.found}; expected UTF-8, or set spec.data.encoding`);
}

/** Reads a file that has to fit in one string. Throws DataInvalid for a larger one, without reading it. */
export async function readTextBytes(file: string): Promise<Buffer> {
  const found = await storageOf(file)
    .stat(file)
    .catch(() => null);
  requireTextSize(file, found?.bytes ?? 0);
  return readFile(file);
}

export function requireTextSize(file: string, bytes: number): void {
  if (bytes <= constants.MAX_STRING_LENGTH) return;
  const expected = `expected at most ${bytesText(constants.MAX_STRING_LENGTH)}: split it, or store samples as files`;
  throw new ThawError('DataInvalid', `${file}: the file has ${bytesText(bytes)}; ${expected}`);
}

const headBytes = 4096;

/** Reads the start of a file, which may be large. */
export function headOf(file: string): Promise<Buffer> {
  return storageOf(file).withRanges(file, (read) => read(0, headBytes));
}

/** Decodes the bytes of a file, or throws DataInvalid with the line that cannot be decoded and what was `expected`. */
export function requireText(bytes: Uint8Array, file: string, expected: string, encoding?: string): string {
  const text = decodeText(bytes, encoding);
  if (typeof text === 'string') return text;
  const location = text.line === undefined ? file : `${file}:${text.line}`;
  throw new ThawError('DataInvalid', `${location}: found ${text.found}; expected ${expected}`);
}
