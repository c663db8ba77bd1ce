// The folder layout of the feature cache:
//   CACHE/features/v1/LEVEL/level.json        {"version": 1, "name": boundary, "rowBytes": n}
//   CACHE/features/v1/LEVEL/PID-RANDOM.pack   rows, appended by one process only
//   CACHE/features/v1/LEVEL/….pack.writer     identifies the writer of the rows (writer-note.ts)
//   CACHE/features/v1/LEVEL/PID-RANDOM.claim  the rows that a process is computing (row-claims.ts)
// LEVEL is the level's key, 64 hex digits. The modification time of level.json records the level's last use. To prune
// by hand, remove whole levels: running trainers keep their open files.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { packEnding } from '@thaw/common/data/feature-files.ts';
import type { Level } from '../level.ts';
import { noteOf } from './writer-note.ts';

const levelFile = 'level.json';

export interface StoredLevel {
  /** The level's key, hex sha256; also the folder's name. */
  readonly key: string;
  readonly directory: string;
  /** The boundary's layers, or `pixels`; empty where level.json cannot be read. */
  readonly name: string;
  readonly bytes: number;
  /** When the level was last used, in milliseconds since 1970. */
  readonly usedAt: number;
}

export function levelDirectory(root: string, { key }: Level): string {
  return path.join(root, key);
}

export function packsOf(directory: string): string[] {
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith(packEnding))
    .map((name) => path.join(directory, name));
}

/** Creates the level's folder if needed, and updates its last-used time. */
export function markUsed(root: string, level: Level, now: Date): void {
  const directory = levelDirectory(root, level);
  const file = path.join(directory, levelFile);
  mkdirSync(directory, { recursive: true });
  if (!existsSync(file)) {
    writeFileSync(file, `${JSON.stringify({ version: 1, name: level.name, rowBytes: level.rowBytes })}\n`);
  }
  utimesSync(file, now, now);
}

/** Lists all levels, least recently used first. Tolerates folders that are deleted concurrently. */
export function storedLevels(root: string): StoredLevel[] {
  if (!existsSync(root)) return [];
  const levels = readdirSync(root).map((key): StoredLevel => {
    const directory = path.join(root, key);
    const levelFileStats = statSync(path.join(directory, levelFile), { throwIfNoEntry: false });
    const files = packsOf(directory).flatMap((pack) => [pack, noteOf(pack)]);
    const bytes = files.reduce((sum, file) => sum + (statSync(file, { throwIfNoEntry: false })?.size ?? 0), 0);
    return {
      key,
      directory,
      name: nameIn(directory),
      bytes: bytes + (levelFileStats?.size ?? 0),
      usedAt: levelFileStats?.mtimeMs ?? 0,
    };
  });
  return levels.sort((a, b) => a.usedAt - b.usedAt || (a.key < b.key ? -1 : 1));
}

export function removeLevel({ directory }: StoredLevel): void {
  rmSync(directory, { recursive: true, force: true });
}

function nameIn(directory: string): string {
  try {
    const { name } = JSON.parse(readFileSync(path.join(directory, levelFile), 'utf8')) as { name?: unknown };
    return typeof name === 'string' ? name : '';
  } catch {
    return '';
  }
}
