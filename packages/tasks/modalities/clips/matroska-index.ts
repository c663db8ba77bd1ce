// Reads the cue points of a Matroska or WebM file (RFC 9559), which locate its video keyframes.

import type { FileReader } from '../read-content.ts';

export interface CuePoint {
  readonly seconds: number;
  /** The file offset of the cluster that contains the keyframe. */
  readonly position: number;
}

const ids = {
  ebml: 0x1a45dfa3,
  seekHead: 0x114d9b74,
  seek: 0x4dbb,
  seekId: 0x53ab,
  seekPosition: 0x53ac,
  info: 0x1549a966,
  timestampScale: 0x2ad7b1,
  duration: 0x4489,
  tracks: 0x1654ae6b,
  trackEntry: 0xae,
  trackNumber: 0xd7,
  trackType: 0x83,
  cues: 0x1c53bb6b,
  cuePoint: 0xbb,
  cueTime: 0xb3,
  cueTrackPositions: 0xb7,
  cueTrack: 0xf7,
  cueClusterPosition: 0xf1,
} as const;
const videoTrackType = 1;
const [headerBytesMax, elementBytesMax] = [12, 64 * 2 ** 20];

/**
 * Returns no points unless the file is one finished segment with one video track. Throws RangeError for a damaged
 * index, and the errors of `read`.
 */
export async function cuePoints(read: FileReader, fileBytes: number): Promise<CuePoint[]> {
  const headerAt = async (offset: number): Promise<Header> => parseHeader(await read(offset, headerBytesMax), offset);
  const bodyAt = async (offset: number, wanted: number): Promise<Buffer> => {
    const { id, start, end } = await headerAt(offset);
    return id === wanted && end - start <= elementBytesMax ? read(start, end - start) : Buffer.alloc(0);
  };
  const ebml = await headerAt(0);
  const segment = ebml.id === ids.ebml ? await headerAt(ebml.end) : null;
  if (segment?.end !== fileBytes) return [];
  const seeks = children(await bodyAt(segment.start, ids.seekHead), ids.seek);
  const topLevel = async (id: number): Promise<Buffer> => {
    const seek = seeks.find((one) => integer(one, ids.seekId) === id);
    return seek ? bodyAt(segment.start + integer(seek, ids.seekPosition), id) : Buffer.alloc(0);
  };
  const info = await topLevel(ids.info);
  const tracks = children(await topLevel(ids.tracks), ids.trackEntry);
  const [video, another] = tracks.filter((track) => integer(track, ids.trackType) === videoTrackType);
  if (!video || another || children(info, ids.duration).length === 0) return [];
  const [track, tickSeconds] = [integer(video, ids.trackNumber), (integer(info, ids.timestampScale) || 1e6) / 1e9];
  return children(await topLevel(ids.cues), ids.cuePoint).flatMap((point) =>
    children(point, ids.cueTrackPositions)
      .filter((one) => integer(one, ids.cueTrack) === track)
      .map((one) => ({
        seconds: integer(point, ids.cueTime) * tickSeconds,
        position: segment.start + integer(one, ids.cueClusterPosition),
      })),
  );
}

/** An element's ID, and the offsets of its body. */
interface Header {
  readonly id: number;
  readonly start: number;
  readonly end: number;
}

/** The ID and the size each have one byte more than their first byte has leading zeros. */
function parseHeader(bytes: Buffer, offset: number): Header {
  const lengthAt = (at: number): number => Math.clz32(bytes.readUInt8(at)) - 23;
  const idBytes = lengthAt(0);
  const sizeBytes = lengthAt(idBytes);
  const highBits = bytes.readUInt8(idBytes) & (0xff >> sizeBytes);
  const start = offset + idBytes + sizeBytes;
  const size = bigEndian([highBits, ...bytes.subarray(idBytes + 1, idBytes + sizeBytes)]);
  return { id: bigEndian(bytes.subarray(0, idBytes)), start, end: start + size };
}

function children(parent: Buffer, wanted: number): Buffer[] {
  const found: Buffer[] = [];
  for (let offset = 0; offset < parent.length; ) {
    const { id, start, end } = parseHeader(parent.subarray(offset), offset);
    if (id === wanted) found.push(parent.subarray(start, end));
    offset = end;
  }
  return found;
}

/** Returns 0 if the child is absent. */
function integer(parent: Buffer, id: number): number {
  return bigEndian(children(parent, id)[0] ?? []);
}

function bigEndian(bytes: Iterable<number>): number {
  return [...bytes].reduce((value, byte) => value * 256 + byte, 0);
}
