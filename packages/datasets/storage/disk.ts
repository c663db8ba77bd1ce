// The storage of this machine's file system. It follows symbolic links, and skips the output folders of runs.

import { type Dirent, existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { lstat, readdir, readFile, realpath, stat } from 'node:fs/promises';
import path from 'node:path';
import { TextList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import { isOutputTrace } from '@thaw/results/output-marks.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { withReader } from '@thaw/tasks/modalities/read-content.ts';
import { settledMilliseconds } from '../digests/digest-files.ts';
import { type Entry, isSystemEntry, type Storage, type WalkedFolder, type WalkOptions } from './storage.ts';

const { jobMark } = resultFiles('');

export const disk: Storage = {
  isRemote: false,
  kindOf,
  entriesOf: (folder) =>
    orNull(() =>
      readdirSync(folder, { withFileTypes: true }).map((entry) => ({
        name: entry.name,
        isFolder: entry.isSymbolicLink() ? kindOf(path.join(folder, entry.name)) === 'folder' : entry.isDirectory(),
      })),
    ),
  realPath: (location) => orNull(() => realpathSync(location)) ?? location,
  walk,
  include: async () => undefined,
  async stat(file) {
    const { ino, size, mtimeMs, ctimeMs } = await stat(file);
    const isSettled = systemClock.wall() - Math.max(mtimeMs, ctimeMs) > settledMilliseconds;
    return { bytes: size, stamp: isSettled ? [file, ino, size, mtimeMs, ctimeMs].join(' ') : null };
  },
  read: (file) => readFile(file),
  withRanges: withReader,
  withVideoHeader: (video, work) => work(video),
};

function kindOf(location: string): 'file' | 'folder' | null {
  const found = orNull(() => statSync(location, { throwIfNoEntry: false }));
  return found ? (found.isDirectory() ? 'folder' : 'file') : null;
}

function orNull<T>(work: () => T): T | null {
  try {
    return work();
  } catch {
    return null;
  }
}

/** Far deeper than any dataset. The time to resolve a path grows with its depth. */
const depthMax = 100;

async function walk(root: string, options: WalkOptions): Promise<WalkedFolder> {
  const [files, folders, traced]: [TextList, string[], string[]] = [new TextList(), [], []];
  /**
   * `above` contains the real paths of the ancestors, to detect symbolic link cycles.
   * Returns whether the folder has only outputs, like `out` in `out/NAME`.
   */
  const visit = async (folder: string, above: readonly string[]): Promise<boolean> => {
    const target = path.join(root, folder);
    if (above.length > depthMax) {
      const found = `${path.join(root, ...folder.split('/', 3), '…')} has more than ${depthMax} levels of folders`;
      throw new ThawError('DataInvalid', `${options.field}: ${found}; move them out of the dataset`);
    }
    const { entries, isTraced } = await checkedEntries(target, options);
    if (isTraced) traced.push(folder);
    const real = await realpath(target);
    if (above.includes(real))
      throw new ThawError('DataInvalid', `${options.field}: the link ${target} forms a cycle back to ${real}`);
    const listedBefore = files.length + folders.length;
    for (const { name, isFolder } of withoutRuns(target, entries)) {
      const found = folder === '' ? name : `${folder}/${name}`;
      (isFolder ? folders : files).push(found);
      if (isFolder && (await visit(found, [...above, real]))) folders.pop();
    }
    options.onListed?.(entries.filter(({ isFolder }) => !isFolder).length);
    return entries.length > 0 && files.length + folders.length === listedBefore;
  };
  await visit('', []);
  return { files, folders, traced };
}

/** A detached run has its log next to its output folder. */
function withoutRuns(folder: string, entries: readonly Entry[]): Entry[] {
  const outputs = entries.filter(({ name, isFolder }) => isFolder && existsSync(path.join(folder, name, jobMark)));
  const names = new Set(outputs.flatMap(({ name }) => [name, `${name}.log`]));
  return entries.filter(({ name }) => !names.has(name));
}

/** Returns a folder's entries in byte order, without system entries. */
async function checkedEntries(folder: string, { field, keepsLost }: WalkOptions) {
  const entries = await readdir(folder, { withFileTypes: true }).catch((cause: NodeJS.ErrnoException) => {
    throw new ThawError('SourceNotFound', `${field}: the folder ${folder} cannot be read (${cause.code})`, { cause });
  });
  const shown = entries.filter(({ name }) => !isSystemEntry(name)).sort((a, b) => compareNames(a.name, b.name));
  const listed: Entry[] = [];
  for (const entry of shown) {
    if (entry.name.includes('\uFFFD')) await requireReadableName(entry, { folder, field });
    const isFolder = entry.isSymbolicLink()
      ? await linksToFolder(entry, { folder, field, keepsLost })
      : entry.isDirectory();
    listed.push({ name: entry.name, isFolder });
  }
  return { entries: listed, isTraced: entries.some(({ name }) => name.startsWith('.') && isOutputTrace(name)) };
}

interface EntryContext {
  readonly folder: string;
  readonly field: string;
}

/** Rejects a file name that is not UTF-8. Decoding such a name loses characters, so the file could not be opened. */
async function requireReadableName({ name }: Dirent, { folder, field }: EntryContext): Promise<void> {
  if (await lstat(path.join(folder, name)).catch(() => null)) return;
  const expected = 'rename the file, or extract its archive with the original code page';
  throw new ThawError('DataInvalid', `${field}: ${folder}: the file name "${name}" is not UTF-8; ${expected}`);
}

async function linksToFolder(
  { name }: Dirent,
  { folder, field, keepsLost }: EntryContext & WalkOptions,
): Promise<boolean> {
  const link = path.join(folder, name);
  const target = await stat(link).catch((cause: NodeJS.ErrnoException) => {
    if (keepsLost) return null;
    throw new ThawError('SourceNotFound', `${field}: the link ${link} is broken (${cause.code})`, { cause });
  });
  return target?.isDirectory() ?? false;
}
