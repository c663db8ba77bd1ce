// Wraps a reader of action segments as a dataset format.

import type { SampleFormat } from '../sample-format.ts';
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
    ...{ title, ...(begins && { begins }) },
    async find({ location, field, isFile }, options) {
      const source = { ...options, file: location, field };
      const listed = isFile ? await list(source) : null;
      if (!listed) return null;
      const read = () => readSegments(listed, source);
      return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
    },
  };
}
