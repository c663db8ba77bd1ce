// The job's access token, which every participant must present. It is stored in the output folder, readable only by its
// owner, and does not change during the run.

import { randomBytes } from 'node:crypto';
import { chmod, writeFile } from 'node:fs/promises';
import { writeAtomicWith } from '@thaw/common/system/write-file.ts';
import { resultFiles } from '../result-files.ts';
import { readOptional } from '../run-files.ts';

const tokenBytes = 32;
const secretMode = 0o600;

/**
 * Returns the job's token: `given` if trainers already have one, otherwise the stored or a new one. Throws
 * StorageFailed.
 */
export async function openToken(out: string, given: string | null = null): Promise<string> {
  const storedToken = await readToken(out);
  if (storedToken !== null && (given === null || given === storedToken)) return storedToken;
  const token = given ?? randomBytes(tokenBytes).toString('base64url');
  await writeAtomicWith(resultFiles(out).token, "saving the job's token", async (temporary) => {
    await writeFile(temporary, `${token}\n`, { flag: 'wx', mode: secretMode });
    await chmod(temporary, secretMode);
  });
  return token;
}

/**
 * The token in an output folder; null if there is none. Throws StorageFailed, also when it belongs to another user.
 */
export async function readToken(out: string): Promise<string | null> {
  const { token: file } = resultFiles(out);
  const text = await readOptional(file, "reading the job's token");
  return text === null || text.trim() === '' ? null : text.trim();
}
