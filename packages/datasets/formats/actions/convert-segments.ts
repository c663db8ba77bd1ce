// Converts action segments to annotations: boxes of height 1 along the time axis, with class indices. Segments that do
// not fit their video are reported and skipped.

import { groupBy } from '@thaw/common/data/group-by.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { background, type LabeledBox } from '@thaw/common/labels/label.ts';
import { durationText, plural } from '@thaw/common/text/number-text.ts';
import { ClassIndices } from '../annotations/classes/class-indices.ts';
import { normalizeClassName } from '../annotations/classes/reserved-classes.ts';
import { lastSecond } from '../shared/times.ts';
import { columnKey } from '../tables/column-names.ts';
import type { FoundVideo } from './find-videos.ts';
import type { ListedSegment, ListedVideos } from './listed-video.ts';

export interface MeasuredVideo extends FoundVideo {
  readonly file: string;
  /** Duration of the video. */
  readonly seconds: number;
}

/** Maximum video duration, which is limited by the width field of packed annotations. */
const secondsMax = 2 ** 16 - 1;

export class SegmentConverter {
  readonly classes = new ClassIndices();
  /** The location of each segment that does not fit its video, and the reason. */
  readonly misplaced: ListedVideos['misplaced'][number][] = [];
  /** Locations of duplicate segments. */
  readonly #repeated: string[] = [];

  /**
   * Returns a video's segments as boxes. A segment without a class is an ignore region for all classes. Throws
   * DataInvalid.
   */
  boxesOf(video: MeasuredVideo): (Omit<LabeledBox, 'label'> & { readonly label: number | null })[] {
    const { id, seconds } = video;
    if (seconds > secondsMax) {
      const found = `${video.file} lasts ${durationText(seconds)}`;
      throw new ThawError('DataInvalid', `${found}; expected at most ${durationText(secondsMax)}: split the video`);
    }
    const seen = new Set<string>();
    return video.segments.flatMap((segment) => {
      const name = normalizeClassName(segment.name);
      const reason = segmentProblem(segment, { id, seconds });
      if (reason !== null) this.misplaced.push({ id: segment.location, reason });
      if (reason !== null || name === background) return [];
      const label = name === null ? null : this.classes.of(name);
      const edges = [segment.start, 0, Math.min(segment.end, seconds), 1] as const;
      const key = `${label} ${edges}`;
      if (seen.has(key)) this.#repeated.push(segment.location);
      if (seen.has(key)) return [];
      seen.add(key);
      return [{ label, edges, isIgnored: label === null || segment.isIgnored === true }];
    });
  }

  get warnings(): string[] {
    const [first, ...others] = this.#repeated;
    const repeated = `skipped ${plural(this.#repeated.length, 'duplicate segment')}`;
    const where = `(${others.length === 0 ? 'at' : 'first at'} ${first})`;
    return [
      ...(first === undefined ? [] : [`${repeated} ${where}`]),
      ...similarNameWarnings(this.classes.names),
      ...combinedNameWarnings(this.classes.names),
    ];
  }
}

/** Warns about a class whose name combines other classes, such as "dig + drink". */
function combinedNameWarnings(names: readonly string[]): string[] {
  const known = new Set(names);
  const combined = names.find((name) =>
    [/[|;,+&/]| and /, /\s+/].some(
      (separator) => separator.test(name) && name.split(separator).every((part) => known.has(part.trim())),
    ),
  );
  return combined === undefined
    ? []
    : [`"${combined}" counts as a class of its own; list simultaneous actions as separate segments`];
}

/** Warns about class names that differ only in case or punctuation, which suggests a typo. */
function similarNameWarnings(names: readonly string[]): string[] {
  return [...groupBy(names.filter(columnKey), columnKey).values()]
    .filter(({ length }) => length > 1)
    .map(
      (all) => `"${all.join('" and "')}" count as ${all.length} classes; use one spelling if they are the same class`,
    );
}

/** Returns why a segment does not fit its video, as a predicate to follow its location; null if it fits. */
function segmentProblem(
  { start, end }: ListedSegment,
  { id, seconds }: Pick<MeasuredVideo, 'id' | 'seconds'>,
): string | null {
  if (start < 0) return `starts at ${start} s, before the start of ${id}`;
  if (end <= start) return `ends at ${end} s, but starts at ${start} s`;
  if (start < seconds && end <= lastSecond(seconds)) return null;
  return `lasts from ${start} to ${end} s, but ${id} ends at ${Number(seconds.toFixed(2))} s`;
}
