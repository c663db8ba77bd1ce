// Shared cache files in a folder that several machines can access, such as a mounted volume.

import { randomBytes } from 'node:crypto';
import {
  closeSync,
  fstatSync,
  fsyncSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statfsSync,
  utimesSync,
} from 'node:fs';
import path from 'node:path';
import { packEnding } from '@thaw/common/data/feature-files.ts';
import { writeAt } from '@thaw/common/system/read-at.ts';
import { openFiles } from '../disk/open-files.ts';
import { bytesOfFile, readPackRow } from '../disk/pack-file.ts';
import { levelDirectory, markUsed } from '../disk/pack-folder.ts';
import type { Level } from '../level.ts';
import { indexSharedFile } from './shared-file.ts';
import type { SharedFiles } from './shared-files.ts';

/** Fraction of the volume to leave free, because it may also store output folders. */
const freeShareMin = 0.05;

/** Opens a shared folder. `root`: the feature folder in it. */
export function sharedFolder(root: string, now: () => Date): SharedFiles {
  const files = openFiles();
  const fileOf = (level: Level, name: string): string => path.join(levelDirectory(root, level), name);
  return {
    displayName: root,
    async names(level) {
      const names = packsIn(levelDirectory(root, level), now());
      if (names.length > 0) markUsed(root, level, now());
      return names;
    },
    async index(level, name) {
      const file = openSync(fileOf(level, name), 'r');
      try {
        return indexSharedFile(level, { name, bytes: fstatSync(file).size, read: bytesOfFile(file) });
      } finally {
        closeSync(file);
      }
    },
    async read(level, name, rows) {
      const file = files.open(fileOf(level, name));
      return rows.map(({ sample, location }) => readPackRow(file, sample, location, level.rowBytes));
    },
    async write(level, { name, bytes }) {
      markUsed(root, level, now());
      writeAtomically(levelDirectory(root, level), name, bytes);
    },
    close: () => files.close(),
  };
}

/** Names of the packs in a folder; none where the folder is not there yet. */
function packsIn(directory: string, now: Date): string[] {
  try {
    // Network file systems may cache a directory listing for a minute; touching the directory invalidates it.
    utimesSync(directory, now, now);
  } catch {
    // The folder is read-only, or not there.
  }
  try {
    return readdirSync(directory).filter((name) => name.endsWith(packEnding));
  } catch {
    return [];
  }
}

/** Writes a file atomically, through a temporary file. Throws if too little space would remain. */
function writeAtomically(directory: string, name: string, bytes: Uint8Array): void {
  requireSpace(directory, bytes.length);
  const temporary = path.join(directory, `.${process.pid}-${randomBytes(8).toString('hex')}.part`);
  const file = openSync(temporary, 'wx');
  try {
    writeAt(file, bytes, 0);
    fsyncSync(file);
    renameSync(temporary, path.join(directory, name));
  } catch (thrown) {
    rmSync(temporary, { force: true });
    throw thrown;
  } finally {
    closeSync(file);
  }
}

function requireSpace(directory: string, bytes: number): void {
  const { bavail, blocks, bsize } = statfsSync(directory);
  if (bavail * bsize - bytes >= freeShareMin * blocks * bsize) return;
  throw new Error(`less than ${100 * freeShareMin}% of the volume containing ${directory} would remain free`);
}
