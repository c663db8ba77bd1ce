// Reads a JSON file from an output folder and validates it against its schema.

import { readFile } from 'node:fs/promises';
import { messageOf, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { printPath } from '@thaw/job/parse.ts';
import { problemsOf } from '@thaw/job/problems.ts';
import { z } from 'zod';

const problemsShownMax = 3;

/** Reads a file. Throws SourceNotFound or ModelInvalid, naming the file and the fields. */
export async function readJsonFile<T>(file: string, schema: z.ZodType<T>): Promise<T> {
  return checked(file, await readJson(file), schema);
}

/**
 * Reads a file with a `version`, which is checked before anything else. Throws VersionUnknown, and what readJsonFile()
 * throws.
 */
export async function readVersionedFile<T>(
  file: string,
  { schema, version }: { readonly schema: z.ZodType<T>; readonly version: number },
): Promise<T> {
  const value = await readJson(file);
  const { version: found } = checked(file, value, z.object({ version: z.number() }));
  if (found === version) return checked(file, value, schema);
  throw new ThawError(
    'VersionUnknown',
    `${file} has version ${found}; this version of Thaw supports version ${version}`,
  );
}

/** Reads a required file of an output folder. Throws SourceNotFound. */
export async function readResultFile(file: string): Promise<Uint8Array> {
  const { buffer, byteOffset, byteLength } = await readFile(file).catch((cause: NodeJS.ErrnoException) => {
    const reason = cause.code === 'ENOENT' ? 'is missing' : `cannot be read: ${cause.message}`;
    throw new ThawError('SourceNotFound', `${file} ${reason}; expected every file that \`thaw run\` wrote`, { cause });
  });
  // This makes a plain view: Buffer's own slice() shares memory where Uint8Array's copies.
  return new Uint8Array(buffer, byteOffset, byteLength);
}

async function readJson(file: string): Promise<unknown> {
  const bytes = await readResultFile(file);
  try {
    return JSON.parse(new TextDecoder().decode(bytes)) as unknown;
  } catch (cause) {
    const reason = messageOf(cause);
    throw new ThawError('ModelInvalid', `${file} is truncated or invalid JSON (${bytes.length} bytes): ${reason}`, {
      cause,
    });
  }
}

function checked<T>(file: string, value: unknown, schema: z.ZodType<T>): T {
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  const problems = problemsOf(result.error.issues, value)
    .slice(0, problemsShownMax)
    .map(({ path, message }) => (path.length > 0 ? `${printPath(path)}: ${message}` : message));
  throw new ThawError('ModelInvalid', `${file}: ${problems.join('; ')}`);
}
