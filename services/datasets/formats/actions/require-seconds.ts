// Recognises lists whose times are frames or milliseconds: nearly all moments would begin when their videos are over.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { lastSecond, type MeasuredVideo } from './fit-moments.ts';

/** Part of the moments that shows another unit; single ones are mistakes of their own. */
const partMin = 0.5;
/** Most frames in a second of usual videos. */
const framesMax = 62;

/** Throws DataInvalid where most moments begin behind the end of their videos. `list`: the file, for messages. */
export function requireSeconds(videos: readonly MeasuredVideo[], list: string): void {
  let [count, late, furthest, areWhole] = [0, 0, 0, true];
  let example = '';
  for (const { id, seconds, moments } of videos) {
    for (const { start, end, place } of moments) {
      count += 1;
      furthest = Math.max(furthest, end / seconds);
      areWhole &&= Number.isInteger(start) && Number.isInteger(end);
      if (start <= lastSecond(seconds)) continue;
      late += 1;
      example ||= `${place} at ${start}, where ${id} lasts ${Number(seconds.toFixed(2))} s`;
    }
  }
  if (late <= partMin * count) return;
  const found = `${late} of ${count} moments that begin behind the end of their videos (${example})`;
  const likely =
    furthest <= framesMax ? 'frames: divide them by the frames per second' : 'milliseconds: divide by 1000';
  const remedy = areWhole ? `, and these look like ${likely}` : ' from the start of each file';
  throw new ThawError('DataInvalid', `${list}: found ${found}; expected seconds${remedy}`);
}
