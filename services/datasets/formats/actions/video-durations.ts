// Reads video durations from their headers. Durations are cached by file stamp, so each video is opened only once.

import { stat } from 'node:fs/promises';
import { digestOf } from '@thaw/common/data/digest.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { type Clock, systemClock } from '@thaw/common/system/clock.ts';
import { settledMilliseconds } from '../../digests/digest-files.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** Number of concurrent duration requests. One ffmpeg process serves several of them. */
export const durationConcurrency = 64;

/** Returns a video's duration in seconds; null if the file is unreadable or its header has no duration. */
export async function videoDuration(
  file: string,
  { of, lengths }: Pick<SampleReadOptions, 'of' | 'lengths'>,
  clock: Pick<Clock, 'wall'> = systemClock,
): Promise<number | null> {
  const probe = async () => (await of.secondsOf?.(file)) ?? 'unreadable';
  const seconds = await (lengths ? lengths.of(await stampOf(file, clock.wall()), probe) : probe());
  return typeof seconds === 'number' ? seconds : null;
}

/** Returns the file's stamp; undefined if the file changed so recently that a further change could go unnoticed. */
async function stampOf(file: string, now: number): Promise<string | undefined> {
  const found = await stat(file).catch(() => null);
  if (!found) return undefined;
  const { ino, size, mtimeMs, ctimeMs } = found;
  if (now - Math.max(mtimeMs, ctimeMs) <= settledMilliseconds) return undefined;
  return digestOf(JSON.stringify([file, ino, size, mtimeMs, ctimeMs])).slice(-contentDigits);
}
