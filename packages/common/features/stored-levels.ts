// The folder layout of the feature cache:
//   CACHE/features/v1/LEVEL/level.json          {"version": 1, "name": boundary, "rowBytes": n}
//   CACHE/features/v1/LEVEL/BYTES-DIGEST.pack   rows (pack.ts)
// LEVEL is the level's key. The modification time of level.json records the level's last use. Any file or folder may be
// deleted at any time; running trainers then recompute its rows.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { sumOf } from '../data/sum.ts';
import { bytesOfPack, isPackName, type PackLevel } from './pack.ts';

const levelFile = 'level.json';

export interface StoredLevel {
  /** The level's key, which is also the folder's name. */
  readonly key: string;
  readonly directory: string;
  /** The boundary's layers, or `pixels`; empty if level.json cannot be read. */
  readonly name: string;
  readonly bytes: number;
  /** When the level was last used, in Unix milliseconds. */
  readonly usedAt: number;
}

/** Lists all levels, least recently used first. */
export function storedLevels(root: string): StoredLevel[] {
  const levels = namesIn(root).map((key): StoredLevel => {
    const directory = path.join(root, key);
    const bytes = sumOf(namesIn(directory).map((name) => bytesOfFile(directory, name)));
    return { key, directory, bytes, ...describe(path.join(directory, levelFile)) };
  });
  return levels.sort((a, b) => a.usedAt - b.usedAt || (a.key < b.key ? -1 : 1));
}

/** Creates the level's folder if needed, and updates its last-used time. */
export function markUsed(root: string, { key, name, rowBytes }: PackLevel, now: Date): void {
  const file = path.join(root, key, levelFile);
  mkdirSync(path.dirname(file), { recursive: true });
  if (!existsSync(file)) writeFileSync(file, `${JSON.stringify({ version: 1, name, rowBytes })}\n`);
  utimesSync(file, now, now);
}

export function removeLevel({ directory }: StoredLevel): void {
  rmSync(directory, { recursive: true, force: true });
}

/** The names in a folder; none if it cannot be read. */
export function namesIn(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch {
    return [];
  }
}

/** A large level has thousands of packs, so their sizes come from their names. */
export function bytesOfFile(directory: string, name: string): number {
  if (isPackName(name)) return bytesOfPack(name);
  return statSync(path.join(directory, name), { throwIfNoEntry: false })?.size ?? 0;
}

function describe(file: string): Pick<StoredLevel, 'name' | 'usedAt'> {
  try {
    const { name } = JSON.parse(readFileSync(file, 'utf8')) as { name?: unknown };
    return { name: typeof name === 'string' ? name : '', usedAt: statSync(file).mtimeMs };
  } catch {
    return { name: '', usedAt: 0 };
  }
}
