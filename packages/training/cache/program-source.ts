// An in-memory feature source for a single program, used for one pass over a split (such as an evaluation) with no
// later stages.

import type { StageProgram } from '@thaw/engine/engine.ts';
import type { BlockLayout } from './block-positions.ts';
import { type FeatureCounts, noFeatureCounts } from './feature-counts.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { type FeatureSource, featureSource } from './feature-source.ts';
import { FeatureStore } from './feature-store.ts';
import type { Level } from './level.ts';
import { memoryRows } from './tiers/memory-rows.ts';

export interface ProgramSourceOptions
  extends BlockLayout,
    Pick<FeatureSourceOptions, 'loadBlock' | 'blocksAhead' | 'board' | 'checkCanceled' | 'onFull'> {
  readonly program: Pick<StageProgram, 'partition' | 'startFeatures'>;
  readonly memoryBytes: number;
  readonly counts?: FeatureCounts;
}

export function programSource({ program, memoryBytes, counts, ...options }: ProgramSourceOptions): FeatureSource {
  const { boundary, boundaryFloats } = program.partition;
  const rowBytes = boundaryFloats * Float32Array.BYTES_PER_ELEMENT;
  const level: Level = { key: '', name: boundary.join(' + '), rowBytes };
  return featureSource({
    ...options,
    level,
    boundaryFloats,
    routes: [{ from: null, passes: [], start: program.startFeatures }],
    inputLevel: null,
    store: new FeatureStore({ memory: memoryRows(memoryBytes) }),
    wait: (work) => work,
    counts: counts ?? noFeatureCounts(),
  });
}
