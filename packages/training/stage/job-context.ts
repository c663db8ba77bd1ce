// The immutable parts of a job, downloaded by digest and validated at startup.

import type { DataManifest } from '@thaw/common/data/manifest.ts';
import { readManifest } from '@thaw/common/data/manifest-file.ts';
import { shardTrainSet } from '@thaw/common/data/shards.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { storedFormOf } from '@thaw/common/tensors/large-tensor.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { tensorDigest, weightDigestCache } from '@thaw/common/tensors/weight-digests.ts';
import type { StageProgramOptions } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { type Graph, graphVersion } from '@thaw/graph/graph.ts';
import { type LossMaskStats, lossMaskStats } from '@thaw/job/loss-mask-stats.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { Welcome__Output } from '@thaw/proto/gen/thaw/v1/Welcome.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { SumBits } from '../collective/core/scale.ts';
import type { CommsLink } from '../link/comms-link.ts';
import { sourceWeightsIn } from './source-weights.ts';

/** Includes `LossMaskStats` for objectives that compute the loss on only some token positions. */
export interface JobContext extends Partial<LossMaskStats> {
  readonly job: ResolvedJob;
  readonly graph: Graph;
  /** The pretrained model with its original classifier, in jobs with retention. */
  readonly previousGraph?: Graph;
  /** The initial weights: the pretrained backbone, the seeded head, and the original classifier if it is retained. */
  readonly source: Weights;
  readonly manifest: DataManifest;
  /** Folder that the manifest's relative paths start from. */
  readonly dataRoot: string;
  /** Folder in which trainers share features; absent where they share none. */
  readonly sharedFolder?: string;
  /** For each stage, the GPU memory that caches must leave to training. */
  readonly stageGpuBytes?: readonly number[];
  /** Each shard's sample indices in the training set. In a stage's context, only those that the stage trains on. */
  readonly shards: readonly Uint32Array[];
}

/** A job without its weights, which take far longer to download than the rest. */
export type JobDescription = Omit<JobContext, 'source'>;

export async function fetchJob(link: Pick<CommsLink, 'fetch'>, welcome: Welcome__Output): Promise<JobDescription> {
  const job = (await fetchJson(link, welcome.jobDigest)) as ResolvedJob;
  const graph = (await fetchJson(link, welcome.graphDigest)) as Graph;
  checkVersion('the graph', graph.version, graphVersion);
  const previousGraph =
    welcome.previousGraphDigest === '' ? null : ((await fetchJson(link, welcome.previousGraphDigest)) as Graph);
  const manifest = readManifest(await link.fetch(welcome.manifestDigest));
  const shards = shardTrainSet(manifest, job.data.shards);
  const { dataRoot, sharedFolder, stageGpuBytes } = welcome;
  return {
    job,
    graph,
    manifest,
    dataRoot,
    shards,
    stageGpuBytes,
    ...(previousGraph && { previousGraph }),
    ...(sharedFolder !== '' && { sharedFolder }),
    ...lossMaskStats(job.task, manifest),
  };
}

export interface WeightsOptions {
  readonly link: Pick<CommsLink, 'fetchFile'>;
  readonly welcome: Pick<Welcome__Output, 'weightsDigests'>;
  readonly log: Pick<Logger, 'warn'>;
  readonly cacheDirectory: string;
}

/** Downloads the job's initial weights. Throws ModelInvalid if they do not match its graphs. */
export async function withWeights(description: JobDescription, options: WeightsOptions): Promise<JobContext> {
  const { link, welcome, log, cacheDirectory } = options;
  const { job, graph, previousGraph } = description;
  const source = new Map<string, Tensor>();
  for (const digest of welcome.weightsDigests) {
    for (const [name, tensor] of sourceWeightsIn(await link.fetchFile(digest), { job, graph, log }))
      source.set(name, tensor);
  }
  checkWeights(graph, source);
  // These digests key the probe and feature caches. If an earlier run cached them, mapped weights are not read.
  const digestCache = weightDigestCache({ cacheDirectory });
  for (const tensor of source.values()) if (storedFormOf(tensor)) tensorDigest(tensor, digestCache);
  if (previousGraph) checkWeights(previousGraph, source);
  return { ...description, source };
}

/** The options of a program of this job. Callers with equal options get the same program. */
export function programOptions(
  { job, graph, lossPositionsMax }: JobContext,
  stageOptions: Pick<StageProgramOptions, 'trainable' | 'microBatch' | 'statistics'>,
  {
    boundary,
    checkpoints,
    fitsFused,
    frozenMatmuls,
  }: Pick<ResolvedStage, 'boundary' | 'checkpoints' | 'fitsFused' | 'frozenMatmuls'> = {},
): StageProgramOptions {
  const { seed, loss } = job.train;
  return {
    ...stageOptions,
    ...(boundary && { boundary }),
    ...(checkpoints && { checkpoints }),
    ...(fitsFused && { fitsFused }),
    ...(frozenMatmuls && { frozenMatmuls }),
    seed,
    blockSize: blockSizeOf(graph),
    task: job.task,
    loss,
    ...(lossPositionsMax && { lossPositionsMax }),
  };
}

export function sumBitsOf({ job }: JobContext): SumBits {
  return job.train.gradientPrecision === 'int16' ? 16 : 32;
}

async function fetchJson(link: Pick<CommsLink, 'fetch'>, digest: string): Promise<unknown> {
  const bytes = await link.fetch(digest);
  return JSON.parse(new TextDecoder().decode(bytes)) as unknown;
}

function checkVersion(what: string, found: number, supported: number): void {
  if (found === supported) return;
  throw new ThawError(
    'VersionUnknown',
    `${what} has version ${found}; this Thaw release supports version ${supported}`,
  );
}

function checkWeights(graph: Graph, weights: Weights): void {
  for (const { name, shape } of graph.layers.flatMap((layer) => layer.weights)) {
    const found = weights.get(name)?.shape;
    if (found?.join('x') === shape.join('x')) continue;
    throw new ThawError(
      'ModelInvalid',
      `${name}: found shape ${found?.join('x') ?? 'none'}; expected ${shape.join('x')}`,
    );
  }
}
