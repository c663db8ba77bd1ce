import assert from 'node:assert/strict';
import { test } from 'node:test';
import { framed, maskedCrc32c, recordsIn } from './event-messages.ts';

test('the TFRecord checksum is the CRC32C of RFC 3720, masked as in TensorFlow', () => {
  const crc = 0xe3069283; // of these nine digits
  const masked = (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
  assert.equal(maskedCrc32c(Buffer.from('123456789')), masked);
});

test('the TFRecord reader stops at the first corrupt or truncated record', () => {
  const file = Buffer.concat(['one', '', 'three'].map((text) => framed(Buffer.from(text))));
  const read = (bytes: Buffer): string[] => recordsIn(bytes).map(String);
  assert.deepEqual(read(file), ['one', '', 'three']);
  assert.deepEqual(read(file.subarray(0, -1)), ['one', '']);
  assert.deepEqual(read(file.subarray(0, 5)), []);
  file.write('x', 12);
  assert.deepEqual(read(file), []);
});

test('a TFRecord frame has an 8-byte length, the data, and a checksum of each', () => {
  const frame = framed(Buffer.from('one'));
  const length = Buffer.of(3, 0, 0, 0, 0, 0, 0, 0);
  assert.deepEqual(
    [frame.subarray(0, 8), frame.readUInt32LE(8), frame.toString('utf8', 12, 15), frame.readUInt32LE(15), frame.length],
    [length, maskedCrc32c(length), 'one', maskedCrc32c(Buffer.from('one')), 19],
  );
});
