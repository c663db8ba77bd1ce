// Owns the training state across stages, and the `StageProgram`. It enters stages, restores states, applies updates
// to both the state and the engine, and checks that frozen tensors are unchanged.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import { prefault } from '@thaw/common/tensors/prefault.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { EngineModel, StageProgram } from '@thaw/engine/engine.ts';
import { boundaryGrids, type Grid, inputGrids } from '@thaw/graph/grid.ts';
import { type StageStatistics, statisticsNames } from '@thaw/graph/stages/batch-statistics.ts';
import { hasPretrainedPrefix, widestCuts } from '@thaw/graph/stages/feature-levels.ts';
import { withRanked } from '@thaw/graph/stages/ranked.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { stageParts } from '@thaw/graph/stages/stage-parts.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import { localStepsOf } from '@thaw/schedule/rounds.ts';
import { stageStepsMax, stepsPerEpoch } from '@thaw/schedule/steps.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import { observingUpdates } from '../accumulation/accumulator.ts';
import type { LoadBlock } from '../cache/input-level.ts';
import { fitText, type StoreFit } from '../cache/store-fit.ts';
import { deviceStep } from '../device/device-step.ts';
import type { CommsLink } from '../link/comms-link.ts';
import { sameBytes } from '../probe/determinism.ts';
import { updateRunningStatistics } from '../state/batch-statistics.ts';
import { flipBit } from '../state/flipped-bit.ts';
import { allocateState } from '../state/state-parts.ts';
import {
  decodeState,
  encodedLength,
  enterStage,
  holdStatistics,
  isEntered,
  snapshotOf,
  stateDigest,
  type TrainState,
  valuesOf,
} from '../state/train-state.ts';
import { settleAverages } from '../state/weight-averages.ts';
import { cpuStep } from '../step/cpu-step.ts';
import type { TrainingStep } from '../step/training-step.ts';
import type { BatchSource } from './batch-source.ts';
import { type OpenedWeights, snapshotEvaluated, withEvaluated } from './evaluated-weights.ts';
import { type JobContext, programOptions, sumBitsOf } from './job-context.ts';
import { openPreviousTask, type PreviousTaskProgram } from './previous-task.ts';
import type { StageFeatures, StageFeaturesFactory } from './stage-features.ts';
import { adoptHead, type JobModel, stageModel } from './stage-model.ts';
import { updateRuleOf } from './stage-rule.ts';
import type { TrainedStages, TrainingStage } from './training-stage.ts';

export interface StageRuntime extends TrainingStage {
  readonly stage: ResolvedStage;
  /** The job with the model that this stage runs. */
  readonly context: JobContext;
  /** Whether the frozen prefix has the pretrained weights, which are the only ones that an extraction pass has. */
  readonly hasPretrainedPrefix: boolean;
  readonly program: StageProgram;
  readonly features: BatchSource;
  readonly pooled: StageFeatures['pooled'];
  /** Evaluates the previous task; null without retention. */
  readonly previousTask: PreviousTaskProgram | null;
  readonly loadBlock: LoadBlock;
  /** Awaits samples, unless a newer directive arrives first. */
  readonly interruptible: CommsLink['interruptible'];
  /** Whether batches are the samples' bytes: on a device, in a stage without frozen layers. */
  readonly takesSamples: boolean;
  /** The spatial layout of an input row and of a boundary feature row; empty for a boundary without spatial axes. */
  readonly grids: { readonly input: readonly Grid[]; readonly boundary: readonly Grid[] };
  readonly statistics: StageStatistics;
  /** Pre-faults the memory that an update uses, so the first update is not slow. No values change. */
  warmUp(): void;
}

export interface Stages extends TrainedStages<StageRuntime> {
  /** The stage that enter() has opened. */
  entered(): StageRuntime;
  /** Sets the statistics that the open stage adapts, in layout order, and reopens the stage with them. */
  adapt(moments: Float64Array): StageRuntime;
  /** Sets the statistics of a linear probe's features. */
  standardize(statistics: Weights): void;
  /** Flips one bit of the state, for tests. */
  flipBit(): void;
}

export interface StagesOptions {
  readonly context: JobContext;
  readonly model: EngineModel;
  readonly link: Pick<CommsLink, 'check' | 'interruptible'>;
  readonly features: StageFeaturesFactory;
  readonly log: Pick<Logger, 'warn'>;
}

interface Current {
  readonly index: number;
  readonly runtime: StageRuntime;
  readonly step: TrainingStep;
  readonly features: StageFeatures;
  /** See copyFrozenStatistics(). */
  readonly frozenStatistics: ReadonlyMap<string, Float32Array>;
}

export function createStages(options: StagesOptions): Stages {
  const { context, model, link } = options;
  let chosen: JobModel | null = null;
  let state: TrainState = new Map();
  let current: Current | null = null;
  let revision = 0;
  let stages = context.job.stages;
  let changes = 0;
  let digested: { readonly changes: number; readonly digest: string } | null = null;
  const checkCanceled = (): Promise<void> => yieldAndCheck(link, revision);
  /** The state with its current values, which a device has to download first. */
  const synced = (): TrainState => {
    current?.step.syncState();
    return state;
  };
  /** Call this after changing the state's values: it discards a device's copy of them. */
  const publish = (): void => {
    changes += 1;
    current?.step.release();
    model.writeWeights(valuesOf(state));
  };
  const close = (): void => {
    current?.step.release();
    current?.runtime.program.dispose();
    current?.runtime.previousTask?.program.dispose();
    current?.features.dispose();
    current = null;
  };

  const open = (index: number, reset: boolean): StageRuntime => {
    synced();
    close();
    changes += 1;
    const changed = (): void => {
      changes += 1;
    };
    current = openStage({ ...options, ...chosen }, { stages, index, reset, state, checkCanceled, changed });
    return current.runtime;
  };

  const isEnteredAt = (trainState: TrainState, index: number): boolean => {
    const { select, optimizer } = stageAt(stages, index);
    return isEntered(trainState, selectTrainable((chosen ?? options).context.graph, select).tensors, {
      optimizer,
      stage: index,
    });
  };

  const opened = (): OpenedWeights => ({
    model,
    state,
    step: current?.step,
    names: current ? changingNames(current.runtime) : [],
  });

  const entered = (): StageRuntime => {
    invariant(current !== null, 'no stage has been entered');
    return current.runtime;
  };

  const replaceState = (restored: TrainState): void => {
    const dropped = [...state.keys()].filter((name) => !restored.has(name));
    close();
    state = restored;
    model.writeWeights(sourceValues((chosen ?? options).context.source, dropped));
    publish();
  };

  return {
    setBlockOrder(order) {
      if (order.length > 0) stages = context.job.stages.map((stage) => withRanked(stage, order));
    },
    setHead(head) {
      if (chosen) return;
      replaceState(new Map());
      chosen = adoptHead(options, head);
    },
    enter(index, { resetOptimizer, revision: forRevision }) {
      revision = forRevision;
      return current?.index === index && !resetOptimizer ? current.runtime : open(index, resetOptimizer);
    },
    entered,
    adapt(pooled) {
      invariant(current !== null, 'statistics are adapted in a stage');
      const { index, runtime } = current;
      const { adapted } = runtime.statistics;
      const names = statisticsNames(adapted);
      holdStatistics(state, names, context.source);
      updateRunningStatistics(state, adapted, { pooled, set: true });
      model.writeWeights(valuesOf(state, names));
      return open(index, false);
    },
    standardize(statistics) {
      for (const name of statistics.keys()) synced().delete(name);
      holdStatistics(state, [...statistics.keys()], statistics);
      publish();
    },
    restore: (bytes, what) => replaceState(decodeState(bytes, what)),
    restoreSource() {
      if (state.size > 0) replaceState(new Map());
    },
    current: synced,
    takeOver(structure) {
      current?.step.release();
      const incoming = allocateState(structure, state);
      const isOpenFor = (trainState: TrainState): boolean => current !== null && isEnteredAt(trainState, current.index);
      // If the open stage matches the incoming state, it stays open and only the values change.
      if (isOpenFor(incoming) && isOpenFor(state)) for (const [name, tensor] of incoming) state.set(name, tensor);
      else replaceState(incoming);
      return state;
    },
    arrived: publish,
    snapshot: () => current?.step.snapshot() ?? snapshotOf(state),
    snapshotWeights: () => snapshotEvaluated(opened()),
    evaluating: (weights, work) => withEvaluated(opened(), weights, work),
    encodedLength: () => encodedLength(state),
    changes: () => changes,
    digest() {
      if (digested?.changes !== changes) digested = { changes, digest: current?.step.digest() ?? stateDigest(state) };
      return digested.digest;
    },
    flipBit() {
      flipBit(synced());
      publish();
    },
    assertFrozenIntact: () => assertFrozenIntact(chosen ?? options, state, current),
  };
}

interface StageEntry extends Pick<RuntimeParts, 'index' | 'state' | 'changed'> {
  readonly stages: readonly ResolvedStage[];
  /** Whether the optimizer state is reset. */
  readonly reset: boolean;
  readonly checkCanceled: () => Promise<void>;
}

/** Adds the stage's tensors to the state, and opens its programs and features. */
function openStage(options: StagesOptions, entry: StageEntry): Current {
  const { link } = options;
  const { stages, index, reset, state, checkCanceled, changed } = entry;
  const stage = stageAt(stages, index);
  const { context, model } = stageModel(options, stage);
  if (model.device) model.device.caches.trainingBytes = context.stageGpuBytes?.[index] ?? Number.POSITIVE_INFINITY;
  model.writeWeights(settleAverages(state, index));
  const { program, statistics, changing } = openProgram({ context, model }, stage, state, reset);
  const onFull = (fit: StoreFit): void => options.log.warn({ stage: stage.name, ...fit }, fitText(fit));
  const previousTask = context.previousGraph
    ? openPreviousTask(options, context.previousGraph, { stage, changing })
    : null;
  // The other stages may train layers that this stage's model lacks.
  const cuts = widestCuts(options.context.graph, stages);
  const features = options.features.open(
    { index, stages, cuts, whole: options.context },
    { model, program, previousTask },
    { checkCanceled, onFull },
  );
  const parts = { context, model, link, index, stage, statistics, program, previousTask, features, state, changed };
  const step = openStep(parts);
  const runtime = { ...stageRuntime(parts, step), hasPretrainedPrefix: hasPretrainedPrefix(cuts, index) };
  return { index, runtime, step, features, frozenStatistics: copyFrozenStatistics(parts) };
}

/**
 * Checks every tensor of the engine that the optimizer does not train. Running statistics that the stage updates must
 * equal the state's, and frozen ones must be as they were when the stage was opened. This check runs in every epoch:
 * reading back and comparing the 260 tensors of a MobileNetV2 takes 5 to 20 ms.
 */
function assertFrozenIntact({ context, model }: JobModel, state: TrainState, stage: Current | null): true {
  // On a device, digest() downloads the running statistics into the state. syncState() would download all weights too.
  if (stage && stage.runtime.statistics.moved.length > 0) stage.step.digest();
  const trained = new Set(stage?.runtime.layout.entries.map(({ name }) => name));
  const layers = [...model.graph.layers, ...(context.previousGraph?.layers ?? [])];
  const names = new Set(layers.flatMap(({ weights }) => weights.map(({ name }) => name)));
  for (const name of [...names].filter((one) => !trained.has(one))) {
    const found = model.readWeights([name]).get(name) as Tensor;
    // Memory-mapped weights are read-only and are returned as the same object.
    if (found === context.source.get(name)) continue;
    const expected = stage?.frozenStatistics.get(name) ?? state.get(name)?.value ?? context.source.get(name)?.data;
    invariant(expected !== undefined, `${name} has no value at the source`);
    if (!sameBytes(found.data, expected))
      throw new ThawError('FrozenChanged', `${name} is frozen, but its values changed`);
  }
  return true;
}

/**
 * Copies the running statistics that are in the state, but that the stage's steps must not change: those that were
 * adapted, or updated by an earlier stage. A faulty update would change the state and the engine alike.
 */
function copyFrozenStatistics({ context, state, statistics }: RuntimeParts): Map<string, Float32Array> {
  const moved = new Set(statisticsNames(statistics.moved));
  const frozen = context.graph.layers
    .filter(({ kind }) => kind === 'BatchNormalization')
    .flatMap(({ weights }) => weights)
    .filter(({ name, role }) => (role === 'movingMean' || role === 'movingVariance') && !moved.has(name))
    .map(({ name }) => name);
  return new Map([...valuesOf(state, frozen)].map(([name, { data }]) => [name, data.slice()]));
}

/** The tensors that a stage's steps change: those that it trains, and running statistics. */
function changingNames({ layout, statistics }: Pick<StageRuntime, 'layout' | 'statistics'>): string[] {
  return [...layout.entries.map(({ name }) => name), ...statisticsNames(statistics.moved)];
}

interface RuntimeParts extends Pick<StagesOptions, 'link'> {
  readonly context: JobContext;
  readonly model: EngineModel;
  readonly index: number;
  readonly stage: ResolvedStage;
  readonly statistics: StageStatistics;
  readonly program: StageProgram;
  readonly previousTask: StageProgram | null;
  readonly features: StageFeatures;
  readonly state: TrainState;
  /** Called at every update of the state. */
  readonly changed: () => void;
}

function stageRuntime(parts: RuntimeParts, step: TrainingStep): Omit<StageRuntime, 'hasPretrainedPrefix'> {
  const { context, model, stage, statistics, program, previousTask, features, state, changed } = parts;
  const { layout } = program;
  const hasLocalSteps = localStepsOf(stage) > 1;
  const steps = stepsPerEpoch(
    context.shards.map(({ length }) => length),
    stage.microBatch,
  );
  const names = changingNames({ layout, statistics });
  return {
    stage,
    context,
    statistics,
    program,
    layout,
    features: features.source,
    pooled: features.pooled,
    previousTask:
      previousTask && features.previousTask ? { program: previousTask, features: features.previousTask } : null,
    loadBlock: features.loadBlock,
    interruptible: parts.link.interruptible,
    takesSamples: features.takesSamples,
    grids: { input: inputGrids(context.graph), boundary: boundaryGrids(context.graph, program.partition.boundary) },
    stepsPerEpoch: steps,
    stageSteps: stageStepsMax(stage, steps),
    // Rounds and accumulated gradients have a fixed scale, for which int16 is too coarse.
    bits: hasLocalSteps || stage.accumulatesGradients ? 32 : sumBitsOf(context),
    onNonFinite: context.job.train.onNonFinite,
    hasAccuracy: objectiveOf(context.job.task).learning.isCorrect !== undefined,
    gradientBuffers(shards) {
      if (model.device || stage.accumulatesGradients) return 0;
      return hasLocalSteps ? 1 : shards;
    },
    backward: step.backward,
    collect: step.collect,
    warmUp() {
      step.syncState();
      for (const { slots } of state.values()) for (const slot of slots.values()) prefault(slot);
      model.writeWeights(valuesOf(state, names));
    },
    apply(reduced, learningRate) {
      changed();
      return step.apply(reduced, learningRate);
    },
    beginRound(round) {
      changed();
      return step.beginRound(round);
    },
    beginAccumulation: () => observingUpdates(step.beginAccumulation(), changed),
  };
}

type StepParts = Pick<RuntimeParts, 'context' | 'model' | 'index' | 'stage' | 'statistics' | 'program' | 'state'>;

export function openStep({ context, model, index, stage, statistics, program, state }: StepParts): TrainingStep {
  const { microBatch } = stage;
  const shards = context.shards.length;
  const options = {
    model,
    program,
    state,
    shards,
    rule: updateRuleOf(context, { index, stage }, program.layout),
    statistics: { layout: statistics.moved, samplesMax: shards * microBatch, contributionsMax: shards },
  };
  const { device } = model;
  return device ? deviceStep({ ...options, device, microBatch, bits: sumBitsOf(context) }) : cpuStep(options);
}

function stageAt(stages: readonly ResolvedStage[], index: number): ResolvedStage {
  const stage = stages[index];
  invariant(stage !== undefined, `the job has ${stages.length} stages, but stage ${index} was requested`);
  return stage;
}

function sourceValues(source: Weights, names: readonly string[]): Weights {
  return new Map(names.map((name) => [name, source.get(name) as Tensor]));
}

/** The program and the features with which the previous task is evaluated. */
export function previousTaskOf({ previousTask }: StageRuntime): PreviousTaskProgram {
  invariant(previousTask !== null, 'only a job with retention evaluates the previous task');
  return previousTask;
}

/** Adds the stage's tensors and running statistics to `state`, and compiles its program. */
export function openProgram({ context, model }: JobModel, stage: ResolvedStage, state: TrainState, reset: boolean) {
  const { tensors, trainable, statistics, changing } = stageParts(context.graph, stage);
  enterStage(state, tensors, { ...stage, reset, source: context.source });
  holdStatistics(state, statisticsNames(statistics.moved), context.source);
  const shape = { trainable, microBatch: stage.microBatch, statistics: statistics.moved };
  return { program: model.stageProgram(programOptions(context, shape, stage)), statistics, trainable, changing };
}

/** Cancellation point: yields to the event loop for messages and decoded samples, then checks for a newer directive. */
export async function yieldAndCheck(link: Pick<CommsLink, 'check'>, revision: number): Promise<void> {
  await new Promise((resolve) => setImmediate(resolve));
  link.check(revision);
}
