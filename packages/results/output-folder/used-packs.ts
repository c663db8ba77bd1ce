// Records which packs of a workspace's feature store a job has written or read, so that the features and compact copies of
// its samples are deleted with its output. The record has one `LEVEL/PACK` per line.

import { appendFileSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import path from 'node:path';
import { indexRange, isPackName, type PackLevel } from '@thaw/common/features/pack.ts';
import type { PackFolder } from '@thaw/common/features/pack-folder.ts';
import { resultFiles } from '../result-files.ts';

export function recordingPacks(store: PackFolder, out: string): PackFolder {
  const recorded = new Set<string>();
  const record = ({ key }: PackLevel, name: string): void => {
    const line = `${key}/${name}\n`;
    if (recorded.has(line)) return;
    try {
      appendFileSync(resultFiles(out).usedPacks, line);
      recorded.add(line);
    } catch {
      // A full workspace must not keep a job from reading its features. The next use of the pack tries again.
    }
  };
  return {
    ...store,
    read(level, ranges) {
      // A job reads the index of every pack of a level, also of those that have only other jobs' samples.
      for (const { name, offset } of ranges) if (offset !== indexRange(level, name).offset) record(level, name);
      return store.read(level, ranges);
    },
    write(level, pack) {
      record(level, pack.name);
      return store.write(level, pack);
    },
    writePieces(level, name, pieces) {
      record(level, name);
      return store.writePieces(level, name, pieces);
    },
  };
}

/** Removes the packs below `root` that the job in `out` has used, unless a job in a sibling folder has used them too. */
export async function removeOwnPacks(out: string, root: string): Promise<void> {
  const own = new Set(await usedPacks(out));
  const { dir, base } = path.parse(out);
  for (const other of await readdir(dir))
    if (other !== base) for (const pack of await usedPacks(path.join(dir, other))) own.delete(pack);
  for (const pack of own) await rm(path.join(root, pack), { force: true });
}

async function usedPacks(out: string): Promise<string[]> {
  const text = await readFile(resultFiles(out).usedPacks, 'utf8').catch(() => '');
  return text.split('\n').filter((line) => /^\w+$/.test(path.dirname(line)) && isPackName(path.basename(line)));
}
