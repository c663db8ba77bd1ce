// Reads the index of an MP4 file (ISO/IEC 14496-12): the duration of its video, and the coded frames of its track.
// A malformed index throws a RangeError.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { FileReader } from '../read-content.ts';

export interface CodedFrame {
  readonly position: number;
  readonly bytes: number;
  /** The presentation timestamp. */
  readonly seconds: number;
  /** The decoding timestamp, from the first frame on and without the edit list. */
  readonly decodingSeconds: number;
  readonly isKey: boolean;
}

export interface Track {
  /** Size in bytes of each NAL unit's length prefix. */
  readonly lengthBytes: number;
  /** In decoding order, which is also the order in the file. */
  readonly frames: readonly CodedFrame[];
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

/** Byte offsets of the frame size and the child boxes in a video sample description, and of the handler type in `hdlr`. */
const frameSizeStart = 24;
const descriptionStart = 78;
const handlerStart = 8;

function tracksOf(movie: Buffer, ...handlers: string[]): Buffer[] {
  return boxesIn(movie, 'trak').filter((track) =>
    handlers.includes(boxIn(track, 'mdia', 'hdlr').toString('latin1', handlerStart, handlerStart + 4)),
  );
}

/** Returns the `trak` box of the file's video, or null unless there is exactly one. */
function onlyVideo(movie: Buffer): Buffer | null {
  const [track, ...others] = tracksOf(movie, 'vide');
  return track && others.length === 0 ? track : null;
}

/** The time at which a track starts, in seconds. */
function delayOf(movie: Buffer, track: Buffer): number {
  return sumOf(editsOf(movie, track).map(({ start, seconds }) => (start < 0 ? seconds : 0)));
}

/** ffmpeg counts time from the start of the earliest track. */
function fileDelayOf(movie: Buffer): number {
  return Math.min(...tracksOf(movie, 'vide', 'soun').map((track) => delayOf(movie, track)));
}

/** Returns the video's duration in seconds without that of the audio, or null if the index does not determine it. */
export function trackSeconds(movie: Buffer): number | null {
  const track = onlyVideo(movie);
  // The index of a fragmented file covers at most its first fragment.
  if (!track || boxesIn(movie, 'mvex').length > 0) return null;
  const edits = editsOf(movie, track);
  const durations = parseTable(boxIn(track, 'mdia', 'minf', 'stbl', 'stts'), 2);
  const ticks = durations.reduce((sum, [count = 0, step = 0]) => sum + count * step, 0);
  const seconds =
    edits.length > 0
      ? sumOf(edits.map((edit) => edit.seconds)) - fileDelayOf(movie)
      : ticks / ticksPerSecond(boxIn(track, 'mdia', 'mdhd'));
  return seconds > 0 && Number.isFinite(seconds) ? seconds : null;
}

/** Returns the frame's sides that the index states, before any rotation, or null unless the file has exactly one video. */
export function frameSides(movie: Buffer): [width: number, height: number] | null {
  const track = onlyVideo(movie);
  if (!track) return null;
  const descriptions = boxIn(track, 'mdia', 'minf', 'stbl', 'stsd').subarray(8);
  const size = boxAt(descriptions, 0, descriptions.length).start + frameSizeStart;
  return [descriptions.readUInt16BE(size), descriptions.readUInt16BE(size + 2)];
}

/** Reads the time scale of an `mvhd` or `mdhd` box. */
function ticksPerSecond(header: Buffer): number {
  return header.readUInt32BE(header[0] === 1 ? 20 : 12);
}

interface Edit {
  readonly seconds: number;
  /** The first media time that the edit shows, in the track's ticks; negative for a delay. */
  readonly start: number;
}

function editsOf(movie: Buffer, track: Buffer): Edit[] {
  const [list] = boxesIn(track, 'edts').flatMap((edits) => boxesIn(edits, 'elst'));
  if (!list) return [];
  const [scale, isLong] = [ticksPerSecond(boxIn(movie, 'mvhd')), list[0] === 1];
  return parseTable(list, isLong ? 5 : 3).map(([a = 0, b = 0, c = 0, d = 0]) =>
    isLong
      ? { seconds: (a * 2 ** 32 + b) / scale, start: (c | 0) * 2 ** 32 + d }
      : { seconds: a / scale, start: b | 0 },
  );
}

/** Returns the file's video track, or null if there are several, the codec is not H.264, or the layout is unusual. */
export function videoTrack(movie: Buffer): Track | null {
  const found = codedFrames(movie, ['avc1', 'avc3']);
  if (!found) return null;
  const lengthBytes = ((boxIn(found.description.subarray(descriptionStart), 'avcC')[4] as number) & 3) + 1;
  return { lengthBytes, frames: found.frames };
}

/** Like videoTrack(), for any of these sample entry types. */
export function codedFrames(
  movie: Buffer,
  codecs: readonly string[],
): (Pick<Track, 'frames'> & { readonly description: Buffer }) | null {
  const track = onlyVideo(movie);
  if (!track || boxesIn(movie, 'mvex').length > 0) return null;
  const table = boxIn(track, 'mdia', 'minf', 'stbl');
  const descriptions = boxIn(table, 'stsd').subarray(8);
  const [description, ...others] = codecs.flatMap((codec) => boxesIn(descriptions, codec));
  const [shown, ...cuts] = editsOf(movie, track).filter(({ start }) => start >= 0);
  if (!description || others.length > 0 || cuts.length > 0 || !boxesIn(table, 'stss')[0]) return null;
  const scale = ticksPerSecond(boxIn(track, 'mdia', 'mdhd'));
  const keyframes = new Set(parseTable(boxIn(table, 'stss'), 1).flat());
  const [nextDuration, nextOffset] = [runLengthReader(table, 'stts'), runLengthReader(table, 'ctts')];
  let ticks = 0;
  const frames = locateFrames(table).map(({ position, bytes }, i) => {
    const [seconds, decodingSeconds] = [(ticks + nextOffset() - (shown?.start ?? 0)) / scale, ticks / scale];
    ticks += nextDuration();
    return { position, bytes, seconds, decodingSeconds, isKey: keyframes.has(i + 1) };
  });
  if (!frames.every(({ position }, i) => position > (frames[i - 1]?.position ?? -1))) return null;
  // If an edit starts between two frames, ffmpeg moves the later one to the edit's start.
  const firstShown = frames.reduce(
    (min, { seconds }) => (seconds < 0 ? min : Math.min(min, seconds)),
    Number.POSITIVE_INFINITY,
  );
  const shift = shown ? delayOf(movie, track) - fileDelayOf(movie) - firstShown : 0;
  return { description, frames: frames.map((frame) => ({ ...frame, seconds: frame.seconds + shift })) };
}

/** Parses a table box: a version, a row count, and rows of `columns` integers. */
function parseTable(box: Buffer, columns: number): number[][] {
  const rows = box.readUInt32BE(4);
  if (8 + 4 * rows * columns > box.length) throw new RangeError(`found ${rows} rows in ${box.length} bytes`);
  return Array.from({ length: rows }, (_, row) =>
    Array.from({ length: columns }, (_, column) => box.readUInt32BE(8 + 4 * (row * columns + column))),
  );
}

/** Returns a function that yields each frame's value from a table of (count, value) rows; 0 if there is no such box. */
function runLengthReader(table: Buffer, type: string): () => number {
  const [box] = boxesIn(table, type);
  let [row, left] = [-1, 0];
  return () => {
    if (!box) return 0;
    while (left === 0) left = box.readUInt32BE(8 + 8 * ++row);
    left -= 1;
    return box.readInt32BE(12 + 8 * row);
  };
}

function locateFrames(table: Buffer): Pick<CodedFrame, 'position' | 'bytes'>[] {
  const sizes = boxIn(table, 'stsz');
  const count = sizes.readUInt32BE(8);
  const [short] = boxesIn(table, 'stco');
  const chunks = short ?? boxIn(table, 'co64');
  const positionOf = (chunk: number): number =>
    short ? chunks.readUInt32BE(8 + 4 * chunk) : Number(chunks.readBigUInt64BE(8 + 8 * chunk));
  const runs = parseTable(boxIn(table, 'stsc'), 3);
  const frames: Pick<CodedFrame, 'position' | 'bytes'>[] = [];
  for (let [run, chunk] = [0, 0]; frames.length < count; chunk++) {
    if (runs[run + 1]?.[0] === chunk + 1) run += 1;
    let position = positionOf(chunk);
    const next = Math.min(count, frames.length + (runs[run]?.[1] ?? 0));
    while (frames.length < next) {
      const bytes = sizes.readUInt32BE(12 + 4 * frames.length);
      frames.push({ position, bytes });
      position += bytes;
    }
  }
  return frames;
}
