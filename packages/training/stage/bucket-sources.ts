// Builds a stage's feature source for texts in length buckets. Each bucket has its own levels and programs.

import { createHash } from 'node:crypto';
import { disposeAll } from '@thaw/engine/device/device.ts';
import type { EngineModel } from '@thaw/engine/engine.ts';
import type { Partition } from '@thaw/graph/graph.ts';
import { boundarySizes, bucketOf, partitionIn } from '@thaw/graph/length-buckets.ts';
import { sameBoundary } from '@thaw/graph/stages/feature-levels.ts';
import { rowBytesOf } from '@thaw/graph/stored-features.ts';
import { type BucketFeatureOptions, featuresOfBuckets } from '../cache/bucket-features.ts';
import type { FeatureSourceOptions } from '../cache/feature-options.ts';
import { featureSource } from '../cache/feature-source.ts';
import type { Level } from '../cache/level.ts';
import type { StoreFit } from '../cache/store-fit.ts';
import { bucketModel, distinctLengths, type LengthOf } from '../data/text-lengths.ts';
import { type LevelOf, routesTo } from './feature-routes.ts';
import type { JobContext } from './job-context.ts';

/** The options that are the same for all buckets. `loadBlock` reads rows of the full length. */
type SharedOptions = Omit<FeatureSourceOptions, 'level' | 'boundaryFloats' | 'routes' | 'inputLevel' | 'blockSize'> & {
  readonly context: JobContext;
  readonly model: EngineModel;
};

/** A stage's boundaries in the full-length model. */
interface Boundaries {
  readonly partition: Partition;
  readonly levels: readonly LevelOf[];
  readonly toCome: readonly Partition[];
  readonly lengthOf: LengthOf;
  /** Returns the samples' fixed positions in blocks of a size, if the engine needs them. */
  positionsIn(blockSize: number): FeatureSourceOptions['positionOf'];
}

export function bucketSources(options: SharedOptions, boundaries: Boundaries) {
  const { partition, toCome, lengthOf, positionsIn } = boundaries;
  const { graph } = options.model;
  const programs: { dispose(): void }[] = [];
  let hasReportedFull = false;
  const onFull = (fit: StoreFit): void => {
    if (!hasReportedFull) options.onFull?.(fit);
    hasReportedFull = true;
  };
  const levelsAt = (length: number): LevelOf[] => {
    const bucket = bucketOf(graph, length);
    return boundaries.levels.map((full) => {
      const short = partitionIn(bucket, full.partition);
      const key = createHash('sha256').update(`${full.level.key} ${bucket.blockSize} x ${length}`).digest('hex');
      return { partition: short, level: { ...full.level, key, rowBytes: rowBytesOf(bucket.graph, short) } };
    });
  };
  const isTarget = (one: LevelOf): boolean => sameBoundary(one.partition, partition);
  const open: BucketFeatureOptions['open'] = (length, shared) => {
    const { model, blockSize, loadBlock } = bucketModel(options, length);
    const levels = levelsAt(length);
    const target = levels.find(isTarget) as LevelOf;
    const { routes, dispose } = routesTo(target, { model, blockSize, levels, toCome });
    programs.push({ dispose });
    const source = featureSource({
      ...options,
      ...shared,
      onFull,
      blockSize,
      loadBlock,
      routes,
      level: target.level,
      inputLevel: null,
      positionOf: positionsIn(blockSize),
      readBefore: options.readBefore?.filter((ref) => lengthOf(ref) === length) ?? [],
      boundaryFloats: target.partition.boundaryFloats,
    });
    return { source, sizes: boundarySizes(model.graph, partition) };
  };
  const parts = boundarySizes(graph, partition).map((floats, i) => ({
    floats,
    padding: partition.boundary[i] === graph.input ? -1 : 0,
  }));
  const byLength = distinctLengths(options.context).map((length) => [length, levelsAt(length)] as const);
  const targets = new Map(byLength.map(([length, levels]) => [length, levels.find(isTarget)?.level]));
  return {
    source: featuresOfBuckets({ ...options, lengthOf, parts, open }),
    levels: byLength.flatMap(([, levels]) => levels.map(({ level }) => level)),
    /** The level of the stage's boundary for texts of a length. */
    levelAt: (length: number) => targets.get(length) as Level,
    dispose: () => disposeAll(programs),
  };
}
