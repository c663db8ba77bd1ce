// All rules, in the order in which they resolve a job. The last ones are here, because they need the stages' costs.

import { boundedSplits } from '@thaw/datasets/data-spec.ts';
import { allAdapters } from '@thaw/graph/stages/select.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { batchRules } from '@thaw/job/rules/batch-rules.ts';
import { denseRules } from '@thaw/job/rules/dense-rules.ts';
import { headRules } from '@thaw/job/rules/head-rules.ts';
import { frameRules, gridRules, hasClips, samplingRules } from '@thaw/job/rules/input-rules.ts';
import { headFirstRule } from '@thaw/job/rules/linear-probe.ts';
import { loraJobRules } from '@thaw/job/rules/lora-preset.ts';
import type { Rule, RuleContext, RuleText } from '@thaw/job/rules/rule.ts';
import { stageRules } from '@thaw/job/rules/stage-rules.ts';
import { videoRules } from '@thaw/job/rules/video-recipe.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { withActivationCheckpoints, withoutFusedCheckpoints } from './activation-checkpoints.ts';
import { gpuBlocks, withLargeCalls } from './call-size.ts';
import { jobRepaysCompilation } from './compile-default.ts';
import { areOriginalsCheaper, jobCopyFormat, onCopies, withCopyStages, withOriginalStages } from './copy-stages.ts';
import { withMergedShards } from './head-batches.ts';
import { frozenSuffixKernels, type PreparedJob, type PreparedStage } from './prepared-job.ts';
import { withStageBoundaries } from './stage-boundaries.ts';

interface PlannedFacts extends RuleContext, Pick<PreparedJob, 'graph' | 'stages' | 'manifest' | 'weights'> {
  readonly spec: JobSpec;
  /** The result of typicalPixels(). */
  readonly videoPixels?: number | undefined;
}

export const compiled = (job: ResolvedJob): ResolvedJob => ({ ...job, trainers: { ...job.trainers, compile: true } });

export const plannedRules: readonly Rule<ResolvedJob, PlannedFacts>[] = [
  {
    name: 'shared-boundary',
    when: 'stages of a video job train the backbone',
    sets: 'one cache boundary for them, in float16 or at the frames',
    why: 'Features inside a video model are larger than the frames.',
    apply: (job, { spec, graph }) =>
      hasClips(spec) ? withStageBoundaries(job, graph, spec.model.features?.precision !== 'float32') : job,
  },
  {
    name: 'compact-copies',
    when: 'a stage of a video job has no frozen prefix',
    sets: 'training on compact copies of the clips',
    why: 'Decoding the originals in every epoch leaves the GPU idle.',
    apply: (job, { spec, graph }) => (hasClips(spec) ? withCopyStages(job, graph) : job),
  },
  {
    name: 'small-originals',
    when: '`compact-copies` applies, but the videos have no more bytes than their copies, and at most twice the pixels',
    sets: 'training on the original videos, which are cached if they are remote',
    why: 'A copy would be larger, and no faster to decode.',
    apply: (job, facts) => (areOriginalsCheaper({ ...facts, job }) ? withOriginalStages(job) : job),
  },
  {
    name: 'copies-throughout',
    when: '`compact-copies` applies to a stage',
    sets: 'the same copies as the input of the head search and of all other stages',
    why: 'Each video is then decoded once, which needs no GPU.',
    apply: (job) => (jobCopyFormat(job) ? { ...job, stages: job.stages.map(onCopies) } : job),
  },
  {
    name: 'large-calls',
    when: 'a job with 1,000 samples or more trains the backbone on GPUs, or adapters of a video transformer on CPUs',
    sets: "the same batches in fewer shards: micro-batches of about 9,000 of V-JEPA 2's tokens, as far as they fit, or 128 tokens on a CPU",
    why: 'A GPU computes a small micro-batch faster than the host launches it, and a CPU faster than it reads the weights.',
    yieldsTo: ['data.shards', 'train.microBatch', 'train.localSteps'],
    apply: (job, facts) => withLargeCalls({ ...facts, job }, facts.spec),
  },
  {
    name: 'head-batches',
    when: '`head-shards` applies',
    sets: 'the same batch in the fewest shards that fit a trainer',
    why: 'Each shard costs the host a launch.',
    yieldsTo: ['train.microBatch'],
    apply: (job, facts) => ({
      ...job,
      stages: facts.stages.map((stage) => withMergedShards({ ...facts, job }, stage)),
    }),
  },
  {
    name: 'activation-checkpoints',
    when: 'a stage of a video job needs more than a 24 GB GPU',
    sets: 'the fewest activation checkpoints that fit',
    why: 'Such GPUs are common.',
    apply: (job, facts) => (hasClips(facts.spec) ? withActivationCheckpoints({ ...facts, job }, facts.stages) : job),
  },
  {
    name: 'compilation',
    when: "a transformer's GPU job takes an A100 about ten minutes or more",
    sets: 'compilation in bfloat16',
    why: 'Compiling takes two or three minutes.',
    apply: (job, facts) =>
      facts.spec.trainers.compile === undefined && jobRepaysCompilation({ ...facts, job }) ? compiled(job) : job,
  },
  {
    name: 'fused-activations',
    when: 'a compiled stage with `activation-checkpoints` fits a 24 GB GPU without them',
    sets: 'no activation checkpoints with fused attention',
    why: 'Recomputation would cost a sixth of the step.',
    apply: (job, facts) =>
      (facts.spec.trainers.compile ?? job.trainers.compile) && job.stages.some(({ checkpoints }) => checkpoints)
        ? { ...job, stages: withoutFusedCheckpoints({ ...facts, job: compiled(job) }, facts.stages) }
        : job,
  },
  {
    name: 'cpu-matmuls',
    when: 'a video job trains adapters in a wide transformer on CPUs',
    sets: 'prepared copies of the frozen matrices for the training step, in bfloat16 if the CPU has instructions for it',
    why: 'A step would spend most of its time reading float32 weights.',
    apply: (job, facts) =>
      hasClips(facts.spec) && job.trainers.gpus === 0 && job.trainers.engine === 'tensorflow'
        ? { ...job, stages: job.stages.map((stage, index) => withFrozenMatmuls(stage, index, facts)) }
        : job,
  },
];

function withFrozenMatmuls(stage: ResolvedStage, index: number, { spec, graph, stages }: PlannedFacts): ResolvedStage {
  const isWide = frozenSuffixKernels(graph, stages[index] as PreparedStage).length > 0;
  const frozenMatmuls = spec.trainers.products ?? 'bfloat16';
  return isWide && stage.select.includes(allAdapters) ? { ...stage, frozenMatmuls } : stage;
}

export const allRules: readonly RuleText[] = [
  boundedSplits,
  headFirstRule,
  ...gridRules,
  ...frameRules,
  ...samplingRules,
  ...denseRules,
  ...Object.values(videoRules),
  ...loraJobRules,
  ...batchRules,
  ...stageRules,
  ...headRules,
  gpuBlocks,
  ...plannedRules,
];
