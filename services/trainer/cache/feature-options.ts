// What the features of a stage are computed with, and the ways to compute them.

import type { ProgressBoard } from '../comms/progress-board.ts';
import type { BlockLayout } from './block-positions.ts';
import type { FeatureChoice, FeatureCounts } from './feature-counts.ts';
import type { FeatureStore } from './feature-store.ts';
import type { LoadBlock } from './input-level.ts';
import type { Level, SampleRef } from './level.ts';
import type { StoreFit } from './store-fit.ts';
import type { StoredNumbers } from './stored-numbers.ts';

/** One way to compute rows of the stage's boundary. */
export interface Way {
  /** The level that the way starts from; null: the samples. */
  readonly from: Level | null;
  /** Boundaries that it passes and that later stages read. */
  readonly passes: readonly Level[];
  /**
   * Computes rows of the stage's boundary, then of each level of `passes`, in the numbers of their levels. `input`: a
   * block of `from`.
   */
  run(input: Uint8Array): StoredNumbers[];
}

export interface FeatureSourceOptions extends BlockLayout {
  /**
   * The level of the stage's boundary. Null where the prefix computes nothing: its rows are made from the samples each
   * time and never held.
   */
  readonly level: Level | null;
  readonly boundaryFloats: number;
  /** Ways to compute a row, the best first; the last one starts from the samples. */
  readonly ways: readonly Way[];
  /** The level that `loadBlock` keeps; null while no stage would read it. */
  readonly inputLevel: Level | null;
  readonly loadBlock: LoadBlock;
  /** Samples that this process has read anyway, by which it proves rows of others first. */
  readonly readBefore?: readonly SampleRef[];
  readonly store: FeatureStore;
  readonly counts: FeatureCounts;
  readonly board: ProgressBoard;
  /** Called between blocks; throws when the work at hand was superseded. */
  readonly checkpoint: () => Promise<void>;
  /** Called once, when a fill leaves samples out because the store is full. */
  readonly onFull?: (fit: StoreFit) => void;
  /** Called when rows on disk were compared with computed ones, with what was chosen and why. */
  readonly onChoice?: (choice: FeatureChoice) => void;
}
