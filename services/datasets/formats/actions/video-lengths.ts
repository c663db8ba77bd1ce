// Reads video durations from their headers. Durations are cached by file stamp, so each video is opened only once.

import { stat } from 'node:fs/promises';
import { digestOf } from '@thaw/common/data/digest.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { type Clock, systemClock } from '@thaw/common/system/clock.ts';
import { settledMilliseconds } from '../../digests/digest-files.ts';
import type { SampleWishes } from '../sample-format.ts';

/** Number of concurrent duration requests. One ffmpeg process serves several of them. */
export const lengthsAtOnce = 64;

/** Returns a video's duration in seconds; null if the file is unreadable or its header has no duration. */
export async function videoLength(
  file: string,
  { of, lengths }: Pick<SampleWishes, 'of' | 'lengths'>,
  clock: Pick<Clock, 'wall'> = systemClock,
): Promise<number | null> {
  const ask = async () => (await of.secondsOf?.(file)) ?? 'unreadable';
  const seconds = await (lengths ? lengths.of(await lookOf(file, clock.wall()), ask) : ask());
  return typeof seconds === 'number' ? seconds : null;
}

/** Returns the file's stamp; undefined if the file changed so recently that a further change could go unnoticed. */
async function lookOf(file: string, now: number): Promise<string | undefined> {
  const found = await stat(file).catch(() => null);
  if (!found) return undefined;
  const { ino, size, mtimeMs, ctimeMs } = found;
  if (now - Math.max(mtimeMs, ctimeMs) <= settledMilliseconds) return undefined;
  return digestOf(JSON.stringify([file, ino, size, mtimeMs, ctimeMs])).slice(-contentDigits);
}
