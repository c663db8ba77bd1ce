// Sorts samples by hash, so that their assignment to splits and shards does not depend on their order in the input.

import { createHash } from 'node:crypto';

const digestBytes = 32;

/** Row indices, stably sorted by the SHA-256 of their strings. */
export function hashOrder(length: number, textOf: (index: number) => string): Uint32Array {
  const digests = Buffer.allocUnsafe(length * digestBytes);
  for (let index = 0; index < length; index++) {
    // Going through a binary string is twice as fast as allocating a Buffer per digest.
    digests.write(createHash('sha256').update(textOf(index)).digest('binary'), index * digestBytes, 'binary');
  }
  return digestOrder(digests, digestBytes);
}

/** Row indices, stably sorted by their concatenated digests. */
export function digestOrder(digests: Buffer, width: number): Uint32Array {
  // The sort key is a digest's first 32 bits plus its row. The rare ties are resolved with the full digests.
  const keys = BigUint64Array.from({ length: digests.length / width }, (_, index) => {
    return (BigInt(digests.readUInt32BE(index * width)) << 32n) | BigInt(index);
  }).sort();
  const order = Uint32Array.from(keys, (key) => Number(BigInt.asUintN(32, key)));
  const isTied = (at: number): boolean => (keys[at] as bigint) >> 32n === (keys[at - 1] as bigint) >> 32n;
  const compare = (a: number, b: number): number =>
    digests.compare(digests, b * width, (b + 1) * width, a * width, (a + 1) * width) || a - b;
  for (let start = 0, end = 1; end <= order.length; end++) {
    if (end < order.length && isTied(end)) continue;
    if (end - start > 1) order.subarray(start, end).sort(compare);
    start = end;
  }
  return order;
}
