// A common interface for reading sample bytes from local files or from the coordinator.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import {
  lookOfSample,
  openedPlace,
  readSampleFile,
  requireContent,
  requireFileContent,
  type SamplePlace,
  sampleFile,
} from '@thaw/common/data/sample-file.ts';
import type { FilePiece } from '@thaw/common/modalities/modality.ts';

export interface SampleReader {
  /** Announces upcoming reads in order, so they can be prefetched. */
  expect(places: readonly SamplePlace[]): void;
  /** Reads a sample's raw bytes. Throws SourceNotFound, or DataInvalid if they have changed. */
  read(place: SamplePlace): Promise<Uint8Array>;
  /**
   * Returns the sample's local file, or its byte range within a file, for decoders that need only part of it. Null if
   * the sample is available only as bytes. Throws like `read`.
   */
  fileOf(place: SamplePlace): Promise<string | FilePiece | null>;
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
    expect: () => undefined,
    async fileOf(place) {
      const sample = sampleFile(manifest, root, place);
      const stamp = await lookOfSample(sample);
      const key = sample.offset === undefined ? sample.file : `${sample.file}:${sample.offset}`;
      const before = checked.get(key);
      const check = before?.stamp === stamp ? before : { stamp, done: requireFileContent(sample) };
      if (sample.content !== undefined) checked.set(key, check);
      await check.done;
      return openedPlace(sample);
    },
    async read(place) {
      const sample = sampleFile(manifest, root, place);
      const bytes = await readSampleFile(sample);
      requireContent(sample, bytes);
      return bytes;
    },
  };
}
