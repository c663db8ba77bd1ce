// The data of a member's epoch. The feature cache is filled before training, as a phase of its own.

import { viewOf } from '@thaw/common/data/epoch-order.ts';
import { assignParts, evaluationPartCount, evaluationParts, partsOwnedBy } from '@thaw/common/data/evaluation-parts.ts';
import { blockSizeOf } from '@thaw/common/model/block-size.ts';
import type { SampleRef } from '../../cache/level.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { StageRuntime } from '../stage/stage-runtime.ts';
import { rowsNewIn, trainRefs } from '../stage/train-refs.ts';
import { epochBatches } from './epoch-batches.ts';
import { type Assignment, type EpochData, ownedShards } from './epoch-work.ts';
import { inViews } from './evaluation.ts';

export interface FillWork extends Assignment {
  readonly context: JobContext;
  readonly runtime: StageRuntime;
}

export function epochData(work: FillWork): EpochData {
  return { fill: () => fillFeatures(work), batchesOf: (shards) => epochBatches(work, shards) };
}

/** Computes the features that the stage will read and the cache lacks, up to the cache's budget. */
export async function fillFeatures(work: FillWork): Promise<void> {
  const { context, directive, runtime } = work;
  const batches = epochBatches(work, ownedShards(work));
  const read: number[] = [];
  for (let step = directive.firstStep; step <= directive.lastStep; step++) {
    for (const { index } of batches.cached(step)) read.push(index);
  }
  const rows = Uint32Array.from(read);
  const refsOf = trainRefs(context);
  const newIn = rowsNewIn(context);
  const [epochRefs = [], ...otherViewRefs] = remainingViews(work).map((view) => refsOf(newIn(rows, view), view));
  const toEvaluate = evaluatedRefs(work, 'validation');
  const toTest = inViews(evaluatedRefs(work, 'test').slice(0, blockSizeOf(context.graph)), context.job.data.testViews);
  await runtime.features.fill([...epochRefs, ...toEvaluate, ...otherViewRefs.flat()], toTest);
}

/** The samples of a split that this member will evaluate, unless the membership changes first. */
function evaluatedRefs({ context, generation, rank }: FillWork, set: 'validation' | 'test'): SampleRef[] {
  const [samples, blockSize] = [context.manifest.sets[set].ids.length, blockSizeOf(context.graph)];
  const parts = evaluationParts(samples, blockSize, evaluationPartCount(samples, blockSize, context.job));
  const owned = partsOwnedBy(rank, assignParts(parts.length, generation.members.length), parts);
  return [...owned.values()].flat().map((index) => ({ set, index, view: 0 }));
}

/** The augmented views of this epoch and the stage's remaining epochs, in order. */
export function remainingViews({ directive, runtime, context }: FillWork): number[] {
  const { views } = context.job.data;
  const stageEnd = directive.stageFirstStep + runtime.stageSteps;
  const epochs = Math.ceil((stageEnd - directive.epochFirstStep) / runtime.stepsPerEpoch);
  return Array.from({ length: Math.min(epochs, views) }, (_, i) => viewOf(directive.epoch + i, views));
}
