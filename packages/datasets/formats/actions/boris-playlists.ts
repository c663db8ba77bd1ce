// Determines the videos that BORIS played one after another in each observation. Recent versions list them with their
// durations. BORIS 7 gives only the total length, so the videos are measured.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { pMapIterable } from 'p-map';
import { lastSecond, secondsFrom } from '../shared/times.ts';
import type { Row } from '../tables/table-rows.ts';
import { type FoundVideo, findVideos } from './find-videos.ts';
import type { SegmentSource } from './listed-video.ts';
import { durationConcurrency, videoDuration } from './video-durations.ts';

export interface BorisEvent {
  readonly row: Row;
  /** Returns a column's value; empty if there is no such column. */
  cell(name: string): string;
  readonly video: string;
  /** Seconds from the start of the observation's first video. */
  readonly start: number;
  readonly end: number;
}

/** Videos in playing order, named as in the events; empty if unknown. */
export type Playlist = readonly { readonly video: string; readonly seconds: number }[];

interface Playlists {
  playlistOf(event: BorisEvent): Playlist;
  readonly warnings: readonly string[];
}

/** Throws DataInvalid if the times of an observation cannot be assigned to its videos. */
export async function borisPlaylists(events: readonly BorisEvent[], source: SegmentSource): Promise<Playlists> {
  const keyOf = ({ cell }: BorisEvent): string => `${cell('Observation id')} ${cell('Source')}`;
  const hasOnlyTotal = ({ cell }: BorisEvent) => cell('Source') === '' && secondsFrom(cell('Total length')) > 0;
  const durations = await durationsOf(events.filter(hasOnlyTotal), source);
  const playlists = new Map<string, Playlist>();
  const warnings: string[] = [];
  for (const [key, observation] of groupBy(events, keyOf)) {
    const first = observation[0] as BorisEvent;
    const videos = [
      ...new Set(observation.toSorted((one, other) => one.start - other.start).map(({ video }) => video)),
    ];
    if (!hasOnlyTotal(first)) playlists.set(key, listedPlaylist(first, videos));
    const measured = videos.map((video) => ({ video, seconds: durations.get(video) ?? NaN }));
    const [total, sum] = [secondsFrom(first.cell('Total length')), sumOf(measured.map(({ seconds }) => seconds))];
    // A video that lasts as long as the observation has no predecessor.
    if (Number.isNaN(sum) || measured.some(({ seconds }) => total <= lastSecond(seconds))) continue;
    if (total <= lastSecond(sum) && sum <= lastSecond(total)) {
      playlists.set(key, measured);
      continue;
    }
    const found = `the observation "${first.cell('Observation id')}" has a Total length of ${total} s, but its listed videos last ${Math.round(sum)} s`;
    const message = `${source.file}:${first.row.line}: ${found}; BORIS times continue across videos, so export with BORIS 8 or later, which lists all of them`;
    if (videos.length > 1) throw new ThawError('DataInvalid', message);
    warnings.push(`${message}; assuming that ${videos[0]} is the first`);
  }
  const more = warnings.length > 1 ? ` (likewise in ${plural(warnings.length - 1, 'other observation')})` : '';
  return {
    playlistOf: (event) => playlists.get(keyOf(event)) ?? [],
    warnings: warnings.slice(0, 1).map((one) => one + more),
  };
}

/** Parses the first player's videos from values such as "player #1:a.mp4;b.mp4" and "10.0;20.0". */
function listedPlaylist({ cell }: BorisEvent, videos: readonly string[]): Playlist {
  const [files = [], seconds = []] = ['Source', 'Media duration (s)'].map((name) =>
    cell(name)
      .replace(/^player #\d+:|\|.*/g, '')
      .split(';'),
  );
  const { basename } = path.win32;
  const renamed = videos.filter((video) => !files.includes(video));
  return files.map((file, i) => ({
    video: renamed.find((video) => basename(video) === basename(file)) ?? file,
    seconds: Number(seconds[i]) || 0,
  }));
}

/** Returns the durations of the events' videos by listed name; missing and unreadable videos are absent. */
async function durationsOf(events: readonly BorisEvent[], source: SegmentSource): Promise<Map<string, number>> {
  const { videos } = await findVideos(
    events.map(({ video }) => ({ name: video, segments: [] })),
    source,
  );
  const measure = async ({ name, file }: FoundVideo) => ({
    name,
    seconds: file && (await videoDuration(file, source)),
  });
  const durations = new Map<string, number>();
  for await (const { name, seconds } of pMapIterable(videos, measure, { concurrency: durationConcurrency }))
    if (seconds) durations.set(name, seconds);
  return durations;
}
