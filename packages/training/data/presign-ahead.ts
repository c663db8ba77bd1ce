// Requests the URLs of the videos that a stage will download, far ahead of the read-ahead queue.

import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import type { FeatureSource } from '../cache/feature-source.ts';
import type { SampleRef } from '../cache/level.ts';
import { type PresignRequest, presignedSamplesMax } from '../link/presigned-samples.ts';

export interface PresignOptions {
  readonly manifest: DataManifest;
  /** Absent unless the samples are videos with URLs. */
  readonly presign?: ((request: PresignRequest) => void) | undefined;
  readonly needsFile: (ref: SampleRef) => boolean;
}

export function presigningAhead<Source extends FeatureSource>(source: Source, options: PresignOptions): Source {
  const { manifest, presign, needsFile } = options;
  if (!presign) return source;
  const hasUrl = ({ set, index }: SampleRef): boolean =>
    !isFrameFolder(columnsOf(manifest, set).paths.at(index) as string);
  let rowsUntilNext = 0;
  const prepare: FeatureSource['prepare'] = (refs, upcoming) => {
    rowsUntilNext -= refs.length;
    if (rowsUntilNext <= 0 && upcoming) {
      const window = upcoming(presignedSamplesMax);
      rowsUntilNext = window.length / 2;
      for (const [set, wanted] of groupBy(window.filter(needsFile).filter(hasUrl), (ref) => ref.set))
        presign({ dataDigest: manifest.digest, set, rows: [...new Set(wanted.map(({ index }) => index))] });
    }
    return source.prepare(refs, upcoming);
  };
  return { ...source, prepare };
}
