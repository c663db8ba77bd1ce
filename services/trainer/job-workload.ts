// The work of a trainer that depends on the job's model and dataset: batches, features, evaluation and measurements.

import {
  deviceBatchSize,
  evaluationParts,
  joinsBlocks,
  partsOwnedBy,
  spreadOver,
} from '@thaw/common/data/evaluation-parts.ts';
import { columnsOf, type SetName } from '@thaw/common/data/manifest.ts';
import { invariant, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import type { Engine, EngineModel } from '@thaw/engine/engine.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import type { Evaluate__Output } from '@thaw/proto/gen/thaw/v1/Evaluate.ts';
import type { FeatureWork } from '@thaw/proto/gen/thaw/v1/FeatureWork.ts';
import type { TextSettings } from '@thaw/tasks/modalities/texts/text-settings.ts';
import { type FeatureCounts, samplesComputed, takeCounts, takeSavings } from '@thaw/training/cache/feature-counts.ts';
import type { FeatureStore } from '@thaw/training/cache/feature-store.ts';
import type { LoadBlock } from '@thaw/training/cache/input-level.ts';
import type { SampleRef } from '@thaw/training/cache/level.ts';
import type { Upcoming } from '@thaw/training/cache/read-ahead.ts';
import type { Collective } from '@thaw/training/collective/collective.ts';
import { labelsOf } from '@thaw/training/data/labels.ts';
import type { NearDuplicates } from '@thaw/training/duplicates/near-duplicates.ts';
import { scoredVideos } from '@thaw/training/duplicates/sample-matcher.ts';
import type { PrintWork } from '@thaw/training/duplicates/sample-prints.ts';
import { poolingExtractor } from '@thaw/training/label-review/pooling-extractor.ts';
import { reviewLabels } from '@thaw/training/label-review/review-labels.ts';
import type { CommsLink } from '@thaw/training/link/comms-link.ts';
import { headScorer, searchRefs } from '@thaw/training/pass/head-scorer.ts';
import { type ExtractorWork, jobExtractor, passRefs } from '@thaw/training/pass/job-extractor.ts';
import type { JobContext } from '@thaw/training/stage/job-context.ts';
import type { StageFeaturesFactory } from '@thaw/training/stage/stage-features.ts';
import { previousTaskOf, type StageRuntime, type Stages, yieldAndCheck } from '@thaw/training/stage/stage-runtime.ts';
import type { BaselineCache } from '@thaw/training/step/baseline-cache.ts';
import { beginStage } from '@thaw/training/step/begin-stage.ts';
import { completePrompts } from '@thaw/training/step/complete-prompts.ts';
import { epochData, fillFeatures, forgetFill } from '@thaw/training/step/epoch-data.ts';
import { type Assignment, type Membership, ownedShards } from '@thaw/training/step/epoch-work.ts';
import {
  beginEvaluation,
  type EvaluationProgress,
  evaluateParts,
  requestedBy,
} from '@thaw/training/step/evaluation.ts';
import { measureBlocks } from '@thaw/training/step/rank-blocks.ts';
import type { Workload } from './trainer.ts';

export interface JobParts extends Pick<ExtractorWork, 'runToken' | 'blocksAhead'> {
  readonly link: CommsLink;
  readonly context: JobContext;
  readonly engine: Engine;
  readonly model: EngineModel;
  readonly stages: Stages;
  readonly features: StageFeaturesFactory;
  /** Reads a block of samples in the model's input layout. */
  readonly loadBlock: LoadBlock;
  readonly store: FeatureStore;
  readonly counts: FeatureCounts;
  readonly collective: Collective;
  readonly baselines: BaselineCache;
  readonly duplicates?: NearDuplicates | undefined;
  readonly prefetch: Workload['prefetch'];
}

export function jobWorkload(parts: JobParts): Workload {
  const { link, stages } = parts;
  const inStage = (assignment: Assignment) => {
    const runtime = stages.entered();
    return { ...parts, ...assignment, runtime, context: runtime.context };
  };
  const written = { bytes: 0 };
  /** For each open stage, the samples of the steps after those that were trained last. */
  const nextEpochs = new WeakMap<StageRuntime, Upcoming>();
  const latest: LatestEvaluation = { revision: 0, progress: null };
  return {
    dataOf(assignment) {
      latest.progress = null;
      const data = epochData(inStage(assignment));
      nextEpochs.set(stages.entered(), data.afterValidation);
      return data;
    },
    beginStage: (assignment) => beginStage(inStage(assignment), stages),
    async warmUp(assignment) {
      await fillFeatures(inStage(assignment), 'joining');
      link.check(assignment.revision);
      stages.entered().warmUp();
    },
    async openPass(assignment, { chunks, searchStep, readsAllTests }) {
      const work = inStage(assignment);
      if (!searchStep) {
        const refs = passRefs(work, parts.context, readsAllTests);
        const [{ duplicates }, printing] = [parts, printWork(link, work.runtime, assignment.revision)];
        return jobExtractor(work, {
          chunks,
          refs,
          features: work.runtime.features,
          async extend(extractor, ordered) {
            const extended = (await duplicates?.inPass(extractor, ordered, printing)) ?? extractor;
            return poolingExtractor(extended, ordered, { ...parts, ...printing, pooled: work.runtime.pooled });
          },
        });
      }
      const pause = () => yieldAndCheck(link, assignment.revision);
      const depths = parts.features.openSearch({ checkCanceled: pause, onFull: () => undefined });
      if (searchStep === 'scores') return headScorer({ ...work, depths, pause });
      return jobExtractor(work, { chunks, refs: searchRefs(work.context), features: depths.all });
    },
    evaluate: (work, membership) => evaluate({ ...parts, latest }, work, membership, nextEpochs.get(stages.entered())),
    rankBlocks: (membership, open) => measureBlocks({ ...parts, ...membership, owned: ownedShards(membership), open }),
    prefetch: parts.prefetch,
    forgetBadSamples: () => parts.store.memory.dropBadRows(),
    featureWork() {
      if (parts.counts.misses > 0) forgetFill(stages.entered());
      return featureWork(parts, written);
    },
  };
}

function printWork(link: CommsLink, { loadBlock }: StageRuntime, revision: number): PrintWork {
  return {
    loadBlock,
    async wait(work, reason) {
      const result = await link.board.waitFor(reason, link.interruptible(work));
      link.board.tick(0);
      link.check(revision);
      return result;
    },
  };
}

/** The evaluation that a directive may continue, and the revision that began it. */
interface LatestEvaluation {
  revision: number;
  progress: EvaluationProgress | null;
}

async function evaluate(
  {
    link,
    context,
    stages,
    model,
    store,
    baselines,
    duplicates,
    latest,
  }: JobParts & { readonly latest: LatestEvaluation },
  work: Evaluate__Output,
  { generation, rank, revision }: Membership,
  nextEpoch: Upcoming | undefined,
) {
  const runtime = stages.entered();
  const set = work.split as SetName;
  const { ids, videos } = columnsOf(context.manifest, set);
  const { program, features } = set === 'retention' ? previousTaskOf(runtime) : runtime;
  const blockSize = blockSizeOf(context.graph);
  const { subsetSamples: evaluated = ids.length } = work;
  const [blocks, owners] = [Math.ceil(evaluated / blockSize), work.partOwners.length];
  invariant(owners <= blocks && (owners > 0 || blocks === 0), `${blocks} evaluation blocks, ${owners} owners`);
  const all = spreadOver(ids.length, evaluationParts(evaluated, blockSize, owners));
  // The temperature and thresholds are fitted with the same test-time views that inference uses.
  const usesTestViews = set === 'test' || work.temperatures.length > 0 || work.isForThresholds;
  const views = usesTestViews ? context.job.data.testViews : undefined;
  const isJoined = model.device && joinsBlocks(program.partition.suffix, model.isCompiled === true);
  const partSamples = Math.max(0, ...all.map(({ length }) => length));
  const parts = {
    set,
    parts: partsOwnedBy(rank, work.partOwners, all),
    labels: (refs: readonly SampleRef[]) => labelsOf(context, refs),
    samples: ids.length,
    videos,
    ...requestedBy(work, context.job.task),
    views,
    blockSize:
      isJoined && !views && !videos && set !== 'retention'
        ? deviceBatchSize(partSamples, blockSize, runtime.stage.microBatch)
        : blockSize,
    program,
    features,
    duplicates: duplicates?.checkOf(set, printWork(link, runtime, revision)),
    later: set === 'validation' && !usesTestViews ? nextEpoch : undefined,
    board: link.board,
    checkCanceled: () => yieldAndCheck(link, revision),
  };
  const { prompts, firstRevision = revision } = work;
  const progress = (latest.revision === firstRevision && latest.progress) || beginEvaluation(parts);
  Object.assign(latest, { revision: firstRevision, progress });
  const settings = context.job.model.preprocessing as TextSettings;
  const promptOptions = { prompts, seed: context.job.train.seed, settings, rank, members: generation.members.length };
  const test = async () => ({
    evaluated: await evaluateParts({ ...parts, videos: await scoredVideos(parts) }, progress),
    completions: await completePrompts(model, {
      ...promptOptions,
      board: link.board,
      checkCanceled: parts.checkCanceled,
    }),
  });
  const isBaseline = set === 'test' && work.restoreDigest === sourceState && work.stage === 0;
  if (isBaseline) return baselines({ work, rank, members: promptOptions.members }, test);
  const tested = await test();
  if (set !== 'test' || rank !== 0) return tested;
  const printing = printWork(link, runtime, revision);
  const labelScores = await reviewLabels({ ...printing, context, store, link, revision, pooled: runtime.pooled });
  return {
    ...tested,
    ...(duplicates && { fingerprints: await duplicates.store(printing) }),
    ...(labelScores && { labelScores }),
  };
}

/** Collects the feature cache's activity since the last call. `written` is its total on disk at that call. */
function featureWork({ link, engine, store, counts }: JobParts, written: { bytes: number }): FeatureWork {
  store.flush().catch((thrown: unknown) => link.fail(toThawError(thrown)));
  const newCounts = takeCounts(counts);
  const { memoryHits, diskHits, sharedHits, misses, corrupt, decoded, inputHits } = newCounts;
  const hits = { memory: memoryHits, disk: diskHits, shared: sharedHits, pixels: inputHits };
  const bytes = {
    memory: store.memory.bytes,
    written: store.tiers.reduce((sum, { bytesWritten }) => sum + bytesWritten, 0),
  };
  link.observe({ kind: 'features', computed: [...newCounts.computed], hits, misses, decoded, corrupt, bytes });
  link.observe({ kind: 'engine', ...engine.memory() });
  const writtenBytes = bytes.written - written.bytes;
  written.bytes = bytes.written;
  const saved = takeSavings(counts);
  return {
    computed: samplesComputed(newCounts),
    read: saved.samples,
    misses,
    corrupt,
    memoryBytes: bytes.memory,
    writtenBytes,
    savedSeconds: saved.seconds,
    verified: newCounts.verified,
    choices: [...newCounts.choices],
    memoryHits,
    diskHits: diskHits + sharedHits,
  };
}
