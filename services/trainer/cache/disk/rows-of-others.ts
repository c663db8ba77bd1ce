// Discovers rows cached by other processes before a fill, and verifies them before use.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { FeatureSourceOptions } from '../feature-options.ts';
import type { DiskRows } from '../feature-store.ts';
import type { Level, SampleRef } from '../level.ts';
import type { StoredNumbers } from '../stored-numbers.ts';
import { asItIs, proveInput, proveLevel } from './proof.ts';

/** Rescans the cache folders and verifies rows from other processes, starting with the nearest folder. */
export async function findRowsOfOthers(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  await lookAgain(refs, options);
  for (const folder of options.store.folders) await proveFolder(folder, refs, options);
}

async function proveFolder(folder: DiskRows, refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  const { level, inputLevel, routes, store } = options;
  const report = options.onChoice ?? (() => {});
  const lacking = (): readonly SampleRef[] => refs.filter((ref) => !level || store.tierOf(level, ref) === null);
  const last = routes.at(-1);
  if (level && last) {
    const proving = { ...options, folder, boundary: level, fromInput: last.run, passes: last.passes, report };
    await proveLevel(level, lacking(), { ...proving, fromLevel: asItIs });
    for (const { from, run } of routes) {
      if (from === null) continue;
      const fromLevel = (rows: Uint8Array) => viewBytes(run(rows)[0] as StoredNumbers);
      await proveLevel(from, lacking(), { ...proving, fromLevel });
    }
  }
  if (inputLevel) await proveInput(inputLevel, lacking(), { ...options, folder, report });
}

/** Rescans the folders: a trainer that takes over another trainer's samples may find them already cached. */
async function lookAgain(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  const { level, inputLevel, routes, store } = options;
  const isLacking = (wanted: Level): boolean => refs.some((ref) => store.tierOf(wanted, ref) === null);
  const filled = level ?? inputLevel;
  if (!filled || !isLacking(filled)) return;
  const levels = [level, inputLevel, ...routes.map(({ from }) => from), ...(routes.at(-1)?.passes ?? [])];
  for (const one of levels.filter((wanted) => wanted !== null)) {
    for (const folder of store.folders) await folder.lookAgain(one);
  }
}
