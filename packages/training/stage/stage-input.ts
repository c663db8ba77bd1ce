// The path of a sample into a stage. Each link reads the one before it if the cache lacks a row:
//
//   original ──► compact copy ──► view ──► features
//
// A job without copies reads its views from the originals, as do the test set and test-time views.

import type { EngineClass } from '@thaw/engine/engine.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { RowReader } from '@thaw/tasks/modalities/modality.ts';
import type { CacheFiller } from '../cache/cache-filler.ts';
import { type Copies, type CopyOptions, cachedCopies } from '../cache/copy-level.ts';
import type { FeatureSourceOptions } from '../cache/feature-options.ts';
import { featureSource, type RowFeatureSource } from '../cache/feature-source.ts';
import { type CachedInput, cachedInput, inputLevelName, releaseRow, rowsOfBlock } from '../cache/input-level.ts';
import { copyRefs, isCopyRef, type Level, type SampleRef, usesCopy } from '../cache/level.ts';
import { inputKey } from '../cache/prefix-key.ts';

export interface StageInputOptions extends Omit<CopyOptions, 'comparedCopies'> {
  readonly engineClass: Pick<EngineClass, 'cpuFeatures'>;
  readonly reader: Pick<RowReader, 'key' | 'rowBytes' | 'copies'>;
  /** Without a frozen prefix, views are decoded on every use, and only their copies are cached. */
  readonly hasPrefix: boolean;
}

export interface StageInput {
  readonly views: CachedInput;
  /** The level of views that are cached as pixels. */
  readonly pixels: Level;
  /** The level that the views are read from. */
  readonly level: Level;
  openSource(options: Omit<FeatureSourceOptions, 'loadBlock'>): RowFeatureSource;
}

/** `stages` are the stage and those after it. */
export function stageInput(
  options: StageInputOptions,
  stages: readonly Pick<ResolvedStage, 'readsCopies'>[],
): StageInput {
  const { reader, engineClass } = options;
  const pixels: Level = { key: inputKey(reader.key, engineClass), name: inputLevelName, rowBytes: reader.rowBytes };
  const format = stages.some(({ readsCopies }) => readsCopies) ? reader.copies : undefined;
  const copies = format && cachedCopies(format, { ...options, comparedCopies: 2 });
  const isCopied = copies && stages[0]?.readsCopies;
  const views = isCopied ? viewsOfCopies(copies, options) : cachedInput({ ...options, level: pixels });
  const openSource: StageInput['openSource'] = (given) => {
    const features = featureSource({ ...given, loadBlock: views.loadBlock });
    if (!copies) return features;
    const { fill, beginSharing, countUnshared, share } = options.hasPrefix ? withCopies(features, copies) : copies;
    return { ...features, fill, beginSharing, countUnshared, share };
  };
  return { views, pixels, level: copies?.level ?? pixels, openSource };
}

function viewsOfCopies(
  copies: Copies,
  { loadBlock: decode, reader, counts, hasPrefix }: StageInputOptions,
): CachedInput {
  const needsFile = (ref: SampleRef): boolean => !usesCopy(ref) || copies.needsFile(ref);
  const loadBlock: CachedInput['loadBlock'] = async (refs, following = []) => {
    const [copied, downloads] = [refs.filter(usesCopy), following.filter(needsFile)];
    counts.decoded += refs.length - copied.length;
    if (!hasPrefix) counts.misses += copied.filter(copies.needsFile).length;
    const rows = await copies.loadRows(copied, downloads);
    return decode(
      refs,
      downloads,
      refs.map((ref) => rows[copied.indexOf(ref)]),
    );
  };
  return {
    needsFile,
    loadBlock,
    releaseRow,
    loadRows: async (refs, following) => rowsOfBlock(await loadBlock(refs, following), reader.rowBytes),
  };
}

/** Also caches each sample's copy, in the room that the features leave. A copy's own ref needs no features. */
function withCopies(features: CacheFiller, copies: Copies): CacheFiller {
  const featureRefs = (refs: readonly SampleRef[]): SampleRef[] => refs.filter((ref) => !isCopyRef(ref));
  const hasFeatures = (ref: SampleRef): boolean => features.countUnshared(featureRefs([ref])) === 0;
  const copiesOf = async (refs: readonly SampleRef[]) => {
    const needed = copyRefs(refs);
    if (needed.some(copies.needsFile)) await copies.discover(needed);
    return [{ level: copies.level, refs: needed }];
  };
  return {
    fill: async (refs, purpose) => features.fill(refs, purpose, await copiesOf(refs)),
    beginSharing: async (refs) => features.beginSharing(featureRefs(refs), await copiesOf(refs)),
    countUnshared: (refs) => features.countUnshared(featureRefs(refs)) + copies.countUnshared(refs.filter(hasFeatures)),
    async share(refs, upcoming) {
      if (!refs.every(isCopyRef))
        await copiesOf(refs).then(() => features.share(featureRefs(refs), featureRefs(upcoming)));
      if (copies.countUnshared(refs) > 0) await copies.share(refs, upcoming.filter(hasFeatures));
    },
  };
}
