// Chooses the number of serving processes and their thread counts. Single-threaded processes give the best throughput,
// because threads synchronize in every layer. A lone request has the lowest latency on all CPU cores.

import type { EngineKind } from '@thaw/common/environment/installed-image.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { forwardMacs } from '@thaw/models/mac-count.ts';

const processesMax = 8;
/** Memory per process in addition to the weights: libraries, compiled programs and decoded images. */
const overheadBytes = 1.5 * 2 ** 30;
/** Copies of the weights per process: as loaded, in the engine, and constant-folded into programs. */
const copies = 4;

/** Returns as many processes as the CPU cores and memory allow, and at least one. */
export function modelProcesses({ graph }: { readonly graph: Graph }): number {
  const elements = graph.layers
    .flatMap(({ weights }) => weights)
    .reduce((sum, { shape }) => sum + shape.reduce((product, size) => product * size, 1), 0);
  const bytes = overheadBytes + copies * elements * Float32Array.BYTES_PER_ELEMENT;
  return Math.max(1, Math.min(usableCpuCores(), Math.floor(availableMemory() / bytes), processesMax));
}

/** Number of activations of the largest layer that are live at once, as in a residual addition. */
const liveActivations = 3;

/** Returns how many processes fit in the machine's CPU cores and memory. A block of clips may take gigabytes. */
export function blockProcesses({ graph }: { readonly graph: Graph }): number {
  const largest = graph.layers.reduce((most, layer) => Math.max(most, floatsOf(layer)), 0);
  const blockBytes = liveActivations * blockSizeOf(graph) * largest * Float32Array.BYTES_PER_ELEMENT;
  return Math.min(modelProcesses({ graph }), Math.floor(availableMemory() / blockBytes));
}

/**
 * Minimum multiplications per sample for multithreading to pay off. ResNet-18 has 1.8 billion, MobileNetV2 0.3 billion.
 */
const parallelMultiplicationsMin = 1e9;

/**
 * Returns the thread count of the process at this index. The first process gets requests first, and runs a large model
 * on all CPU cores.
 */
export function threadsOf(index: number, engine: EngineKind, { graph }: { readonly graph: Graph }): number {
  return index === 0 && engine === 'tensorflow' && isLargeModel({ graph }) ? usableCpuCores() : 1;
}

export function isLargeModel({ graph }: { readonly graph: Graph }): boolean {
  return graph.layers.reduce((sum, layer) => sum + forwardMacs(graph, layer), 0) >= parallelMultiplicationsMin;
}
