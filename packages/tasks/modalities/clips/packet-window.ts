// Builds the ffmpeg input options that pass a run of packets to the decoder, with the timeline's timestamps. Pure.

import { bitexactOptions, inputPlaceholder, originalTimestamps } from '../ffmpeg/ffmpeg-cli.ts';
import type { Packet } from './packet-scan.ts';
import { pixelLimit, seekTo } from './seek.ts';
import { isSeekable, type Timeline, timeOf } from './timeline.ts';

export interface PacketWindow {
  /** The indices of the first packet, which is a keyframe, and of the last one. */
  readonly first: number;
  readonly last: number;
  /** Whether ffmpeg goes straight to the first packet, instead of reading the file up to it. */
  readonly isDirect: boolean;
}

export interface WindowInput {
  readonly options: readonly string[];
  /** The seconds to add to the times of the decoded frames. */
  readonly offset: number;
}

interface StreamChoice {
  readonly stream: number;
  /** An expression for further packets to drop. */
  readonly unneeded: string | null;
  readonly concealsDamage: boolean | undefined;
}

/** Formats of which any byte range from a keyframe on is a valid file. */
const sliceableFormats = new Set(['mpegts', 'mpeg', 'mpegvideo', 'h264', 'hevc']);
/** Keeps a seek from landing on the previous keyframe because of rounding, in seconds. */
const seekMargin = 0.001;
/** A parser needs the start of a later packet to complete one. */
const lookaheadPackets = 3;

export function windowInput(timeline: Timeline, window: PacketWindow, choice: StreamChoice): WindowInput {
  const { packets, clock, header, joints } = timeline;
  const key = packets[window.first] as Packet;
  const [isSliced, isDirect] = [sliceableFormats.has(header.format), window.isDirect && window.first > 0];
  const offset = isSliced && isDirect ? key.position : 0;
  const after = packets.slice(window.last + lookaheadPackets).find(({ position }) => position > key.position);
  const part = isSliced ? { offset, bytes: after && after.position - offset } : undefined;
  const seeks = isDirect && !isSliced && isSeekable(timeline) && timeOf(key, clock) > 0;
  // Variable 1 counts the packets from the first one on.
  const isFirst = window.first === 0 ? '1' : `key*eq(pos,${key.position - offset})`;
  const isInWindow = `between(st(1,ld(1)+gt(ld(1)+${isFirst},0)),1,${window.last - window.first + 1})`;
  const filters = [
    `noise=drop='not(${isInWindow})+${choice.unneeded ?? 0}'`,
    ...(clock !== 'count' && (isSliced || joints.length > 0) ? [retimeFilter(timeline, window)] : []),
    // The leading frames of an open GOP refer to the GOP before it.
    ...(clock === 'pts' && window.first > 0 ? [`noise=drop='lt(pts*tb,${(key.pts - seekMargin).toFixed(6)})'`] : []),
  ];
  const options = [
    // By default, a run fails if two thirds of its frames do.
    ...(choice.concealsDamage ? ['-max_error_rate', '1'] : []),
    ...[...bitexactOptions, ...pixelLimit, `-bsf:V:${choice.stream}`, filters.join(',')],
    ...(isSliced ? ['-f', header.format] : []),
    ...(seeks ? seekTo(timeOf(key, clock) + seekMargin) : originalTimestamps),
    ...inputPlaceholder(0, part),
  ];
  return { options, offset: clock === 'count' ? key.dts : 0 };
}

/** Shifts the timestamps so that the first packet, and each one at a joint, has its time in the timeline. */
function retimeFilter({ packets, clock, joints }: Timeline, { first, last }: PacketWindow): string {
  const anchor = clock === 'pts' ? 'PTS' : 'DTS';
  const shifts = [first, ...joints.filter((joint) => joint > first && joint <= last)].map((index) => {
    const time = timeOf(packets[index] as Packet, clock).toFixed(6);
    return `if(eq(N,${index - first})*not(eq(${anchor},NOPTS)),st(0,round(${time}/TB)-${anchor}))`;
  });
  const shifted = (field: string): string => `0*(${shifts.join('+')})+if(eq(${field},NOPTS),NOPTS,${field}+ld(0))`;
  return `setts=pts='${shifted('PTS')}':dts='${shifted('DTS')}'`;
}
