// Caches compact copies of clips as a level (ADR 45). A row is one sample's copy, which serves all its views. A missing
// copy is made before it is read, so the weights do not depend on the cache.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { copyLevel } from '@thaw/job/copy-level.ts';
import { areTiny, clipsPerCore, meanFileBytes } from '@thaw/tasks/modalities/loader-layout.ts';
import type { SampleCopies } from '@thaw/tasks/modalities/modality.ts';
import { type CacheFiller, cacheFiller } from './cache-filler.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { type CachedInput, cachedInput, followingMax, rowsOfBlock } from './input-level.ts';
import { copyRef, copyRefs, type Level, type SampleRef } from './level.ts';
import { ReadAhead } from './read-ahead.ts';
import type { PackTier } from './tiers/pack-tier.ts';

export interface CopyOptions
  extends Pick<
    FeatureSourceOptions,
    'store' | 'counts' | 'board' | 'blockSize' | 'blocksAhead' | 'loadBlock' | 'wait' | 'checkCanceled' | 'onFull'
  > {
  /** How many copies of each other writer are made again and compared. With 0, all writers are trusted. */
  readonly comparedCopies: number;
  /** Shows whether the videos are tiny. */
  readonly context?: { readonly manifest: Pick<DataManifest, 'sets'> };
}

/** All methods take the refs of any views. */
export interface Copies extends CacheFiller, Pick<CachedInput, 'loadRows' | 'needsFile'> {
  readonly level: Level;
  /** Finds the copies that other processes have stored. */
  discover(refs: readonly SampleRef[]): Promise<void>;
}

/** Making copies needs no model, so a CPU trainer too makes many at once. They then share ffmpeg runs. */
export const copiesAhead = 32;

/** Each core takes whole runs of tiny videos. */
function cpuCopiesAhead(rowBytes: number, { context }: CopyOptions): number {
  if (!context || !areTiny(meanFileBytes(context.manifest))) return copiesAhead;
  return Math.max(copiesAhead, Math.min(followingMax, clipsPerCore(rowBytes) * usableCpuCores()));
}

export function cachedCopies({ key, rowBytes }: Pick<SampleCopies, 'key' | 'rowBytes'>, options: CopyOptions): Copies {
  const level: Level = { ...copyLevel({ key, rowBytes }), isCopy: true };
  const rows = cachedInput({ ...options, level });
  const discover = async (refs: readonly SampleRef[]): Promise<void> => {
    for (const tier of options.store.tiers) await options.wait(verifyWriters(tier, level, refs, options));
  };
  const loading = { level: null, inputLevel: level, routes: [], boundaryFloats: 0, sampleRows: { ...rows, rowBytes } };
  const { blocksAhead = Math.ceil(cpuCopiesAhead(rowBytes, options) / options.blockSize) } = options;
  const filling = { ...options, ...loading, blocksAhead, positionOf: undefined };
  const filler = cacheFiller(level, new ReadAhead(filling), filling, discover);
  return {
    level,
    discover,
    loadRows: (refs, following) => rows.loadRows(refs.map(copyRef), following),
    needsFile: (ref) => rows.needsFile(copyRef(ref)),
    fill: (refs, purpose) => filler.fill(copyRefs(refs), purpose),
    beginSharing: (refs) => filler.beginSharing(copyRefs(refs)),
    countUnshared: (refs) => filler.countUnshared(copyRefs(refs)),
    share: (refs, upcoming) => filler.share(copyRefs(refs), copyRefs(upcoming)),
  };
}

/** Rejects a writer only if a copy differs from this process's. Copies of archived videos cannot be compared, and are used. */
async function verifyWriters(tier: PackTier, level: Level, refs: readonly SampleRef[], options: CopyOptions) {
  const keyOf = (ref: SampleRef): string => options.store.keyOf(ref);
  const [index, comparedMax] = [tier.indexOf(level), Math.min(options.comparedCopies, options.blockSize)];
  await tier.scan(level);
  for (const check of index.unverified) {
    const compared = refs.filter((ref) => index.find(keyOf(ref), check)).slice(0, comparedMax);
    // A writer that has none of these samples stays unverified until one of its copies is needed.
    if (comparedMax > 0 && compared.length === 0) continue;
    const [stored, made] = await Promise.all([tier.read(level, compared.map(keyOf), check), remade(compared)]);
    const differs = made.some((copy, i) => copy !== 'bad' && stored[i] && Buffer.compare(copy, stored[i]) !== 0);
    index.settle(check, !differs);
    if (differs)
      tier.reportProblem(level, "another process's compact copies differ from this trainer's, and are made again");
  }

  async function remade(compared: readonly SampleRef[]) {
    if (compared.length === 0) return [];
    return options.loadBlock(compared.map((ref) => ({ ...ref, isOptional: true }))).then(
      (block) => rowsOfBlock(block, level.rowBytes),
      (thrown: unknown) => (toThawError(thrown).code === 'SourceNotFound' ? [] : Promise.reject(thrown)),
    );
  }
}
