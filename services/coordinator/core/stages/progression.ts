// The sequence of a job's work: train an epoch, evaluate it, store it if it is the stage's last, continue
// with the next epoch or stage, and finally test the selected weights. Each function takes a state in which all members
// have reported, and issues the next directive. A language model is also tested and validated before training. A job with
// retention evaluates the previous task before training and after every epoch. A recurring job tests its served model
// before the new one.

import { assignParts } from '@thaw/common/data/evaluation-parts.ts';
import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { describedSamples, epochsOf, type StagePlan, stepsInEpoch } from '@thaw/job/job-plan.ts';
import type { Ranking, RolledBack } from '@thaw/tasks/evaluation/measurements.ts';
import { temperatureGrid } from '@thaw/tasks/objectives/classification/temperature.ts';
import { withSchedule } from '../checkpoints/checkpoints.ts';
import { allChunks } from '../extraction/chunks.ts';
import { passChunks, searchStepOf } from '../extraction/head-search.ts';
import { chosenMembers, wantedNow } from '../membership/choose-members.ts';
import { issueDirective } from '../membership/directive.ts';
import { fail } from '../membership/failing.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { isPassDue } from '../membership/group-size.ts';
import { isPauseDue } from '../pauses/pause-point.ts';
import { pauseHere } from '../pauses/suspending.ts';
import { epochStart } from '../progress/position.ts';
import { chosenEpoch, chosenWeights, dueStages, entryOf, lastAcceptedStage } from '../state/accepted-stages.ts';
import { holdsBest, isBestKeptForTest, unstoredBestEpoch } from '../state/best-epoch.ts';
import { cacheStage } from '../state/cached-stage.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { needsRanking } from '../state/ranking.ts';
import { epochsKey, inputAfter, stageKey } from '../state/stage-key.ts';
import type { StageRecord, StoredState } from '../state/stage-record.ts';
import {
  currentStage,
  type EvaluatedSplit,
  type JobState,
  sourceEpoch,
  type TrainWork,
  type Work,
} from '../state/state.ts';
import { epochStops } from './epoch-stops.ts';
import { endedEarly, isFinishDue, withEmptyTest, withoutUnvalidatedEpoch } from './finish-early.ts';
import { initialPlateau, isWorse } from './judge.ts';
import { mayDiverge, restartsOf } from './rate-check.ts';
import { exportResult } from './start-export.ts';

/** Forms a generation from the ready trainers and enters the first untrained stage. */
export function startTraining(state: JobState, now: number): Decision {
  // Blocks are measured on whole shards; further trainers join as soon as the extraction pass starts.
  const membersMax = needsRanking(state, state.stages.length) ? state.plan.shards : undefined;
  const members = chosenMembers(state).slice(0, membersMax);
  const generation = formGeneration(state, members, state.cursor.step + 1);
  const reason =
    chosenMembers(state).length < wantedNow(state) ? 'the first trainers are ready' : 'every trainer is ready';
  const formed = recordGeneration(generation, now, reason);
  if (isFinishDue(state)) return finishEarly(withoutDowntime(formed, now), now);
  if (state.resumed.at)
    return trainEpoch(withoutDowntime(formed, now), now, {
      ...resumeEntry(state),
      restoreDigest: state.resumed.at.state,
    });
  return measureSource(formed, now);
}

/** Ends the current stage at the checkpoint, by the rules of its normal end. */
export function finishEarly(given: JobState, now: number): Decision {
  const state = withoutUnvalidatedEpoch(given);
  return state.stages.at(-1)?.ended === null ? continueAfterEpoch(endedEarly(state), now) : afterLastStage(state, now);
}

/** Runs the baseline evaluations of the pretrained model one at a time, then starts the stages. */
export function measureSource(state: JobState, now: number): Decision {
  if (state.plan.prompts && !state.baseline) return testSource(state);
  if (state.plan.retention && !state.previousTask) return evaluatePreviousTask(state, { isBefore: true });
  return startStages(state, now);
}

/** Evaluates the pretrained model on the test set. */
function testSource(state: JobState): Decision {
  const reason = 'testing the pretrained model as a baseline';
  return evaluate({ ...state, phase: 'Evaluating', reason }, { split: 'test', restoreDigest: sourceState });
}

/** Evaluates the pretrained model on the validation set, which decides whether the trained model is exported. */
export function validateSource(state: JobState): Decision {
  const reason = 'validating the pretrained model as a baseline';
  return evaluate({ ...state, phase: 'Evaluating', reason }, { split: 'validation', restoreDigest: sourceState });
}

/** Whether an evaluation is of the pretrained model; every later one is of trained weights. */
export function isBaseline({ restoreDigest }: Extract<Work, { kind: 'evaluate' }>): boolean {
  return restoreDigest === sourceState;
}

/** Entry options for a resumed epoch. A checkpoint at the very start of a stage predates the optimizer reset. */
function resumeEntry(state: JobState): Pick<Entry, 'resetOptimizer'> {
  const { stage, step, stageFirstStep } = state.cursor;
  const isBeginning = stage > 0 && step + 1 === stageFirstStep;
  return { resetOptimizer: isBeginning && stagePlan(state, stage).optimizerState === 'reset' };
}

/** Continues with the first unfinished stage, or with the final evaluation if all are finished. */
function startStages(state: JobState, now: number): Decision {
  const current = state.stages.at(-1);
  if (current && current.ended === null && state.latestState)
    return nextEpoch(state, now, { restoreDigest: state.latestState.digest });
  const isStored = state.stages.length > 0 || state.latestState !== null;
  // A rollback of the first stage needs its initial state.
  return mayRollBack(state) && !isStored ? storeState(state, 'the initial weights') : enterNextStage(state, now);
}

function mayRollBack({ plan }: JobState): boolean {
  return plan.retention?.maxDrop != null && plan.retention.onExceed === 'rollback';
}

export function enterNextStage(state: JobState, now: number): Decision {
  if (isPauseDue(state)) return pauseHere(state, now);
  if (isFinishDue(state)) return afterLastStage(state, now);
  const next = state.stages.length;
  if (needsRanking(state, next)) return measureBlocks(state);
  return next < dueStages(state).length ? enterStage(state, now, next) : afterLastStage(state, now);
}

function enterStage(state: JobState, now: number, stage: number): Decision {
  const plan = stagePlan(state, stage);
  const firstStep = state.cursor.step + 1;
  const previous = state.stages.at(-1);
  const input = previous && state.latestState ? inputAfter(state.stages, state.latestState) : null;
  const entry = entryOf(state, plan);
  const epochsCacheKey = epochsKey(state, stage, input);
  const opened: StageRecord = {
    stage,
    key: stageKey(state, stage, input),
    ...(epochsCacheKey && { epochsKey: epochsCacheKey }),
    reused: null,
    startedAt: now,
    endedAt: null,
    ended: null,
    firstStep,
    steps: 0,
    epochsDone: 0,
    epochs: [],
    plateau: initialPlateau(plan, state.stages),
    ...((mayRollBack(state) || plan.onWorse) && entry && { entry }),
    best: null,
  };
  const entered = record({ ...state, stages: [...state.stages, opened], bestHolders: [] }, now, {
    kind: 'stageStarted',
    stage,
    name: plan.name,
    epochsMax: epochsOf(plan),
    stepsMax: plan.steps,
    metric: plan.metric,
    ...describedSamples(state.plan, plan),
  });
  const restoreDigest = initialDigest(state, entry);
  const epoch = previous ? state.cursor.epoch + 1 : 0;
  const cursor = { ...state.cursor, stage, epochInStage: 0, epoch, stageFirstStep: firstStep };
  const resetOptimizer = previous !== undefined && plan.optimizerState === 'reset';
  const due = plan.isFallback && plan.shards && restoreDigest !== '' ? withPassDue(entered) : entered;
  return trainEpoch({ ...due, cursor }, now, { restoreDigest, resetOptimizer });
}

/** A fallback stage lacks most of its features. All trainers extract them, because its shards may have a single owner. */
function withPassDue({ isPassOver: _, ...state }: JobState): JobState {
  return state;
}

/**
 * Digest of a stage's initial state. The first stage always restores the pretrained weights, because members may still
 * hold weights from an abandoned attempt at the stage.
 */
function initialDigest(state: JobState, entry: StoredState | null): string {
  return state.stages.length > 0 && entry ? restoreOf(state, entry) : sourceState;
}

/** Digest of the state that members restore after a finished stage; empty when they already hold it. */
function restoreOf(state: JobState, { digest, epoch }: StoredState): string {
  // Members hold only what they last trained or loaded: nothing from a cached stage, the weights used for block
  // ranking, or the served model that they tested. A rollback returns to the state of an earlier epoch.
  const work = state.directive?.work;
  const hasTrained = work !== undefined && work.kind !== 'rankBlocks' && !(work.kind === 'evaluate' && work.isOfServed);
  return currentStage(state).reused === null && hasTrained && epoch === state.cursor.epoch ? '' : digest;
}

/** Ranks the blocks for unfreezing. Always uses the previous stage's best weights, regardless of `onEnter`. */
function measureBlocks(state: JobState): Decision {
  const entry = entryOf(state, { onEnter: 'restoreBest' });
  const measuring: JobState = { ...state, phase: 'Evaluating', reason: 'ranking blocks for unfreezing' };
  const restoreDigest = initialDigest(state, entry);
  return issueDirective(measuring, { kind: 'rankBlocks', restoreDigest });
}

/** Continues after all members have measured the same ranking. */
export function continueAfterRanking(state: JobState, now: number, ranking: Ranking): Decision {
  const stages = [...state.stages.slice(0, -1), { ...currentStage(state), ranking }];
  const ranked = record({ ...state, stages }, now, {
    kind: 'blocksRanked',
    stage: currentStage(state).stage,
    ...ranking,
  });
  const next = enterNextStage(ranked, now);
  return { state: next.state, effects: [...next.effects, ...cacheStage(ranked)] };
}

/** How members set up their training state before an epoch. An empty `restoreDigest` keeps the current state. */
interface Entry {
  readonly restoreDigest: string;
  readonly resetOptimizer: boolean;
}

const continueEntry: Entry = { restoreDigest: '', resetOptimizer: false };

/** Trains the whole epoch, or what is left of one that is resumed. */
function trainEpoch(state: JobState, now: number, entry: Entry = continueEntry): Decision {
  const { epoch, step } = state.cursor;
  const { at } = state.resumed;
  invariant(at !== null || step + 1 === epochStart(state), `epoch ${epoch} starts after step ${step}`);
  const cursor = at ? state.cursor : { ...state.cursor, epochStartedAt: now };
  return continueEpoch({ ...state, cursor }, at?.sums ?? null, entry);
}

/** Trains from the cursor up to the next validation. */
export function continueEpoch(state: JobState, priorSums: TrainWork['priorSums'], entry = continueEntry): Decision {
  const { stage, epochInStage, epoch, step, stageFirstStep } = state.cursor;
  const plan = stagePlan(state, stage);
  const epochFirstStep = epochStart(state);
  const lastStep = epochFirstStep + stepsInEpoch(plan, epochInStage) - 1;
  const stops = epochStops(plan, currentStage(state), { epochFirstStep, lastStep });
  const steps = { firstStep: step + 1, ...stops, stageFirstStep, epochFirstStep, priorSums };
  const all = { restoring: [], checkpointMember: 0, transfer: null };
  const restarts = restartsOf(state.plan, currentStage(state));
  const recovery = {
    ...(restarts && { restarts }),
    ...(mayDiverge(plan, currentStage(state)) && { mayDiverge: true as const }),
  };
  return directTraining(state, { stage, epoch, ...steps, ...recovery, ...entry, ...all });
}

/** Issues a training directive, or the extraction pass if that is still due. */
export function directTraining(state: JobState, train: TrainWork): Decision {
  if (isPassDue(state)) {
    const passing: JobState = {
      ...state,
      phase: 'Training',
      chunks: state.chunks ?? allChunks(passChunks(state)),
      reason: searchStepOf(state)
        ? 'comparing backbone depths and heads on frozen features'
        : 'extracting frozen-layer features on all trainers',
    };
    return issueDirective(passing, { kind: 'pass', train });
  }
  const plan = stagePlan(state, train.stage);
  const reason = `stage "${plan.name}", epoch ${state.cursor.epochInStage + 1} of at most ${epochsOf(plan)}`;
  const { state: directed, effects } = issueDirective(
    { ...state, phase: 'Training', reason },
    { kind: 'train', train },
  );
  return { state: withSchedule(directed), effects };
}

export function evaluateEpoch(state: JobState, recovery: Pick<Evaluation, 'mayDiverge'>): Decision {
  const { sampleLimit } = stagePlan(state, state.cursor.stage);
  const part = sampleLimit && { subsetSamples: sampleLimit.validation, parts: sampleLimit.validationParts };
  const validating: JobState = { ...state, phase: 'Evaluating', reason: 'validating' };
  return evaluate(validating, { split: 'validation', restoreDigest: '', ...part, ...recovery });
}

/** Measures the previous task: before training with the pretrained model, afterwards with the weights that members hold. */
export function evaluatePreviousTask(state: JobState, { isBefore }: { readonly isBefore: boolean }): Decision {
  const reason = isBefore ? 'evaluating the previous task before training' : 'evaluating the previous task';
  const restoreDigest = isBefore ? sourceState : '';
  return evaluate({ ...state, phase: 'Evaluating', reason }, { split: 'retention', restoreDigest });
}

interface Evaluation extends Pick<Extract<Work, { kind: 'evaluate' }>, 'subset' | 'subsetSamples' | 'mayDiverge'> {
  /** By default, the number of parts of the whole split. */
  readonly parts?: number;
  readonly split: EvaluatedSplit;
  readonly restoreDigest: string;
  readonly temperatures?: readonly number[];
  readonly isForThresholds?: true;
  readonly isOfServed?: true;
  readonly isOfBest?: true;
  /** The stage whose model is evaluated; by default the cursor's. */
  readonly stage?: number;
}

export function evaluate(state: JobState, { split, restoreDigest, temperatures = [], ...of }: Evaluation): Decision {
  const { stage = state.cursor.stage, isForThresholds, isOfServed, isOfBest, subset, subsetSamples } = of;
  const { epoch } = state.cursor;
  const partOwners = assignParts(of.parts ?? state.plan.parts[split] ?? 0, state.generation?.shardOwners ?? []);
  return issueDirective(state, {
    kind: 'evaluate',
    stage,
    epoch,
    split,
    partOwners,
    restoreDigest,
    temperatures,
    ...(isForThresholds && { isForThresholds }),
    ...(isOfServed && { isOfServed }),
    ...(isOfBest && { isOfBest }),
    ...(subset && { subset }),
    ...(of.mayDiverge && { mayDiverge: of.mayDiverge }),
    ...(subsetSamples !== undefined && { subsetSamples }),
  });
}

/** Reissues the same work to a new generation and drops the partial results. */
export function reissueWork(state: JobState, work: Exclude<Work, { train: unknown } | { kind: 'evaluate' }>): Decision {
  switch (work.kind) {
    case 'store':
      return issueDirective(state, { ...work, member: 0 });
    case 'rankBlocks':
    case 'finish':
      return issueDirective(state, work);
    default:
      return assertNever(work, 'work');
  }
}

/** Directs member 0 to store the training state, which is identical on all members, and awaits the best epoch's. */
export function storeState(state: JobState, reason: string): Decision {
  return issueDirective({ ...state, phase: 'Storing', reason }, { kind: 'store', member: 0 });
}

/** Continues after an epoch was judged. Only the next stage and a pause wait for stored states. */
export function afterJudgment(judged: JobState, now: number): Decision {
  const state = isFinishDue(judged) ? endedEarly(judged) : judged;
  if (currentStage(state).ended !== null)
    return canTestFirst(state)
      ? leaveStage({ ...state, storesAfterTest: true }, now)
      : storeState(state, 'end of a stage');
  // A paused run resumes from the checkpoint of its last epoch, which refers to the best epoch before that one.
  const mustWait = state.plan.pause !== undefined && unstoredBestEpoch(state) !== null;
  return mustWait ? storeState(state, 'a new best epoch') : continueAfterEpoch(state, now);
}

/** Whether the test follows the stage that has just ended, and all members have the weights for it. */
function canTestFirst(state: JobState): boolean {
  const { plan, stages, generation } = state;
  const isTestNext = stages.length === dueStages(state).length && !plan.pause && !mustRollBack(state);
  if (!isTestNext || plan.artifacts.served !== undefined) return false;
  return (
    plan.weights === 'last' || (generation?.members ?? []).every(({ incarnation }) => holdsBest(state, incarnation))
  );
}

/** Continues after an epoch was evaluated and stored: with the next epoch, the next stage, or the test. */
export function continueAfterEpoch(state: JobState, now: number): Decision {
  const stage = currentStage(state);
  if (stage.ended === null) {
    const { cursor } = state;
    const betweenSeconds = (now - cursor.epochStartedAt) / 1000 - (stage.epochs.at(-1)?.trainSeconds ?? 0);
    return nextEpoch({ ...state, cursor: { ...cursor, betweenSeconds } }, now, continueEntry);
  }
  return mustRollBack(state) ? rollBackStage(state, now, {}) : leaveStage(state, now);
}

function mustRollBack(state: JobState): boolean {
  const plan = stagePlan(state, currentStage(state).stage);
  return plan.onWorse !== undefined && isWorse(plan, state.stages);
}

function nextEpoch(state: JobState, now: number, entry: Pick<Entry, 'restoreDigest'>): Decision {
  if (isPauseDue(state)) return pauseHere(state, now);
  const { cursor } = state;
  const next = { ...cursor, epochInStage: cursor.epochInStage + 1, epoch: cursor.epoch + 1 };
  return trainEpoch({ ...state, cursor: next }, now, { ...continueEntry, ...entry });
}

function leaveStage(state: JobState, now: number): Decision {
  const closed = closeStage(state, now);
  const next = enterNextStage(closed, now);
  if (state.storesAfterTest) return next;
  // The stage is cached first, because a job that pauses here deletes every state that it does not need itself.
  return { state: next.state, effects: [...cacheStage(closed), ...next.effects] };
}

/** Rolls the current stage back to its initial state. Step and epoch counters are not reset. */
export function rollBackStage(state: JobState, now: number, why: Omit<RolledBack, 'toEpoch'>): Decision {
  const { entry, best, ...stage } = currentStage(state);
  invariant(entry !== undefined, 'a stage that can be rolled back must record its initial state');
  const rolledBack: RolledBack = { ...why, toEpoch: entry.epoch === sourceEpoch ? null : entry.epoch };
  const undone: StageRecord = { ...stage, entry, rolledBack, best: best && { ...best, stored: null } };
  const stages = [...state.stages.slice(0, -1), undone];
  return leaveStage({ ...state, stages, latestState: entry, bestHolders: [] }, now);
}

function closeStage(state: JobState, now: number): JobState {
  const stage = currentStage(state);
  const closed: StageRecord = { ...stage, endedAt: now };
  return record({ ...state, stages: [...state.stages.slice(0, -1), closed] }, now, {
    kind: 'stageEnded',
    stage: stage.stage,
    name: stagePlan(state, stage.stage).name,
    reason: stage.ended ?? '',
    bestEpoch: stage.best?.epoch ?? 0,
    bestValue: stage.best?.value ?? 0,
    seconds: (now - stage.startedAt) / 1000,
    ...(stage.rolledBack && { rolledBack: stage.rolledBack }),
  });
}

/** Issues the next of the final evaluations: the test of the served model, calibration, or the test. */
export function afterLastStage(state: JobState, now: number): Decision {
  if (!lastAcceptedStage(state.stages)) return fail(state, now, { code: 'NothingLeft', message: nothingLeft(state) });
  if (state.plan.lacksSamples) return exportResult(withEmptyTest(state));
  const { served } = state.plan.artifacts;
  if (served !== undefined && !state.servedTest) return testServed(state, served);
  if (state.plan.calibrate === 'thresholds') return chooseThresholds(state);
  return state.plan.calibrate === 'temperature' ? fitTemperature(state) : test(state);
}

function nothingLeft({ plan, stages }: JobState): string {
  if (stages.length === 0) return 'no epoch has been saved yet, so there is nothing to export; resume without --finish';
  const names = plan.stages.map(({ name }) => `"${name}"`).join(', ');
  return (
    `every stage was rolled back (${names}) because accuracy on the previous task dropped by more than ` +
    `retention.maxDrop (${plan.retention?.maxDrop}). Lower the learning rate or unfreeze fewer layers`
  );
}

/** Tests the served model in the stage of the selected weights, so that both use the same frozen features. */
function testServed(state: JobState, restoreDigest: string): Decision {
  const testing: JobState = { ...state, phase: 'Evaluating', reason: 'testing the currently served model' };
  return evaluate(testing, { split: 'test', restoreDigest, stage: chosenWeights(state).stage, isOfServed: true });
}

/** Fits temperature scaling for the selected weights on the validation set, so that the test set stays held out. */
function fitTemperature(state: JobState): Decision {
  const fitting: JobState = { ...state, phase: 'Evaluating', reason: 'calibrating with temperature scaling' };
  return evaluate(fitting, { split: 'validation', ...chosen(state), temperatures: temperatureGrid });
}

/** Evaluates the selected weights on the validation set to choose its decision or confidence thresholds. */
export function chooseThresholds(state: JobState): Decision {
  const choosing: JobState = { ...state, phase: 'Evaluating', reason: 'choosing thresholds' };
  const temperatures = state.calibration ? [state.calibration.temperature] : [];
  return evaluate(choosing, { split: 'validation', ...chosen(state), temperatures, isForThresholds: true });
}

export function test(state: JobState): Decision {
  const testing: JobState = { ...state, phase: 'Evaluating', reason: 'testing the selected weights' };
  const { temperature } = state.calibration ?? {};
  const temperatures = temperature === undefined ? [] : [temperature, 1];
  return evaluate(testing, { split: 'test', ...chosen(state), temperatures });
}

function chosen(state: JobState): Pick<Evaluation, 'stage' | 'restoreDigest' | 'isOfBest'> {
  const { stage, epoch } = chosenEpoch(state);
  const restoreDigest = state.storesAfterTest ? '' : restoreOf(state, chosenWeights(state).stored);
  const isOfBest = epoch !== state.cursor.epoch && isBestKeptForTest(state);
  return { stage, restoreDigest, ...(isOfBest && { isOfBest }) };
}

export function stagePlan(state: JobState, stage: number): StagePlan {
  const plan = state.plan.stages[stage];
  invariant(plan !== undefined, `stage ${stage} of ${state.plan.stages.length}`);
  return plan;
}

/** Shifts the start times of the job, stage and epoch, so that durations exclude the time until a resume. */
export function withoutDowntime(state: JobState, now: number): JobState {
  const { at } = state.resumed;
  if (!at) return state;
  const pause = Math.max(0, now - at.stoppedAt);
  const { cursor, stages, startedAt } = state;
  return {
    ...state,
    startedAt: startedAt + pause,
    cursor: { ...cursor, epochStartedAt: cursor.epochStartedAt + pause },
    stages: stages.map((stage) => (stage.endedAt === null ? { ...stage, startedAt: stage.startedAt + pause } : stage)),
  };
}
