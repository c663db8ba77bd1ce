// Lists the packets of a video stream without decoding them, and parses the header that ffmpeg logs on the way.

import { BadSample } from '../../errors/bad-sample.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import {
  firstErrorOf,
  headerOf,
  inputPlaceholder,
  logOptions,
  originalTimestamps,
  type VideoHeader,
} from '../ffmpeg/ffmpeg-cli.ts';

/** Times are in seconds from the start of the file, and NaN where the container has none. */
export interface Packet {
  /** The byte offset in the file; negative if unknown. */
  readonly position: number;
  readonly pts: number;
  readonly dts: number;
  readonly seconds: number;
  readonly isKey: boolean;
  /** Whether the container reports lost or missing bytes. */
  readonly isCorrupt: boolean;
}

export interface PacketScan {
  readonly header: VideoHeader;
  /** In decoding order. */
  readonly packets: readonly Packet[];
  /** ffmpeg's message if the file ends before its index or its last packet does; otherwise null. */
  readonly truncation: string | null;
}

/** A bitstream filter's expression is the only place where ffmpeg shows a packet's position and unrepaired timestamps. */
const printed = ['2*pos+key', 'pts*tb', 'dts*tb', 'd*tb*1e6'];
const logLine = /^(?:\[Eval @ [^\]]*\] \[info\] (-?[\d.]+)$|.*\[warning\] corrupt input packet)/gm;
/** Enough for 20 hours at 30 fps, and below the maximum length of a string. */
const logBytesMax = 500e6;
/** A missing timestamp is printed as -2^63 ticks. */
const missingBelow = -1e9;

/** Scans a stream of the shell's video. Throws BadSample if the file has no video. */
export async function scanPackets(shell: DecodingShell, stream: number): Promise<PacketScan> {
  const print = `noise=drop='1+0*(${printed.map((value) => `print(${value})`).join('+')})'`;
  const input = [`-bsf:V:${stream}`, print, ...originalTimestamps, ...inputPlaceholder()];
  const output = ['-map', `0:V:${stream}?`, '-c', 'copy', '-f', 'null', '-'];
  const { stderr } = await shell.run([...logOptions, ...input, ...output], { stderrBytes: logBytesMax });
  const header = headerOf(stderr);
  const packets = packetsIn(stderr);
  if (packets.length === 0) throw new BadSample('the video has no frames');
  const isTruncated = /Error during demuxing/.test(stderr) || packets.at(-1)?.isCorrupt;
  return { header, packets, truncation: isTruncated ? firstErrorOf(stderr) || 'its last frame is incomplete' : null };
}

function packetsIn(stderr: string): Packet[] {
  const packets: Packet[] = [];
  let [values, isCorrupt]: [number[], boolean] = [[], false];
  for (const [, value] of stderr.matchAll(logLine)) {
    if (value === undefined) isCorrupt = true;
    else values.push(Number(value) < missingBelow ? Number.NaN : Number(value));
    if (values.length < printed.length) continue;
    const [packed = 0, pts = 0, dts = 0, microseconds = 0] = values;
    const [position, isKey] = [Math.floor(packed / 2), packed % 2 !== 0];
    packets.push({ position, pts, dts, seconds: microseconds / 1e6, isKey, isCorrupt });
    [values, isCorrupt] = [[], false];
  }
  return packets;
}
