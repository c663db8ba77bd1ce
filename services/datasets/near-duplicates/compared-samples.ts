// Selects the samples for the near-duplicate search: enough to reveal a leaky split, in a time that does not grow with
// the dataset.

import type { NumberColumn } from '@thaw/common/data/columns.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import {
  type DataManifest,
  type SplitName,
  splitNames,
  type TimeRange,
  timeRangeOf,
} from '@thaw/common/data/manifest.ts';
import { type SampleFile, viewedBytesMax } from '@thaw/common/data/sample-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';

/** A sample that is compared with others. */
export interface ComparedSample {
  readonly set: SplitName;
  readonly id: string;
  /** Path relative to the dataset root, or the URL of a remote sample. */
  readonly path: string;
  readonly timeRange?: TimeRange | undefined;
  /** The sample's byte range, if it is not a whole file. */
  readonly piece?: Pick<SampleFile, 'offset' | 'bytes'>;
}

/**
 * Maximum number of compared samples per split. They take about a minute on one CPU core: 2.6 ms per image, plus 12 ms
 * per megabyte of JPEG.
 */
const comparedMax: Readonly<Record<SplitName, number>> = { train: 4_000, validation: 1_000, test: 1_000 };
/** Mean size of samples above which proportionally fewer of them are compared. */
const meanBytesMax = 700_000;

/**
 * Selects evenly spaced samples from each split, up to the limits. The splits are interleaved in proportion to their
 * sizes, so a search that stops early has covered the same fraction of each.
 */
export function comparedSamples({ sets }: DataManifest, limits = comparedMax): ComparedSample[] {
  const selected = splitNames.flatMap((set) => {
    const { ids, paths, byteLengths, offsets } = sets[set];
    // A folder of frames in a bucket has no URL.
    const isReadable = (row: number): boolean =>
      (byteLengths[row] ?? 0) <= viewedBytesMax && (limits === comparedMax || !isFrameFolder(paths.at(row)));
    const rows = selectRows(byteLengths, limits[set]).filter(isReadable);
    return rows.map((row, i) => {
      const [id, path] = [ids.at(row) as string, paths.at(row) as string];
      const piece = offsets && { piece: { offset: offsets[row], bytes: byteLengths[row] } };
      return { turn: i / rows.length, sample: { set, id, path, timeRange: timeRangeOf(sets[set], row), ...piece } };
    });
  });
  return selected.sort((a, b) => a.turn - b.turn).map(({ sample }) => sample);
}

/** Remote samples are downloaded a second time for the search, which therefore takes the larger of these amounts. */
const downloadedMax = { share: 0.02, bytes: 100e6 };

/** The limits for a dataset in a bucket or on a web server. */
export function remoteLimits({ sets }: DataManifest): typeof comparedMax {
  const bytes = sumOf(splitNames.map((set) => sumOf(Array.from(sets[set].byteLengths))));
  const share = Math.max(downloadedMax.share, downloadedMax.bytes / Math.max(1, bytes));
  const limitOf = (set: SplitName): number => Math.min(comparedMax[set], Math.ceil(share * sets[set].ids.length));
  return { train: limitOf('train'), validation: limitOf('validation'), test: limitOf('test') };
}

/** Indices of at most `most` rows, spread evenly over all of them; fewer where files are large. */
function selectRows(byteLengths: NumberColumn, most: number): number[] {
  const rows = byteLengths.length;
  let bytes = 0;
  for (const length of byteLengths) bytes += length;
  const count = Math.min(rows, Math.floor(most * Math.min(1, (meanBytesMax * rows) / Math.max(bytes, 1))));
  return Array.from({ length: count }, (_, i) => Math.floor((i * rows) / count));
}
