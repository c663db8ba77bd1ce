// The data of a member's epoch. The feature cache is filled when a stage starts, as a phase of its own. Later, the other
// members would wait for that, so rows are cached as the steps read them.

import { plainView, viewOf } from '@thaw/common/data/epoch-order.ts';
import {
  assignParts,
  evaluationPartCount,
  evaluationParts,
  partsOwnedBy,
  spreadOver,
} from '@thaw/common/data/evaluation-parts.ts';
import { sumOf } from '@thaw/common/data/sum.ts';
import { blockSizeOf } from '@thaw/graph/block-size.ts';
import { prefixComputes } from '@thaw/graph/stages/feature-levels.ts';
import type { FillPurpose } from '../cache/cache-filler.ts';
import type { SampleRef } from '../cache/level.ts';
import type { Upcoming } from '../cache/read-ahead.ts';
import type { JobContext } from '../stage/job-context.ts';
import type { StageRuntime } from '../stage/stage-runtime.ts';
import { rowsNewIn, trainRefs } from '../stage/train-refs.ts';
import { type EpochBatches, epochBatches } from './epoch-batches.ts';
import { type Assignment, type EpochData, ownedShards } from './epoch-work.ts';
import { listedFrom, samplesAfter } from './reading-order.ts';

export interface FillWork extends Assignment {
  readonly context: JobContext;
  readonly runtime: StageRuntime;
}

export function epochData(work: FillWork): EpochData & { readonly afterValidation: Upcoming } {
  const afterValidation = nextSteps(work);
  const { stopSamples } = work.directive;
  let validation: SampleRef[] | undefined;
  return {
    fill: () => fillFeatures(work),
    batchesOf: keptBatches(work),
    afterEpoch(count) {
      validation ??= stopSamples === 0 ? [] : validationRefs(work, stopSamples);
      return listedFrom(validation, 0, afterValidation)(count);
    },
    afterValidation,
  };
}

/** Batches shuffle their shards when they are created, so they are kept for the epoch. */
function keptBatches(work: FillWork): EpochData['batchesOf'] {
  const kept = new Map<string, EpochBatches>();
  return (shards) => {
    const batches = kept.get(shards.join()) ?? epochBatches(work, shards);
    kept.set(shards.join(), batches);
    return batches;
  };
}

/** The samples of the rest of the epoch, or else of the stage's next epoch, if it has one. */
function nextSteps(work: FillWork): Upcoming {
  const { runtime } = work;
  const { stopStep, ...current } = work.directive;
  const firstStep = current.lastStep + 1;
  const lastStep = Math.min(firstStep + runtime.stepsPerEpoch, current.stageFirstStep + runtime.stageSteps) - 1;
  const directive =
    stopStep !== undefined
      ? { ...current, firstStep: stopStep + 1 }
      : { ...current, epoch: current.epoch + 1, epochFirstStep: firstStep, firstStep, lastStep };
  return samplesAfter({
    directive,
    runtime,
    shards: ownedShards(work),
    batchesOf: keptBatches({ ...work, directive }),
  });
}

/** The shards and rank for which a stage has cached all that it will read. Checking a large cache again takes seconds. */
const filledFor = new WeakMap<StageRuntime, string>();

/** Makes the next epoch fill the cache again, because rows have been missing. */
export function forgetFill(runtime: StageRuntime): void {
  filledFor.delete(runtime);
}

/** Caches the features that this member will read in the stage, up to the cache's budget. */
export async function fillFeatures(work: FillWork, purpose = purposeOf(work)): Promise<void> {
  const { context, runtime, generation, rank } = work;
  const shards = ownedShards(work);
  const ownership = `${shards} as ${rank} of ${generation.members.length}`;
  if (filledFor.get(runtime) === ownership) return;
  const rows = Uint32Array.from(cachedRows(work, shards));
  const [epochRefs = [], ...otherViewRefs] = viewRefs(work, rows);
  await runtime.features.fill([...epochRefs, ...validationRefs(work), ...otherViewRefs.flat()], purpose);
  const isComplete = rows.length === sumOf(shards.map((shard) => context.shards[shard]?.length ?? 0));
  if (isComplete) filledFor.set(runtime, ownership);
}

function purposeOf({ directive, generation }: FillWork): FillPurpose {
  return directive.firstStep === directive.stageFirstStep || generation.members.length === 1 ? 'training' : 'joining';
}

/** The training samples of some shards that the epoch reads from the cache. Those of its remaining steps come first. */
export function cachedRows(work: FillWork, shards: readonly number[]): number[] {
  const { job, shards: rowsOfShards } = work.context;
  // Mixed inputs have no cached features, but they are read from copies too.
  if (cachesOnlyCopies(work) && (job.train.mixup || job.train.cutmix))
    return shards.flatMap((shard) => [...(rowsOfShards[shard] ?? [])]);
  const { epochFirstStep, firstStep, lastStep } = work.directive;
  const batches = epochBatches(work, shards);
  const steps = Array.from({ length: lastStep - epochFirstStep + 1 }, (_, i) => epochFirstStep + i);
  const earlier = steps.splice(0, firstStep - epochFirstStep);
  const read = remainingEpochs(work) > 1 ? [...steps, ...earlier] : steps;
  return read.flatMap((step) => batches.cached(step).map(({ index }) => index));
}

/** The distinct cacheable refs of training samples in the view of this epoch, and of each later epoch of the stage. */
export function viewRefs(work: FillWork, rows: Uint32Array): SampleRef[][] {
  const { context, directive, runtime } = work;
  const [refsOf, newIn] = [trainRefs(context), rowsNewIn(context)];
  const { views = context.job.data.views } = runtime.stage;
  if (cachesOnlyCopies(work)) return [refsOf(rows, plainView)];
  if (views === 'fresh') return [];
  return Array.from({ length: views === 'plain' ? 1 : Math.min(remainingEpochs(work), views) }, (_, i) => {
    const view = viewOf(directive.epoch + i, views);
    return refsOf(newIn(rows, view), view);
  });
}

function cachesOnlyCopies({ runtime: { stage, program } }: FillWork): boolean {
  return stage.readsCopies === true && !prefixComputes(program.partition);
}

/** The validation samples that this member will evaluate, unless the membership changes first. */
function validationRefs({ context, runtime, generation, rank }: FillWork, samplesMax?: number): SampleRef[] {
  return validationRefsOf(context, { ...generation, rank }, samplesMax ?? runtime.stage.sampleLimit?.validation);
}

export function validationRefsOf(
  context: Pick<JobContext, 'job' | 'graph' | 'manifest'>,
  { rank, shardOwners }: { readonly rank: number; readonly shardOwners: readonly number[] },
  samplesMax?: number,
): SampleRef[] {
  const [all, blockSize] = [context.manifest.sets.validation.ids.length, blockSizeOf(context.graph)];
  const samples = Math.min(all, samplesMax ?? all);
  const parts = spreadOver(
    all,
    evaluationParts(samples, blockSize, evaluationPartCount(samples, blockSize, context.job)),
  );
  const owned = partsOwnedBy(rank, assignParts(parts.length, shardOwners), parts);
  return [...owned.values()].flat().map((index) => ({ set: 'validation', index, view: 0 }));
}

/** The stage's epochs from this one on. */
function remainingEpochs({ directive, runtime }: FillWork): number {
  const stageEnd = directive.stageFirstStep + runtime.stageSteps;
  return Math.ceil((stageEnd - directive.epochFirstStep) / runtime.stepsPerEpoch);
}
