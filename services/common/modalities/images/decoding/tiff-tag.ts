// Reads numeric TIFF tags (TIFF 6.0, section 2) that sharp does not expose.

const entryBytes = 12;
const short = 3;

/** Returns a tag of the file's first image, or undefined if it is missing or the file is a BigTIFF. */
export function tiffTag(bytes: Uint8Array, tag: number): number | undefined {
  const file = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isLittle = bytes[0] === 0x49;
  if (bytes.length < 8 || file.getUint16(2, isLittle) !== 42) return undefined;
  const directory = file.getUint32(4, isLittle);
  if (directory + 2 > bytes.length) return undefined;
  const entries = file.getUint16(directory, isLittle);
  for (let i = 0; i < entries; i++) {
    const at = directory + 2 + i * entryBytes;
    if (at + entryBytes > bytes.length) return undefined;
    if (file.getUint16(at, isLittle) !== tag) continue;
    const isShort = file.getUint16(at + 2, isLittle) === short;
    return isShort ? file.getUint16(at + 8, isLittle) : file.getUint32(at + 8, isLittle);
  }
  return undefined;
}
