// Options for computing a stage's features, including the routes from cached levels to the stage's cache boundary.

import type { IsSkipped } from '../data/skipped-samples.ts';
import type { ProgressBoard } from '../link/progress-board.ts';
import type { BlockLayout } from './block-positions.ts';
import type { FeatureChoice, FeatureCounts } from './feature-counts.ts';
import type { FeatureStore } from './feature-store.ts';
import type { CachedInput, LoadBlock } from './input-level.ts';
import type { Level, SampleRef } from './level.ts';
import type { StoreFit } from './store-fit.ts';

/** A route through the frozen prefix that computes rows of the stage's cache boundary. */
export interface Route {
  /** The starting level; null if the route starts from the samples. */
  readonly from: Level | null;
  /** Intermediate boundaries on the route that later stages read. */
  readonly passes: readonly Level[];
  /**
   * Starts to compute a block of `from`. The returned function must be called once. It waits for the rows of the stage's
   * boundary, then of each level in `passes`.
   */
  start(input: Uint8Array): () => Float32Array[];
}

export interface FeatureSourceOptions extends BlockLayout {
  /**
   * The level of the stage's boundary. Null if the frozen prefix computes nothing: rows are then derived from the
   * samples on each use and never cached.
   */
  readonly level: Level | null;
  /** Floats per sample at the cache boundary. */
  readonly boundaryFloats: number;
  /** Routes in order of preference; the last one starts from the samples. `sampleRows` need none. */
  readonly routes: readonly Route[];
  /** The level in which `loadBlock` caches decoded samples; null if no stage would read it. */
  readonly inputLevel: Level | null;
  /** Set if each view of a training sample is used once. Computing one is then no cache miss. */
  readonly hasFreshViews?: boolean;
  readonly loadBlock: LoadBlock;
  readonly isSkipped?: IsSkipped;
  /** Set if a device takes the decoded samples as they are, which are then the source's rows. */
  readonly sampleRows?: (Pick<CachedInput, 'loadRows' | 'releaseRow'> & { readonly rowBytes: number }) | undefined;
  /** Number of blocks that load concurrently while a GPU computes; absent on a CPU. */
  readonly blocksAhead?: number | undefined;
  /** Samples that this process has already read. They are preferred for verifying rows from other processes. */
  readonly readBefore?: readonly SampleRef[];
  readonly store: FeatureStore;
  readonly counts: FeatureCounts;
  readonly board: ProgressBoard;
  /** Cancellation point, called between blocks; throws if the current work was superseded. */
  readonly checkCanceled: () => Promise<void>;
  /**
   * Awaits the cache or samples, which can take minutes, and counts the time on the board. Throws as soon as the current
   * work is superseded.
   */
  readonly wait: <T>(work: Promise<T>, reason?: 'cache' | 'samples') => Promise<T>;
  /** Replaces the store's reserve(), for sources that share their budgets. */
  readonly reserve?: FeatureStore['reserve'];
  /** Called once, when a fill leaves samples out because the store is full. */
  readonly onFull?: (fit: StoreFit) => void;
  /** Called with the result of verifying another writer's rows. */
  readonly onChoice?: (choice: FeatureChoice) => void;
}
