import assert from 'node:assert/strict';
import { test } from 'node:test';
import { payloadChecksum } from './checksum.ts';

/** The formula at the top of checksum.ts, word by word. */
function written(payload: Uint8Array): number {
  const sums = new Array<number>(16).fill(0);
  const padded = new Uint8Array(Math.ceil(payload.length / 64) * 64);
  padded.set(payload);
  const words = new DataView(padded.buffer);
  const turned = (value: number): number => Math.imul((value << 13) | (value >>> 19), 0x9e3779b1);
  for (let at = 0; at < padded.length; at += 4) {
    const word = words.getUint32(at, true);
    const sum = (at / 4) % 16;
    sums[sum] = turned(((sums[sum] as number) + Math.imul(word, 0x85ebca77)) | 0);
  }
  return sums.reduce((all, sum) => turned(all ^ sum), payload.length) >>> 0;
}

const bytes = Uint8Array.from({ length: 300_000 }, (_, i) => (i * 7919) >>> 3);

test('the payload checksum matches the documented formula for all lengths, also in shared memory', () => {
  const shared = new Uint8Array(new SharedArrayBuffer(bytes.length));
  shared.set(bytes);
  for (const length of [0, 1, 4, 63, 64, 65, 65_472, 65_473, 262_144, 300_000]) {
    for (const memory of [bytes, shared]) {
      const payload = memory.subarray(0, length);
      assert.equal(payloadChecksum(payload), written(payload), `${length} bytes`);
    }
  }
});

test('one-bit and two-bit errors change the checksum', () => {
  const payload = bytes.slice(0, 256);
  const whole = payloadChecksum(payload);
  const flip = (bit: number): void => {
    payload[bit >>> 3] = (payload[bit >>> 3] as number) ^ (1 << (bit & 7));
  };
  for (let one = 0; one < 2048; one++) {
    flip(one);
    assert.notEqual(payloadChecksum(payload), whole, `bit ${one}`);
    for (let other = one + 1; other < 2048; other += 13) {
      flip(other);
      assert.notEqual(payloadChecksum(payload), whole, `bits ${one} and ${other}`);
      flip(other);
    }
    flip(one);
  }
});
