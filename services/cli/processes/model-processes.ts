// Says how many processes serve a model, and how many threads each has. Many people are answered soonest by processes of one thread:
// several threads wait for each other in every layer. Who comes alone is answered soonest by all processors together.

import type { EngineKind } from '@thaw/common/job/resolved-job.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { productsOf } from '@thaw/models/products.ts';
import { usableProcessors } from './processors.ts';

const processesMax = 8;
/** Bytes of a process beside the weights: libraries, programs, pictures that are read. */
const ownBytes = 1.5 * 2 ** 30;
/** How often a process holds the weights: as they came, in the engine, and folded into programs. */
const copies = 4;

/** One at least; more where there are processors and memory for them. */
export function modelProcesses({ graph }: { readonly graph: Graph }): number {
  const elements = graph.layers
    .flatMap(({ weights }) => weights)
    .reduce((sum, { shape }) => sum + shape.reduce((product, size) => product * size, 1), 0);
  const bytes = ownBytes + copies * elements * Float32Array.BYTES_PER_ELEMENT;
  return Math.max(1, Math.min(usableProcessors(), Math.floor(availableMemory() / bytes), processesMax));
}

/** Fewest multiplications for a sample that are worth dividing: a ResNet-18 has 1.8 billion, a MobileNetV2 0.3. */
const dividedProductsMin = 1e9;

/** Threads of the process in this place: the first one, which is asked first, computes a large network on all processors. */
export function threadsOf(place: number, engine: EngineKind, { graph }: { readonly graph: Graph }): number {
  if (place > 0 || engine !== 'tensorflow') return 1;
  const products = graph.layers.reduce((sum, layer) => sum + productsOf(graph, layer), 0);
  return products >= dividedProductsMin ? usableProcessors() : 1;
}
