// A hidden file per folder names the outputs that look like a user's own data, such as masks and pre-labels (ADR 54).

import { createHash } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import { appendFile } from 'node:fs/promises';
import path from 'node:path';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { z } from 'zod';
import { drawingsMarkName } from './migration/unmarked-outputs.ts';

export const marksName = '.thaw-outputs';

const markSchema = z.object({
  version: z.literal(1),
  /** `labelFolder` marks the folder itself, as long as it has this name. The others mark a file in it. */
  kind: z.enum(['labelFile', 'labelFolder', 'mask', 'drawing', 'other']),
  name: z.string(),
  /** If set, the mark ends when the user edits or replaces the file. */
  sha256: z.string().optional(),
});
export type OutputMark = Omit<z.infer<typeof markSchema>, 'version'>;
export type OutputKind = OutputMark['kind'];

/** Whether a hidden entry shows that Thaw has written into its folder. `.NAME.results` is an archived journal. */
export function isOutputTrace(name: string): boolean {
  return name === marksName || name === drawingsMarkName || /^\..+\.results$/.test(name);
}

/** Skips invalid lines, such as the one that a killed command has left incomplete. */
export function parseMarks(text: string): OutputMark[] {
  return text.split('\n').flatMap((line) => {
    try {
      return line === '' ? [] : (markSchema.safeParse(JSON.parse(line)).data ?? []);
    } catch {
      return [];
    }
  });
}

/** The marks of a local folder. */
export function readMarks(folder: string): OutputMark[] {
  try {
    return parseMarks(readFileSync(path.join(folder, marksName), 'utf8'));
  } catch {
    return [];
  }
}

/** Appends, because several commands may write into one folder at once. Throws StorageFailed. */
export async function markOutputs(folder: string, marks: readonly OutputMark[]): Promise<void> {
  const lineOf = ({ kind, name, sha256 }: OutputMark) => `${JSON.stringify({ version: 1, kind, name, sha256 })}\n`;
  const known = new Set(readMarks(folder).map(lineOf));
  const added = marks.map(lineOf).filter((line) => !known.has(line));
  const file = path.join(folder, marksName);
  await appendFile(file, added.join('')).catch(failStorage(file, 'marking the outputs'));
}

/** Marks a finished file for as long as it is not edited. Throws StorageFailed. */
export async function markUnedited(file: string, kind: OutputKind): Promise<void> {
  await markOutputs(path.dirname(file), [{ kind, name: path.basename(file), sha256: await digestOfFile(file) }]);
}

/** Whether a file still has the contents with which it was marked. */
export async function isUnedited(file: string): Promise<boolean> {
  const marks = readMarks(path.dirname(file)).filter(({ name }) => name === path.basename(file));
  const digest = marks.length > 0 && (await digestOfFile(file).catch(() => null));
  return marks.some(({ sha256 }) => sha256 === digest);
}

/** The SHA-256 of a file, or of its first `bytes`. */
export async function digestOfFile(file: string, bytes = Number.POSITIVE_INFINITY): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file, { end: bytes - 1 })) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
