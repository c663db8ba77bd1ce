// Decides where each row comes from, and groups the rows into loads. A row is read from the cache if a tier has it.
// Otherwise it is computed from the deepest cached boundary before it, or else from its sample.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { packBlocks } from './block-positions.ts';
import type { LoadedBlock } from './block-runner.ts';
import type { FeatureSourceOptions, Route } from './feature-options.ts';
import type { Tier } from './feature-store.ts';
import { type Level, type Row, refKey, type SampleRef } from './level.ts';

/** `reading` delivers rows, and `caching` computes them into the store. */
export type LoadPurpose = 'reading' | 'caching';

export interface Load {
  readonly refs: readonly SampleRef[];
  /** The route that computes the rows, as one block; null if they are used as they are loaded. */
  readonly route: Route | null;
  /** Whether any sample has to be decoded. */
  readonly decodes: boolean;
  /** The bytes that are read from the cache. */
  readonly bytes: number;
  /** Set once the load has started. */
  result?: Promise<Loaded>;
}

/** `corrupt` lists the samples whose cached rows were unreadable. The cache has dropped those rows. */
export type Loaded = { readonly corrupt: readonly SampleRef[] } & (
  | { readonly rows: ReadonlyMap<string, { readonly row: Row; readonly tier: Tier | null }> }
  | (LoadedBlock & { readonly route: Route })
);

/** Reads from the cache are small, so that the first rows do not wait for many others. */
const [readBytesMax, readRowsMax] = [4 * 2 ** 20, 128];

/** Rows in the memory tier get no load. */
export function planLoads(refs: readonly SampleRef[], purpose: LoadPurpose, options: FeatureSourceOptions): Load[] {
  const { level, inputLevel, sampleRows, routes, store } = options;
  const blockLoad = (route: Route | null, block: SampleRef[]): Load => {
    const source = route?.from ?? inputLevel;
    const decodes = !source || block.some((ref) => store.tierOf(source, ref) === null);
    return { refs: block, route, decodes, bytes: options.blockSize * (source?.rowBytes ?? 0) };
  };
  if (sampleRows) return packBlocks(refs, options).map((block) => blockLoad(null, block));
  const stored: SampleRef[] = [];
  const byRoute = new Map<Route, SampleRef[]>(routes.map((route) => [route, []]));
  for (const ref of refs) {
    const tier = level && store.tierOf(level, ref);
    if (tier && purpose === 'reading') {
      if (tier !== 'memory') stored.push(ref);
      continue;
    }
    // A row that is cached already is computed for the sake of later stages, all of whose levels the last route passes.
    const route = routes.find(({ from }) => from === null || (!tier && store.tierOf(from, ref) !== null));
    invariant(route !== undefined, 'the last route to the features starts from the samples');
    byRoute.get(route)?.push(ref);
  }
  return [
    ...(level ? planReads(level, stored) : []),
    ...[...byRoute].flatMap(([route, group]) => packBlocks(group, options).map((block) => blockLoad(route, block))),
  ];
}

function planReads({ rowBytes }: Level, stored: readonly SampleRef[]): Load[] {
  const blockSize = Math.min(readRowsMax, Math.ceil(readBytesMax / rowBytes));
  return packBlocks(stored, { blockSize }).map((refs) => ({
    refs,
    route: null,
    decodes: false,
    bytes: refs.length * rowBytes,
  }));
}

/** `following` are the samples that are decoded next, whose files can be downloaded meanwhile. */
export async function startLoad(
  { refs, route }: Load,
  following: readonly SampleRef[],
  { level, sampleRows, store, blockSize, loadBlock }: FeatureSourceOptions,
): Promise<Loaded> {
  if (route && !route.from) return { ...(await loadBlock(refs, following)), route, refs, corrupt: [] };
  const source = route?.from ?? level;
  const tiers = refs.map((ref) => source && store.tierOf(source, ref));
  const read = await (source ? store.read(source, refs) : sampleRows?.loadRows(refs, following));
  const found = refs.flatMap((ref, i) => (read?.[i] ? [{ ref, row: read[i], tier: tiers[i] ?? null }] : []));
  const corrupt = refs.filter((_, i) => !read?.[i]);
  if (!route?.from) return { rows: new Map(found.map((one) => [refKey(one.ref), one])), corrupt };
  const { rowBytes } = route.from;
  const input = new Uint8Array(blockSize * rowBytes);
  for (const [position, { row }] of found.entries()) if (row !== 'bad') input.set(row, position * rowBytes);
  return { route, input, refs: found.map(({ ref }) => ref), present: found.map(({ row }) => row !== 'bad'), corrupt };
}
