// Decides a video's duration: its header's where that can be trusted, and otherwise that of its packets.

import type { FileSeconds } from '@thaw/common/data/duration-cache.ts';
import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { VideoHeader } from '../ffmpeg/ffmpeg-cli.ts';
import type { Content } from '../modality.ts';
import { withReader } from '../read-content.ts';
import { endSeconds, type Timeline } from './timeline.ts';

/** A container that starts later than this may count its duration from zero. */
const startSecondsMax = 0.5;
/** These formats store no duration. ffmpeg subtracts the first timestamp from the last. */
const timestampFormats = new Set(['mpegts', 'mpeg']);

/** Returns the header's duration, or null if only the packets can tell. It does not apply to a stream recording. */
export function statedSeconds({ seconds, start }: VideoHeader): number | null {
  return seconds && start <= startSecondsMax ? seconds : null;
}

/** Returns the duration of a scanned file. It is the header's, which includes the audio, unless the packets refute that. */
export function scannedSeconds(timeline: Timeline): FileSeconds {
  const { header, packets, joints, clock } = timeline;
  const { seconds, start, format } = header;
  const end = endSeconds(timeline);
  if (joints.length > 0) return end;
  // For a raw stream, ffmpeg guesses from the bit rate.
  if (!seconds || clock === 'count') return packets.length < 2 ? 'unreadable' : decodedSeconds(timeline);
  // A segment of a longer recording may state the time at which it ends, or only the length of its first part.
  const includesStart = !timestampFormats.has(format) && start > startSecondsMax && seconds - end > start / 2;
  return includesStart || end > seconds + startSecondsMax + 1 ? end : seconds;
}

/**
 * Returns the end of the last packet in decoding order. With B-frames that is a few frames before the end of the video,
 * but it determines which frames of such files existing models were trained on.
 */
export function decodedSeconds(timeline: Timeline): number {
  const { dts = Number.NaN, seconds = 0 } = timeline.packets.at(-1) ?? {};
  return Number((dts + seconds > 0 ? dts + seconds : endSeconds(timeline)).toFixed(6));
}

/** Throws BadSample if the file was cut off. An interrupted recording states no duration, and is whole as it is. */
export function requireWhole({ header, truncation }: Timeline): void {
  if (truncation !== null && header.seconds !== null && !timestampFormats.has(header.format))
    throw new BadSample(`the file is truncated: copy it again (${truncation})`);
}

export const sniffedBytes = 1024;
/** The packet sizes of MPEG-TS, of its Blu-ray and camcorder variant, and with error correction. */
const transportPacketBytes = [188, 192, 204];
const syncByte = 0x47;
const [matroskaMagic, matroskaDuration] = ['1a45dfa3', Buffer.from('4489', 'hex')];

/**
 * Returns whether a file was written as a stream: MPEG-TS, MPEG-PS, FLV, raw video or live Matroska. Nothing in its
 * header shows whether its timestamps are continuous.
 */
export async function isStreamRecording(video: Content): Promise<boolean> {
  // A file that cannot be read is reported when it is decoded.
  return isStreamHead(await withReader(video, (read) => read(0, sniffedBytes)).catch(() => Buffer.alloc(0)));
}

/** The same for a file's first `sniffedBytes`. */
export function isStreamHead(head: Buffer): boolean {
  const [magic, text] = [head.toString('hex', 0, 4), head.toString('latin1', 0, 8)];
  if (/^(RIFF|.{4}(ftyp|styp|moov|mdat|free|wide))/s.test(text)) return false;
  if (magic === matroskaMagic) return !head.includes(matroskaDuration);
  // MPEG streams begin with a start code, and Motion JPEG with an image.
  if (text.startsWith('FLV') || /^((00)?000001|ffd8ff)/.test(magic)) return true;
  // A capture may begin in the middle of a packet.
  return transportPacketBytes.some((size) =>
    head.subarray(0, size).some((_, at) => [0, 1, 2, 3].every((packet) => head[at + packet * size] === syncByte)),
  );
}
