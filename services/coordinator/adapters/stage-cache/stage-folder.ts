// Layout of the stage cache. CACHE/stages/results/KEY.json holds one stage, and CACHE/stages/states holds the training
// states, deduplicated by digest. A file's mtime records its last use. Concurrent access is safe: files are created and
// removed atomically, a missing file is a cache miss, and running jobs have their own copies.

import { readdir, readFile, rm, stat, utimes } from 'node:fs/promises';
import path from 'node:path';
import { fileNameOf } from '@thaw/common/data/digest.ts';
import { statesOf } from '../../core/state/cached-stage.ts';
import type { EvictableEntry } from './limits.ts';
import { decodeStageFile, type ReadStage } from './stage-file.ts';

export interface StageFolder {
  readonly results: string;
  readonly states: string;
}

export function stageFolder(cacheDirectory: string): StageFolder {
  const folder = path.join(cacheDirectory, 'stages');
  return { results: path.join(folder, 'results'), states: path.join(folder, 'states') };
}

export function resultFile({ results }: StageFolder, key: string): string {
  return path.join(results, `${fileNameOf(key)}.json`);
}

export interface CachedStage extends EvictableEntry {
  readonly key: string;
  readonly read: ReadStage;
  /** Size of the stage's file and of its states, without states that a more recently used stage has too. */
  readonly bytes: number;
  /** Names of the stage's files in `states`; empty for a stage that cannot be read. */
  readonly states: readonly string[];
}

const namedByDigest = /^sha256-([0-9a-f]{64})\.json$/;

/** Lists the cached stages, most recently used first. */
export async function listStages(folder: StageFolder): Promise<CachedStage[]> {
  const found: CachedStage[] = [];
  for (const name of await readdir(folder.results).catch(() => [])) {
    const hex = namedByDigest.exec(name)?.[1];
    const stage = hex === undefined ? null : await readStage(path.join(folder.results, name), `sha256:${hex}`);
    if (stage) found.push(stage);
  }
  const sizes = await filesOf(folder.states);
  const counted = new Set<string>();
  found.sort((a, b) => b.usedAt - a.usedAt || (a.key < b.key ? -1 : 1));
  return found.map((stage) => {
    const uncounted = stage.states.filter((state) => !counted.has(state));
    for (const state of uncounted) counted.add(state);
    return { ...stage, bytes: uncounted.reduce((sum, state) => sum + (sizes.get(state)?.bytes ?? 0), stage.bytes) };
  });
}

/** Reads one cached stage. Returns null if it was just removed. */
async function readStage(file: string, key: string): Promise<CachedStage | null> {
  const found = await Promise.all([readFile(file, 'utf8'), stat(file)]).catch(() => null);
  if (!found) return null;
  const [text, { mtimeMs: usedAt, size: bytes }] = found;
  const read = decodeStageFile(text, key);
  const states = read.kind === 'read' ? statesOf(read.file.result).map(fileNameOf) : [];
  return { key, read, usedAt, bytes, states };
}

/** Grace period for unreferenced files, which another process may still be writing. */
const orphanGraceMilliseconds = 3_600_000;

/**
 * Lists the files to remove: the results of the stages in `going`, then the states that only they reference and the
 * leftovers of dead processes.
 */
export async function filesToRemove(
  folder: StageFolder,
  {
    all,
    going,
    now,
  }: { readonly all: readonly CachedStage[]; readonly going: readonly CachedStage[]; readonly now: number },
): Promise<string[]> {
  const staying = all.filter((stage) => !going.includes(stage));
  const referenced = new Set(staying.flatMap(({ states }) => states));
  const evictedStates = new Set(going.flatMap(({ states }) => states));
  // Stages cached by another Thaw version also reference states, but this version cannot determine which.
  const hasUnknown = staying.some(({ read }) => read.kind === 'unknown');
  const isRemovable = (state: string, changedAt: number): boolean =>
    !referenced.has(state) && (evictedStates.has(state) || (!hasUnknown && now - changedAt > orphanGraceMilliseconds));
  const states = [...(await filesOf(folder.states))].filter(([state, { changedAt }]) => isRemovable(state, changedAt));
  return [
    ...going.map(({ key }) => resultFile(folder, key)),
    ...states.map(([state]) => path.join(folder.states, state)),
  ];
}

export async function removeFiles(files: readonly string[]): Promise<void> {
  for (const file of files) await rm(file, { force: true });
}

async function filesOf(directory: string) {
  const files = new Map<string, { readonly bytes: number; readonly changedAt: number }>();
  for (const name of await readdir(directory).catch(() => [])) {
    const found = await stat(path.join(directory, name)).catch(() => null);
    if (found) files.set(name, { bytes: found.size, changedAt: found.mtimeMs });
  }
  return files;
}

/** Marks a file as just used. */
export async function touch(file: string, now: number): Promise<void> {
  await utimes(file, now / 1000, now / 1000).catch(() => undefined);
}
