// Checks the paths on a command line before the command does any work.

import { constants, existsSync } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import path from 'node:path';
import { storageFailed } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';

/** Throws NotSupported for a URL, which would otherwise become a local folder such as `s3:`. */
export function requireLocalPath(name: string, option: string, expected = 'a local path'): void {
  if (!/^(s3:|[a-z][a-z0-9+.-]+:\/\/)/i.test(name)) return;
  const shown = name.replace(/\/\/[^/]*@/, '//').replace(/\?.*/s, '');
  throw new ThawError('NotSupported', `${option}: found the URL ${shown}; expected ${expected}`);
}

/** Throws StorageFailed unless the file can be written once its folder is created. `activity` names the operation. */
export async function requireWritableFile(file: string, activity: string): Promise<void> {
  try {
    let existing = file;
    while (!existsSync(existing)) existing = path.dirname(existing);
    if (existing === file && (await stat(file)).isDirectory())
      throw Object.assign(new Error('found a folder'), { code: 'EISDIR' });
    if (existing !== file && !(await stat(existing)).isDirectory())
      throw Object.assign(new Error(`${existing} is not a folder`), { code: 'ENOTDIR' });
    await access(existing, constants.W_OK);
  } catch (thrown) {
    throw storageFailed(thrown, file, activity);
  }
}
