// The output file of `thaw predict --csv`. It is written at the end, but its path is checked before any computation.

import { constants } from 'node:fs';
import { access, lstat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, writeFileAtomic } from '@thaw/common/system/write-file.ts';
import { type NamedPrediction, predictionsCsv } from './predictions-csv.ts';

const doing = 'writing the predictions';

/**
 * Creates the parent folder and returns a function that writes the file. Throws StorageFailed if the path is not
 * writable.
 */
export async function predictionsFile(
  file: string,
): Promise<(predictions: readonly NamedPrediction[]) => Promise<void>> {
  try {
    await makeFolder(path.dirname(file));
    const there = await lstat(file).catch(() => null);
    if (there?.isDirectory()) throw Object.assign(new Error('found a folder'), { code: 'EISDIR' });
    await access(there ? file : path.dirname(file), constants.W_OK);
    // Symlinks, pipes and devices such as /dev/stdout are written to, not replaced.
    const isReplaced = there === null || there.isFile();
    return async (predictions) => {
      const text = predictionsCsv(predictions, path.dirname(file));
      await (isReplaced ? writeFileAtomic(file, text, doing) : writeFile(file, text));
    };
  } catch (thrown) {
    throw storageFailed(thrown, file, doing);
  }
}
