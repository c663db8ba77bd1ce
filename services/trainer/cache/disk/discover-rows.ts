// Discovers rows cached by other processes before a fill, and verifies them before use.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import type { FeatureSourceOptions, Route } from '../feature-options.ts';
import type { DiskRows } from '../feature-store.ts';
import type { Level, SampleRef } from '../level.ts';
import { asStored, type StoredNumbers } from '../storage-dtype.ts';
import { identity, verifyInput, verifyLevel } from './verify-rows.ts';

/** Rescans the cache folders and verifies rows from other processes, starting with the nearest folder. */
export async function discoverRows(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  await rescan(refs, options);
  for (const folder of options.store.folders) await verifyFolder(folder, refs, options);
}

async function verifyFolder(
  folder: DiskRows,
  refs: readonly SampleRef[],
  options: FeatureSourceOptions,
): Promise<void> {
  const { level, inputLevel, routes, store } = options;
  const report = options.onChoice ?? (() => {});
  const missing = (): readonly SampleRef[] => refs.filter((ref) => !level || store.tierOf(level, ref) === null);
  const routeFromSamples = routes.at(-1);
  const run = ({ start }: Route, input: Uint8Array): StoredNumbers[] =>
    start(input)().map((rows, index) => (index === 0 ? asStored(rows, level) : rows));
  if (level && routeFromSamples) {
    const verifying = {
      ...options,
      folder,
      boundary: level,
      fromInput: (input: Uint8Array) => run(routeFromSamples, input),
      passes: routeFromSamples.passes,
      report,
    };
    await verifyLevel(level, missing(), { ...verifying, fromLevel: identity });
    for (const route of routes) {
      if (route.from === null) continue;
      const fromLevel = (rows: Uint8Array) => viewBytes(run(route, rows)[0] as StoredNumbers);
      await verifyLevel(route.from, missing(), { ...verifying, fromLevel });
    }
  }
  if (inputLevel) await verifyInput(inputLevel, missing(), { ...options, folder, report });
}

/** Rescans the folders: a trainer that takes over another trainer's samples may find them already cached. */
async function rescan(refs: readonly SampleRef[], options: FeatureSourceOptions): Promise<void> {
  const { level, inputLevel, routes, store } = options;
  const hasMissing = (wanted: Level): boolean => refs.some((ref) => store.tierOf(wanted, ref) === null);
  const targetLevel = level ?? inputLevel;
  if (!targetLevel || !hasMissing(targetLevel)) return;
  const levels = [level, inputLevel, ...routes.map(({ from }) => from), ...(routes.at(-1)?.passes ?? [])];
  for (const one of levels.filter((wanted) => wanted !== null)) {
    for (const folder of store.folders) await folder.rescan(one);
  }
}
