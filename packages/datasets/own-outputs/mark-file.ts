// Marks a finished output file that no signature identifies, such as a regression's table, which looks like a user's labels.

import path from 'node:path';
import { fileSize } from '@thaw/common/system/path-exists.ts';
import { digestOfFile, markUnedited, type OutputKind, readMarks } from '@thaw/results/output-marks.ts';
import { disk } from '../storage/disk.ts';
import { signedFile, signedKind } from './output-signatures.ts';

/**
 * `earlierBytes` is the size of the file before the command appended to it. The file then stays the user's, unless that part
 * was marked too. Throws StorageFailed.
 */
export async function markOutputFile(file: string, kind: OutputKind, earlierBytes = 0): Promise<void> {
  if (!(await fileSize(file))) return;
  if (signedFile.test(file) && (await signedKind(disk, file)) !== null) return;
  if (earlierBytes > 0) {
    const marks = readMarks(path.dirname(file)).filter(({ name }) => name === path.basename(file));
    const earlier = marks.length > 0 && (await digestOfFile(file, earlierBytes));
    if (!marks.some(({ sha256 }) => sha256 === earlier)) return;
  }
  await markUnedited(file, kind);
}

/** Marks a table even if it has a signature, so that a later command can tell whether it was edited. */
export async function markTable(file: string): Promise<void> {
  if (await fileSize(file)) await markUnedited(file, (await signedKind(disk, file)) ?? 'labelFile');
}
