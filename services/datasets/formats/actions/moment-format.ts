// Makes formats of the readers of lists with moments of videos: what happens, from when to when.

import type { SampleFormat } from '../sample-format.ts';
import type { ListedVideos, MomentSource } from './listed-video.ts';
import { readMoments } from './read-moments.ts';

/**
 * `list`: lists the videos of a file; null where it is of another format. Throws SourceNotFound or DataInvalid.
 * `begins`: tells the format by the first object of a list.
 */
export function momentFormat(
  title: string,
  list: (source: MomentSource) => Promise<ListedVideos | null>,
  begins?: SampleFormat['begins'],
): SampleFormat {
  return {
    ...{ title, ...(begins && { begins }) },
    async find({ location, field, isFile }, wishes) {
      const source = { ...wishes, file: location, field };
      const listed = isFile ? await list(source) : null;
      if (!listed) return null;
      const read = () => readMoments(listed, source);
      return { read, files: async () => new Set([location, ...(await read()).samples.files]) };
    },
  };
}
