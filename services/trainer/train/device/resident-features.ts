// Keeps cached features on the device, so that later epochs upload only labels. Rows are admitted until the budget is
// used, and never replaced: every epoch reads all rows once, so replacing one gains nothing. If training needs the
// memory, all rows are dropped and the budget is halved.

import type { FeatureSource } from '../../cache/feature-source.ts';
import { refKey, type SampleRef } from '../../cache/level.ts';
import { type Device, type DeviceTensor, disposeAll, freeShareMin } from '../../engine/device/device.ts';
import { deviceKernel } from '../../engine/device/device-kernel.ts';
import type { BatchSource } from '../stage/batch-source.ts';

/** The share of the device's memory that features may take. */
const memoryShare = 0.25;
/** A row counts as at least this much, which limits the host memory of the tensor handles. */
const rowBytesMin = 16 * 1024;

/** `shape` is that of one sample's features: [windows, boundaryFloats]. */
export function residentFeatures(
  source: FeatureSource,
  device: Device,
  shape: readonly [number, number],
): BatchSource & { dispose(): void } {
  const floats = shape[0] * shape[1];
  const resident = new Map<string, DeviceTensor>();
  let rowsMax = Math.floor((device.memory().totalBytes * memoryShare) / Math.max(rowBytesMin, 4 * floats));
  let zeros: DeviceTensor | undefined;
  const joining = deviceKernel(device, 'batch', (ops, ...rows) => [ops.concat(rows)]);
  const evict = (): boolean => {
    const { size } = resident;
    disposeAll(resident.values());
    resident.clear();
    if (size > 0) rowsMax = Math.floor(size / 2);
    return size > 0;
  };
  device.evictions.add(evict);

  /** Returns a reference of the caller's own, which outlives an eviction. */
  const rowOf = (ref: SampleRef | undefined): DeviceTensor => {
    if (!ref) {
      zeros ??= device.upload({ shape, values: new Float32Array(floats) });
      return device.share(zeros);
    }
    const found = resident.get(refKey(ref));
    if (found) return device.share(found);
    const row = device.upload({ shape, values: source.rows([ref], 1).features });
    if (resident.size < rowsMax) resident.set(refKey(ref), device.share(row));
    return row;
  };

  return {
    ...source,
    batch(refs, rows) {
      const missing = refs.filter((ref) => !resident.has(refKey(ref)));
      if (missing.length > 0 && resident.size < rowsMax) {
        const { freeBytes, totalBytes } = device.memory();
        if (freeBytes < freeShareMin * totalBytes) rowsMax = resident.size;
      }
      // Every upload waits for the device, so one batch is faster than many rows.
      if (resident.size >= rowsMax && missing.length > refs.length / 2) return source.rows(refs, rows);
      const readable = source.rows(missing, missing.length).present;
      const present = refs.map((ref) => readable[missing.indexOf(ref)] ?? true);
      const assemble = (): DeviceTensor => {
        const parts = Array.from({ length: rows }, (_, row) => rowOf(present[row] ? refs[row] : undefined));
        const [joined] = joining.run(...parts);
        disposeAll(parts);
        return joined;
      };
      return { features: { assemble }, present };
    },
    dispose() {
      device.evictions.delete(evict);
      disposeAll([joining, zeros, ...resident.values()]);
    },
  };
}
