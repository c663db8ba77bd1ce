// The feature sources of a job with compact copies: those of the stages that read the copies, and those that make them
// for a later stage while they compute features.

import { type CacheFiller, cacheFiller } from './cache-filler.ts';
import { type CachedCopies, copyRefs } from './copy-level.ts';
import { discoverRows } from './discover-rows.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { featureSource, type RowFeatureSource } from './feature-source.ts';
import type { SampleRef } from './level.ts';
import { ReadAhead } from './read-ahead.ts';

/** The source of a stage without a frozen prefix. Its views are decoded on every use, and only the copies are cached. */
export function readingCopies(options: FeatureSourceOptions, copies: CachedCopies): RowFeatureSource {
  return { ...featureSource(options), ...copyFiller(ofCopies(options, copies)) };
}

/** `options.loadBlock` must read through `copies.loadOriginals`. The features have priority in the cache. */
export function makingCopies(options: FeatureSourceOptions, copies: CachedCopies): RowFeatureSource {
  const copyOptions = ofCopies(options, copies);
  const filler = copyFiller(copyOptions);
  const source = featureSource({
    ...options,
    async reserve(current, later, purpose) {
      const refs = copyRefs(current.flatMap((demand) => demand.refs));
      await discoverRows(refs, copyOptions);
      return options.store.reserve(current, [...later, { level: copies.level, refs }], purpose);
    },
  });
  const hasFeatures = (ref: SampleRef): boolean => source.countUnshared([ref]) === 0;
  return {
    ...source,
    countUnshared: (refs) => source.countUnshared(refs) + filler.countUnshared(refs.filter(hasFeatures)),
    async share(refs, upcoming) {
      await source.share(refs, upcoming);
      // An earlier job may have stored features without copies.
      if (filler.countUnshared(refs) > 0) await filler.share(refs, upcoming.filter(hasFeatures));
    },
  };
}

type CopyOptions = FeatureSourceOptions & { readonly inputLevel: CachedCopies['level'] };

/** Loading a sample is what caches its copy, so the route never runs. */
function ofCopies(options: FeatureSourceOptions, { level, fillBlock }: CachedCopies): CopyOptions {
  const routes = options.routes.slice(-1).map((route) => ({ ...route, passes: [] }));
  return { ...options, level: null, inputLevel: level, positionOf: undefined, routes, loadBlock: fillBlock };
}

function copyFiller(options: CopyOptions): CacheFiller {
  const filler = cacheFiller(options.inputLevel, new ReadAhead(options), options);
  return {
    fill: (refs, purpose) => filler.fill(copyRefs(refs), purpose),
    beginSharing: (refs) => filler.beginSharing(copyRefs(refs)),
    countUnshared: (refs) => filler.countUnshared(copyRefs(refs)),
    share: (refs, upcoming) => filler.share(copyRefs(refs), copyRefs(upcoming)),
  };
}
