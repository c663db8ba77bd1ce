// Deterministic dropout masks. A mask is derived from (seed, layer path, epoch, sample ID), so it does not depend on
// the trainer or the rest of the batch. This is inverted dropout: surviving values are scaled by 1 / (1 - rate).

import { streamKey } from '@thaw/common/random/stream.ts';
import { instantiateKernels, type KernelMemory } from '@thaw/common/system/instantiate.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { numberOf } from '@thaw/graph/layers/layer-config.ts';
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
  const { rate, sampleIds, shape } = options;
  const { kernels, values } = loadKernels();
  const [batch = 0, ...rest] = shape;
  const floats = rest.reduce((product, size) => product * size, 1);
  const mask = new Float32Array(batch * floats).fill(1);
  const dropped = dropoutThreshold(rate);
  for (const [row, id] of sampleIds.entries()) {
    const [low, high] = dropoutKey(options, id);
    for (let start = 0; start < floats; start += values.length) {
      const count = Math.min(values.length, floats - start);
      kernels.draw(4 * count, start / 4, low, high, dropped, 1 / (1 - rate));
      mask.set(values.subarray(0, count), row * floats + start);
    }
  }
  return mask;
}

export function dropoutRate(layer: Layer): number {
  return layer.dropout?.rate ?? numberOf(layer, 'rate');
}

/** An element is dropped if its random 24-bit integer is below this threshold. */
export function dropoutThreshold(rate: number): number {
  return Math.ceil(rate * 2 ** 24);
}

/** The Philox key of one sample's mask. */
export function dropoutKey(
  { seed, layer, epoch }: Pick<MaskOptions, 'seed' | 'layer' | 'epoch'>,
  sampleId: string,
): [low: number, high: number] {
  return streamKey(seed, 'dropout', layer, epoch, sampleId);
}
