// Compares fine-tuning methods (last blocks, LoRA, all layers) by network traffic, memory and time. Time is estimated
// from MACs at a typical CPU's speed, or at the speed from `thaw plan --measure`. Pure.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { adaptersFor, defaultAdaptedLayers } from '@thaw/graph/adapters/adapted-layers.ts';
import { withAdapters, withoutAdapters } from '@thaw/graph/adapters/adapters.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { partitionFor } from '@thaw/graph/stages/partition.ts';
import { rankableBlocks } from '@thaw/graph/stages/ranked.ts';
import { allAdapters, selectTrainable } from '@thaw/graph/stages/select.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { estimateStage } from '@thaw/schedule/scale-estimate.ts';
import { defaultTopology, type Topology } from '@thaw/schedule/step-time.ts';
import { hasTypicalSpeed, macProfile, typicalMacsPerSecond } from './device-profile.ts';
import type { PreparedJob, PreparedStage } from './prepared-job.ts';
import { exchangeSize, networkBytesPerStep } from './stage-exchange.ts';
import { cachedSamples, stageBytes, viewsUsed } from './trainer-needs.ts';

export interface TrainingMethod {
  readonly name: string;
  readonly trainableParameters: number;
  /** Total traffic between nodes per step. The name is a key of the JSON output. */
  readonly brokerBytesPerStep: number;
  /** Memory of one trainer when there are trainers.min of them. */
  readonly memoryBytes: number;
  /** Seconds per epoch, including amortized feature extraction; null if the speed is unknown. */
  readonly epochSeconds: number | null;
}

const defaultLoraSettings = { rank: 8, alpha: 16 };
const lastBlocks = 2;

/**
 * Alternatives for the last stage that trains backbone layers; empty if there is no such stage. `measuredPace`: the
 * machine's speed relative to a typical one.
 */
export function trainingMethods(
  prepared: PreparedJob,
  measuredPace?: number,
  topology = defaultTopology,
): TrainingMethod[] {
  const planned = prepared.stages.findLast(({ layers }) => layers.some((path) => path.startsWith('backbone/')));
  // The alternatives are estimated on cached features, which a stage with fresh views does not have.
  if (!planned || planned.stage.views === 'fresh') return [];
  const pace = measuredPace ?? (hasTypicalSpeed(prepared.job) ? 1 : null);
  const plain = withoutAdapters(prepared.graph);
  const hasTrainableHead = plain.layers.some((layer) => layer.path.startsWith('head/') && layer.weights.length > 0);
  const headPatterns = hasTrainableHead ? ['head/**'] : [];
  const blocks = Math.min(lastBlocks, rankableBlocks(plain).length);
  const adapted = prepared.graph.adapters
    ? prepared.graph
    : nullIfUnsupported(() =>
        withAdapters(plain, adaptersFor(plain, { ...defaultLoraSettings, layers: defaultAdaptedLayers(plain) })),
      );
  const methods: readonly [name: string, graph: Graph | null, pattern: string][] = [
    [blocks === 1 ? 'the last block' : `the last ${blocks} blocks`, plain, `last(${blocks})`],
    ['adapters', adapted, allAdapters],
    ['all layers', plain, 'backbone/**'],
  ];
  return methods.flatMap(([name, graph, pattern]) =>
    graph
      ? (nullIfUnsupported(() =>
          estimateMethod({ ...prepared, graph }, { planned, name, select: [...headPatterns, pattern], pace, topology }),
        ) ?? [])
      : [],
  );
}

/**
 * Returns null if the model does not support a method: it is narrower than the LoRA rank, or a layer has no gradient.
 */
function nullIfUnsupported<T>(make: () => T): T | null {
  try {
    return make();
  } catch (thrown) {
    if (thrown instanceof ThawError && thrown.code !== 'Internal') return null;
    throw thrown;
  }
}

interface MethodOptions {
  readonly planned: PreparedStage;
  readonly name: string;
  readonly select: readonly string[];
  /** The machine's speed relative to a typical one; null if it is unknown. */
  readonly pace: number | null;
  readonly topology: Topology;
}

function estimateMethod(
  prepared: PreparedJob,
  { planned, name, select, pace, topology }: MethodOptions,
): TrainingMethod {
  const { graph, job } = prepared;
  const stage: ResolvedStage = { ...planned.stage, select, batchNorm: 'frozen' };
  const { tensors } = selectTrainable(graph, select);
  const partition = partitionFor(graph, tensors.map((tensor) => tensor.name)); // biome-ignore format: one call
  const trainableParameters = tensors.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const size = exchangeSize(job, { ...planned, trainable: tensors });
  const epochSecondsAt = (speed: number): number => {
    const { plan } = planned;
    const profile = macProfile(prepared, speed * typicalMacsPerSecond(job));
    const passes = cachedSamples(prepared, viewsUsed(prepared, plan));
    const times = { readSeconds: 0, computingShare: 1, stage: profile({ stage, partition, trainable: tensors }) };
    const estimate = estimateStage({ ...size, passes }, times, job.trainers.replicas, topology);
    return estimate.epochSeconds + estimate.firstPassSeconds / epochsOf(plan);
  };
  return {
    name,
    trainableParameters,
    brokerBytesPerStep: networkBytesPerStep(size, job.trainers.replicas, topology),
    memoryBytes: stageBytes(prepared, { ...planned, stage, partition }).memoryBytes,
    epochSeconds: pace && epochSecondsAt(pace),
  };
}

/** The method with the least memory among those within 10% of the fastest; null if no times are known. */
export function recommendedMethod(methods: readonly TrainingMethod[]): TrainingMethod | null {
  const fastest = Math.min(...methods.map(({ epochSeconds }) => epochSeconds ?? Number.POSITIVE_INFINITY));
  if (!Number.isFinite(fastest)) return null;
  const nearFastest = methods.filter(({ epochSeconds }) => (epochSeconds ?? Number.POSITIVE_INFINITY) <= 1.1 * fastest);
  return nearFastest.reduce((best, one) => (one.memoryBytes < best.memoryBytes ? one : best));
}
