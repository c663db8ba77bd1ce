// Stores checkpoints in the job's blob store and finds them on resume. The newest restore point with intact files is
// used, and the problems of newer ones are reported.

import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { decodeCheckpoint, encodeCheckpoint } from '../core/state/checkpoint.ts';
import type { RestorePoint } from '../core/state/state.ts';
import type { CheckpointStore, LoadedCheckpoint } from '../runtime/ports.ts';

export function checkpointStore(blobs: BlobStore): CheckpointStore {
  return {
    async keep(checkpoint, badSamples) {
      await blobs.verify(checkpoint.state.digest);
      return blobs.put(encodeCheckpoint(checkpoint, badSamples));
    },
  };
}

/**
 * Reads the newest intact checkpoint, or none if `points` (newest first) is empty. Throws BlobCorrupt if all are
 * corrupt, and VersionUnknown.
 */
export async function findCheckpoint(blobs: BlobStore, points: readonly RestorePoint[]): Promise<LoadedCheckpoint> {
  const damaged: string[] = [];
  for (const [i, point] of points.entries()) {
    try {
      for (const digest of point.states) await blobs.verify(digest);
      const text = new TextDecoder().decode(await blobs.read(point.digest));
      const { checkpoint, badSamples } = decodeCheckpoint(text, `the checkpoint at step ${point.step}`);
      return { checkpoint, badSamples, restorePoints: points.slice(i), damaged };
    } catch (thrown) {
      const { code, message } = toThawError(thrown);
      if (code !== 'BlobCorrupt' && code !== 'BlobNotFound') throw thrown;
      damaged.push(`the checkpoint at step ${point.step} cannot be used: ${message}`);
    }
  }
  if (points.length === 0) return { checkpoint: null, badSamples: [], restorePoints: [], damaged };
  throw new ThawError(
    'BlobCorrupt',
    `${damaged.join('; ')}. No other checkpoint exists; use --overwrite to restart (cached stages are reused)`,
  );
}
