// Claims the files of --draw and --masks, which have the names of their samples and so look like images or true masks.

import { existsSync } from 'node:fs';
import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { drawingsMarkName, unmarkedMask } from '@thaw/results/migration/unmarked-outputs.ts';
import { markOutputs, readMarks } from '@thaw/results/output-marks.ts';
import { isForeignFile } from '@thaw/terminal/command/local-paths.ts';
import type { Destination } from '@thaw/terminal/command/protect-inputs.ts';

/** Marks the files before they are written. Throws OutputConflict for an image of the user's, or StorageFailed. */
export async function claimDrawings({ option, writes: files = [] }: Destination): Promise<void> {
  const writes = [...files];
  const [first] = writes;
  if (first === undefined) return;
  const folder = path.dirname(first);
  const kind = option === '--masks' ? 'mask' : 'drawing';
  const marked = new Set(readMarks(folder).map(({ name }) => name));
  const hasOnlyOutputs = existsSync(path.join(folder, drawingsMarkName));
  for (const file of hasOnlyOutputs && kind === 'drawing' ? [] : writes) {
    if (marked.has(path.basename(file)) || !existsSync(file)) continue;
    if (kind === 'mask' && !(await isForeignFile(file, unmarkedMask))) continue;
    const found = `${file} exists and was not written by \`thaw predict\``;
    throw new ThawError('OutputConflict', `${option}: ${found}; choose another folder, or remove the file first`);
  }
  await markOutputs(
    folder,
    writes.map((file) => ({ kind, name: path.basename(file) })),
  );
}
