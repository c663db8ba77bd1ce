// Lists one sample per video, annotated with its action segments. Durations come from the video headers; no frame is
// decoded.

import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { packAnnotations } from '@thaw/common/labels/annotations.ts';
import { background } from '@thaw/common/labels/label.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { pMapIterable } from 'p-map';
import { SampleList, type SampleListing } from '../../sample-list.ts';
import { annotatedNames } from '../../splits/class-checks.ts';
import { normalizeClassName } from '../annotations/classes/reserved-classes.ts';
import { unitProblem } from '../shared/times.ts';
import { type MeasuredVideo, SegmentConverter } from './convert-segments.ts';
import { type FoundVideo, findVideos } from './find-videos.ts';
import type { ListedVideos, SegmentSource } from './listed-video.ts';
import { durationConcurrency, videoDuration } from './video-durations.ts';

/** The column that supplies a video's duration if the file cannot be read. */
const durationColumn = 'video_duration';
const why = "and the file's duration cannot be read, so it may be corrupt or inaccessible";

/** Throws DataInvalid. */
export async function readSegments(listed: ListedVideos, source: SegmentSource): Promise<SampleListing> {
  const samples = new SampleList(path.dirname(source.file));
  const found = await findVideos(listed.videos, source);
  samples.searched = found.searched;
  const videos = await measureVideos(found.videos, { samples, source });
  const problem = unitProblem(videos);
  if (problem?.isFatal) throw new ThawError('DataInvalid', `${source.file}: ${problem.text}`);
  const converter = new SegmentConverter();
  const boxes = videos.map((video) => converter.boxesOf(video));
  const labels = [...converter.classes.names.keys()];
  const lines = new CountList();
  for (const [i, { id, file, seconds, line, set, group, likelyGroup, otherGroups }] of videos.entries()) {
    const videoSegments = (boxes[i] ?? []).flatMap((box) =>
      (box.label === null ? labels : [box.label]).map((label) => ({ ...box, label })),
    );
    const regions = packAnnotations({ kind: 'boxes', width: Math.ceil(seconds), height: 1, boxes: videoSegments });
    const timeRange = { start: 0, end: seconds };
    samples.push({
      id,
      file,
      label: '',
      regions,
      timeRange,
      ...(set && { set }),
      ...(group !== undefined && { group }),
      ...(likelyGroup !== undefined && { likelyGroup }),
      ...(otherGroups && { otherGroups }),
    });
    if (line !== undefined) lines.push(line);
  }
  samples.annotationClasses = converter.classes.names;
  samples.groupColumn = listed.groupColumn;
  if (lines.length > 0) samples.lists.push({ file: source.file, lines, separator: listed.separator });
  samples.missingClasses = lostClasses(found.videos, samples);
  for (const one of [...listed.misplaced, ...converter.misplaced]) samples.misplaced.push(one);
  samples.segmentCount = videos.reduce((sum, { segments }) => sum + segments.length, listed.misplaced.length);
  return { samples, warnings: [...listed.warnings, ...(problem ? [problem.text] : []), ...converter.warnings] };
}

/** Returns the classes that each training video is listed with, but has lost with its file or with segments that do not fit it. */
function lostClasses(listed: readonly FoundVideo[], samples: SampleList): string[] {
  const kept = new Map(
    Array.from(samples, (sample) => [sample.id, annotatedNames(sample, samples.annotationClasses).map(nameKey)]),
  );
  return listed.flatMap(({ id, set = 'train', segments }) => {
    const names = new Set(
      segments.flatMap(({ name, isIgnored }) => (isIgnored ? [] : (normalizeClassName(name) ?? []))),
    );
    return set === 'train'
      ? [...names].filter((name) => name !== background && !kept.get(id)?.includes(nameKey(name)))
      : [];
  });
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
