// The checksum of a frame's payload (docs/collective.md). The sender and every receiver compute it for all gradients,
// so it must be faster than the broker.
//
// All arithmetic is in uint32, and t(x) is x rotated left by 13 bits and then multiplied by 0x9e3779b1.
// 1. Pad the payload with zeros to a multiple of 64 bytes, and initialize sixteen accumulators to 0.
// 2. Mix little-endian word number w into accumulator w mod 16: s = t(s + word * 0x85ebca77).
// 3. Initialize the checksum c to the payload's length in bytes, and mix in each accumulator in order: c = t(c xor s).

import { copyBytes } from '../../system/copy-bytes.ts';
import { instantiateKernels, type KernelMemory, pageBytes } from '../../system/instantiate.ts';
import { checksumKernelBase64 } from './gen/checksum-kernel.ts';

interface Kernel extends KernelMemory {
  /** Mixes the input bytes, up to this address, into the sums. */
  mix(end: number): void;
}

interface Scratch {
  readonly kernel: Kernel;
  readonly sums: Uint32Array;
  readonly block: Buffer;
}

/** Bytes that are mixed in at once, one word into each of the sums. */
const rowBytes = 64;
const multiplier = 0x9e3779b1;

let cachedScratch: Scratch | null = null;

function scratch(): Scratch {
  if (cachedScratch) return cachedScratch;
  const kernel = instantiateKernels<Kernel>(checksumKernelBase64);
  const { buffer } = kernel.memory;
  const sums = new Uint32Array(buffer, 0, rowBytes / Uint32Array.BYTES_PER_ELEMENT);
  cachedScratch = { kernel, sums, block: Buffer.from(buffer, rowBytes, pageBytes - rowBytes) };
  return cachedScratch;
}

/** A 32-bit checksum that detects every single-word error and nearly all others. */
export function payloadChecksum(payload: Uint8Array): number {
  const { kernel, sums, block } = scratch();
  sums.fill(0);
  for (let from = 0; from < payload.length; from += block.length) {
    const part = payload.subarray(from, from + block.length);
    const end = Math.ceil(part.length / rowBytes) * rowBytes;
    copyBytes(block, part);
    if (end > part.length) block.fill(0, part.length, end);
    kernel.mix(rowBytes + end);
  }
  let checksum = payload.length;
  for (const sum of sums) {
    const mixed = checksum ^ sum;
    checksum = Math.imul((mixed << 13) | (mixed >>> 19), multiplier);
  }
  return checksum >>> 0;
}
