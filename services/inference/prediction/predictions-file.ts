// The output file of `thaw predict --csv`. It is written at the end, but its path is checked before any computation.

import { constants } from 'node:fs';
import { access, lstat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { type NamedPrediction, predictionsCsv } from './predictions-csv.ts';

const activity = 'writing the predictions';

/**
 * Creates the parent folder and returns a function that writes the file. Throws StorageFailed if the path is not
 * writable.
 */
export async function predictionsFile(
  file: string,
): Promise<(predictions: readonly NamedPrediction[]) => Promise<void>> {
  try {
    await makeFolder(path.dirname(file));
    const existing = await lstat(file).catch(() => null);
    if (existing?.isDirectory()) throw Object.assign(new Error('found a folder'), { code: 'EISDIR' });
    await access(existing ? file : path.dirname(file), constants.W_OK);
    // Symlinks, pipes and devices such as /dev/stdout are written to, not replaced.
    const isReplaced = existing === null || existing.isFile();
    return async (predictions) => {
      const text = predictionsCsv(predictions, path.dirname(file));
      await (isReplaced ? writeFileAtomic(file, text, activity) : writeFile(file, text));
    };
  } catch (thrown) {
    throw storageFailed(thrown, file, activity);
  }
}
