// The spreadsheet that `thaw predict --csv` writes once everything is answered. Whether its place can be written is seen
// before anything is computed.

import { constants } from 'node:fs';
import { access, lstat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { makeFolder, writeFileWhole } from '@thaw/common/system/write-file.ts';
import { answersCsv, type NamedAnswer } from './answers-csv.ts';

const doing = 'writing the answers';

/** Makes the file's folder, and returns what writes the file. Throws StorageFailed for a place that cannot be written. */
export async function answersFile(file: string): Promise<(answers: readonly NamedAnswer[]) => Promise<void>> {
  try {
    await makeFolder(path.dirname(file));
    const there = await lstat(file).catch(() => null);
    if (there?.isDirectory()) throw Object.assign(new Error('found a folder'), { code: 'EISDIR' });
    await access(there ? file : path.dirname(file), constants.W_OK);
    // Links, pipes and devices such as /dev/stdout are written through and stay what they are.
    const isReplaced = there === null || there.isFile();
    return async (answers) => {
      const text = answersCsv(answers, path.dirname(file));
      await (isReplaced ? writeFileWhole(file, text, doing) : writeFile(file, text));
    };
  } catch (thrown) {
    throw storageFailed(thrown, file, doing);
  }
}
