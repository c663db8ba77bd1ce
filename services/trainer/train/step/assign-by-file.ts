// Assigns samples to members with balanced load, keeping a file's samples together so that a long video is downloaded
// by only one trainer. Each file ranks the members by a hash of both and goes to the first with spare capacity
// (rendezvous hashing), so few files move when a member joins or leaves.

import { createHash } from 'node:crypto';
import { hashOrder } from '@thaw/common/data/hash-order.ts';

/**
 * Returns each sample's member index. When a member is full, the rest of a file goes to the next one. `work` is each
 * sample's cost, in any unit.
 */
export function assignByFile(
  work: ArrayLike<number>,
  fileOf: (sample: number) => string,
  members: readonly string[],
): Uint16Array {
  const samples = work.length;
  const hashes = members.map((member) => createHash('sha256').update(member).digest().readUInt32LE());
  let totalWork = 0;
  for (let sample = 0; sample < samples; sample++) totalWork += work[sample] as number;
  const capacityLeft = members.map(() => totalWork / members.length);
  const owners = new Uint16Array(samples);
  let [file, number, owner] = ['', 0, 0];
  // This order keeps a file's samples adjacent, and does not depend on the members.
  for (const [position, sample] of hashOrder(samples, fileOf).entries()) {
    const sampleFile = fileOf(sample);
    const isNewFile = position === 0 || sampleFile !== file;
    if (isNewFile) [file, number] = [sampleFile, position];
    if (isNewFile || (capacityLeft[owner] as number) <= 0) owner = firstWithRoom(number, hashes, capacityLeft);
    owners[sample] = owner;
    (capacityLeft[owner] as number) -= work[sample] as number;
  }
  return owners;
}

function firstWithRoom(file: number, members: readonly number[], capacityLeft: readonly number[]): number {
  let [first, highest] = [0, -1];
  for (const [member, hash] of members.entries()) {
    const score = mixed(mixed(file) ^ hash);
    if ((capacityLeft[member] as number) <= 0 || score <= highest) continue;
    [first, highest] = [member, score];
  }
  return first;
}

/** MurmurHash3's 32-bit finalizer: flipping one input bit flips about half of the output bits. */
function mixed(number: number): number {
  let bits = number;
  bits = Math.imul(bits ^ (bits >>> 16), 0x85ebca6b);
  bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2ae35);
  return (bits ^ (bits >>> 16)) >>> 0;
}
