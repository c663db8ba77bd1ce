// Reads the text of a dataset file.

import { constants } from 'node:buffer';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { previewText, requireText, type TextFile } from '@thaw/common/text/decode-text.ts';
import { bytesText } from '@thaw/common/text/number-text.ts';
import { normalizeNewlines } from '@thaw/tasks/modalities/texts/read-text.ts';
import { readFile, storageOf } from '../../storage/mounts.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** The encoding of the dataset's files that have no byte order mark. */
export type Encoding = Pick<SampleReadOptions, 'encoding'>;

/** Reads a file and normalizes its line endings to \n. `expected` describes its content. Throws DataInvalid. */
export async function textOf(
  file: string,
  options: Encoding = {},
  expected = 'JSON, JSONL, CSV or a .parquet file',
): Promise<string> {
  return normalizeNewlines(requireText(await readTextBytes(file), datasetFile(file, options, expected)));
}

/** Describes a file to which `data.encoding` applies. */
export function datasetFile(file: string, { encoding }: Encoding, expected: string): TextFile {
  return { file, code: 'DataInvalid', expected, encoding, setting: 'spec.data.encoding' };
}

/** Decodes a dataset's YAML, which is always Unicode, so `data.encoding` does not apply. Throws DataInvalid. */
export function yamlText(bytes: Uint8Array, file: string): string {
  return normalizeNewlines(requireText(bytes, { file, code: 'DataInvalid', expected: 'YAML' }));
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

/** Returns the start of a file for recognizing its format, with \n line endings. */
export async function headText(file: string, { encoding }: Encoding = {}): Promise<string> {
  return normalizeNewlines(previewText(await headOf(file), encoding));
}
