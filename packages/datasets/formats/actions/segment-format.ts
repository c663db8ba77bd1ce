// Wraps a reader of action segments as a dataset format: one annotation file, or a folder that contains one per split.

import type { DataPath } from '../data-path.ts';
import { DatasetFiles } from '../joins/dataset-files.ts';
import { findTables } from '../joins/find-tables.ts';
import { mergeListings } from '../merge-listings.ts';
import { recordFileNames } from '../records/read-records.ts';
import { type SplitFile, splitFilesAt, useSplitFiles } from '../records/split-files.ts';
import type { ReaderOptions, SampleFormat } from '../sample-format.ts';
import type { ListedVideos, SegmentSource } from './listed-video.ts';
import { readSegments } from './read-segments.ts';

/**
 * `list` returns the videos of a file, or null if the file has another format; it throws SourceNotFound or DataInvalid.
 * `begins` detects the format from the first object of a JSON file.
 */
export function segmentFormat(
  title: string,
  list: (source: SegmentSource) => Promise<ListedVideos | null>,
  begins?: SampleFormat['begins'],
): SampleFormat {
  return {
    title,
    ...(begins && { begins }),
    async find(dataPath, options) {
      const { location, field, isFile } = dataPath;
      const dataset = await DatasetFiles.at(dataPath);
      const files = await annotationFiles(dataPath, options);
      const parts: (SplitFile & { readonly listed: ListedVideos; readonly source: SegmentSource })[] = [];
      for (const one of files) {
        const source = { ...options, file: one.file, field, dataset };
        const listed = await list(source);
        if (!listed && parts.length === 0) return null;
        if (listed) parts.push({ ...one, listed, source });
      }
      const [first] = parts;
      if (!first) return null;
      const read = async () => {
        if (!isFile) useSplitFiles(parts, options.ledger);
        if (parts.length === 1) return readSegments(first.listed, first.source);
        const listings = [];
        for (const { name, set, listed, source } of parts)
          listings.push({
            name,
            set,
            idOf: (id: string) => `${name}:${id}`,
            listing: await readSegments(listed, source),
          });
        return mergeListings(location, listings, field);
      };
      const allFiles = async () => new Set([...parts.map(({ file }) => file), ...(await read()).samples.files]);
      return { read, files: allFiles, hasColumns: true };
    },
  };
}

/** Selects the same tables as for clips. Folders of videos are not classes here, so they never replace a table. */
async function annotationFiles(dataPath: DataPath, options: ReaderOptions): Promise<readonly SplitFile[]> {
  const { chosen = [] } = dataPath.isFile ? {} : await findTables(dataPath, { ...options, labels: 'tags' });
  const files = chosen.length > 0 ? chosen : await splitFilesAt(dataPath, recordFileNames);
  return new Set(files.map(({ set }) => set)).size > 1 ? files : files.map((one) => ({ ...one, set: undefined }));
}
