// TFRecord framing: length, length checksum, data, data checksum. The checksums are CRC-32C, masked as in TensorFlow so
// that nested records do not validate by chance.
// https://www.tensorflow.org/tutorials/load_data/tfrecord#tfrecords_format_details

/** CRC-32C's polynomial, bits reversed. */
const polynomial = 0x82f63b78;
const maskDelta = 0xa282ead8;

const table = Uint32Array.from({ length: 256 }, (_, byte) => {
  let rest = byte;
  for (let bit = 0; bit < 8; bit++) rest = rest & 1 ? (rest >>> 1) ^ polynomial : rest >>> 1;
  return rest;
});

export function maskedCrc32c(bytes: Uint8Array): number {
  let rest = 0xffffffff;
  for (const byte of bytes) rest = (table[(rest ^ byte) & 0xff] as number) ^ (rest >>> 8);
  const crc = ~rest >>> 0;
  return (((crc >>> 15) | (crc << 17)) + maskDelta) >>> 0;
}

const lengthBytes = 8;
const crcBytes = 4;
const headBytes = lengthBytes + crcBytes;

export function framed(record: Uint8Array): Buffer {
  const frame = Buffer.alloc(headBytes + record.length + crcBytes);
  frame.writeBigUInt64LE(BigInt(record.length), 0);
  frame.writeUInt32LE(maskedCrc32c(frame.subarray(0, lengthBytes)), lengthBytes);
  frame.set(record, headBytes);
  frame.writeUInt32LE(maskedCrc32c(record), headBytes + record.length);
  return frame;
}

/** Reads the complete records up to the first corrupt one. A killed writer can leave the last one truncated. */
export function recordsIn(file: Buffer): Buffer[] {
  const records: Buffer[] = [];
  for (let at = 0; at + headBytes + crcBytes <= file.length; ) {
    const length = Number(file.readBigUInt64LE(at));
    const record = file.subarray(at + headBytes, at + headBytes + length);
    const end = at + headBytes + length;
    if (end + crcBytes > file.length || maskedCrc32c(record) !== file.readUInt32LE(end)) break;
    records.push(record);
    at = end + crcBytes;
  }
  return records;
}
