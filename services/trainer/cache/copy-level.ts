// Caches compact copies of clips as a level (ADR 45). A row is one sample's copy, which serves all its views. A stage that
// reads copies sees their pixels even if it has to make them first, so the weights do not depend on the cache.

import { plainView } from '@thaw/common/data/epoch-order.ts';
import {
  type CachedInput,
  type CopyUse,
  type InputLevelOptions,
  type LoadBlock,
  releaseRow,
  rowsOfBlock,
} from './input-level.ts';
import { type Entry, type Level, refKey, type SampleRef } from './level.ts';

/** The level's name in logs and in the cache's listing. */
export const copyLevelName = 'copies';

/** `loadBlock` and `loadRows` read from copies. */
export interface CachedCopies extends CachedInput {
  readonly level: Level;
  /** Reads originals, and makes the missing copies that the cache has room for in the same decoder run. */
  readonly loadOriginals: LoadBlock;
  /** Like `loadBlock`, for filling the cache: a missing copy does not count as a cache miss. */
  readonly fillBlock: LoadBlock;
}

export interface CopyLevelOptions extends Omit<InputLevelOptions, 'blockSize'> {
  /** The size of a decoded sample. */
  readonly rowBytes: number;
}

export function cachedCopies({ level, store, counts, rowBytes, loadBlock }: CopyLevelOptions): CachedCopies {
  const isAbsent = (ref: SampleRef): boolean => store.tierOf(level, copyRef(ref)) === null;
  const needsFile = (ref: SampleRef): boolean => !usesCopy(ref) || isAbsent(ref);
  const isWanted = (ref: SampleRef): boolean => hasCopy(ref) && store.storable(level, [copyRef(ref)]).length > 0;

  const loadAndStore: LoadBlock = async (refs, following, uses) => {
    const { copies = [], ...block } = await loadBlock(refs, following, uses);
    const entries = refs.flatMap((ref, row): Entry[] =>
      uses?.[row] === 'make' && !block.present[row] ? [[copyRef(ref), 'bad']] : [],
    );
    for (const [row, copy] of copies) entries.push([copyRef(refs[row] as SampleRef), copy]);
    store.write(level, entries);
    if (entries.length > 0) await store.throttle();
    return block;
  };

  const fromCopies: LoadBlock = async (refs, following = []) => {
    const stored = refs.filter((ref) => !needsFile(ref));
    const rows = await store.read(level, stored.map(copyRef));
    const uses = refs.map((ref): CopyUse => {
      const row = rows[stored.indexOf(ref)];
      if (row instanceof Uint8Array) return row;
      return usesCopy(ref) ? 'make' : undefined;
    });
    const hits = uses.filter((use) => use instanceof Uint8Array).length;
    counts.inputHits += hits;
    counts.decoded += refs.length - hits;
    return loadAndStore(refs, following.filter(needsFile), uses);
  };

  const countingMisses: LoadBlock = (refs, following) => {
    counts.misses += refs.filter((ref) => usesCopy(ref) && isAbsent(ref)).length;
    return fromCopies(refs, following);
  };

  return {
    level,
    needsFile,
    fillBlock: fromCopies,
    loadBlock: countingMisses,
    loadRows: async (refs, following) => rowsOfBlock(await countingMisses(refs, following), rowBytes),
    releaseRow,
    loadOriginals: (refs, following) =>
      loadAndStore(
        refs,
        following,
        refs.map((ref) => (isWanted(ref) ? 'alsoMake' : undefined)),
      ),
  };
}

/** The distinct rows of the level that `refs` are read from. */
export function copyRefs(refs: readonly SampleRef[]): SampleRef[] {
  const rows = refs.filter(hasCopy).map(copyRef);
  return [...new Map(rows.map((ref) => [refKey(ref), ref])).values()];
}

function copyRef({ set, index }: SampleRef): SampleRef {
  return { set, index, view: plainView };
}

function hasCopy({ set }: SampleRef): boolean {
  return set === 'train' || set === 'validation';
}

/** The test set and test-time views are read from the originals, as in inference. */
function usesCopy(ref: SampleRef): boolean {
  return hasCopy(ref) && !ref.framing;
}
