// Takes the samples of a comparison through one network. They are divided among as many processes as the machine has
// room for, each of which computes as a trainer of the job would.

import { blockSizeOf } from '@thaw/common/data/block-size.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { placesIn, trainerNeeds } from '@thaw/plan/trainer-needs.ts';
import type { SampleRef } from '@thaw/trainer/cache/level.ts';
import { computeFeatures } from '@thaw/trainer/inference/inference-process.ts';
import type { Notice } from '@thaw/trainer/inference/messages.ts';
import { usableProcessors } from '../processes/processors.ts';
import type { World } from '../world.ts';
import type { SeenSample } from './fold-figures.ts';

export interface Seeing {
  /** The fold of each sample that is compared on, by its id. */
  readonly foldOf: ReadonlyMap<string, number>;
  /** Most processes; absent where the machine decides. */
  readonly processesMax?: number | undefined;
  readonly progress: (done: number, total: number) => void;
  /** Ends the processes at once. */
  readonly ending: AbortSignal;
}

export interface SeenSamples {
  /** The samples that could be read. */
  readonly samples: readonly SeenSample[];
  /** The samples that could not be decoded, each as its id and the reason. */
  readonly bad: readonly string[];
  readonly computed: number;
  readonly sampleSeconds: number;
}

/** Fewest blocks that are worth a process, which has to load and compile the network first. */
const processBlocksMin = 4;

/** Computes or reads the features. Throws what a trainer throws, and NonFinite. */
export async function seeSamples(
  { env, cacheDirectory }: Pick<World, 'env' | 'cacheDirectory'>,
  prepared: PreparedJob,
  { foldOf, processesMax = placesFor(prepared), progress, ending }: Seeing,
): Promise<SeenSamples> {
  const { graph, weights, dataRoot } = prepared;
  // The features of earlier layers are large, and most of these networks are never trained.
  const { trainers } = prepared.job;
  const job = { ...prepared.job, trainers: { ...trainers, cache: { ...trainers.cache, alsoFor: [] } } };
  const wanted = (['train', 'validation'] as const).flatMap((set) => {
    const { ids, labels } = prepared.manifest.sets[set];
    return Array.from(ids).flatMap((id, index) => {
      const [fold, ref] = [foldOf.get(id), { set, index, view: 0 } satisfies SampleRef];
      return fold === undefined ? [] : [{ id, ref, fold, label: labels[index] as number }];
    });
  });
  const parts = partsOf(wanted, blockSizeOf(graph), processesMax);
  const subject = { job, graph, weights, manifest: writeManifest(prepared.manifest), dataRoot, cacheDirectory };
  const done = parts.map(() => 0);
  const bad = new Set<string>();
  const failing = new AbortController();
  const signal = AbortSignal.any([ending, failing.signal]);
  const computing = parts.map((part, place) => {
    const tell = (notice: Notice): void => {
      if (notice.kind === 'badSample') bad.add(`${notice.id}: ${notice.reason}`);
      if (notice.kind !== 'progress') return;
      done[place] = notice.done;
      progress(sumOf(done), wanted.length);
    };
    return computeFeatures({ ...subject, refs: part.map(({ ref }) => ref) }, env, tell, signal);
  });
  const results = await Promise.all(computing).finally(() => failing.abort());
  const rows = results.flatMap((result) => result.rows);
  const samples = wanted.flatMap(({ id, label, fold }, place) => {
    const features = rows[place];
    if (features?.every(Number.isFinite) === false) {
      throw new ThawError('NonFinite', `${id}: found features that are no numbers; expected finite ones`);
    }
    return features ? [{ features, label, fold }] : [];
  });
  return {
    samples,
    bad: [...bad],
    computed: sumOf(results.map(({ computed }) => computed)),
    sampleSeconds: Math.min(...results.map(({ sampleSeconds }) => sampleSeconds)),
  };
}

/** How many processes the machine has processors and memory for; one where a graphics card computes. */
function placesFor(prepared: PreparedJob): number {
  if (prepared.job.trainers.gpus > 0) return 1;
  const needs = trainerNeeds(prepared);
  return placesIn(availableMemory(), needs, Math.floor(usableProcessors() / needs.processors));
}

/** Divides samples into parts of whole blocks, so that only the last block of all is padded. */
function partsOf<T>(samples: readonly T[], blockSize: number, partsMax: number): T[][] {
  const blocks = Math.ceil(samples.length / blockSize);
  const count = Math.max(1, Math.min(partsMax, Math.floor(blocks / processBlocksMin)));
  const startOf = (part: number): number => blockSize * Math.floor((part * blocks) / count);
  return Array.from({ length: count }, (_, part) => samples.slice(startOf(part), startOf(part + 1)));
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}
