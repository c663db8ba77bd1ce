// Estimates one trainer's CPU, memory and disk requirements, for `thaw plan` and for pod resource requests. The
// constants were measured on models with 3 to 82 million weights. Pure.

import { downloadScratchBytes } from '@thaw/common/data/download-budget.ts';
import { setNames, splitNames } from '@thaw/common/data/manifest.ts';
import { assumedBytes } from '@thaw/common/data/sample-file.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { diskCacheBytesDefault } from '@thaw/common/features/folder-budget.ts';
import { packBytes } from '@thaw/common/features/pack.ts';
import { isStoredAsHalf } from '@thaw/common/tensors/large-tensor.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { pooledWidth, storedShapeOf } from '@thaw/graph/head-search/clip-pooling.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import { needsInputAgain, prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import { withEveryBlock } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { sampleBytesAt } from '@thaw/graph/stored-features.ts';
import { fedWeights } from '@thaw/graph/weights/fed-weights.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import { distinctViews } from '@thaw/job/duplicate-views.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import { totalTestViews } from '@thaw/job/total-test-views.ts';
import { podCacheBytesMax } from '@thaw/schedule/cost-constants.ts';
import { type ResolvedStage, stageSamples, stageShards } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { printBytesOf, windowsPerVideoMax } from '@thaw/tasks/evaluation/pixel-print.ts';
import { loaderCoresMax } from '@thaw/tasks/modalities/loader-layout.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { largestLive, outputsOf, withLossPositions } from './activation-sizes.ts';
import { copySizes } from './copy-stages.ts';
import { gpuFeeding, loaderBytes } from './gpu-feeding.ts';
import { gpuHostBytes } from './gpu-host-memory.ts';
import { inputValues } from './gpu-times.ts';
import { mixesInput } from './mixing.ts';
import { frozenSuffixKernels, type PreparedJob, type PreparedStage } from './prepared-job.ts';
import { atLargestHead } from './stage-tensors.ts';

const floatBytes = 4;
/** Memory of a trainer before its weights, as measured: Node, TensorFlow's library, and its working memory. */
const processBytes = 700e6;
/**
 * Measured copies of frozen weights that are graph constants: the source's, the engine's, and each program's with
 * normalization folded in. TensorFlow stores the latter in its graph, its optimized graph and its compute layout.
 */
const constantCopies = 15;
/**
 * Copies of weights that are fed to graphs on each call, such as trainable ones: the source's, the engine's, and one
 * read back for comparison. Fed weights that are never trained exist only once, in their mapped file.
 */
const fedCopies = 3;
/** Number of gradient-sized vectors that the engine holds in a step, as measured. */
const engineVectors = 4;
/** Number of gradient-sized vectors that the all-reduce keeps, including the parts and sums of two steps. */
const exchangeVectors = 5;
/** Default limit of the in-memory feature cache of a trainer on a cluster. */
export const featureBytesMax = 2 * 2 ** 30;
/** Disk space for the files that the engine unpacks, and for logs. */
const temporaryBytes = 500e6;

export interface TrainerNeeds {
  /** Number of CPU cores. */
  readonly processors: number;
  readonly memoryBytes: number;
  /** Maximum size of the in-memory feature cache; included in memoryBytes. */
  readonly featureBytes: number;
  readonly scratchBytes: number;
  /** Maximum size of the disk cache; included in scratchBytes. */
  readonly cacheBytes: number;
}

/** Memory for the coordinator and the broker. */
const overheadBytes = 1e9;

/** Number of trainers that fit in a machine's memory, up to the number that its CPU cores allow. */
export function trainerSlotsIn(
  memoryBytes: number,
  needs: Pick<TrainerNeeds, 'memoryBytes'>,
  processors: number,
): number {
  return Math.max(1, Math.min(processors, Math.floor((memoryBytes - overheadBytes) / needs.memoryBytes)));
}

/** `cores` is the number of CPU cores on which a GPU's data loader runs. By default, it is as large as it can be. */
export function trainerNeeds(prepared: PreparedJob, cores = loaderCoresMax): TrainerNeeds {
  const { job, graph } = prepared;
  const stages = prepared.stages.map((stage) => stageBytes(...atLargestHead(prepared, stage)));
  const weights = floatBytes * parametersOf(graph.layers);
  const cacheBytes = diskCacheBytes(prepared);
  const hasGpu = job.trainers.gpus > 0;
  return {
    processors: hasGpu ? gpuFeeding(prepared).dedicatedCores : job.trainers.threads,
    memoryBytes:
      Math.max(...stages.map(({ memoryBytes }) => memoryBytes)) +
      fingerprintBytes(prepared) +
      (hasGpu ? loaderBytes(prepared, cores) : 0),
    featureBytes: Math.max(...stages.map(({ featureBytes }) => featureBytes)),
    // Downloaded weights, and states waiting for upload to the coordinator.
    scratchBytes: temporaryBytes + 4 * weights + downloadScratchBytes(prepared.manifest) + cacheBytes,
    cacheBytes,
  };
}

/** The index's bytes per fingerprint: two hashes with their rows, a label, and the lists that are built while it is loaded. */
const printIndexBytes = 200;

/** Every trainer holds the fingerprints of all samples. The first one copies those of the training set to store them. */
export function fingerprintBytes({ job, manifest, earlierPrints }: PreparedJob): number {
  if (!job.data.nearDuplicates) return 0;
  const printBytes = printBytesOf(modalityOf(job.task).inputShape(job.model.preprocessing));
  const [train = 0, ...heldOut] = splitNames.map((set) => {
    const { ids, videos } = manifest.sets[set];
    return videos ? videos.length * windowsPerVideoMax : ids.length;
  });
  const earlier = (earlierPrints?.length ?? 0) / printBytes;
  // With an earlier model's fingerprints, the index has its own copy of both.
  const copies = earlier > 0 ? 3 : 2;
  return Math.ceil((train + earlier) * (copies * printBytes + printIndexBytes) + sumOf(heldOut) * printBytes);
}

/** A pod caches a small job whole. Of a large one, it caches one stage's features for its share of the smallest group. */
function diskCacheBytes(prepared: PreparedJob): number {
  const { data, trainers, stages } = prepared.job;
  const levels = featureLevelBytes(prepared);
  const shareOf = (shards: number): number => Math.ceil(shards / trainers.min) / shards;
  // Half of the cache goes to the original videos of a job that reads them in every epoch.
  const originalBytes = stages.some(({ readsOriginals }) => readsOriginals) ? 2 * sampleBytes(prepared) : 0;
  const ownBytes =
    Math.max(originalBytes, ...levels) * Math.max(...stages.map((stage) => shareOf(stageShards(data, stage))));
  const limit = trainers.cache?.diskBytes ?? Math.max(diskCacheBytesDefault, Math.min(podCacheBytesMax, ownBytes));
  return Math.ceil(Math.min(limit, Math.max(originalBytes, sampleBytes(prepared)) + sumOf(levels)));
}

/**
 * A stage's memory with trainers.min trainers, when each hosts the most shards: weight copies, optimizer state,
 * all-reduce buffers, activations and cached features.
 */
export function stageBytes(
  prepared: PreparedJob,
  planned: PreparedStage,
): { readonly memoryBytes: number; readonly featureBytes: number } {
  const { stage, partition, plan } = planned;
  const { job } = prepared;
  const graph = withLossPositions(prepared);
  // Ranking the blocks takes the gradients of all of them.
  const gradientTensors = selectTrainable(graph, withEveryBlock(stage, graph).select).tensors;
  const gradientBytes = gradientTensors.reduce((sum, { shape }) => sum + elementsOf(shape), 0) * floatBytes;
  const levelBytes =
    stage.readsCopies && !prefixComputes(partition)
      ? copySizes(prepared).cacheBytes
      : cachedSamples(prepared, viewsUsed(prepared, plan)) * cachedSampleBytes(prepared, partition);
  const featureBytes = Math.min(levelBytes, job.trainers.cache?.memoryBytes ?? featureBytesMax);
  const searchBytes = planned === prepared.stages[0] ? headSearchBytes(prepared) : 0;
  if (job.trainers.gpus > 0) {
    const sampleBytes = cachedSampleBytes(prepared, partition);
    const isStreamed = levelBytes > featureBytes || !prefixComputes(partition);
    const sizes = { gradientBytes, featureBytes, sampleBytes, isStreamed };
    return { memoryBytes: gpuHostBytes(prepared, planned, sizes) + searchBytes, featureBytes };
  }
  const ownedShards = Math.ceil(stageShards(job.data, stage) / job.trainers.min);
  const optimizerSlots = 2;
  const emaCopies = stage.emaDecay === null ? 0 : 1;
  const state = gradientBytes * (1 + optimizerSlots + emaCopies);
  // With local steps, the shards take turns on one working copy of the state, one gradient and one int32 vector.
  // Gradient accumulation needs only the last two.
  const synchronousVectors = stage.accumulatesGradients ? 2 : ownedShards;
  const shardVectors = localStepsOf(stage) > 1 ? 1 + optimizerSlots + 2 : synchronousVectors;
  const exchange = gradientBytes * (exchangeVectors + shardVectors);
  const block = blockSizeOf(graph) * floatBytes;
  const prefix = block * largestLive(graph, partition.prefix);
  const evaluation = block * largestLive(graph, partition.suffix);
  const step = 2 * stage.microBatch * floatBytes * outputsOf(graph, partition.suffix) + engineVectors * gradientBytes;
  // One copy in float32, or two in bfloat16.
  const prepares = stage.frozenMatmuls ? frozenSuffixKernels(graph, planned) : [];
  const copies = floatBytes * prepares.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const working = Math.max(prefix, evaluation, step) + searchBytes + copies;
  return {
    memoryBytes: processBytes + weightBytes(prepared, gradientTensors) + state + exchange + working + featureBytes,
    featureBytes,
  };
}

/**
 * Scoring a depth holds its features and those of one pooling in float32, and about eight Gram matrices until they are
 * garbage-collected. A GPU trainer scores all depths at once.
 */
function headSearchBytes({ job, plan, graph }: PreparedJob): number {
  const { samples = 0, poolings = [], cuts = [] } = plan.headSearch ?? {};
  if (samples === 0) return 0;
  const shape = storedShapeOf(graph);
  const features = elementsOf(shape) + Math.max(...poolings.map((pooling) => pooledWidth(shape, pooling)));
  return (job.trainers.gpus > 0 ? cuts.length : 1) * samples * (4 * features + 8 * 8 * samples);
}

/** The bytes of a sample in the memory cache. A GPU reads pixels as bytes in a stage without frozen layers. */
function cachedSampleBytes(prepared: PreparedJob, partition: PreparedStage['partition']): number {
  const { trainers, task } = prepared.job;
  const isDecoded = trainers.gpus > 0 && !prefixComputes(partition) && !modalityOf(task).canBeInline;
  return isDecoded ? inputValues(prepared) : sampleBytesAt(prepared.graph, partition);
}

/** Memory of all weights in all their copies. `trained`: the tensors that the stage trains. */
function weightBytes({ graph, weights, stages }: PreparedJob, trained: readonly Pick<WeightSpec, 'name'>[]): number {
  const fed = new Set([...fedWeights(graph), ...trained.map(({ name }) => name)]);
  const changing = new Set([...trained, ...stages.flatMap(({ trainable }) => trainable)].map(({ name }) => name));
  const isHalf = (name: string): boolean => isStoredAsHalf(weights.get(name));
  let floats = 0;
  // A mapped weight of 16 bits is converted for each use.
  let converted = 0;
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    const copiesOfWeight = changing.has(name) ? fedCopies : isHalf(name) ? 1 / 2 : 1;
    const copies = fed.has(name) ? copiesOfWeight : constantCopies;
    floats += copies * elementsOf(shape);
    if (copies < 1) converted = Math.max(converted, elementsOf(shape));
  }
  return floatBytes * (floats + converted);
}

/** Number of distinct views per training sample that a stage caches. */
export function viewsUsed({ job }: Pick<PreparedJob, 'job'>, plan: PreparedStage['plan']): number {
  const { views } = job.stages.find(({ name }) => name === plan.name) ?? {};
  if (views) return views === 'plain' ? 1 : 0;
  return Math.min(distinctViews(job), epochsOf(plan));
}

/** Bytes of the files of all samples, as they are fetched. */
function sampleBytes({ manifest: { sets } }: PreparedJob): number {
  let bytes = 0;
  for (const set of setNames) for (const length of sets[set]?.byteLengths ?? []) bytes += length || assumedBytes;
  return bytes;
}

/** The stored size of each cache level that the regular stages read, with all splits: features, and decoded samples or copies. */
export function featureLevelBytes(prepared: PreparedJob): number[] {
  const { job, graph, stages } = prepared;
  const { samples, windows } = prepared.plan;
  const tested = totalTestViews(job, samples) || (windows ? windows.test / windows.ofSample : samples.test);
  const levelBytes = (views: number, rowBytes: number, stage?: ResolvedStage): number =>
    (tested + cachedSamples(prepared, views, stage)) * packBytes({ rowBytes }, 1);
  const levels = new Map<string, number>();
  for (const { stage, partition, plan } of stages.filter(
    (one) => prefixComputes(one.partition) && !one.stage.isFallback,
  )) {
    // The first stage caches its views for the later ones too.
    const first = stages.find(({ stage }) => !stage.skipsAdapters);
    const views = Math.max(
      ...[stage.views ? plan : (first?.plan ?? plan), plan].map((one) => viewsUsed(prepared, one)),
    );
    levels.set(partition.boundary.join(), levelBytes(views, sampleBytesAt(graph, partition), stage));
  }
  const cuts = widestCuts(graph, job.stages);
  const input = graph.layers.find(({ path }) => path === graph.input);
  if (input && needsInputAgain(cuts, 0)) {
    levels.set('', levelBytes(distinctViews(job), floatsOf(input)));
  }
  const { cacheBytes: copyBytes } = copySizes(prepared);
  return [...levels.values(), ...(copyBytes > 0 ? [copyBytes] : [])];
}

interface CachedSamples extends Pick<PreparedJob, 'job'> {
  readonly plan: Pick<PreparedJob['plan'], 'samples' | 'windows'>;
}

/**
 * Number of cached samples in one level. Samples mixed at the input are not cached. Parts of long videos share windows,
 * so they count as the number of samples that their windows would fill. With `stage`, only that stage's samples count.
 */
export function cachedSamples(
  { job, plan: { samples, windows } }: CachedSamples,
  views: number,
  stage?: ResolvedStage,
): number {
  const { train, validation } = windows ?? stageSamples(samples, stage);
  return ((mixesInput(job) ? 0 : train * views) + validation) / (windows?.ofSample ?? 1);
}
