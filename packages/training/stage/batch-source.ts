// Features in the form that is cheapest for the engine. Only code that changes them, such as mixup, needs floats on the
// host.

import type { Features } from '@thaw/engine/engine.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { SampleRef } from '../cache/level.ts';

export interface FeatureBatch {
  readonly features: Features;
  /** Whether each sample could be read. */
  readonly present: readonly boolean[];
}

export interface BatchSource extends FeatureSource {
  /** Like prepare(), for samples that only batch() reads. */
  prepareBatches?: FeatureSource['prepare'];
  /** Like rows(), and valid until the next call or prepare(). Absent if new host floats are the cheapest form. */
  batch?(refs: readonly SampleRef[], rows: number): FeatureBatch;
}

export function prepareBatches(source: BatchSource, ...refs: Parameters<FeatureSource['prepare']>): Promise<void> {
  return source.prepareBatches?.(...refs) ?? source.prepare(...refs);
}

/**
 * Returns a function that hands out the same buffer until another length is needed. Allocating every batch would cause
 * full garbage collections in every step.
 */
export function reusedBuffer<Values extends { readonly length: number }>(Type: new (length: number) => Values) {
  let buffer = new Type(0);
  return (length: number): Values => {
    if (buffer.length !== length) buffer = new Type(length);
    return buffer;
  };
}

export function batchOf(source: BatchSource, refs: readonly SampleRef[], rows: number): FeatureBatch {
  return source.batch?.(refs, rows) ?? source.rows(refs, rows);
}
