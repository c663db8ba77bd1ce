// Wraps JPEG or PNG frames in an AVI container without re-encoding them. The bytes are part of a dataset's digest, so
// this layout must not change.

/** The container's nominal frame rate. Sampling must not depend on it. */
export const frameFolderRate = 25;
/** The frames that a default clip spans. A shorter sequence is slowed down to that duration, so it fills a clip. */
const framesMin = 32;

export function frameVideoSeconds(frames: number): number {
  return Math.max(frames, framesMin) / frameFolderRate;
}

/** Bytes of the container that precede the first frame or follow the last, and that each frame adds. */
const [fixedBytes, bytesPerFrame] = [232, 24];

/** Returns the size of the video, given the sizes of its frames. */
export function frameVideoBytes(sizes: readonly number[]): number {
  return sizes.reduce((sum, size) => sum + bytesPerFrame + size + (size % 2), fixedBytes);
}

/** Returns the video. The header has no frame size, because decoders read it from the frames. */
export function frameVideo(frames: readonly Uint8Array[], format: 'jpeg' | 'png'): Buffer {
  const { length } = frames;
  const codec = format === 'png' ? 'MPNG' : 'MJPG';
  const [rate, scale] = [frameFolderRate * Math.min(length, framesMin), framesMin];
  const [hasIndex, isKeyFrame, onePlaneOf24Bits] = [0x10, 0x10, 0x18_0001];
  const mainHeader = words(Math.round((1e6 * scale) / rate), 0, 0, hasIndex, length, 0, 1, 0, 0, 0, 0, 0, 0, 0);
  const streamHeader = words('vids', codec, 0, 0, 0, scale, rate, 0, length, 0, 0, 0, 0, 0);
  const streamFormat = words(40, 0, 0, onePlaneOf24Bits, codec, 0, 0, 0, 0, 0);
  const stream = chunk('LIST', [words('strl'), ...chunk('strh', [streamHeader]), ...chunk('strf', [streamFormat])]);
  let offset = 'movi'.length;
  const index = frames.map((frame) => {
    const entry = words('00dc', isKeyFrame, offset, frame.length);
    offset += 8 + frame.length + (frame.length % 2);
    return entry;
  });
  return Buffer.concat(
    chunk('RIFF', [
      words('AVI '),
      ...chunk('LIST', [words('hdrl'), ...chunk('avih', [mainHeader]), ...stream]),
      ...chunk('LIST', [words('movi'), ...frames.flatMap((frame) => chunk('00dc', [frame]))]),
      ...chunk('idx1', index),
    ]),
  );
}

/** Returns the parts of a RIFF chunk, which is padded to an even length. */
function chunk(id: string, parts: readonly Uint8Array[]): Uint8Array[] {
  const bytes = parts.reduce((sum, part) => sum + part.length, 0);
  return [words(id, bytes), ...parts, ...(bytes % 2 === 0 ? [] : [new Uint8Array(1)])];
}

/** Encodes four-character codes and little-endian 32-bit integers. */
function words(...values: readonly (string | number)[]): Buffer {
  const bytes = Buffer.alloc(4 * values.length);
  for (const [i, value] of values.entries()) {
    if (typeof value === 'string') bytes.write(value, 4 * i, 'latin1');
    else bytes.writeUInt32LE(value, 4 * i);
  }
  return bytes;
}
