// Gives each call of the backbone enough work (ADR 63): larger blocks for inference, and the same batches in fewer shards
// for training. Both affect the weights, so they follow from the job, and never from its trainers or their GPU model. Pure.

import { nominalSize } from '@thaw/common/data/size-factor.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { gpuCallSamples, patchesOf, withGpuBlocks } from '@thaw/graph/block-size.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { hasClips } from '@thaw/job/rules/input-rules.ts';
import { hasVideoLora } from '@thaw/job/rules/lora-preset.ts';
import type { Rule, RuleContext } from '@thaw/job/rules/rule.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { batchSizeOf, type ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { estimatedBytesMax, onOneTrainer } from './activation-checkpoints.ts';
import { jobRepaysCompilation } from './compile-default.ts';
import { gpuMemoryBytes } from './gpu-memory.ts';
import { oversizedTensor } from './gpu-tensors.ts';
import { sampleCounts } from './plan-job.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';

/** A smaller dataset takes a GPU seconds in any case, and large blocks would be mostly padding. */
const samplesMin = 1000;
/** The estimate that fits a GPU with 16 GB. Only video jobs are planned for 24 GB. */
const smallGpuBytesMax = 12e9;
/** A CPU reads the frozen weights for longer than it multiplies fewer tokens. It keeps the shards for this many trainers. */
export const cpuCall = { tokens: 128, shardsMin: 4 };

type Planned = Pick<PreparedJob, 'job' | 'graph' | 'weights' | 'stages' | 'manifest'>;

export const gpuBlocks: Rule<Graph, RuleContext & Pick<Planned, 'job' | 'manifest'>> = {
  name: 'gpu-blocks',
  when: 'a GPU job has 1,000 samples or more',
  sets: "batches of about 9,000 of V-JEPA 2's tokens for feature extraction and evaluation, and of at most 128 samples",
  why: 'A GPU computes a small batch faster than the host launches it.',
  apply: (graph, facts) => (facts.job.trainers.gpus > 0 && isLarge(facts) ? withGpuBlocks(graph) : graph),
};

/** Merges the fewest shards that give every stage with backbone layers a large enough micro-batch, as far as those fit. */
export function withLargeCalls(planned: Planned, spec: JobSpec): ResolvedJob {
  const { job, graph } = planned;
  const deep = planned.stages.filter(({ partition }) => partition.suffix.some((path) => path.startsWith('backbone/')));
  const isSet = spec.train.schedule?.stages?.some(({ microBatch, localSteps }) => microBatch ?? localSteps);
  // Batch statistics depend on the micro-batch.
  const hasStatistics = planned.stages.some(({ statistics }) => statistics.moved.length > 0);
  if (deep.length === 0 || isSet || hasStatistics || !isLarge(planned)) return job;
  const { shards } = job.data;
  const microBatch = Math.min(...deep.map(({ stage }) => stage.microBatch));
  const factors = Array.from({ length: shards }, (_, i) => i + 1).filter((factor) => shards % factor === 0);
  const largestUpTo = (samples: number, isAllowed: (factor: number) => boolean): ResolvedJob => {
    const enough = factors.find((factor) => factor * microBatch >= samples) ?? shards;
    const factor = factors.findLast((one) => one <= enough && isAllowed(one)) ?? 1;
    return factor === 1 ? job : withMergedShards(job, shards / factor);
  };
  if (job.trainers.gpus > 0)
    return largestUpTo(gpuCallSamples(graph), (factor) => fitsGpu(planned, { spec, deep, shards: shards / factor }));
  const tokens = hasVideoLora(spec) ? patchesOf(graph.layers) : 0;
  return tokens > 0 ? largestUpTo(cpuCall.tokens / tokens, (factor) => shards / factor >= cpuCall.shardsMin) : job;
}

function isLarge({ manifest }: Pick<Planned, 'manifest'>): boolean {
  return nominalSize(sumOf(Object.values(sampleCounts(manifest)))) >= samplesMin;
}

function withMergedShards(job: ResolvedJob, shards: number): ResolvedJob {
  return {
    ...job,
    data: { ...job.data, shards },
    train: { ...job.train, microBatch: batchSizeOf(job, job.train) / shards },
    stages: job.stages.map((stage) => mergedStage(job, stage, shards)),
  };
}

/** A single shard has nothing to average, and so takes no local steps. */
function mergedStage(job: ResolvedJob, whole: ResolvedStage, shards: number): ResolvedStage {
  if (whole.shards && whole.shards <= shards) return whole;
  const { localSteps, ...stage } = whole;
  return {
    ...stage,
    microBatch: Math.ceil(batchSizeOf(job, whole) / shards),
    ...(whole.shards && { shards }),
    ...(localSteps && shards > 1 && { localSteps }),
  };
}

interface Candidate {
  readonly spec: JobSpec;
  readonly deep: readonly PreparedStage[];
  readonly shards: number;
}

/**
 * A video job must fit without activation checkpoints in its fastest mode, and gets them for the others. Other jobs have
 * none, so they must also fit if the compilation check fails.
 */
function fitsGpu(planned: Planned, { spec, deep, shards }: Candidate): boolean {
  const isCompiled = hasClips(spec) && (spec.trainers.compile ?? jobRepaysCompilation(planned));
  const merged = withMergedShards(planned.job, shards);
  const job: ResolvedJob = isCompiled ? { ...merged, trainers: { ...merged.trainers, compile: true } } : merged;
  return deep.every((one) => {
    const stage = { ...one, stage: mergedStage(planned.job, one.stage, shards) };
    const bytes = gpuMemoryBytes(onOneTrainer({ ...planned, job }), stage);
    const isIndexable = oversizedTensor(job.task, planned.graph, stage) === null;
    return isIndexable && bytes <= (hasClips(spec) ? estimatedBytesMax : smallGpuBytesMax);
  });
}
