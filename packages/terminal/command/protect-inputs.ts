// Refuses a command that would overwrite or delete one of its own inputs. Files are compared by identity, so symlinks,
// hard links and other spellings of a path make no difference. Nothing here writes.

import { type BigIntStats, lstatSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { isBucketAddress } from '@thaw/common/data/bucket-address.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { shownPath } from './paths.ts';
import type { World } from './world.ts';

/** Paths are absolute, or relative to the working directory. */
export interface Destination {
  /** The option that selects the destination, such as `--csv`. */
  readonly option: string;
  /** The files or s3:// objects that the command writes. */
  readonly writes?: Iterable<string>;
  /** The files and folders that the command deletes, without following symlinks. */
  readonly deletes?: Iterable<string>;
  /**
   * Whether the written files exist and are no earlier output of the command. They then count as part of an input folder
   * that contains them, like a table of labels next to its images.
   */
  readonly isForeign?: boolean;
}

/** Files, folders and bucket addresses. A function is called only if a file is at risk, because listing can be slow. */
export type Inputs = Iterable<string> | (() => Promise<Iterable<string>>);

/** Throws OutputConflict. */
export async function protectInputs(
  world: Pick<World, 'cwd'>,
  destination: Destination,
  inputs: Inputs,
): Promise<void> {
  const { option, writes = [], deletes = [], isForeign = false } = destination;
  const resolved = (name: string): string => (isObject(name) ? name : path.resolve(world.cwd, name));
  const shown = (location: string): string => (isObject(location) ? location : shownPath(world, location));
  const overwritten = byIdentity(Array.from(writes, resolved), isForeign);
  const deleted = new Set(Array.from(deletes, resolved).flatMap((location) => entryIdentity(location) ?? []));
  if (overwritten.size + deleted.size === 0) return;
  const isLost = lossTest(deleted);
  for (const name of typeof inputs === 'function' ? await inputs() : inputs) {
    const input = resolved(name);
    const output = overwritten.size > 0 ? overwritten.get(identity(input) ?? '') : undefined;
    if (output === undefined && !isLost(input)) continue;
    const relation =
      output !== undefined && identity(output) === identity(input) ? 'is the same file as' : 'belongs to';
    const other = output === undefined || output === input ? '' : `${shown(output)}, which ${relation} `;
    const problem = `the command would ${output === undefined ? 'delete' : 'overwrite'} ${other}its input ${shown(input)}`;
    throw new ThawError('OutputConflict', `${option}: ${problem}; choose another ${option}`, {
      data: { option, input },
    });
  }
}

/** Throws OutputConflict if the first written file is the user's. Call it last, because an input gets a better message. */
export function protectForeignFile({ option, writes: [name] = [], isForeign }: Destination): void {
  if (!isForeign) return;
  const found = `${name} was not written by this command, or has been edited`;
  throw new ThawError('OutputConflict', `${option}: ${found}; choose another ${option}, or remove the file first`);
}

/** Whether two absolute paths lead to the same file or folder, which need not exist yet. */
export function isSameDestination(one: string, other: string): boolean {
  const keyOf = (location: string): string =>
    identity(location) ?? `${keyOf(path.dirname(location))}/${path.basename(location)}`;
  return keyOf(one) === keyOf(other);
}

/** Indexes the files that have contents to lose, which excludes pipes and terminals. */
function byIdentity(files: readonly string[], withFolders: boolean): Map<string | undefined, string> {
  const index = new Map<string | undefined, string>();
  for (const file of files.filter((one) => isObject(one) || statsOf(one)?.isFile())) {
    index.set(identity(file), file);
    if (!withFolders) continue;
    for (const folder of [file, realPath(file)].flatMap(foldersAbove)) index.set(identity(folder), file);
  }
  return index;
}

function foldersAbove(location: string): string[] {
  const parent = path.dirname(location);
  return parent === location || !(isObject(parent) || path.isAbsolute(parent)) ? [] : [parent, ...foldersAbove(parent)];
}

/** Returns a test for whether a path leads through a deleted entry. A hard link elsewhere survives the deletion. */
function lossTest(deleted: ReadonlySet<string>): (location: string) => boolean {
  const known = new Map<string, boolean>();
  const isLostCached = (location: string): boolean => {
    // The provisional value ends the recursion at the root and in a cycle of symlinks.
    if (!known.has(location)) known.set(location, false).set(location, isLost(location));
    return known.get(location) === true;
  };
  const isLost = (location: string): boolean => {
    const parent = path.dirname(location);
    if (isLostCached(parent) || deleted.has(entryIdentity(location) ?? '')) return true;
    if (!statsOf(location, lstatSync)?.isSymbolicLink()) return false;
    return isLostCached(path.resolve(realPath(parent), readlinkSync(location)));
  };
  return (location) => deleted.size > 0 && !isObject(location) && isLost(location);
}

/** Undefined for a path that does not exist. As in datasets, the keys a//b and a/./b are the object a/b. */
function identity(location: string, stat = statSync): string | undefined {
  if (isObject(location)) return path.posix.join(location, '.');
  const stats = statsOf(location, stat);
  // Some network file systems have no inode numbers.
  return stats && (stats.ino === 0n ? realPath(location) : `${stats.dev}:${stats.ino}`);
}

/** Identifies a folder's entry, as opposed to the file that it links to. */
function entryIdentity(location: string): string | undefined {
  const own = identity(location, lstatSync);
  return own && `${identity(path.dirname(location))}/${own}`;
}

function isObject(location: string): boolean {
  return isBucketAddress(location);
}

/** The command itself reports a path that it cannot access. */
function statsOf(location: string, stat = statSync): BigIntStats | undefined {
  try {
    return stat(location, { bigint: true, throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

function realPath(location: string): string {
  try {
    return realpathSync(location);
  } catch {
    return location;
  }
}
