// Computes embeddings in several processes. Each process takes the next chunk of samples when it is free, and chunks
// are delivered in order, so memory use does not grow with the number of samples.

import { uniqueOrigin } from '@thaw/common/features/pack.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { prefetchCapacity } from '@thaw/tasks/modalities/loader-layout.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { type NamedFile, sampleInputOf } from '../inputs/named-file.ts';
import { inferenceCompileMode } from '../model/compile-choice.ts';
import { type DeviceChoice, prepareDevice } from '../model/device-choice.ts';
import { blockProcesses } from '../model/model-processes.ts';
import type { Lending } from '../process/borrowed-files.ts';
import { type Embed, withEmbedder } from '../process/inference-process.ts';
import type { Embedded } from '../process/messages.ts';
import type { Embedder } from './embedder.ts';

export interface EmbeddingRunOptions extends DeviceChoice, Lending {
  readonly network: Embedder;
  /** Maximum number of processes. The default is 1 on a GPU, and otherwise depends on CPU cores and memory. */
  readonly processesMax?: number | undefined;
  /** Whether to compute samples one at a time. This is faster for a few samples but changes the last digits. */
  readonly isUnbatched?: boolean;
  /** The number of samples in all attempts and parts. Absent for search queries, which are never compiled. */
  readonly total?: number;
  /** Kills the processes. */
  readonly ending: AbortSignal;
}

export type ChunkHandler = (samples: readonly NamedFile[], embedded: readonly Embedded[]) => Promise<void>;

/** Texts per chunk. Texts are bucketed by length, and the last block of each bucket is padded. */
const textsPerChunk = 512;
/** Samples per chunk on a GPU, where they have fixed positions, so only large chunks fill their blocks. */
const gpuChunkMax = 1024;
/** Minimum number of blocks (fixed-size batches) per process, to amortize loading and compiling the model. */
const processBlocksMin = 4;
/** Chunks in flight per process: one is read while another is computed. */
const chunksInFlight = 2;

/** Calls `onChunk` with each chunk in order. Rethrows errors from the processes and from `onChunk`. */
export async function computeEmbeddings(
  world: World,
  samples: readonly NamedFile[],
  { network, processesMax: given, isUnbatched = false, total = 0, ending, lend, ...choice }: EmbeddingRunOptions,
  onChunk: ChunkHandler,
): Promise<void> {
  const { engine, gpus, env } = await prepareDevice(choice, world);
  const processesMax = given ?? (gpus > 0 ? 1 : blockProcesses(network));
  ending.throwIfAborted();
  const { task, graph, weights, preprocessing, loss, embedding } = network;
  const cacheDirectory = isUnbatched ? null : world.cacheDirectory;
  const bare = { task, graph, weights, preprocessing, loss, engine, gpus };
  const run = { env, stderr: world.stderr, lend, compile: choice.compile, total, signal: ending };
  const compileMode = await inferenceCompileMode(bare, { ...run, samples: samples.map(sampleInputOf) });
  const model = { ...bare, compileMode, embedding, cacheDirectory, lend, origin: uniqueOrigin() };
  const blockSize = blockSizeOf(graph);
  const chunkSize = Math.max(
    modalityOf(task).canBeInline ? textsPerChunk : blockSize,
    gpus > 0 ? gpuChunkSize(network) : 0,
  );
  const samplesPerProcessMin = Math.max(chunkSize, processBlocksMin * blockSize);
  const processes = Math.max(1, Math.min(processesMax, Math.floor(samples.length / samplesPerProcessMin)));
  const work = inOrder(samples, chunkSize, onChunk);
  const failing = new AbortController();
  const signal = AbortSignal.any([ending, failing.signal]);
  const workAll = (embed: Embed) => Promise.all(Array.from({ length: chunksInFlight }, () => work(embed)));
  const running = Array.from({ length: processes }, () => withEmbedder(model, env, workAll, signal));
  try {
    await Promise.all(running);
  } finally {
    failing.abort();
    await Promise.allSettled(running);
  }
}

/**
 * Returns a worker loop that computes chunks until none is left. Any number of loops may run; `onChunk` receives the
 * chunks in order.
 */
export function inOrder(
  samples: readonly NamedFile[],
  chunkSize: number,
  onChunk: ChunkHandler,
): (embed: Embed) => Promise<void> {
  let next = 0;
  let delivered: Promise<void> = Promise.resolve();
  return async (embed) => {
    while (next < samples.length) {
      const chunk = samples.slice(next, next + chunkSize);
      next += chunkSize;
      const computing = embed(chunk.map(sampleInputOf));
      delivered = Promise.all([computing, delivered]).then(([embedded]) => onChunk(chunk, embedded));
      await delivered;
    }
  };
}

/** Limits the decoded images or clips of all chunks in flight, which take one byte per input value. */
function gpuChunkSize({ graph }: Embedder): number {
  const rowBytes = floatsOf(graph.layers.find(({ path }) => path === graph.input) as Layer);
  return Math.min(gpuChunkMax, prefetchCapacity(chunksInFlight * rowBytes));
}
