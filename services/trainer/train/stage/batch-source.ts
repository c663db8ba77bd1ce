// Features in the form that is cheapest for the engine. Only code that changes them, such as mixup, needs floats on the
// host.

import type { FeatureSource } from '../../cache/feature-source.ts';
import type { SampleRef } from '../../cache/level.ts';
import type { Features } from '../../engine/engine.ts';

export interface FeatureBatch {
  readonly features: Features;
  /** Whether each sample could be read. */
  readonly present: readonly boolean[];
}

export interface BatchSource extends FeatureSource {
  /** Like rows(), and valid until the next prepare(). Absent if host floats are the cheapest form. */
  batch?(refs: readonly SampleRef[], rows: number): FeatureBatch;
}

export function batchOf(source: BatchSource, refs: readonly SampleRef[], rows: number): FeatureBatch {
  return source.batch?.(refs, rows) ?? source.rows(refs, rows);
}
