// Chooses the number of serving processes and their thread counts. Single-threaded processes give the best throughput,
// because threads synchronize in every layer. A lone request has the lowest latency on all CPU cores.

import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { productsOf } from '@thaw/models/products.ts';
import { usableProcessors } from './processors.ts';

const processesMax = 8;
/** Memory per process in addition to the weights: libraries, compiled programs and decoded images. */
const ownBytes = 1.5 * 2 ** 30;
/** Copies of the weights per process: as loaded, in the engine, and constant-folded into programs. */
const copies = 4;

/** Returns as many processes as the CPU cores and memory allow, and at least one. */
export function modelProcesses({ graph }: { readonly graph: Graph }): number {
  const elements = graph.layers
    .flatMap(({ weights }) => weights)
    .reduce((sum, { shape }) => sum + shape.reduce((product, size) => product * size, 1), 0);
  const bytes = ownBytes + copies * elements * Float32Array.BYTES_PER_ELEMENT;
  return Math.max(1, Math.min(usableProcessors(), Math.floor(availableMemory() / bytes), processesMax));
}

/**
 * Minimum multiplications per sample for multithreading to pay off. ResNet-18 has 1.8 billion, MobileNetV2 0.3 billion.
 */
const dividedProductsMin = 1e9;

/**
 * Returns the thread count of the process at this index. The first process gets requests first, and runs a large model
 * on all CPU cores.
 */
export function threadsOf(place: number, engine: EngineKind, { graph }: { readonly graph: Graph }): number {
  if (place > 0 || engine !== 'tensorflow') return 1;
  const products = graph.layers.reduce((sum, layer) => sum + productsOf(graph, layer), 0);
  return products >= dividedProductsMin ? usableProcessors() : 1;
}
