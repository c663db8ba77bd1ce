// An index of row locations across many files. A large dataset has millions of rows, so locations are stored in flat
// typed arrays instead of objects.

import type { PackLocation } from './pack-file.ts';

export interface RowLocation extends PackLocation {
  readonly file: string;
}

export interface RowLocations {
  readonly size: number;
  has(sample: string): boolean;
  get(sample: string): RowLocation | undefined;
  /** Adds the rows of a file. A sample that is already indexed keeps its location. */
  add(file: string, locations: ReadonlyMap<string, PackLocation>): void;
  delete(sample: string): void;
  /** Removes all locations in the file. */
  deleteFile(file: string): void;
}

const checksumBytes = 16;

export function rowLocations(): RowLocations {
  const slotBySample = new Map<string, number>();
  const files: string[] = [];
  let fileOf = new Uint32Array(0);
  let offsets = new Float64Array(0);
  let checksums = new Uint8Array(0);
  let used = 0;

  const grow = (rows: number): void => {
    if (rows <= fileOf.length) return;
    const length = Math.max(rows, 2 * fileOf.length);
    const [olderFiles, olderOffsets, olderChecksums] = [fileOf, offsets, checksums];
    fileOf = new Uint32Array(length);
    fileOf.set(olderFiles);
    offsets = new Float64Array(length);
    offsets.set(olderOffsets);
    checksums = new Uint8Array(length * checksumBytes);
    checksums.set(olderChecksums);
  };
  return {
    get size() {
      return slotBySample.size;
    },
    has: (sample) => slotBySample.has(sample),
    get(sample) {
      const slot = slotBySample.get(sample);
      if (slot === undefined) return undefined;
      return {
        file: files[fileOf[slot] as number] as string,
        offset: offsets[slot] as number,
        checksum: Buffer.from(checksums.subarray(slot * checksumBytes, (slot + 1) * checksumBytes)),
      };
    },
    add(file, locations) {
      grow(used + locations.size);
      for (const [sample, { offset, checksum }] of locations) {
        if (slotBySample.has(sample)) continue;
        slotBySample.set(sample, used);
        fileOf[used] = files.length;
        offsets[used] = offset;
        checksums.set(checksum, used * checksumBytes);
        used += 1;
      }
      files.push(file);
    },
    delete: (sample) => void slotBySample.delete(sample),
    deleteFile(file) {
      for (const [sample, slot] of slotBySample)
        if (files[fileOf[slot] as number] === file) slotBySample.delete(sample);
    },
  };
}
