// An in-memory feature source for a single program, used for one pass over a split (such as an evaluation) with no
// later stages.

import type { ProgressBoard } from '../comms/progress-board.ts';
import type { StageProgram } from '../engine/engine.ts';
import type { BlockLayout } from './block-positions.ts';
import { type FeatureCounts, noFeatureCounts } from './feature-counts.ts';
import { type FeatureSource, featureSource } from './feature-source.ts';
import { FeatureStore } from './feature-store.ts';
import type { LoadBlock } from './input-level.ts';
import type { Level } from './level.ts';
import type { StoreFit } from './store-fit.ts';
import { memoryRows } from './tiers/memory-rows.ts';

export interface ProgramSourceOptions extends BlockLayout {
  readonly program: Pick<StageProgram, 'partition' | 'startFeatures'>;
  readonly memoryBytes: number;
  readonly loadBlock: LoadBlock;
  readonly blocksAhead?: number | undefined;
  readonly board: ProgressBoard;
  readonly checkCanceled: () => Promise<void>;
  readonly counts?: FeatureCounts;
  readonly onFull?: (fit: StoreFit) => void;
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
