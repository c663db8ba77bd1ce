// Detects times given in another unit: read as seconds, nearly all segments would start after their videos end.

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
  let areMinutes = true;
  for (const { id, seconds, moments } of videos) {
    for (const { start, end, location, isClockTime = false } of moments) {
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
