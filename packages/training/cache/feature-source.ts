// Provides the features of a step: prepare() takes their rows from the read-ahead queue, and rows() builds batches of them.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { fromFloat16 } from '@thaw/common/tensors/half-precision.ts';
import { noneSkipped } from '../data/skipped-samples.ts';
import { type CacheFiller, cacheFiller, noFiller } from './cache-filler.ts';
import type { FeatureSourceOptions } from './feature-options.ts';
import { type Row, refKey, type SampleRef } from './level.ts';
import { nothingUpcoming, ReadAhead, type Upcoming } from './read-ahead.ts';

export interface FeatureRows {
  /** Boundary features, [rows, boundaryFloats]; absent rows are zero. */
  readonly features: Float32Array;
  /** Whether each sample could be read. */
  readonly present: readonly boolean[];
}

export interface FeatureSource extends CacheFiller {
  /**
   * Makes all of `refs` readable by rows() until the next call, even if they do not fit in the store. `upcoming` lists the
   * `refs` of the next calls, which start to load.
   */
  prepare(refs: readonly SampleRef[], upcoming?: Upcoming): Promise<void>;
  /** Copies the features of prepared `refs` into a batch, zero-padded to `rows` rows. `into` is overwritten with it. */
  rows(refs: readonly SampleRef[], rows: number, into?: Float32Array): FeatureRows;
  /** Whether a prepared sample could be read. */
  isPresent(ref: SampleRef): boolean;
}

export interface RowFeatureSource extends FeatureSource {
  /** Copies the rows of prepared `refs` without converting them to floats, and zeroes the rest of `into`. */
  copyRows(refs: readonly SampleRef[], into: Uint8Array): void;
}

export function featureSource(options: FeatureSourceOptions): RowFeatureSource {
  const { level, inputLevel, sampleRows, boundaryFloats: floats, isSkipped = noneSkipped } = options;
  const queue = new ReadAhead(options);
  const target = level ?? inputLevel;
  let prepared = new Map<string, Row>();
  const isRead = (ref: SampleRef): boolean => !isSkipped(ref);

  const preparedRow = (ref: SampleRef): Row => {
    if (isSkipped(ref)) return 'bad';
    const row = prepared.get(refKey(ref)) ?? (level && options.store.memory.get(level, ref));
    invariant(!!row, `the features of ${refKey(ref)} were not prepared`);
    return row;
  };

  return {
    ...(target ? cacheFiller(target, queue, options) : noFiller),
    async prepare(refs, upcoming = nothingUpcoming) {
      for (const row of prepared.values()) sampleRows?.releaseRow(row);
      prepared.clear();
      prepared = await queue.take(refs.filter(isRead), (count) => upcoming(count).filter(isRead));
    },
    copyRows(refs, into) {
      const rowBytes = (level ?? sampleRows)?.rowBytes ?? floats * Float32Array.BYTES_PER_ELEMENT;
      for (const [position, row] of refs.map(preparedRow).entries()) {
        if (row === 'bad') into.fill(0, position * rowBytes, (position + 1) * rowBytes);
        else into.set(row, position * rowBytes);
      }
      into.fill(0, refs.length * rowBytes);
    },
    rows(refs, rows, into) {
      const features = into ?? new Float32Array(rows * floats);
      const present = refs.map((ref, position) => {
        const row = preparedRow(ref);
        const destination = features.subarray(position * floats, (position + 1) * floats);
        if (row === 'bad') destination.fill(0);
        else if (level?.isHalf) fromFloat16(row, destination);
        else viewBytes(destination).set(row);
        return row !== 'bad';
      });
      into?.fill(0, refs.length * floats);
      return { features, present };
    },
    isPresent: (ref) => preparedRow(ref) !== 'bad',
  };
}
