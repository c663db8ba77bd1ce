// Lists the packets of a video stream without decoding them, and parses the header that ffmpeg logs on the way.

import { BadSample } from '@thaw/common/errors/bad-sample.ts';
import type { DecodingShell } from '../ffmpeg/decoding-shell.ts';
import {
  decodingLogOf,
  demuxerError,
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
  /** Whether the demuxer skipped damaged packets right before this one. */
  readonly followsLoss: boolean;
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
const printedValue = /^\[Eval @ [^\]]*\] \[info\] (-?[\d.]+)$/;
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

/** How many packets after a demuxer's error its gap may come: in general, and if ffmpeg met it while reading the header. */
const [delayedPacketsMax, probedPacketsMax] = [3, 100];

function packetsIn(stderr: string): Packet[] {
  const packets: Packet[] = [];
  const log = decodingLogOf(stderr);
  let suspectUntil = demuxerError.test(stderr.slice(0, -log.length)) ? probedPacketsMax : 0;
  let [values, isCorrupt, latestPts]: [number[], boolean, number] = [[], false, Number.NaN];
  for (const [line] of log.matchAll(/^.+$/gm)) {
    const [, value] = printedValue.exec(line) ?? [];
    if (value !== undefined) values.push(Number(value) < missingBelow ? Number.NaN : Number(value));
    else if (demuxerError.test(line)) suspectUntil = packets.length + delayedPacketsMax;
    else isCorrupt ||= line.includes('[warning] corrupt input packet');
    if (values.length < printed.length) continue;
    const [packed = 0, pts = 0, dts = 0, microseconds = 0] = values;
    const [position, isKey, seconds] = [Math.floor(packed / 2), packed % 2 !== 0, microseconds / 1e6];
    // An error that leaves no gap has cost no frame.
    const gap = Math.max(dts - (packets.at(-1)?.dts ?? dts) || 0, pts - latestPts || 0);
    const followsLoss = packets.length < suspectUntil && gap > 1.5 * seconds;
    packets.push({ position, pts, dts, seconds, isKey, isCorrupt, followsLoss });
    if (followsLoss) suspectUntil = 0;
    [values, isCorrupt, latestPts] = [[], false, latestPts > pts ? latestPts : pts];
  }
  return packets;
}
