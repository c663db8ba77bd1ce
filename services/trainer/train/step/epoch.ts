// Trains one epoch of a stage, or its remainder after a stop or a membership change. Each step computes the gradients
// of the local shards, all-reduces them, and applies the same update on every member. Results depend on the job, the
// step and the shard, never on which trainer computes them.

import { viewOf } from '@thaw/common/data/epoch-order.ts';
import { assignParts, evaluationParts, partsOwnedBy } from '@thaw/common/data/evaluation-parts.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { noSums, unpackMetrics } from '@thaw/common/evaluation/step-metrics.ts';
import { blockSizeOf } from '@thaw/common/model/block-size.ts';
import { learningRateAt } from '@thaw/common/schedule/learning-rate.ts';
import { fixedPointScale } from '@thaw/common/wire/frames/announcement.ts';
import type { EpochSums__Output } from '@thaw/proto/gen/thaw/v1/EpochSums.ts';
import type { SampleRef } from '../../cache/level.ts';
import type { StepResult } from '../../collective/collective.ts';
import type { StageRuntime } from '../stage/stage-runtime.ts';
import { rowsNewIn, trainRefs } from '../stage/train-refs.ts';
import { invalidStatistics } from '../state/batch-statistics.ts';
import type { Applied, HeldPart } from '../state/update-rule.ts';
import type { StepDone } from './checkpoints.ts';
import { type EpochBatches, epochBatches } from './epoch-batches.ts';
import type { EpochWork, SummedStep } from './epoch-work.ts';
import { inViews } from './evaluation.ts';
import { observeStep } from './observe-step.ts';
import { type StepClock, stepClock } from './step-clock.ts';
import type { ComputedShard } from './training-step.ts';

export interface EpochResult {
  /** Sums over the epoch's steps, those before a stop included, equal on every member. */
  readonly sums: EpochSums__Output;
  /** Bytes that the exchanges have sent and received. */
  readonly reducedBytes: number;
  /** The last applied step. It precedes the epoch's last step if the members agreed to halt. */
  readonly appliedStep: number;
  readonly seconds: StepClock['total'];
  /** Precomputes this member's gradients for the next step. Throws Superseded between shards if a directive arrives. */
  readonly computeNext: () => Promise<void>;
}

export async function trainEpoch(work: EpochWork): Promise<EpochResult> {
  const { directive, link, collective, checkpoints, handOver } = work;
  const shareAt = sharesOf(work);
  const clock = stepClock(() => performance.now());
  let sums = directive.soFar ?? noSums;
  let reducedBytes = 0;
  let isFilled = false;
  const fill = async (): Promise<void> => {
    clock.enter('features');
    if (!isFilled && !handOver.isPartial()) {
      isFilled = true;
      await fillFeatures(work);
    }
  };
  await fill();
  clock.lap();
  let appliedStep = directive.firstStep - 1;
  let isHalted = false;
  while (appliedStep < directive.lastStep && !isHalted) {
    const step = appliedStep + 1;
    await fill();
    const upcoming = step < directive.lastStep ? shareAt(step + 1).batches.cached(step + 1) : [];
    const local = work.runtime.collect(step, await contribute(work, shareAt(step), { step, upcoming, clock }));
    clock.enter('exchange');
    link.board.enter('exchange');
    const acknowledgedPlan = checkpoints.known();
    const exchange = collective.exchange({ step, acknowledgedPlan, ...local });
    const result = withMetrics(await link.interruptible(exchange));
    reducedBytes += result.bytes.sent + result.bytes.received;
    const applied = await handOver.afterStep(step, (part) => {
      clock.enter('apply');
      link.board.enter('apply');
      const taken = takeStep(work, result, { sums, part });
      sums = taken.sums;
      // Record the step immediately, so that a halt from here on reports it as applied.
      work.applied(step, sums);
      clock.enter('exchange');
      return taken.applied;
    });
    observeStep(work, { result, applied, contributions: local.shards, seconds: clock.lap() });
    const done = stepDone(work, result, sums);
    await checkpoints.afterStep(done);
    isHalted = checkpoints.isHaltAgreed(done);
    appliedStep = step;
  }
  if (sums.count === 0 && appliedStep === directive.lastStep) throw nothingMeasured(work, sums);
  const computeNext = async (): Promise<void> => {
    const step = appliedStep + 1;
    await contribute(work, shareAt(step), { step, upcoming: [], clock });
  };
  return { sums, reducedBytes, appliedStep, seconds: clock.total, computeNext };
}

function stepDone(
  { term, revision, self, directive, handOver }: EpochWork,
  { step, acknowledgedPlan }: StepResult,
  sums: EpochSums__Output,
): StepDone {
  const endStoredBy = step === directive.lastStep ? directive.snapshotMember : null;
  return {
    term,
    revision,
    self,
    step,
    acknowledgedPlan,
    isPartial: handOver.isPartial(),
    endStoredBy,
    sums,
  };
}

function withMetrics(result: StepResult): SummedStep {
  return { ...result, ...unpackMetrics(result.statistics) };
}

/** The shards that this member computes in a step, and their micro-batches. */
interface Share {
  readonly shards: readonly number[];
  readonly batches: EpochBatches;
}

/** Returns this member's shards for each step. Members with the state cover the shards of those still receiving it. */
function sharesOf(work: EpochWork): (step: number) => Share {
  const { generation, self, handOver, directive } = work;
  const shareIn = (shardOwners: readonly number[]): Share => {
    const shards = hostedShards({ generation: { ...generation, shardOwners }, self });
    return { shards, batches: epochBatches(work, shards) };
  };
  const regularShare = shareIn(generation.shardOwners);
  const shareDuringTransfer = directive.handOver ? shareIn(directive.handOver.shardOwners) : regularShare;
  return (step) => (step < handOver.wholeFrom ? shareDuringTransfer : regularShare);
}

export function hostedShards({ generation, self }: Pick<EpochWork, 'generation' | 'self'>): number[] {
  return [...generation.shardOwners.keys()].filter((shard) => generation.shardOwners[shard] === self);
}

export type FillWork = Pick<EpochWork, 'directive' | 'context' | 'runtime' | 'generation' | 'self'>;

/**
 * Computes the features that the stage will read and the cache lacks, as a phase of its own, up to the cache's budget.
 */
export async function fillFeatures(work: FillWork): Promise<void> {
  const { context, directive, runtime } = work;
  const batches = epochBatches(work, hostedShards(work));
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
function evaluatedRefs({ context, generation, self }: FillWork, set: 'validation' | 'test'): SampleRef[] {
  const parts = evaluationParts(context.manifest.sets[set].ids.length, blockSizeOf(context.graph));
  const owned = partsOwnedBy(self, assignParts(parts.length, generation.members.length), parts);
  return [...owned.values()].flat().map((index) => ({ set, index, view: 0 }));
}

/** The augmented views of this epoch and the stage's remaining epochs, in order. */
export function remainingViews({ directive, runtime, context }: FillWork): number[] {
  const { views } = context.job.data;
  const stageEnd = directive.stageFirstStep + runtime.stageSteps;
  const epochs = Math.ceil((stageEnd - directive.epochFirstStep) / runtime.stepsPerEpoch);
  return Array.from({ length: Math.min(epochs, views) }, (_, i) => viewOf(directive.epoch + i, views));
}

interface Contributing {
  readonly step: number;
  /** Samples of the step after `step`. */
  readonly upcoming: readonly SampleRef[];
  readonly clock: Pick<StepClock, 'enter'>;
}

/** Computes the gradients of this member's shards, reusing any computed before a membership change. */
async function contribute(
  work: EpochWork,
  { shards, batches }: Share,
  { step, upcoming, clock }: Contributing,
): Promise<ComputedShard[]> {
  const { runtime, gradients, directive, link } = work;
  link.board.enter('compute');
  gradients.begin(directive.stage, step, shards);
  const missing = shards.filter((shard) => gradients.found(shard) === null);
  const needed = missing.length < shards.length ? epochBatches(work, missing) : batches;
  await runtime.features.prepare(needed.cached(step), upcoming);
  clock.enter('compute');
  const contributions: ComputedShard[] = [];
  for (const shard of shards) {
    link.check(work.revision);
    contributions.push(gradients.found(shard) ?? gradients.add(await computeGradient(work, batches, { step, shard })));
  }
  return contributions;
}

async function computeGradient(
  { runtime, link, gradients }: EpochWork,
  batches: EpochBatches,
  { step, shard }: { readonly step: number; readonly shard: number },
): Promise<ComputedShard> {
  link.board.enter('compute');
  const { batch, count } = await batches.make(step, shard);
  const computed = runtime.backward({ shard, batch, count }, gradients.next);
  if (count > 0) link.board.tick(count);
  return computed;
}

interface Applying {
  /** The epoch's sums before the step. */
  readonly sums: EpochSums__Output;
  readonly part: HeldPart | null;
}

interface TakenStep {
  readonly sums: EpochSums__Output;
  readonly applied: Applied | null;
}

function takeStep(work: EpochWork, result: SummedStep, { sums, part }: Applying): TakenStep {
  const { runtime, context, directive } = work;
  const { stage } = runtime;
  const learningRate = learningRateAt({
    stage,
    stepInStage: result.step - directive.stageFirstStep,
    stageSteps: runtime.stageSteps,
  });
  const location = { stageName: stage.name, stage: directive.stage, step: result.step };
  const bad = nonFiniteParts(result, runtime);
  if (bad.length > 0 && context.job.train.onNonFinite === 'fail') throw nonFiniteStep(location, bad);
  const applied = bad.length > 0 || result.weight === 0 ? null : runtime.apply(result, learningRate, part);
  const stepsSkipped = sums.stepsSkipped + (applied ? 0 : 1);
  if (bad.length > 0) return { sums: { ...sums, learningRate, stepsSkipped }, applied: null };
  const metrics = { loss: result.loss, penalty: applied?.penalty ?? 0, ...result.figures };
  const totals = addedTo(sums.totals, metrics, location);
  return { sums: { count: sums.count + result.count, stepsSkipped, learningRate, totals }, applied };
}

/** A part of a step that is not finite: the loss, a tensor of the gradient, or a layer's statistics. */
interface NonFinitePart {
  readonly tensor?: string;
  readonly description: string;
}

function nonFiniteParts({ nonFinite, loss, statistics }: StepResult, runtime: StageRuntime): NonFinitePart[] {
  const gradients = nonFinite.map((entry) => {
    const tensor = runtime.layout.entries[entry]?.name ?? `tensor ${entry}`;
    return { tensor, description: `the gradient of ${tensor}` };
  });
  const measured = invalidStatistics(runtime.statistics.moved, statistics).map((path) => ({
    tensor: path,
    description: `the batch statistics of ${path}`,
  }));
  return [...gradients, ...measured, ...(Number.isFinite(loss) ? [] : [{ description: 'the loss' }])];
}

interface StepLocation {
  readonly stageName: string;
  readonly stage: number;
  readonly step: number;
}

function nonFiniteStep(
  { stageName, stage, step }: StepLocation,
  [first, ...others]: readonly NonFinitePart[],
): ThawError {
  const more = others.length > 0 ? ` and ${others.length} more` : '';
  return new ThawError(
    'NonFinite',
    `stage "${stageName}", step ${step}: found NaN or infinity in ${first?.description}${more}; ` +
      'a lower learningRate or gradientClip usually helps, and `onNonFinite: skipStep` skips such steps',
    { data: { stage, step, tensor: first?.tensor } },
  );
}

/** Adds a step's metrics to the epoch's sums. Throws NonFinite if divergence makes a sum too large to be exact. */
function addedTo(
  totals: EpochSums__Output['totals'],
  metrics: Readonly<Record<string, number>>,
  { stageName, stage, step }: StepLocation,
): EpochSums__Output['totals'] {
  const sums = { ...totals };
  for (const [name, value] of Object.entries(metrics)) {
    const added = (sums[name] ?? 0) + Math.round(value * fixedPointScale);
    if (!Number.isSafeInteger(added)) {
      throw new ThawError(
        'NonFinite',
        `stage "${stageName}", step ${step}: the ${name} of this epoch adds up to ${added / fixedPointScale}; expected less ` +
          `than ${Number.MAX_SAFE_INTEGER / fixedPointScale}. A lower learningRate or gradientClip usually helps`,
        { data: { stage, step } },
      );
    }
    sums[name] = added;
  }
  return sums;
}

/** The error for an epoch without a single sample: it has no loss and no accuracy that could be reported. */
function nothingMeasured({ directive, runtime, context }: EpochWork, { stepsSkipped }: EpochSums__Output): ThawError {
  const { stage, epochFirstStep, lastStep: step } = directive;
  const steps = `stage "${runtime.stage.name}", steps ${epochFirstStep} to ${step}: all ${stepsSkipped} were skipped`;
  const data = { data: { stage, step } };
  return context.job.train.onNonFinite === 'skipStep'
    ? new ThawError(
        'NonFinite',
        `${steps}, because a loss or gradient contained NaN or infinity or no sample could be read`,
        data,
      )
    : new ThawError('TooManyBadSamples', `${steps}, because none of their samples could be read`, data);
}
