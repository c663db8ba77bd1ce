// Converts adapters to and from PEFT format losslessly. PEFT stores a pair of matrices per PyTorch module, with
// PyTorch's names and layout. One module can map to several Thaw layers: GPT-2 fuses query, key and value.

import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { adapterKernels } from '@thaw/graph/adapters/adapters.ts';
import type { Adapter } from '@thaw/graph/graph.ts';
import {
  fromOriginLayout,
  splitColumns,
  toOriginLayout,
  withoutTimeAxis,
  withTimeAxis,
} from '../transformers/layouts.ts';

/** The PyTorch module that a layer corresponds to, fully or in part. */
export interface OriginModule {
  readonly name: string;
  /** The layer's index among `count` equal slices of a fused module's outputs; absent if the module is not fused. */
  readonly part?: { readonly index: number; readonly count: number };
  /** Set if the module is a 2D convolution of each frame, and the layer a 3D convolution with a window of one frame. */
  readonly isPerFrame?: true;
}

/** Finds the module for a layer path; null if the PyTorch model has no such layer. */
export type OriginModuleOf = (path: string) => OriginModule | null;

export interface PeftModule {
  readonly name: string;
  readonly rank: number;
  readonly scale: number;
  /** PEFT's matrix lora_A: [rank, inputs], or [rank, inputs, height, width]. */
  readonly down: Tensor;
  /** PEFT's matrix lora_B: [outputs, rank], or [outputs, rank, 1, 1]. */
  readonly up: Tensor;
}

/** Converts adapters to PEFT modules. Returns null if a layer has no module. */
export function toPeftModules(
  adapters: readonly Adapter[],
  weights: Weights,
  moduleOf: OriginModuleOf,
): PeftModule[] | null {
  const byModule = new Map<string, Part[]>();
  for (const adapter of adapters) {
    const module = moduleOf(adapter.layer);
    if (!module) return null;
    const [down, up] = adapterKernels(adapter).map((name) => weights.get(name)) as [Tensor, Tensor];
    const part = { index: 0, count: 1, ...module.part, isPerFrame: module.isPerFrame === true, adapter, down, up };
    byModule.set(module.name, [...(byModule.get(module.name) ?? []), part]);
  }
  return [...byModule].map(([name, parts]) => joined(name, parts));
}

/** One layer's adapter, for slice `index` of the `count` equal slices of a module's outputs. */
interface Part {
  readonly index: number;
  readonly count: number;
  readonly isPerFrame: boolean;
  readonly adapter: Adapter;
  readonly down: Tensor;
  readonly up: Tensor;
}

/** Combines the adapters of a fused module. Their ranks add up, and each one affects only its own outputs. */
function joined(name: string, parts: readonly Part[]): PeftModule {
  const [first] = parts as readonly [Part];
  const { scale, rank: firstRank } = first.adapter;
  const stored = (kernel: Tensor): Tensor =>
    first.isPerFrame ? withoutTimeAxis(toOriginLayout(kernel)) : toOriginLayout(kernel);
  if (first.count === 1) return { name, rank: firstRank, scale, down: stored(first.down), up: stored(first.up) };
  const rank = parts.reduce((sum, { adapter }) => sum + adapter.rank, 0);
  const outputs = first.up.shape.at(-1) as number;
  const up = { shape: [rank, first.count * outputs], data: new Float32Array(rank * first.count * outputs) };
  let row = 0;
  for (const { adapter, index, up: adapterSlice } of parts) {
    for (let r = 0; r < adapter.rank; r++, row++) {
      const values = adapterSlice.data.subarray(r * outputs, (r + 1) * outputs);
      up.data.set(values, (row * first.count + index) * outputs);
    }
  }
  const down = { shape: [rank, first.down.shape[0] as number], data: joinedRows(parts.map((part) => part.down)) };
  return { name, rank, scale, down, up: toOriginLayout(up) };
}

/** Stacks the transposed matrices vertically. */
function joinedRows(matrices: readonly Tensor[]): Float32Array {
  return Float32Array.from(matrices.flatMap((matrix) => [...transposed(matrix).data]));
}

export interface ReadAdapters {
  readonly adapters: readonly Adapter[];
  readonly weights: Weights;
}

/**
 * Converts PEFT modules to adapters. `layers` lists the paths of all adaptable layers. A layer whose slice of a fused
 * module is all zeros, as toPeftModules() writes it, gets no adapter.
 */
export function fromPeftModules(
  modules: ReadonlyMap<string, PeftModule>,
  layers: readonly string[],
  moduleOf: OriginModuleOf,
): ReadAdapters {
  const adapters: Adapter[] = [];
  const weights = new Map<string, Tensor>();
  for (const layer of layers) {
    const origin = moduleOf(layer);
    const module = origin && modules.get(origin.name);
    if (!module) continue;
    const read = (kernel: Tensor): Tensor => fromOriginLayout(origin.isPerFrame ? withTimeAxis(kernel) : kernel);
    const [down, up] = [read(module.down), read(module.up)];
    const slice = origin.part ? adapterSlice(down, up, origin.part) : { rank: module.rank, down, up };
    if (!slice) continue;
    const adapter = { layer, rank: slice.rank, scale: module.scale };
    adapters.push(adapter);
    const [downKernel, upKernel] = adapterKernels(adapter);
    weights.set(downKernel, slice.down).set(upKernel, slice.up);
  }
  return { adapters, weights };
}

/**
 * Extracts one layer's adapter from a fused module, dropping the ranks that affect only other slices. An untrained
 * module affects no slice, so every layer gets all its ranks.
 */
function adapterSlice(
  down: Tensor,
  up: Tensor,
  { index, count }: NonNullable<OriginModule['part']>,
): { readonly rank: number; readonly down: Tensor; readonly up: Tensor } | null {
  const slice = splitColumns(up, count)[index] as Tensor;
  const [fusedRank = 0, outputs = 0] = slice.shape;
  const isUntrained = up.data.every((value) => value === 0);
  const affectsSlice = (row: number): boolean =>
    isUntrained || slice.data.subarray(row * outputs, (row + 1) * outputs).some((value) => value !== 0);
  const rows = Array.from({ length: fusedRank }, (_, row) => row).filter(affectsSlice);
  const rank = rows.length;
  if (rank === 0) return null;
  const inputs = down.shape[0] as number;
  const slicedDown = { shape: [inputs, rank], data: new Float32Array(inputs * rank) };
  const slicedUp = { shape: [rank, outputs], data: new Float32Array(rank * outputs) };
  for (const [at, row] of rows.entries()) {
    slicedUp.data.set(slice.data.subarray(row * outputs, (row + 1) * outputs), at * outputs);
    for (let i = 0; i < inputs; i++) slicedDown.data[i * rank + at] = down.data[i * fusedRank + row] as number;
  }
  return { rank, down: slicedDown, up: slicedUp };
}
