// Converts the moments of videos to labels: boxes of one line over the seconds of the video, with numbers for classes.
// What does not fit its video is told and left out.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { LabelledBox } from '@thaw/common/objectives/label.ts';
import { durationText, plural } from '@thaw/common/text/number-text.ts';
import { ClassNumbers } from '../annotations/classes/class-numbers.ts';
import { background, meantName } from '../annotations/classes/class-words.ts';
import { columnKey } from '../tables/column-names.ts';
import type { FoundVideo } from './find-videos.ts';
import type { ListedMoment, ListedVideos } from './listed-video.ts';

export interface MeasuredVideo extends FoundVideo {
  readonly file: string;
  /** Seconds that the video lasts. */
  readonly seconds: number;
}

/** Largest number of seconds that the width of regions may have. */
const secondsMax = 2 ** 16 - 1;
/**
 * How far a moment may go beyond the end: a second, and a thousandth of the video, by which players differ that take
 * 29.97 frames for 30.
 */
const [overSeconds, overShare] = [1, 0.001];

export function lastSecond(seconds: number): number {
  return seconds + overSeconds + overShare * seconds;
}

export class FittedMoments {
  readonly classes = new ClassNumbers();
  readonly misplaced: ListedVideos['misplaced'][number][] = [];
  readonly #repeated: string[] = [];

  /** The moments of a video as boxes. Those without a class count for all, and are ignored. Throws DataInvalid. */
  boxesOf(video: MeasuredVideo): (Omit<LabelledBox, 'label'> & { readonly label: number | null })[] {
    const { id, seconds } = video;
    if (seconds > secondsMax) {
      const found = `${video.file} lasts ${durationText(seconds)}`;
      throw new ThawError('DataInvalid', `${found}; expected at most ${durationText(secondsMax)}: divide the video`);
    }
    const seen = new Set<string>();
    return video.moments.flatMap((moment) => {
      const name = meantName(moment.name);
      const reason = misfit(moment, { id, seconds });
      if (reason !== null) this.misplaced.push({ id: moment.place, reason });
      if (reason !== null || name === background) return [];
      const label = name === null ? null : this.classes.of(name);
      const edges = [moment.start, 0, Math.min(moment.end, seconds), 1] as const;
      const key = `${label} ${edges}`;
      if (seen.has(key)) this.#repeated.push(moment.place);
      if (seen.has(key)) return [];
      seen.add(key);
      return [{ label, edges, isIgnored: label === null || moment.isIgnored === true }];
    });
  }

  get warnings(): string[] {
    const [first, ...others] = this.#repeated;
    const repeated = `${plural(this.#repeated.length, 'moment')} listed twice and taken once`;
    const where = `(${others.length === 0 ? 'at' : 'first at'} ${first})`;
    return [...(first === undefined ? [] : [`${repeated} ${where}`]), ...alikeWarnings(this.classes.names)];
  }
}

/** Warnings about classes whose names differ by letter case or punctuation alone, as somebody mistypes them. */
function alikeWarnings(names: readonly string[]): string[] {
  const alike = new Map<string, string[]>();
  for (const name of names) {
    const key = columnKey(name);
    if (key !== '') alike.set(key, [...(alike.get(key) ?? []), `"${name}"`]);
  }
  return [...alike.values()]
    .filter(({ length }) => length > 1)
    .map((all) => `${all.join(' and ')} are learned as ${all.length} classes; expected one spelling if they are one`);
}

/** Why a moment cannot be one of its video, as the end of a sentence; null where it can. */
function misfit({ start, end }: ListedMoment, { id, seconds }: Pick<MeasuredVideo, 'id' | 'seconds'>): string | null {
  if (start < 0) return `starts at ${start} s, before ${id} does`;
  if (end <= start) return `ends at ${end} s, and starts at ${start} s`;
  if (start < seconds && end <= lastSecond(seconds)) return null;
  return `lasts from ${start} to ${end} s, and ${id} ends at ${Number(seconds.toFixed(2))} s`;
}
