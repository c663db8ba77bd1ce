// Lists one sample per video, annotated with its action segments. Durations come from the video headers; no frame is
// decoded.

import path from 'node:path';
import { CountList } from '@thaw/common/data/columns.ts';
import { packRegions } from '@thaw/common/data/regions.ts';
import { eachAhead } from '../../each-ahead.ts';
import { type Listed, SampleList } from '../../sample-list.ts';
import { type FoundVideo, findVideos } from './find-videos.ts';
import { FittedMoments, type MeasuredVideo } from './fit-moments.ts';
import type { ListedVideos, MomentSource } from './listed-video.ts';
import { requireSeconds } from './require-seconds.ts';
import { lengthsAtOnce, videoLength } from './video-lengths.ts';

/** The column that supplies a video's duration if its header has none. */
const lengthColumn = 'video_duration';
const why = 'and the file reports no duration, so it may be corrupt';

/** Throws DataInvalid. */
export async function readMoments(listed: ListedVideos, source: MomentSource): Promise<Listed> {
  const samples = new SampleList(path.dirname(source.file));
  const videos = await measured(findVideos(listed.videos, source), { samples, source });
  requireSeconds(videos, source.file);
  const fitted = new FittedMoments();
  const boxes = videos.map((video) => fitted.boxesOf(video));
  const labels = [...fitted.classes.names.keys()];
  const lines = new CountList();
  for (const [i, { id, file, seconds, line, set, group, likelyGroup }] of videos.entries()) {
    const ofVideo = (boxes[i] ?? []).flatMap((box) =>
      (box.label === null ? labels : [box.label]).map((label) => ({ ...box, label })),
    );
    const regions = packRegions({ kind: 'boxes', width: Math.ceil(seconds), height: 1, boxes: ofVideo });
    const stretch = { start: 0, end: seconds };
    samples.push({
      ...{ id, file, label: '', regions, stretch },
      ...(set && { set }),
      ...(group !== undefined && { group }),
      ...(likelyGroup !== undefined && { likelyGroup }),
    });
    if (line !== undefined) lines.push(line);
  }
  samples.regionNames = fitted.classes.names;
  samples.groupColumn = listed.groupColumn;
  if (lines.length > 0) samples.lists.push({ file: source.file, lines, separator: listed.separator });
  for (const one of [...listed.misplaced, ...fitted.misplaced]) samples.misplaced.push(one);
  samples.momentCount = videos.reduce((sum, { moments }) => sum + moments.length, listed.misplaced.length);
  return { samples, warnings: [...listed.warnings, ...fitted.warnings] };
}

interface Measuring {
  /** Collects the videos that are missing or have no known duration. */
  readonly samples: SampleList;
  readonly source: MomentSource;
}

async function measured(videos: readonly FoundVideo[], { samples, source }: Measuring): Promise<MeasuredVideo[]> {
  const ask = async (video: FoundVideo) => {
    const said = video.file === null ? null : await videoLength(video.file, source);
    return { ...video, seconds: said || video.seconds };
  };
  const found: MeasuredVideo[] = [];
  for await (const { file, seconds, ...video } of eachAhead(videos, ask, lengthsAtOnce)) {
    if (file === null) samples.missing.push(video.id);
    else if (seconds === undefined) samples.lacking.push({ id: video.id, column: lengthColumn, line: video.line, why });
    else found.push({ ...video, file, seconds });
  }
  return found;
}
