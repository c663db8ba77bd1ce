// Checks the paths on a command line before the command does any work.

import { constants, createReadStream } from 'node:fs';
import { access, readlink, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { failStorage } from '@thaw/common/errors/storage-failed.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { fileSize } from '@thaw/common/system/path-exists.ts';

/** Throws NotSupported for a URL, which would otherwise become a local folder such as `s3:`. */
export function requireLocalPath(name: string, option: string, expected = 'a local path'): void {
  if (!/^((s3|gs|az):|[a-z][a-z0-9+.-]+:\/\/)/i.test(name)) return;
  const shown = name.replace(/\/\/[^/]*@/, '//').replace(/\?.*/s, '');
  throw new ThawError('NotSupported', `${option}: found the URL ${shown}; expected ${expected}`);
}

/** Throws StorageFailed unless the file can be written once its folder is created. `activity` names the operation. */
export function requireWritableFile(file: string, activity: string): Promise<void> {
  return requireWritable(file, 'file').catch(failStorage(file, activity));
}

/** Throws StorageFailed unless the folder is writable or can be created. */
export function requireWritableFolder(folder: string, activity: string): Promise<void> {
  return requireWritable(folder, 'folder').catch(failStorage(folder, activity));
}

async function requireWritable(location: string, kind: 'file' | 'folder'): Promise<void> {
  const found = await stat(location).catch((thrown: NodeJS.ErrnoException) => {
    if (thrown.code === 'ENOENT') return null;
    throw thrown;
  });
  if (found) {
    if (found.isDirectory() === (kind === 'folder')) return access(location, constants.W_OK);
    throw Object.assign(new Error(`${location} is not a ${kind}`), { code: kind === 'file' ? 'EISDIR' : 'ENOTDIR' });
  }
  const parent = path.dirname(location);
  const target = await readlink(location).catch(() => null);
  if (target === null) return requireWritable(parent, 'folder');
  // Writing through a broken symlink creates a file, but no folder.
  if (kind === 'folder') throw new Error(`${location} is a broken symlink`);
  await access(path.dirname(path.resolve(await realpath(parent), target)), constants.W_OK);
}

const signatureBytes = 4096;

/** Whether a file has contents whose start lacks `signature`, which marks a command's own output. */
export async function isForeignFile(file: string, signature: RegExp): Promise<boolean> {
  if (isDevice(file) || !(await fileSize(file))) return false;
  const head = await text(createReadStream(file, { end: signatureBytes })).catch(() => null);
  return head === null || !signature.test(head);
}

/** Whether a path is one like /dev/stdout, which the shell may have redirected to a file. */
export function isDevice(file: string): boolean {
  return /^\/(dev\/(?!shm\/)|proc\/)/.test(file);
}
