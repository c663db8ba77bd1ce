// Creates files and folders. An atomic write takes a temporary name, fsync, rename, and fsync of the folder.

import { randomBytes } from 'node:crypto';
import { mkdir, mkdtemp, open, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { storageFailed } from '../errors/storage-failed.ts';
import { pathExists } from './path-exists.ts';

/** Suffix of temporary files, which identifies the leftovers of a killed process. */
export const temporarySuffix = '.part';

/** Writes a file atomically. `doing` names the operation in errors, such as "writing the model". */
export async function writeFileAtomic(file: string, bytes: Uint8Array | string, doing: string): Promise<void> {
  await writeAtomicWith(file, doing, (temporary) => writeFile(temporary, bytes, { flag: 'wx' }));
}

/** Atomically writes a value as indented JSON. */
export async function writeJsonAtomic(file: string, value: unknown, doing: string): Promise<void> {
  await writeFileAtomic(file, `${JSON.stringify(value, null, 2)}\n`, doing);
}

/**
 * Atomically writes a file through a callback. `write` creates the temporary file, which is then synced and renamed.
 */
export async function writeAtomicWith(
  file: string,
  doing: string,
  write: (temporary: string) => Promise<void>,
): Promise<void> {
  const temporary = temporaryName(file);
  try {
    await makeFolder(path.dirname(file));
    await write(temporary);
    await sync(temporary, 'r+');
    await putInPlace(temporary, file);
  } catch (thrown) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw storageFailed(thrown, file, doing);
  }
}

export function temporaryName(file: string): string {
  return `${file}.${randomBytes(6).toString('hex')}${temporarySuffix}`;
}

/** Gives a temporary file its final name. The file must have been synced. */
export async function putInPlace(temporary: string, file: string): Promise<void> {
  await rename(temporary, file);
  await sync(path.dirname(file), 'r');
}

async function sync(fileOrFolder: string, flags: 'r+' | 'r'): Promise<void> {
  const handle = await open(fileOrFolder, flags);
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Makes a folder and those above it. Node's own recursive mkdir hides why it fails on a read-only file system. */
export async function makeFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true });
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ENOENT') throw thrown;
    await mkdir(await firstMissing(folder));
    await mkdir(folder, { recursive: true });
  }
}

async function firstMissing(folder: string): Promise<string> {
  const parent = path.dirname(folder);
  const parentIsThere = await pathExists(parent);
  return parentIsThere || parent === folder ? folder : firstMissing(parent);
}

/** Creates a file unless it exists, and returns whether it did. Throws StorageFailed. */
export async function createExclusive(file: string, text: string, doing: string): Promise<boolean> {
  try {
    await mkdir(path.dirname(file), { recursive: true });
    await writeFile(file, text, { flag: 'wx' });
    return true;
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EEXIST') return false;
    throw storageFailed(thrown, file, doing);
  }
}

/** Runs `work` with a new temporary folder, and removes the folder afterwards. */
export async function withTemporaryFolder<T>(name: string, work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(path.join(tmpdir(), `thaw-${name}-`));
  return work(folder).finally(() => rm(folder, { recursive: true, force: true }));
}
