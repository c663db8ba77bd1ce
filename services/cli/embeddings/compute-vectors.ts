// Takes samples through a network in several processes. Each process takes the next part when it has room, and parts are
// handed on in their order, so that memory holds only a few of them however many samples there are.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import { floatsOf } from '@thaw/common/model/stages/partition.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { type Embed, withVectors } from '@thaw/trainer/inference/inference-process.ts';
import type { Embedded } from '@thaw/trainer/inference/messages.ts';
import { chosenEngine, type EngineChoice } from '../inference/engine-choice.ts';
import type { NamedFile } from '../inference/list-files.ts';
import { modelProcesses } from '../processes/model-processes.ts';
import { engineParts, needParts } from '../processes/needed-parts.ts';
import type { World } from '../world.ts';
import type { VectorNetwork } from './vector-network.ts';

export interface Computing {
  readonly network: VectorNetwork;
  readonly engine: EngineChoice;
  /** Most processes; absent where the machine decides. */
  readonly processesMax?: number | undefined;
  /** Whether each sample is computed alone, which is sooner for a few of them and gives other last digits. */
  readonly isSoon?: boolean;
  /** Ends the processes at once. */
  readonly ending: AbortSignal;
}

export type TakePart = (samples: readonly NamedFile[], embedded: readonly Embedded[]) => Promise<void>;

/** Texts in a part. They are computed by their lengths, and the last block of each length is padded. */
const partTexts = 512;
/** Fewest samples that are worth a process, in blocks: it has to load and compile the network first. */
const processBlocksMin = 4;
/** Parts that a process has at a time: it reads one while it computes another. */
const partsAtOnce = 2;
/** How many outputs of the largest layer a block holds at a time, as a sum of two does. */
const outputsAtOnce = 3;

/** Calls `take` with one part after the other. Throws what a process or `take` throws. */
export async function computeVectors(
  world: World,
  samples: readonly NamedFile[],
  { network, engine: choice, processesMax = placesFor(network), isSoon = false, ending }: Computing,
  take: TakePart,
): Promise<void> {
  const engine = chosenEngine(choice, world);
  await needParts(engineParts(engine), world.env);
  ending.throwIfAborted();
  const { task, graph, weights, preprocessing, loss, place } = network;
  const cacheDirectory = isSoon ? null : world.cacheDirectory;
  const model = { task, graph, weights, preprocessing, loss, place, engine, cacheDirectory };
  const blockSize = blockSizeOf(graph);
  const partSize = modalityOf(task).standsInLists ? partTexts : blockSize;
  const worthOne = Math.max(partSize, processBlocksMin * blockSize);
  const processes = Math.max(1, Math.min(processesMax, Math.floor(samples.length / worthOne)));
  const work = inOrder(samples, partSize, take);
  const failing = new AbortController();
  const signal = AbortSignal.any([ending, failing.signal]);
  const workAll = (embed: Embed) => Promise.all(Array.from({ length: partsAtOnce }, () => work(embed)));
  const running = Array.from({ length: processes }, () => withVectors(model, world.env, workAll, signal));
  try {
    await Promise.all(running);
  } finally {
    failing.abort();
    await Promise.allSettled(running);
  }
}

/** Returns a loop that computes parts until none is left. Any number of them may run; `take` gets the parts in order. */
export function inOrder(
  samples: readonly NamedFile[],
  partSize: number,
  take: TakePart,
): (embed: Embed) => Promise<void> {
  let next = 0;
  let taken: Promise<void> = Promise.resolve();
  return async (embed) => {
    while (next < samples.length) {
      const part = samples.slice(next, next + partSize);
      next += partSize;
      const computing = embed(part.map(({ file, piece }) => (piece ? { file, ...piece } : file)));
      taken = Promise.all([computing, taken]).then(([embedded]) => take(part, embedded));
      await taken;
    }
  };
}

/** How many processes the machine has processors and memory for. A block of clips may take gigabytes. */
function placesFor({ graph }: VectorNetwork): number {
  const largest = graph.layers.reduce((most, layer) => Math.max(most, floatsOf(layer)), 0);
  const blockBytes = outputsAtOnce * blockSizeOf(graph) * largest * Float32Array.BYTES_PER_ELEMENT;
  return Math.min(modelProcesses({ graph }), Math.floor(availableMemory() / blockBytes));
}
