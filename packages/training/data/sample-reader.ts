// Reads and verifies the samples that are on this machine.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import {
  type FileRange,
  fileLocation,
  readSampleFile,
  requireContent,
  requireFileContent,
  type SamplePosition,
  sampleFile,
  sampleStamp,
} from '@thaw/common/data/sample-file.ts';

export interface SampleReader {
  /** Reads a sample's raw bytes. Throws SourceNotFound, or DataInvalid if they have changed. */
  read(location: SamplePosition): Promise<Uint8Array>;
  /**
   * Returns the sample's local file, or its byte range within a file, for decoders that need only part of it.
   * Throws like `read`.
   */
  fileOf(location: SamplePosition): Promise<string | FileRange>;
}

export interface SampleRoot {
  readonly manifest: Pick<DataManifest, 'sets'>;
  /** Folder that the manifest's relative paths start from. */
  readonly root: string;
}

export function localSamples({ manifest, root }: SampleRoot): SampleReader {
  /**
   * Each file's stamp when its content was verified, by path and offset. Many samples may be time ranges of one file.
   */
  const checked = new Map<string, { readonly stamp: string; readonly done: Promise<void> }>();
  return {
    async fileOf(location) {
      const sample = sampleFile(manifest, root, location);
      const stamp = await sampleStamp(sample);
      const key = sample.offset === undefined ? sample.file : `${sample.file}:${sample.offset}`;
      const before = checked.get(key);
      const check = before?.stamp === stamp ? before : { stamp, done: requireFileContent(sample) };
      if (sample.content !== undefined) checked.set(key, check);
      await check.done;
      return fileLocation(sample);
    },
    async read(location) {
      const sample = sampleFile(manifest, root, location);
      const bytes = await readSampleFile(sample);
      requireContent(sample, bytes);
      return bytes;
    },
  };
}
