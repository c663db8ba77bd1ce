// Keeps cached features on the device, so that later epochs upload only labels. Rows are admitted until the budget is
// used, and never replaced: every epoch reads all rows once, so replacing one gains nothing. If training needs the
// memory, all rows are dropped and the budget is halved.

import { viewBytes } from '@thaw/common/data/view-bytes.ts';
import { type Device, type DeviceTensor, disposeAll } from '@thaw/engine/device/device.ts';
import type { DeviceCache } from '@thaw/engine/device/device-caches.ts';
import { deviceKernel } from '@thaw/engine/device/device-kernel.ts';
import type { FeatureSource, RowFeatureSource } from '../cache/feature-source.ts';
import { refKey, type SampleRef } from '../cache/level.ts';
import type { IsSkipped } from '../data/skipped-samples.ts';
import type { BatchSource } from '../stage/batch-source.ts';

/** The share of the device's memory that features may take. */
const memoryShare = 0.25;
/** A row counts as at least this much, which limits the host memory of the tensor handles. */
const rowBytesMin = 16 * 1024;

export interface ResidentOptions {
  readonly device: Device;
  /** The shape of one sample's features: [windows, boundaryFloats]. */
  readonly shape: readonly [number, number];
  /** Set for float16 features. They are uploaded and kept as they are, and the device converts each batch. */
  readonly copyHalves?: RowFeatureSource['copyRows'] | undefined;
  readonly isSkipped?: IsSkipped;
  /** Called with the number of samples whose rows the source did not have to supply. */
  countHits(samples: number): void;
}

export function residentFeatures(source: FeatureSource, options: ResidentOptions): BatchSource & { dispose(): void } {
  const { device, shape, countHits } = options;
  const resident = residentRows(source, options);
  const isMissing = (ref: SampleRef): boolean => !resident.has(ref);
  const joining = deviceKernel(device, 'batch', (ops, ...rows) => {
    const joined = ops.concat(rows);
    return [joined.dtype === 'float32' ? joined : ops.cast(joined, 'float32')];
  });
  const splitting = deviceKernel(device, 'rows', (ops, rows) =>
    ops.split(ops.reshape(rows, [-1, ...shape]), 0).map((row) => ops.reshape(row, shape)),
  );

  /** Every upload waits for the device, so rows that will not be kept are uploaded together. */
  const partsOf = (refs: readonly SampleRef[], present: readonly boolean[], rows: number): DeviceTensor[] => {
    const streamed = refs.some(isMissing) && !resident.hasRoom() ? refs.filter(isMissing) : [];
    if (streamed.length === refs.length) return [resident.upload(refs, rows)];
    // Few distinct lengths need few compiled kernels.
    const uploaded = streamed.length > 0 ? resident.upload(streamed, 2 ** Math.ceil(Math.log2(streamed.length))) : null;
    const split = uploaded ? splitting.run(uploaded) : [];
    const parts = Array.from({ length: rows }, (_, row) => {
      const own = split[streamed.indexOf(refs[row] as SampleRef)];
      return own ? device.share(own) : resident.rowOf(present[row] ? refs[row] : undefined);
    });
    disposeAll([uploaded, ...split]);
    return parts;
  };

  return {
    ...source,
    prepareBatches(refs, upcoming) {
      const missing = refs.filter(isMissing);
      resident.pin(refs.filter(resident.has));
      countHits(refs.length - missing.length);
      return source.prepare(missing, upcoming && ((count) => upcoming(count).filter(isMissing)));
    },
    batch(refs, rows) {
      const present = refs.map((ref) => resident.has(ref) || source.isPresent(ref));
      const assemble = (): DeviceTensor => {
        const parts = partsOf(refs, present, rows);
        const [joined] = joining.run(...parts);
        disposeAll(parts);
        return joined;
      };
      return { features: { assemble }, present };
    },
    dispose: () => disposeAll([joining, splitting, resident]),
  };
}

function residentRows(source: FeatureSource, { device, shape, copyHalves, isSkipped }: ResidentOptions) {
  const rowBytes = Math.max(rowBytesMin, (copyHalves ? 2 : 4) * shape[0] * shape[1]);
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
  const upload = (refs: readonly SampleRef[], length = 1): DeviceTensor =>
    device.write({ dtype: copyHalves ? 'float16' : 'float32', shape: [length * shape[0], shape[1]] }, (values) =>
      copyHalves ? copyHalves(refs, viewBytes(values)) : source.rows(refs, length, values as Float32Array),
    );
  return {
    /** Uploads prepared rows as one tensor, zero-padded to `length` rows, and does not keep them. */
    upload,
    has: (ref: SampleRef): boolean => rows.has(refKey(ref)) && !isSkipped?.(ref),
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
