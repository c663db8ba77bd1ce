// Chooses a span's frames by their times. It must choose the same frames as the filters of seek.ts. Pure.

import { type FrameSpan, originOf } from './sampling.ts';
import { gapMax } from './seek.ts';

/**
 * Returns the index in `times`, which ascend, for each frame of the span. There are fewer if the video ends, at `end`
 * seconds, before the span does.
 */
export function chooseFrames(times: readonly number[], span: FrameSpan, end: number): number[] {
  const inSpan = span.isTrimmed ? times.findIndex((time) => time >= Number(span.first.toFixed(6))) : 0;
  const isFromEarlier = (times[inSpan] ?? 0) - span.first > gapMax;
  const earliest = isFromEarlier ? 0 : inSpan;
  if (times[earliest] === undefined) return [];
  const available = span.isTrimmed ? slotOf(end, span) : Math.ceil(slotsAt(end, span) - tie);
  let index = earliest;
  return Array.from({ length: Math.max(0, Math.min(span.frames, available)) }, (_, slot) => {
    while (index + 1 < times.length && slotOf(times[index + 1] as number, span) <= slot) index += 1;
    return index;
  });
}

/** ffmpeg rounds exact halves up, and floating-point products may fall just short of them. */
const tie = 1e-9;

function slotOf(time: number, span: FrameSpan): number {
  return Math.round(slotsAt(time, span) + tie);
}

/** Counts sampling intervals from the span's origin, with the truncation to microseconds of ffmpeg's `setpts`. */
function slotsAt(time: number, span: FrameSpan): number {
  const microseconds = Math.trunc(Math.round(time * 1e6) - Number(originOf(span).toFixed(6)) / 1e-6);
  return (microseconds * span.framesPerSecond) / 1e6;
}
