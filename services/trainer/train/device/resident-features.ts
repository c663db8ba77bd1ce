// Keeps cached features on the device, so that later epochs upload only labels. Rows are admitted until the budget is
// used, and never replaced: every epoch reads all rows once, so replacing one gains nothing. If training needs the
// memory, all rows are dropped and the budget is halved.

import type { FeatureSource } from '../../cache/feature-source.ts';
import { refKey, type SampleRef } from '../../cache/level.ts';
import { type Device, type DeviceTensor, disposeAll } from '../../engine/device/device.ts';
import type { DeviceCache } from '../../engine/device/device-caches.ts';
import { deviceKernel } from '../../engine/device/device-kernel.ts';
import { type BatchSource, reusedBuffer } from '../stage/batch-source.ts';

/** The share of the device's memory that features may take. */
const memoryShare = 0.25;
/** A row counts as at least this much, which limits the host memory of the tensor handles. */
const rowBytesMin = 16 * 1024;

export interface ResidentOptions {
  readonly device: Device;
  /** The shape of one sample's features: [windows, boundaryFloats]. */
  readonly shape: readonly [number, number];
  /** Called with the number of samples whose rows the source did not have to supply. */
  countHits(samples: number): void;
}

export function residentFeatures(source: FeatureSource, options: ResidentOptions): BatchSource & { dispose(): void } {
  const { device, shape, countHits } = options;
  const floats = shape[0] * shape[1];
  const resident = residentRows(source, options);
  const joining = deviceKernel(device, 'batch', (ops, ...rows) => [ops.concat(rows)]);
  const batchBuffer = reusedBuffer(Float32Array);
  let isAllPrepared = true;
  return {
    ...source,
    prepare(refs, upcoming) {
      isAllPrepared = true;
      return source.prepare(refs, upcoming);
    },
    prepareBatches(refs, upcoming = []) {
      const isMissing = (ref: SampleRef): boolean => !resident.has(ref);
      const missing = refs.filter(isMissing);
      // batch() may then upload all rows at once.
      const isMostlyMissing = (some: readonly SampleRef[]): boolean => some.filter(isMissing).length > some.length / 2;
      isAllPrepared = isMostlyMissing(refs);
      resident.pin(isAllPrepared ? [] : refs);
      if (!isAllPrepared) countHits(refs.length - missing.length);
      return source.prepare(
        isAllPrepared ? refs : missing,
        isMostlyMissing(upcoming) ? upcoming : upcoming.filter(isMissing),
      );
    },
    batch(refs, rows) {
      const missing = refs.filter((ref) => !resident.has(ref));
      // Every upload waits for the device, so one batch is faster than many rows.
      if (isAllPrepared && missing.length > 0 && !resident.hasRoom() && missing.length > refs.length / 2)
        return source.rows(refs, rows, batchBuffer(rows * floats));
      const present = refs.map((ref) => resident.has(ref) || source.isPresent(ref));
      const assemble = (): DeviceTensor => {
        const parts = Array.from({ length: rows }, (_, row) => resident.rowOf(present[row] ? refs[row] : undefined));
        const [joined] = joining.run(...parts);
        disposeAll(parts);
        return joined;
      };
      return { features: { assemble }, present };
    },
    dispose: () => disposeAll([joining, resident]),
  };
}

function residentRows(source: FeatureSource, { device, shape }: ResidentOptions) {
  const rowBytes = Math.max(rowBytesMin, 4 * shape[0] * shape[1]);
  const rows = new Map<string, DeviceTensor>();
  let rowsMax = Math.floor((device.memory().totalBytes * memoryShare) / rowBytes);
  let pinned: readonly SampleRef[] = [];
  let zeros: DeviceTensor | undefined;
  const cache: DeviceCache = {
    bytes: () => rows.size * rowBytes,
    evict() {
      const { size } = rows;
      const kept = new Set(pinned.map(refKey));
      for (const [key, row] of rows) if (!kept.has(key) && rows.delete(key)) row.dispose();
      if (rows.size < size) rowsMax = Math.floor(size / 2);
      return rows.size < size;
    },
  };
  device.caches.add(cache);
  const upload = (refs: readonly SampleRef[]): DeviceTensor =>
    device.write({ dtype: 'float32', shape }, (values) => source.rows(refs, 1, values as Float32Array));
  return {
    has: (ref: SampleRef): boolean => rows.has(refKey(ref)),
    /** Protects rows that the source has not prepared from eviction, in place of those protected before. */
    pin(refs: readonly SampleRef[]): void {
      pinned = refs;
    },
    hasRoom(): boolean {
      if (rows.size < rowsMax) rowsMax = Math.min(rowsMax, rows.size + Math.floor(device.caches.room() / rowBytes));
      return rows.size < rowsMax;
    },
    /** Returns a reference of the caller's own, which outlives an eviction. Without a sample, the row is zero. */
    rowOf(ref: SampleRef | undefined): DeviceTensor {
      if (!ref) {
        zeros ??= upload([]);
        return device.share(zeros);
      }
      const found = rows.get(refKey(ref));
      if (found) return device.share(found);
      const row = upload([ref]);
      if (rows.size < rowsMax) rows.set(refKey(ref), device.share(row));
      return row;
    },
    dispose(): void {
      device.caches.delete(cache);
      disposeAll([zeros, ...rows.values()]);
    },
  };
}
