// Finds out how long videos last, by their headers. What is known of a file that looks unchanged is kept, so that ten
// thousand videos are opened once.

import { stat } from 'node:fs/promises';
import { digestOf } from '@thaw/common/data/digest.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { type Clock, systemClock } from '@thaw/common/system/clock.ts';
import { settledMilliseconds } from '../../digests/digest-files.ts';
import type { SampleWishes } from '../sample-format.ts';

/** Videos that are asked at the same time, of which ffmpeg opens several together. */
export const lengthsAtOnce = 64;

/** Seconds that a file lasts; null where its header does not say, or it cannot be read. */
export async function videoLength(
  file: string,
  { of, lengths }: Pick<SampleWishes, 'of' | 'lengths'>,
  clock: Pick<Clock, 'wall'> = systemClock,
): Promise<number | null> {
  const ask = async () => (await of.secondsOf?.(file)) ?? 'unreadable';
  const seconds = await (lengths ? lengths.of(await lookOf(file, clock.wall()), ask) : ask());
  return typeof seconds === 'number' ? seconds : null;
}

/** Identifies the file as long as it is not changed; undefined where it was changed too recently to notice another. */
async function lookOf(file: string, now: number): Promise<string | undefined> {
  const found = await stat(file).catch(() => null);
  if (!found) return undefined;
  const { ino, size, mtimeMs, ctimeMs } = found;
  if (now - Math.max(mtimeMs, ctimeMs) <= settledMilliseconds) return undefined;
  return digestOf(JSON.stringify([file, ino, size, mtimeMs, ctimeMs])).slice(-contentDigits);
}
