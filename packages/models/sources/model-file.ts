// Reads untrusted model files. Only regular files of limited size are accepted, because a device or pipe may never end.
// JSON nesting depth is limited too.

import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { requireText } from '@thaw/common/text/decode-text.ts';
import type { z } from 'zod';
import { invalid } from '../model-invalid.ts';

/** Maximum size that Node can read in one call. */
const fileBytesMax = 2 ** 31 - 1;
const textBytesMax = 64 * 1024 * 1024;
/** Maximum JSON nesting depth. Each nested model adds six levels. */
const depthMax = 200;

/** Reads a whole file; `what` names it in errors. Throws SourceNotFound or ModelInvalid. */
export async function readModelFile(file: string, what: string, bytesMax = fileBytesMax): Promise<Buffer> {
  // O_NONBLOCK: opening a pipe must not wait for its other end.
  const handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK).catch((cause: unknown) => {
    throw notFound(`${what} cannot be read: ${(cause as Error).message}`, cause);
  });
  try {
    const found = await handle.stat();
    if (!found.isFile()) throw notFound(`${what} is not a file (resolved to ${file})`);
    if (found.size > bytesMax) throw invalid(`${what}: found ${found.size} bytes; expected at most ${bytesMax}`);
    return await handle.readFile();
  } finally {
    await handle.close();
  }
}

export async function readModelJson(file: string): Promise<unknown> {
  return parseModelJson(await readModelText(file, file), file);
}

/** Reads a text file; `what` names it in errors. Throws SourceNotFound or ModelInvalid. */
export async function readModelText(file: string, what: string): Promise<string> {
  return modelText(await readModelFile(file, what, textBytesMax), what);
}

/** Decodes a text file of a model. Throws ModelInvalid. */
export function modelText(bytes: Uint8Array, file: string): string {
  return requireText(bytes, { file, code: 'ModelInvalid', expected: 'a text file of the model' });
}

/** Parses JSON whose nesting is limited, so that later readers can be recursive. Throws ModelInvalid. */
export function parseModelJson(text: string, what: string): unknown {
  const parsed = parseJson(text, what);
  let level = [parsed].filter(isNested);
  for (let depth = 0; level.length > 0; depth++) {
    if (depth === depthMax) throw invalid(`${what}: found JSON nested ${depthMax} levels deep; expected fewer`);
    level = level.flatMap((value) => Object.values(value).filter(isNested));
  }
  return parsed;
}

function parseJson(text: string, what: string): unknown {
  try {
    return JSON.parse(text) as unknown;
  } catch (cause) {
    throw invalid(`${what} is not valid JSON: ${(cause as Error).message}`, cause);
  }
}

function isNested(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function notFound(message: string, cause?: unknown): ThawError {
  return new ThawError('SourceNotFound', message, { cause });
}

/** Validates a model's configuration. Throws an error that names the first field that the schema rejects. */
export function parseConfig<T>(schema: z.ZodType<T>, config: unknown, what: string): T {
  const { success, data, error } = schema.safeParse(config);
  if (success) return data;
  const [issue] = error.issues;
  throw new ThawError('NotSupported', `${what}: ${issue?.path.join('.')}: ${issue?.message}`);
}
