// Detects times given in frames or milliseconds: read as seconds, nearly all segments would start after their videos
// end.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { lastSecond, type MeasuredVideo } from './convert-segments.ts';

/** Fraction of late segments that indicates a wrong unit. Fewer are reported individually. */
const lateFractionMin = 0.5;
/** Highest frame rate of common videos. */
const fpsMax = 62;

/**
 * Throws DataInvalid if most segments start after the end of their videos. `list` is the file to name in the message.
 */
export function requireSeconds(videos: readonly MeasuredVideo[], list: string): void {
  let [count, late, furthest, areIntegers] = [0, 0, 0, true];
  let example = '';
  for (const { id, seconds, moments } of videos) {
    for (const { start, end, location } of moments) {
      count += 1;
      furthest = Math.max(furthest, end / seconds);
      areIntegers &&= Number.isInteger(start) && Number.isInteger(end);
      if (start <= lastSecond(seconds)) continue;
      late += 1;
      example ||= `${location} starts at ${start}, but ${id} lasts ${Number(seconds.toFixed(2))} s`;
    }
  }
  if (late <= lateFractionMin * count) return;
  const found = `${late} of ${count} segments start after the end of their videos (${example})`;
  const likely = furthest <= fpsMax ? 'frames: divide by the frame rate' : 'milliseconds: divide by 1000';
  const remedy = areIntegers ? `, but these look like ${likely}` : ' from the start of each file';
  throw new ThawError('DataInvalid', `${list}: ${found}; expected seconds${remedy}`);
}
