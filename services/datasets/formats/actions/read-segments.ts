// Lists one sample per video, annotated with its action segments. Durations come from the video headers; no frame is
// decoded.

import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { pMapIterable } from 'p-map';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { lastSecond, type MeasuredVideo, SegmentConverter } from './convert-segments.ts';
import { type FoundVideo, findVideos } from './find-videos.ts';
import type { ListedVideos, SegmentSource } from './listed-video.ts';
import { durationConcurrency, videoDuration } from './video-durations.ts';

/** The column that supplies a video's duration if its header has none. */
const durationColumn = 'video_duration';
const why = 'and the file reports no duration, so it may be corrupt';

/** Throws DataInvalid. */
export async function readSegments(listed: ListedVideos, source: SegmentSource): Promise<SampleListing> {
  const samples = new SampleList(path.dirname(source.file));
  const found = findVideos(listed.videos, source);
  samples.searched = found.searched;
  const videos = await measureVideos(found.videos, { samples, source });
  requireSeconds(videos, source.file);
  const converter = new SegmentConverter();
  const boxes = videos.map((video) => converter.boxesOf(video));
  const labels = [...converter.classes.names.keys()];
  const lines = new CountList();
  for (const [i, { id, file, seconds, line, set, group, likelyGroup }] of videos.entries()) {
    const videoSegments = (boxes[i] ?? []).flatMap((box) =>
      (box.label === null ? labels : [box.label]).map((label) => ({ ...box, label })),
    );
    const regions = packAnnotations({ kind: 'boxes', width: Math.ceil(seconds), height: 1, boxes: videoSegments });
    const timeRange = { start: 0, end: seconds };
    samples.push({
      ...{ id, file, label: '', regions, timeRange },
      ...(set && { set }),
      ...(group !== undefined && { group }),
      ...(likelyGroup !== undefined && { likelyGroup }),
    });
    if (line !== undefined) lines.push(line);
  }
  samples.annotationClasses = converter.classes.names;
  samples.groupColumn = listed.groupColumn;
  if (lines.length > 0) samples.lists.push({ file: source.file, lines, separator: listed.separator });
  for (const one of [...listed.misplaced, ...converter.misplaced]) samples.misplaced.push(one);
  samples.segmentCount = videos.reduce((sum, { segments }) => sum + segments.length, listed.misplaced.length);
  return { samples, warnings: [...listed.warnings, ...converter.warnings] };
}

interface MeasureContext {
  /** Collects the videos that are missing or have no known duration. */
  readonly samples: SampleList;
  readonly source: SegmentSource;
}

async function measureVideos(
  videos: readonly FoundVideo[],
  { samples, source }: MeasureContext,
): Promise<MeasuredVideo[]> {
  const measure = async (video: FoundVideo) => {
    const headerSeconds = video.file === null ? null : await videoDuration(video.file, source);
    return { ...video, seconds: headerSeconds || video.seconds };
  };
  const found: MeasuredVideo[] = [];
  for await (const { file, seconds, ...video } of pMapIterable(videos, measure, { concurrency: durationConcurrency })) {
    if (file === null) samples.missing.push(video.id);
    else if (seconds === undefined)
      samples.lacking.push({ id: video.id, column: durationColumn, line: video.line, why });
    else found.push({ ...video, file, seconds });
  }
  return found;
}

/** Fraction of late segments that indicates a wrong unit. Fewer are reported individually. */
const lateFractionMin = 0.5;
/** Highest frame rate of common videos. */
const fpsMax = 62;

/**
 * Throws DataInvalid if most segments start after the end of their videos, which suggests another unit than seconds.
 * `list` is the file to name in the message.
 */
function requireSeconds(videos: readonly MeasuredVideo[], list: string): void {
  let [count, late, furthest, areIntegers] = [0, 0, 0, true];
  let example = '';
  let areMinutes = true;
  for (const { id, seconds, segments } of videos) {
    for (const { start, end, location, isClockTime = false } of segments) {
      count += 1;
      furthest = Math.max(furthest, end / seconds);
      areMinutes &&= isClockTime && start % 60 === 0 && end / 60 <= lastSecond(seconds);
      areIntegers &&= !isClockTime && Number.isInteger(start) && Number.isInteger(end);
      if (start <= lastSecond(seconds)) continue;
      late += 1;
      example ||= `${location} starts at ${start}, but ${id} lasts ${Number(seconds.toFixed(2))} s`;
    }
  }
  if (late <= lateFractionMin * count) return;
  const found = `${late} of ${count} segments start after the end of their videos (${example})`;
  if (areMinutes) {
    const cause = 'a spreadsheet seems to have saved minutes and seconds (1:09) as hours and minutes (01:09:00)';
    throw new ThawError('DataInvalid', `${list}: ${found}; ${cause}; divide the times by 60, or enter them as 0:01:09`);
  }
  const likely = furthest <= fpsMax ? 'frames: divide by the frame rate' : 'milliseconds: divide by 1000';
  const remedy = areIntegers ? `, but these look like ${likely}` : ' from the start of each file';
  throw new ThawError('DataInvalid', `${list}: ${found}; expected seconds${remedy}`);
}
