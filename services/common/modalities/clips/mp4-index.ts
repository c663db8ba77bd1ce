// Locates the coded frames of an MP4 file from its sample tables (ISO/IEC 14496-12). Only H.264 tracks are supported.
// A malformed index throws a RangeError.

import type { FileReader } from '../read-content.ts';

export interface CodedFrame {
  readonly position: number;
  readonly bytes: number;
}

export interface Track {
  /** Size in bytes of each NAL unit's length prefix. */
  readonly lengthBytes: number;
  /**
   * Returns the frames from the last keyframe before `second` up to that time, in decoding order. `second` is
   * compared with decoding timestamps, which may differ slightly from presentation timestamps.
   */
  framesBefore(second: number): CodedFrame[];
}

const indexBytesMax = 2 ** 24;
const boxesMax = 64;

/** Returns the file's `moov` box, or null if it is missing or too large. */
export async function findMoovBox(read: FileReader): Promise<Buffer | null> {
  let position = 0;
  for (let i = 0; i < boxesMax; i++) {
    const header = await read(position, 16);
    if (header.length < 16) return null;
    const { type, bytes, start } = boxAt(header, 0, Number.POSITIVE_INFINITY);
    if (type === 'moov') return bytes <= indexBytesMax ? read(position + start, bytes - start) : null;
    position += bytes;
  }
  return null;
}

interface Box {
  readonly type: string;
  /** The size of the box. `start` is the offset of its payload. */
  readonly bytes: number;
  readonly start: number;
}

function boxAt(bytes: Buffer, at: number, remainingBytes: number): Box {
  const short = bytes.readUInt32BE(at);
  const type = bytes.toString('latin1', at + 4, at + 8);
  const [length, start] = short === 1 ? [Number(bytes.readBigUInt64BE(at + 8)), 16] : [short || remainingBytes, 8];
  if (length < start) throw new RangeError(`found a box of ${length} bytes`);
  return { type, bytes: length, start };
}

/** Returns the payloads of the child boxes of a type. */
function boxesIn(parent: Buffer, boxType: string): Buffer[] {
  const found: Buffer[] = [];
  for (let at = 0; at + 8 <= parent.length; ) {
    const { type, bytes, start } = boxAt(parent, at, parent.length - at);
    if (type === boxType) found.push(parent.subarray(at + start, at + bytes));
    at += bytes;
  }
  return found;
}

/** Returns the payload of the box at a path of types. Throws a RangeError if it is missing. */
function boxIn(parent: Buffer, ...types: string[]): Buffer {
  return types.reduce((box, type) => {
    const [found] = boxesIn(box, type);
    if (!found) throw new RangeError(`found no box ${type}`);
    return found;
  }, parent);
}

/** Byte offsets of the child boxes in a video sample description, and of the handler type in `hdlr`. */
const descriptionStart = 78;
const handlerStart = 8;

/** Returns the file's video track, or null if there are several or the codec is not H.264. */
export function videoTrack(movie: Buffer): Track | null {
  const videoTracks = boxesIn(movie, 'trak')
    .map((track) => boxIn(track, 'mdia'))
    .filter((media) => boxIn(media, 'hdlr').toString('latin1', handlerStart, handlerStart + 4) === 'vide');
  const [media] = videoTracks;
  if (!media || videoTracks.length > 1) return null;
  const table = boxIn(media, 'minf', 'stbl');
  const descriptions = boxIn(table, 'stsd').subarray(8);
  const [description, ...others] = [...boxesIn(descriptions, 'avc1'), ...boxesIn(descriptions, 'avc3')];
  if (!description || others.length > 0 || !boxesIn(table, 'stss')[0]) return null;
  const lengthBytes = ((boxIn(description.subarray(descriptionStart), 'avcC')[4] as number) & 3) + 1;
  const header = boxIn(media, 'mdhd');
  const ticksPerSecond = header.readUInt32BE(header[0] === 1 ? 20 : 12);
  return {
    lengthBytes,
    framesBefore(second) {
      const end = framesUntil(table, second * ticksPerSecond);
      const keyframes = parseTable(boxIn(table, 'stss'), 1).flat();
      const start = keyframes.findLast((key) => key <= end) ?? 1;
      return framesOfTable(table, { start: start - 1, end });
    },
  };
}

/** Parses a table box: a version, a row count, and rows of `columns` integers. */
function parseTable(box: Buffer, columns: number): number[][] {
  return Array.from({ length: box.readUInt32BE(4) }, (_, row) =>
    Array.from({ length: columns }, (_, column) => box.readUInt32BE(8 + 4 * (row * columns + column))),
  );
}

/** How many frames are decoded before a time. */
function framesUntil(table: Buffer, ticks: number): number {
  let [frameCount, time] = [0, 0];
  for (const [count = 0, step = 0] of parseTable(boxIn(table, 'stts'), 2)) {
    if (time + count * step >= ticks) return frameCount + Math.ceil((ticks - time) / step);
    time += count * step;
    frameCount += count;
  }
  return frameCount;
}

function framesOfTable(table: Buffer, { start, end }: { readonly start: number; readonly end: number }): CodedFrame[] {
  const sizes = boxIn(table, 'stsz').subarray(12);
  const [short] = boxesIn(table, 'stco');
  const chunks = short ?? boxIn(table, 'co64');
  const positionOf = (chunk: number): number =>
    short ? chunks.readUInt32BE(8 + 4 * chunk) : Number(chunks.readBigUInt64BE(8 + 8 * chunk));
  const runs = parseTable(boxIn(table, 'stsc'), 3);
  const frames: CodedFrame[] = [];
  let frame = 0;
  for (let [run, chunk] = [0, 0]; frame < end; chunk++) {
    if (runs[run + 1]?.[0] === chunk + 1) run += 1;
    let position = positionOf(chunk);
    const next = Math.min(end, frame + (runs[run]?.[1] ?? 0));
    for (; frame < next; frame++) {
      const bytes = sizes.readUInt32BE(4 * frame);
      if (frame >= start) frames.push({ position, bytes });
      position += bytes;
    }
  }
  return frames;
}
