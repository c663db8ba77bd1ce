// Extracts one model's features for a comparison. Samples are split across as many processes as fit on the machine,
// each computing like a trainer of the job.

import { columnsOf, splitNames } from '@thaw/common/data/manifest.ts';
import { writeManifest } from '@thaw/common/data/manifest-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import { usableCpuCores } from '@thaw/common/system/cpu-cores.ts';
import { withLocalSamples } from '@thaw/datasets/remote/local-samples.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { computeFeatures } from '@thaw/inference/process/inference-process.ts';
import type { ImagePoint, Notice } from '@thaw/inference/process/messages.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { trainerNeeds, trainerSlotsIn } from '@thaw/plan/trainer-needs.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import { firstView } from '@thaw/training/stage/train-refs.ts';

export interface ExtractionOptions {
  /** Maps the id of each compared sample to its fold. */
  readonly foldOf: ReadonlyMap<string, number>;
  /** Requests the features at these points of each image, instead of their average. */
  readonly points?: readonly ImagePoint[] | undefined;
  /** Maximum number of processes. The default depends on CPU cores and memory. */
  readonly processesMax?: number | undefined;
  readonly progress: (done: number, total: number) => void;
  /** Kills the processes. */
  readonly ending: AbortSignal;
}

export interface FeatureSample {
  readonly features: Float32Array;
  /** The class index or regression target. */
  readonly label: number;
  /** The sample's fold, from 1. */
  readonly fold: number;
}

export interface ExtractedSample extends FeatureSample {
  readonly ref: SampleRef;
}

export interface ExtractedFeatures {
  /** The samples that could be read. */
  readonly samples: readonly ExtractedSample[];
  /** The samples that could not be decoded, each as its id and the reason. */
  readonly bad: readonly string[];
  /** The ids of the near-duplicates of samples that the model was trained on; absent if there are none. */
  readonly seen?: readonly string[];
  /** Number of samples that were not in the feature cache. */
  readonly computed: number;
  /** Forward-pass time per sample in the fastest process. */
  readonly sampleSeconds: number;
}

type FeatureSubject = Omit<Parameters<typeof computeFeatures>[0], 'refs' | 'points'>;

/** Minimum number of blocks (fixed-size batches) per process, to amortize loading and compiling the model. */
const processBlocksMin = 4;

/** Computes the features or reads them from the cache. Throws trainer errors and NonFinite. */
export async function extractFeatures(
  { env, cacheDirectory }: Pick<World, 'env' | 'cacheDirectory'>,
  prepared: PreparedJob,
  { foldOf, points, processesMax = processLimit(prepared), progress, ending }: ExtractionOptions,
): Promise<ExtractedFeatures> {
  const { graph, weights, earlierPrints } = prepared;
  // Do not cache earlier layers: their features are large, and most of these models are never trained.
  const { trainers } = prepared.job;
  const job = { ...prepared.job, trainers: { ...trainers, cache: { ...trainers.cache, alsoFor: [] } } };
  // The folds have no test sample of the job, but a trained model's own splits can differ from the job's.
  const wanted = splitNames.flatMap((set) => {
    const { ids, labels } = prepared.manifest.sets[set];
    const view = set === 'train' ? firstView(job) : 0;
    return Array.from(ids).flatMap((id, index) => {
      const [fold, ref] = [foldOf.get(id), { set, index, view } satisfies SampleRef];
      return fold === undefined ? [] : [{ id, ref, fold, label: labels[index] as number }];
    });
  });
  const bad = new Set<string>();
  const failing = new AbortController();
  const signal = AbortSignal.any([ending, failing.signal]);
  const compute = (subject: FeatureSubject, selected: typeof wanted) => {
    const parts = partsOf(selected, blockSizeOf(graph), processesMax);
    const done = parts.map(() => 0);
    return parts.map((part, position) => {
      const onNotice = (notice: Notice): void => {
        if (notice.kind === 'badSample') bad.add(`${notice.id}: ${notice.reason}`);
        if (notice.kind !== 'progress') return;
        done[position] = notice.done;
        progress(sumOf(done), selected.length);
      };
      return computeFeatures({ ...subject, points, refs: part.map(({ ref }) => ref) }, env, onNotice, signal);
    });
  };
  const positions = wanted.map(({ ref }) => ref);
  const [selected, results] = await withLocalSamples(prepared, positions, async ({ manifest, dataRoot, faultOf }) => {
    for (const { id, ref } of wanted) if (faultOf(ref) !== undefined) bad.add(`${id}: ${faultOf(ref)}`);
    const downloaded = wanted.filter(({ ref }) => faultOf(ref) === undefined);
    const subject = {
      job,
      graph,
      weights,
      manifest: writeManifest(manifest),
      dataRoot,
      cacheDirectory,
      ...(earlierPrints && { earlierPrints }),
    };
    return [downloaded, await Promise.all(compute(subject, downloaded)).finally(() => failing.abort())] as const;
  });
  const rows = results.flatMap((result) => result.rows);
  const samples = selected.flatMap(({ id, ref, label, fold }, position) => {
    const features = rows[position];
    if (features?.every(Number.isFinite) === false) {
      throw new ThawError('NonFinite', `${id}: the features contain NaN or infinity; expected finite values`);
    }
    return features ? [{ features, ref, label, fold }] : [];
  });
  const seen = results.flatMap((result) => result.seen ?? []).map((ref) => sampleIdOf(prepared, ref));
  return {
    samples,
    ...(seen.length > 0 && { seen }),
    bad: [...bad],
    computed: sumOf(results.map(({ computed }) => computed)),
    sampleSeconds: Math.min(...results.map(({ sampleSeconds }) => sampleSeconds)),
  };
}

function sampleIdOf({ manifest }: Pick<PreparedJob, 'manifest'>, { set, index }: SampleRef): string {
  return columnsOf(manifest, set).ids.at(index) as string;
}

/** Returns how many processes fit in the machine's CPU cores and memory; one on a GPU. */
function processLimit(prepared: PreparedJob): number {
  if (prepared.job.trainers.gpus > 0) return 1;
  const needs = trainerNeeds(prepared);
  return trainerSlotsIn(availableMemory(), needs, Math.floor(usableCpuCores() / needs.processors));
}

/** Splits samples at block boundaries, so that only the very last block is padded. */
function partsOf<T>(samples: readonly T[], blockSize: number, partsMax: number): T[][] {
  const blocks = Math.ceil(samples.length / blockSize);
  const count = Math.max(1, Math.min(partsMax, Math.floor(blocks / processBlocksMin)));
  const startOf = (part: number): number => blockSize * Math.floor((part * blocks) / count);
  return Array.from({ length: count }, (_, part) => samples.slice(startOf(part), startOf(part + 1)));
}
