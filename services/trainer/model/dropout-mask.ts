// Deterministic dropout masks. A mask is derived from (seed, layer path, epoch, sample ID), so it does not depend on
// the trainer or the rest of the batch. This is inverted dropout: surviving values are scaled by 1 / (1 - rate).

import { streamKey } from '@thaw/common/random/stream.ts';
import { instantiateKernels, type KernelMemory } from '@thaw/common/system/instantiate.ts';
import { dropoutKernelsBase64 } from './gen/dropout-kernels.ts';

export interface MaskOptions {
  readonly seed: number;
  readonly layer: string;
  readonly rate: number;
  readonly epoch: number;
  readonly sampleIds: readonly string[];
  /** Shape of the mask, [batch, …]. Rows beyond the sample ids are padding and keep everything. */
  readonly shape: readonly number[];
}

interface Kernels extends KernelMemory {
  /**
   * Writes `end` bytes of the mask, starting at stream index 4 * `counter`; see dropout-kernels.wat. An element is 0 if
   * its random 24-bit integer is below `dropped`, and `kept` otherwise.
   */
  draw(end: number, counter: number, keyLow: number, keyHigh: number, dropped: number, kept: number): void;
}

let loaded: { readonly kernels: Kernels; readonly values: Float32Array } | null = null;

/**
 * This thread's kernel and output buffer. Plain JavaScript would be ten times slower, and take a tenth of a
 * transformer's step time.
 */
function loadKernels(): NonNullable<typeof loaded> {
  if (loaded) return loaded;
  const kernels = instantiateKernels<Kernels>(dropoutKernelsBase64);
  loaded = { kernels, values: new Float32Array(kernels.memory.buffer) };
  return loaded;
}

export function dropoutMask(options: MaskOptions): Float32Array {
  const { seed, layer, rate, epoch, sampleIds, shape } = options;
  const { kernels, values } = loadKernels();
  const [batch = 0, ...rest] = shape;
  const floats = rest.reduce((product, size) => product * size, 1);
  const mask = new Float32Array(batch * floats).fill(1);
  // An element is dropped if its random 24-bit fraction is below the rate.
  const dropped = Math.ceil(rate * 2 ** 24);
  for (const [row, id] of sampleIds.entries()) {
    const [low, high] = streamKey(seed, 'dropout', layer, epoch, id);
    for (let start = 0; start < floats; start += values.length) {
      const count = Math.min(values.length, floats - start);
      kernels.draw(4 * count, start / 4, low, high, dropped, 1 / (1 - rate));
      mask.set(values.subarray(0, count), row * floats + start);
    }
  }
  return mask;
}
