// Wraps a reader of action segments as a dataset format.

import type { SampleFormat } from '../sample-format.ts';
import type { ListedVideos, MomentSource } from './listed-video.ts';
import { readMoments } from './read-moments.ts';

/**
 * `list` returns the videos of a file, or null if the file has another format; it throws SourceNotFound or DataInvalid.
 * `begins` detects the format from the first object of a JSON file.
 */
export function momentFormat(
  title: string,
  list: (source: MomentSource) => Promise<ListedVideos | null>,
  begins?: SampleFormat['begins'],
): SampleFormat {
  return {
    ...{ title, ...(begins && { begins }) },
    async find({ location, field, isFile }, options) {
      const source = { ...options, file: location, field };
      const listed = isFile ? await list(source) : null;
      if (!listed) return null;
      const read = () => readMoments(listed, source);
      return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
    },
  };
}
