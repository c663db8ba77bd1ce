// Splits long videos into chunks. A window is a short clip that the backbone encodes, and a chunk is the run of
// consecutive windows that forms one sample. Only the manifest changes: trainers read windows directly from the videos,
// and read a window only once if two chunks share it.

import { PieceList, textColumn } from '@thaw/common/data/columns.ts';
import { digestOfJson } from '@thaw/common/data/digest.ts';
import {
  type ChunkedVideo,
  type DataManifest,
  type SampleColumns,
  type SplitName,
  timeRangeMilliseconds,
  timeRangeOf,
} from '@thaw/common/data/manifest.ts';
import { packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import type { LabeledBox } from '@thaw/common/labels/label.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { WindowCounts } from '@thaw/job/job-plan.ts';
import type { Windowing } from '@thaw/tasks/modalities/modality.ts';
import { perSplit } from '../splits/per-split.ts';

/** Version of the chunking rules. It is part of the manifest digest. */
const rules = 'parts 1';

/** A chunk of a video: the video's manifest row and a range of windows. */
interface Chunk {
  readonly id: string;
  readonly video: number;
  readonly first: number;
  readonly windows: number;
}

/** Returns a manifest with one row per chunk. Action segments are measured in windows from the start of their chunk. */
export function chunkVideos(manifest: DataManifest, windowing: Windowing): DataManifest {
  const { seconds, count } = windowing;
  const sets = perSplit((set) => chunksIn(manifest.sets[set], set, windowing));
  return { ...manifest, sets, digest: digestOfJson([rules, manifest.digest, seconds, count]) };
}

/** Returns the chunks of the videos of one split. */
export function chunksIn(videos: SampleColumns, set: SplitName, { seconds, count }: Windowing): SampleColumns {
  const chunks: Chunk[] = [];
  for (const [video, id] of [...videos.ids].entries()) {
    const { end = 0 } = timeRangeOf(videos, video) ?? {};
    const windowCount = Math.max(1, Math.round(end / seconds));
    // Training chunks overlap by half, so that each action is complete in one of them.
    const step = set === 'train' ? Math.ceil(count / 2) : count;
    for (let first = 0; first === 0 || first + count - step < windowCount; first += step) {
      const windows = Math.min(count, windowCount - first);
      chunks.push({ id: `${id} from ${timestampText(first * seconds)}`, video, first, windows });
    }
  }
  chunks.sort((one, other) => compareNames(one.id, other.id));
  const rows = Uint32Array.from(chunks.keys());
  const chunkAt = (row: number): Chunk => chunks[row] as Chunk;
  const videoByChunk = Uint32Array.from(chunks, ({ video }) => video);
  const regions = new PieceList();
  for (const chunk of chunks) regions.push(segmentsOf(videos, chunk, { set, seconds, count }));
  const { contents, stamps, byteLengths } = videos;
  return {
    ids: textColumn(rows, (row) => chunkAt(row).id),
    paths: textColumn(rows, (row) => videos.paths.at(chunkAt(row).video) as string),
    labels: new Float64Array(chunks.length),
    byteLengths:
      Array.from(byteLengths).length === 0 ? [] : Float64Array.from(videoByChunk, (row) => byteLengths[row] ?? 0),
    regions: regions.packed(),
    videos: wholeVideos(videos, chunks, { seconds, count }),
    timeRanges: Uint32Array.from(
      chunks.flatMap(({ first, windows }) => {
        return timeRangeMilliseconds({ start: first * seconds, end: (first + windows) * seconds }).map(Math.round);
      }),
    ),
    ...(contents && { contents: textColumn(videoByChunk, (row) => contents.at(row) as string) }),
    ...(stamps && { stamps: textColumn(videoByChunk, (row) => stamps.at(row) as string) }),
  };
}

function wholeVideos(
  videos: SampleColumns,
  chunks: readonly Chunk[],
  { seconds, count }: Pick<Windowing, 'seconds' | 'count'>,
): ChunkedVideo[] {
  const rowsByVideo = Array.from(videos.ids, (): number[] => []);
  for (const [row, { video }] of chunks.entries()) rowsByVideo[video]?.push(row);
  return rowsByVideo.map((rows, video) => {
    const last = chunks[rows.at(-1) as number] as Chunk;
    const annotations = videos.regions && unpackAnnotations(videos.regions.at(video) as Uint8Array);
    return {
      rows,
      seconds: timeRangeOf(videos, video)?.end ?? 0,
      windows: last.first + last.windows,
      windowsPerChunk: count,
      windowSeconds: seconds,
      segments: annotations?.kind === 'boxes' ? annotations.boxes : [],
    };
  });
}

/** Counts the windows of a manifest whose rows are chunks. */
export function windowCounts({ sets }: DataManifest, { seconds, count }: Windowing): WindowCounts {
  const countOf = (chunks: SampleColumns): number => {
    const videoByChunk = new Map<string, number>();
    for (const [row, video] of [...chunks.paths].entries()) {
      const { end = 0 } = timeRangeOf(chunks, row) ?? {};
      videoByChunk.set(video, Math.max(videoByChunk.get(video) ?? 0, Math.round(end / seconds)));
    }
    return [...videoByChunk.values()].reduce((sum, windows) => sum + windows, 0);
  };
  return { ...perSplit((set) => countOf(sets[set])), ofSample: count, seconds };
}

interface ChunkOptions extends Pick<Windowing, 'seconds' | 'count'> {
  readonly set: SplitName;
}

/**
 * Returns the action segments of a chunk. A segment that crosses the chunk's boundary keeps its start and end in
 * training, and is ignored in evaluation.
 */
function segmentsOf(
  { regions }: SampleColumns,
  { video, first, windows }: Chunk,
  { set, seconds, count }: ChunkOptions,
): Uint8Array {
  const found = regions && unpackAnnotations(regions.at(video) as Uint8Array);
  const boxes = (found?.kind === 'boxes' ? found.boxes : []).flatMap((box): LabeledBox[] => {
    const [start, end] = [box.edges[0] / seconds - first, box.edges[2] / seconds - first];
    if (end <= 0 || start >= windows) return [];
    const isWhole = start >= 0 && end <= windows;
    const isIgnored = box.isIgnored || (set !== 'train' && !isWhole);
    return [{ ...box, isIgnored, edges: [start, 0, end, 1] }];
  });
  // The loss ignores the padding after the end of a short video.
  if (windows < count) boxes.push({ label: 0, isIgnored: true, edges: [windows, 0, count, 1] });
  return packAnnotations({ kind: 'boxes', width: count, height: 1, boxes });
}

/** Formats a time so that it sorts lexicographically: `00:02:08`. */
function timestampText(seconds: number): string {
  const whole = Math.floor(seconds);
  return [Math.floor(whole / 3600), Math.floor(whole / 60) % 60, whole % 60]
    .map((field) => String(field).padStart(2, '0'))
    .join(':');
}
