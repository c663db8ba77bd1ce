// Reads video durations from their headers. Durations are cached by file stamp, so each video is opened only once.

import { digestOf } from '@thaw/common/data/digest.ts';
import { isFrameFolder } from '@thaw/common/data/frames/frame-folder.ts';
import { contentDigits } from '@thaw/common/data/manifest.ts';
import { nullIfMissing, storageOf } from '../../storage/mounts.ts';
import type { SampleReadOptions } from '../sample-format.ts';

/** Number of concurrent duration requests. One ffmpeg process serves several of them. */
export const durationConcurrency = 64;

/** Returns a video's duration in seconds; null if the file is unreadable. */
export async function videoDuration(
  file: string,
  { of, lengths }: Pick<SampleReadOptions, 'of' | 'lengths'>,
): Promise<number | null> {
  const storage = storageOf(file);
  const measure = async (header: string) => (await of.secondsOf?.(header)) ?? null;
  const probe = async () => (await storage.withVideoHeader(file, measure).catch(nullIfMissing)) ?? 'unreadable';
  const stamp = lengths && !isFrameFolder(file) ? (await storage.stat(file).catch(nullIfMissing))?.stamp : null;
  const seconds = await (lengths && stamp ? lengths.of(digestOf(stamp).slice(-contentDigits), probe) : probe());
  return typeof seconds === 'number' ? seconds : null;
}
