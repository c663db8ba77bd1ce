// The times at which a player shows the frames of a video stream. Recordings that were joined or interrupted have
// timestamps that restart or jump, and raw streams have none. A timeline runs on through both. Pure.

import type { VideoHeader } from '../ffmpeg/ffmpeg-cli.ts';
import type { Packet, PacketScan } from './packet-scan.ts';

export interface Timeline extends Pick<PacketScan, 'truncation'> {
  readonly header: VideoHeader;
  /** With continuous timestamps. `isCorrupt` is set only where data was lost. */
  readonly packets: readonly Packet[];
  /**
   * What times the frames. Without presentation timestamps, a frame gets the decoding timestamp of the packet after
   * which the decoder outputs it. Without either, the frames are counted.
   */
  readonly clock: 'pts' | 'dts' | 'count';
  /** The indices of the packets at which the file's timestamps restart or jump. */
  readonly joints: readonly number[];
  /** The packets' indices, ordered by time. */
  readonly shown: Uint32Array;
}

/** ffmpeg's own thresholds for a discontinuity, in seconds. A shorter gap is a pause, during which a frame is held. */
const [backwardSecondsMax, forwardSecondsMax] = [0.1, 10];
/** Formats whose clock may jump at any packet. */
const broadcastFormats = new Set(['mpegts', 'mpeg']);
/** Formats without timestamps. ffmpeg ignores those that its parser infers. */
const rawFormats = new Set(['h264', 'hevc', 'mpegvideo', 'm4v', 'mjpeg']);
/** Formats in which a recording may follow another. An MP4 edit list also repeats times, but hides those frames. */
const appendableFormats = new Set(['matroska', 'flv']);

export function timelineOf({ header, packets: scanned, truncation }: PacketScan): Timeline {
  const clock = clockOf(scanned, header);
  const joints = jointsOf(scanned, header.format);
  const packets: Packet[] = [];
  let end = 0;
  for (const [i, from] of [0, ...joints].entries()) {
    const piece = withDecodingTimes(scanned.slice(from, joints[i]), clock);
    const start = piece.reduce((min, packet) => Math.min(min, timeOf(packet, clock)), Number.POSITIVE_INFINITY);
    const shift = i === 0 ? 0 : end - start;
    for (const packet of piece) {
      const isCorrupt = packet.isCorrupt && !isSegmentEnd(scanned, packets.length, header);
      packets.push({ ...packet, pts: packet.pts + shift, dts: packet.dts + shift, isCorrupt });
      end = Math.max(end, timeOf(packet, clock) + shift + packet.seconds);
    }
  }
  const times = packets.map((packet) => timeOf(packet, clock));
  const shown = Uint32Array.from(times.keys()).sort((a, b) => (times[a] as number) - (times[b] as number) || a - b);
  return { header, packets, clock, joints, shown, truncation };
}

function clockOf(packets: readonly Packet[], { format }: VideoHeader): Timeline['clock'] {
  if (rawFormats.has(format)) return 'count';
  if (packets.every(({ pts }) => !Number.isNaN(pts))) return 'pts';
  return packets.some(({ dts }) => !Number.isNaN(dts)) ? 'dts' : 'count';
}

export function timeOf({ pts, dts }: Packet, clock: Timeline['clock']): number {
  return clock === 'pts' ? pts : dts;
}

/** Whether ffmpeg finds a time in the file by its own timestamps. */
export function isSeekable({ clock, joints }: Timeline): boolean {
  return clock !== 'count' && joints.length === 0;
}

/** The time at which the last frame ends. */
export function endSeconds({ packets, shown, clock }: Timeline): number {
  const last = packets[shown.at(-1) as number] as Packet;
  return timeOf(last, clock) + last.seconds;
}

function jointsOf(packets: readonly Packet[], format: string): number[] {
  const joints: number[] = [];
  let [lastDts, latestPts] = [Number.NaN, Number.NEGATIVE_INFINITY];
  for (const [i, { pts, dts, seconds, isKey }] of packets.entries()) {
    const isJoint = broadcastFormats.has(format)
      ? dts < lastDts - backwardSecondsMax || dts > lastDts + seconds + forwardSecondsMax
      : appendableFormats.has(format) && isKey && pts < latestPts - backwardSecondsMax;
    if (isJoint) joints.push(i);
    if (isJoint || pts > latestPts) latestPts = pts;
    lastDts = Number.isNaN(dts) ? lastDts + seconds : dts;
  }
  return joints;
}

/** Continues the decoding timestamps through packets that have none, if they time the frames. */
function withDecodingTimes(packets: readonly Packet[], clock: Timeline['clock']): readonly Packet[] {
  if (clock === 'pts') return packets;
  const known = clock === 'count' ? -1 : packets.findIndex(({ dts }) => !Number.isNaN(dts));
  let [base, count] = [packets[known]?.dts ?? 0, -Math.max(0, known)];
  let step = packets[0]?.seconds ?? 0;
  return packets.map((packet) => {
    // Multiplying keeps the rounding errors of a long run from adding up.
    const isTimed = known >= 0 && !Number.isNaN(packet.dts);
    const dts = isTimed ? packet.dts : base + count * step;
    if (isTimed || packet.seconds !== step) [base, count, step] = [dts, 0, packet.seconds];
    count += 1;
    return { ...packet, dts };
  });
}

/**
 * The packet counter of MPEG-TS restarts in each segment, which ffmpeg reports as a loss in one of the two packets
 * before the next segment's keyframe. The decoder still checks those packets.
 */
function isSegmentEnd(packets: readonly Packet[], index: number, { format }: VideoHeader): boolean {
  return format === 'mpegts' && packets.slice(index + 1, index + 3).some(({ isKey }) => isKey);
}
