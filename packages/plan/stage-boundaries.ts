// Chooses what the unfrozen stages of a video job read, so that the job stores as little as serves its schedule: one
// boundary in float16, or the decoded frames (ADR 41). The choice affects the weights, so it depends only on the job. Pure.

import { sumOf } from '@thaw/common/data/sum.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { cutPointsOf } from '@thaw/graph/stages/blocks.ts';
import { prefixComputes, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { floatsOf } from '@thaw/graph/stages/partition.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import { forwardMacs } from '@thaw/models/mac-count.ts';
import { isRecipeHead, type ResolvedStage, type StageBoundary } from '@thaw/schedule/resolved-stage.ts';

/** A prefix with at most this share of the model's operations is not worth caching. */
const cheapShareMax = 0.2;
/** Neither is one whose features take more than this multiple of the frames' bytes. */
const sizeFactorMax = 2;
/** A stage of more epochs gets a boundary of its own, if an earlier boundary would double the cost of its steps. */
const shortEpochsMax = 3;
/** The cost of training a layer, in forward passes. */
const trainingPasses = 3;

/** `isRounded` is false if the job file asks for float32 features. */
export function withStageBoundaries(job: ResolvedJob, graph: Graph, isRounded: boolean): ResolvedJob {
  // Mixing happens at the input, which is never cached, or at the boundary, which must then stay where it is.
  // The video recipe is the exception: its LoRA stage always starts from the frames.
  if ((job.train.mixup || job.train.cutmix) && !isRecipeHead(job.stages, 0)) return job;
  // The stages of a resumed run keep their boundaries, even if their epochs were corrected.
  if (job.stages.some(({ boundary }) => boundary)) return job;
  const { layers } = graph;
  const macs = layers.map((layer) => forwardMacs(graph, layer));
  const macsAfter = (depth: number): number => sumOf(macs.slice(depth + 1));
  const inputDepth = layers.findIndex(({ path }) => path === graph.input);
  const isWorthCaching = (depth: number): boolean =>
    // The pass runs without the adapters of `lp-lora`, and fresh views are never read twice.
    !job.stages[0]?.skipsAdapters &&
    macsAfter(depth) < (1 - cheapShareMax) * sumOf(macs) &&
    (isRounded ? 2 : 4) * floatsOf(layers[depth] as Layer) <= sizeFactorMax * floatsOf(layers[inputDepth] as Layer);

  const boundaries = new Map<ResolvedStage, StageBoundary>();
  let shared: number | undefined;
  for (const { stage, depth, hasPrefix } of unfrozenStages(job, graph).sort((a, b) => a.depth - b.depth)) {
    const isLong = stage.length.kind === 'steps' || stage.length.epochs > shortEpochsMax;
    const isTooFar = (from: number): boolean => macsAfter(from) - macsAfter(depth) > trainingPasses * macsAfter(depth);
    if (shared === undefined) shared = isWorthCaching(depth) ? depth : inputDepth;
    if (isLong && isTooFar(shared) && !job.stages[0]?.skipsAdapters) shared = depth;
    const isHalf = isRounded && shared !== inputDepth;
    if (hasPrefix) boundaries.set(stage, { layer: (layers[shared] as Layer).path, ...(isHalf && { isHalf }) });
  }
  const stages = job.stages.map((stage) => {
    const boundary = boundaries.get(stage);
    return boundary ? { ...stage, boundary } : stage;
  });
  return { ...job, stages };
}

/** The stages that train the backbone. `depth` is the index of the last cut point in a stage's frozen prefix. */
function unfrozenStages({ stages }: ResolvedJob, graph: Graph) {
  const cutPoints = new Set([graph.input, ...cutPointsOf(graph)]);
  const cuts = widestCuts(graph, stages);
  return cuts.flatMap(({ partition, trained }, index) => {
    if (![...trained].some((path) => path.startsWith('backbone/'))) return [];
    const first = graph.layers.findIndex(({ path }) => path === partition.suffix[0]);
    const depth = graph.layers.findLastIndex(({ path }, i) => i < first && cutPoints.has(path));
    return [{ stage: stages[index] as ResolvedStage, depth, hasPrefix: prefixComputes(partition) }];
  });
}
