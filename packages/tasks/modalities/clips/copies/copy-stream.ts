// Parses the raw H.264 stream of a compact copy (H.264, Annex B) as far as needed to join it with others. Pure.

export interface CopyStream {
  /** The stream without the zeros that pad it. */
  readonly bytes: Uint8Array;
  /** The SPS and PPS, which include the frame size. */
  readonly parameters: string;
  readonly frames: number;
}

const startCode = Buffer.from([0, 0, 1]);
const [typeBits, sliceTypes] = [0x1f, [1, 5]];
const zeros = Buffer.alloc(256);

/** The encoder writes one slice per frame. */
export function copyStreamOf(padded: Uint8Array): CopyStream {
  const bytes = withoutPadding(Buffer.from(padded.buffer, padded.byteOffset, padded.length));
  const slices: number[] = [];
  for (let at = bytes.indexOf(startCode); at >= 0; at = bytes.indexOf(startCode, at + startCode.length))
    if (sliceTypes.includes((bytes[at + startCode.length] ?? 0) & typeBits)) slices.push(at);
  return { bytes, parameters: bytes.toString('latin1', 0, slices[0]), frames: slices.length };
}

/** No NAL unit ends with a zero. */
function withoutPadding(padded: Buffer): Buffer {
  let end = padded.length;
  while (end >= zeros.length && zeros.compare(padded, end - zeros.length, end) === 0) end -= zeros.length;
  while (end > 0 && padded[end - 1] === 0) end -= 1;
  return padded.subarray(0, end);
}
