// The order of a job's work: train an epoch, evaluate it, store it when it is the best or the stage's last, go on with
// the next epoch or stage, and after the last one test the chosen weights. Each function takes a state whose members
// have all reported and issues the next directive. A language model is tested before the first epoch as well. A job
// with retention measures the previous task before training and in every epoch. A job that repeats tests its served
// model before the new one.

import { assignParts } from '@thaw/common/data/evaluation-parts.ts';
import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import { epochsOf, type StagePlan, stepsInEpoch } from '@thaw/common/job/job-plan.ts';
import { temperatureGrid } from '@thaw/common/objectives/classification/temperature.ts';
import type { Ranking, RolledBack } from '@thaw/common/results/figures.ts';
import { isLess } from '@thaw/common/results/metric-text.ts';
import { sourceState } from '@thaw/common/wire/source-state.ts';
import { withSchedule } from '../checkpoints/snapshots.ts';
import { chosenMembers } from '../membership/choose-members.ts';
import { issueDirective } from '../membership/directive.ts';
import { fail } from '../membership/failing.ts';
import { isPassDue } from '../membership/first-pass.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { isPauseDue } from '../pauses/pause-point.ts';
import { pauseHere } from '../pauses/suspending.ts';
import { record } from '../state/event-log.ts';
import type { Decision } from '../state/events.ts';
import { keepStage } from '../state/kept-stage.ts';
import { needsRanking } from '../state/ranking.ts';
import { epochsKey, inputAfter, stageKey } from '../state/stage-key.ts';
import { chosenWeights, entryOf, lastStanding } from '../state/standing.ts';
import {
  currentStage,
  type EvaluatedSet,
  type JobState,
  type StageRecord,
  type StoredState,
  sourceEpoch,
  type TrainWork,
  type Work,
} from '../state/state.ts';
import { epochStart } from './progress.ts';
import { withoutPause } from './standstill.ts';

/** Forms the generation of the wanted trainers, which are ready, and enters the first stage that is not trained yet. */
export function beginTraining(state: JobState, now: number): Decision {
  // Blocks are measured on whole shards; further trainers join as soon as the first pass begins.
  const membersMax = needsRanking(state, state.stages.length) ? state.plan.shards : undefined;
  const members = chosenMembers(state).slice(0, membersMax);
  const generation = formGeneration(state, members, state.cursor.step + 1);
  const formed = recordGeneration(generation, now, 'every trainer is ready');
  if (state.plan.isToFinish) return afterLastStage(withoutRest(formed, now), now);
  if (state.resumed.at)
    return trainEpoch(withoutPause(formed, now), now, { ...takenUp(state), restoreDigest: state.resumed.at.state });
  return measureSource(formed, now);
}

/** The job as if it ended with the best epoch that is stored. */
function withoutRest(state: JobState, now: number): JobState {
  const stages = state.stages.filter(({ best }) => best?.stored);
  const { resumed } = state;
  const cut: JobState = { ...state, stages, resumed: { ...resumed, at: null } };
  if (stages.length === 0 || currentStage(cut).ended !== null) return cut;
  const ended = { ...currentStage(cut), ended: 'the run was to finish here' };
  return closeStage({ ...cut, stages: [...stages.slice(0, -1), ended] }, now);
}

/** Measures what has to be known of the source model, one thing after the other, then begins the stages. */
export function measureSource(state: JobState, now: number): Decision {
  if (state.plan.prompts && !state.baseline) return testSource(state);
  if (state.plan.retention && !state.oldTask) return evaluateOldTask(state, { isBefore: true });
  return beginStages(state, now);
}

/** Tests the source model on the set that the result is tested on. */
function testSource(state: JobState): Decision {
  const reason = 'testing the model as it is before training';
  return evaluate({ ...state, phase: 'Evaluating', reason }, { split: 'test', restoreDigest: sourceState });
}

/** Whether an evaluation tests the source model; every later test is of trained weights. */
export function isOfSource({ split, restoreDigest }: Extract<Work, { kind: 'evaluate' }>): boolean {
  return split === 'test' && restoreDigest === sourceState;
}

/** How a resumed epoch begins. A snapshot of a stage's very beginning was taken before the optimizer was reset. */
function takenUp(state: JobState): Pick<Entry, 'resetOptimizer'> {
  const { stage, step, stageFirstStep } = state.cursor;
  const isBeginning = stage > 0 && step + 1 === stageFirstStep;
  return { resetOptimizer: isBeginning && stagePlan(state, stage).optimizerState === 'reset' };
}

/** Goes on with the first stage that is not trained to its end, or does what follows the last one. */
function beginStages(state: JobState, now: number): Decision {
  const current = state.stages.at(-1);
  if (current && current.ended === null && state.held)
    return nextEpoch(state, now, { restoreDigest: state.held.digest });
  const isStored = state.stages.length > 0 || state.held !== null;
  return mayRollBack(state) && !isStored ? storeSource(state) : enterNextStage(state, now);
}

function mayRollBack({ plan }: JobState): boolean {
  return plan.retention?.maxDrop != null && plan.retention.onExceed === 'rollback';
}

export function enterNextStage(state: JobState, now: number): Decision {
  if (isPauseDue(state)) return pauseHere(state, now);
  const next = state.stages.length;
  if (needsRanking(state, next)) return measureBlocks(state);
  return next < state.plan.stages.length ? enterStage(state, now, next) : afterLastStage(state, now);
}

function enterStage(state: JobState, now: number, stage: number): Decision {
  const plan = stagePlan(state, stage);
  const firstStep = state.cursor.step + 1;
  const previous = state.stages.at(-1);
  const input = previous && state.held ? inputAfter(state.stages, state.held) : null;
  const entry = entryOf(state, plan);
  const sameEpochs = epochsKey(state, stage, input);
  const opened: StageRecord = {
    stage,
    key: stageKey(state, stage, input),
    ...(sameEpochs && { epochsKey: sameEpochs }),
    reused: null,
    startedAt: now,
    endedAt: null,
    ended: null,
    firstStep,
    steps: 0,
    epochsDone: 0,
    epochs: [],
    plateau: null,
    ...((mayRollBack(state) || plan.onWorse) && entry && { entry }),
    best: null,
  };
  const entered = record({ ...state, stages: [...state.stages, opened] }, now, {
    kind: 'stageStarted',
    stage,
    name: plan.name,
    epochsMax: epochsOf(plan),
    stepsMax: plan.steps,
    metric: plan.metric,
  });
  const restoreDigest = beginningWith(state, entry);
  const epoch = previous ? state.cursor.epoch + 1 : 0;
  const cursor = { ...state.cursor, stage, epochInStage: 0, epoch, stageFirstStep: firstStep };
  const resetOptimizer = previous !== undefined && plan.optimizerState === 'reset';
  return trainEpoch({ ...entered, cursor }, now, { restoreDigest, resetOptimizer });
}

/**
 * Digest of the state that a stage begins with. For the first stage that is the source, which members need not hold:
 * they may have trained, and lost, another run of the stage.
 */
function beginningWith(state: JobState, entry: StoredState | null): string {
  return state.stages.length > 0 && entry ? restoreOf(state, entry) : sourceState;
}

/** Digest of the state that members restore after a finished stage; empty when they already hold it. */
function restoreOf(state: JobState, { digest, epoch }: StoredState): string {
  // Members hold what they have trained: nothing of a reused stage, and after blocks were ranked the weights that these
  // were measured with, or the served model that they have tested. A rolled-back stage leads back to the state of an
  // earlier epoch.
  const work = state.directive?.work;
  const hasTrained = work !== undefined && work.kind !== 'rank' && !(work.kind === 'evaluate' && work.isOfServed);
  return currentStage(state).reused === null && hasTrained && epoch === state.cursor.epoch ? '' : digest;
}

/** Measures which blocks to thaw first, with the previous stage's best weights, whatever the next stage begins with. */
function measureBlocks(state: JobState): Decision {
  const entry = entryOf(state, { onEnter: 'restoreBest' });
  const measuring: JobState = { ...state, phase: 'Evaluating', reason: 'measuring which blocks to thaw first' };
  const restoreDigest = beginningWith(state, entry);
  return issueDirective(measuring, { kind: 'rank', restoreDigest });
}

/** Goes on after all members have measured the same ranking. */
export function goOnRanked(state: JobState, now: number, ranking: Ranking): Decision {
  const stages = [...state.stages.slice(0, -1), { ...currentStage(state), ranking }];
  const ranked = record({ ...state, stages }, now, {
    kind: 'blocksRanked',
    stage: currentStage(state).stage,
    ...ranking,
  });
  const next = enterNextStage(ranked, now);
  return { state: next.state, effects: [...next.effects, keepStage(ranked)] };
}

interface Entry {
  readonly restoreDigest: string;
  readonly resetOptimizer: boolean;
}

const goOn: Entry = { restoreDigest: '', resetOptimizer: false };

/** Trains the whole epoch, or what is left of one that is resumed. */
function trainEpoch(state: JobState, now: number, entry: Entry = goOn): Decision {
  const { stage, epochInStage, epoch, step, stageFirstStep } = state.cursor;
  const plan = stagePlan(state, stage);
  const { at } = state.resumed;
  const epochFirstStep = epochStart(state);
  const lastStep = epochFirstStep + stepsInEpoch(plan, epochInStage) - 1;
  invariant(at !== null || step + 1 === epochFirstStep, `epoch ${epoch} begins after step ${step}`);
  const cursor = at ? state.cursor : { ...state.cursor, epochStartedAt: now };
  const steps = { firstStep: step + 1, lastStep, stageFirstStep, epochFirstStep, soFar: at?.sums ?? null };
  const all = { restoring: [], snapshotMember: 0, handOver: null };
  return directTraining({ ...state, cursor }, { stage, epoch, ...steps, ...entry, ...all });
}

/** Directs training. Where trainers share features, they compute those of the frozen layers first. */
export function directTraining(state: JobState, train: TrainWork): Decision {
  if (isPassDue(state)) {
    const passing: JobState = {
      ...state,
      phase: 'Training',
      reason: 'the first pass: all trainers compute frozen features',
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

export function evaluateEpoch(state: JobState): Decision {
  return evaluate({ ...state, phase: 'Evaluating', reason: 'validating' }, { split: 'validation', restoreDigest: '' });
}

/** Measures the previous task: before training with the source model, afterwards with the weights that members hold. */
export function evaluateOldTask(state: JobState, { isBefore }: { readonly isBefore: boolean }): Decision {
  const reason = isBefore ? 'the old task before training' : 'what is left of the old task';
  const restoreDigest = isBefore ? sourceState : '';
  return evaluate({ ...state, phase: 'Evaluating', reason }, { split: 'retention', restoreDigest });
}

interface Evaluation {
  readonly split: EvaluatedSet;
  readonly restoreDigest: string;
  readonly temperatures?: readonly number[];
  readonly isForThresholds?: true;
  readonly isOfServed?: true;
  /** The stage whose network is evaluated; by default the cursor's. */
  readonly stage?: number;
}

function evaluate(state: JobState, { split, restoreDigest, temperatures = [], ...of }: Evaluation): Decision {
  const { stage = state.cursor.stage, isForThresholds, isOfServed } = of;
  const { epoch } = state.cursor;
  const partOwners = ownersOf(state, split);
  return issueDirective(state, {
    ...{ kind: 'evaluate', stage, epoch, split, partOwners, restoreDigest, temperatures },
    ...(isForThresholds && { isForThresholds }),
    ...(isOfServed && { isOfServed }),
  });
}

function ownersOf({ plan, generation }: JobState, split: EvaluatedSet): readonly number[] {
  return assignParts(plan.parts[split] ?? 0, generation?.members.length ?? 0);
}

/** Directs the same work to other members; what the former ones found is dropped. */
export function directAgain(state: JobState, work: Exclude<Work, { train: unknown }>): Decision {
  switch (work.kind) {
    case 'evaluate':
      return issueDirective(state, { ...work, partOwners: ownersOf(state, work.split) });
    case 'store':
      return issueDirective(state, { ...work, member: 0 });
    case 'rank':
    case 'finish':
      return issueDirective(state, work);
    default:
      return assertNever(work, 'work');
  }
}

/** Has member 0 store what all members hold. The bytes are the same, whichever member stores them. */
export function storeState(state: JobState, isBest: boolean): Decision {
  return store(state, { isBest, reason: isBest ? 'a new best epoch' : 'end of a stage' });
}

/** Stores what the first stage begins with, in case it has to be rolled back. */
function storeSource(state: JobState): Decision {
  return store(state, { isBest: false, reason: 'what training begins with' });
}

function store(state: JobState, { isBest, reason }: { readonly isBest: boolean; readonly reason: string }): Decision {
  return issueDirective({ ...state, phase: 'Storing', reason }, { kind: 'store', member: 0, isBest });
}

/** Goes on after an epoch was evaluated and stored: with the next epoch, the next stage, or the test. */
export function goOnAfterEpoch(state: JobState, now: number): Decision {
  const stage = currentStage(state);
  if (stage.ended === null) {
    const { cursor } = state;
    const betweenSeconds = (now - cursor.epochStartedAt) / 1000 - (stage.epochs.at(-1)?.trainSeconds ?? 0);
    return nextEpoch({ ...state, cursor: { ...cursor, betweenSeconds } }, now, goOn);
  }
  return isWorse(state) ? rollBackStage(state, now, {}) : leaveStage(state, now);
}

/** Whether the current stage is one that is undone for its best epoch, which is worse than that of the stage before. */
function isWorse(state: JobState): boolean {
  const { stage, best } = currentStage(state);
  const { onWorse, metric } = stagePlan(state, stage);
  const before = lastStanding(state.stages.slice(0, -1));
  const value = before?.epochs.find(({ epoch }) => epoch === before.best?.epoch)?.validation?.[metric];
  if (!onWorse || !best || value === undefined) return false;
  return isLess(metric) ? best.value > value : best.value < value;
}

function nextEpoch(state: JobState, now: number, entry: Pick<Entry, 'restoreDigest'>): Decision {
  if (isPauseDue(state)) return pauseHere(state, now);
  const { cursor } = state;
  const next = { ...cursor, epochInStage: cursor.epochInStage + 1, epoch: cursor.epoch + 1 };
  return trainEpoch({ ...state, cursor: next }, now, { ...goOn, ...entry });
}

function leaveStage(state: JobState, now: number): Decision {
  const closed = closeStage(state, now);
  const next = enterNextStage(closed, now);
  // The stage is kept first, because a job that pauses here deletes every state that it does not need itself.
  return { state: next.state, effects: [keepStage(closed), ...next.effects] };
}

/** Undoes the current stage: what it began with is in force again, as if the stage were not there. Counters go on. */
export function rollBackStage(state: JobState, now: number, why: Omit<RolledBack, 'toEpoch'>): Decision {
  const { entry, best, ...stage } = currentStage(state);
  invariant(entry !== undefined, 'a stage that may be rolled back knows what it began with');
  const rolledBack: RolledBack = { ...why, toEpoch: entry.epoch === sourceEpoch ? null : entry.epoch };
  const undone: StageRecord = { ...stage, entry, rolledBack, best: best && { ...best, stored: null } };
  const stages = [...state.stages.slice(0, -1), undone];
  return leaveStage({ ...state, stages, held: entry }, now);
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

export function afterLastStage(state: JobState, now: number): Decision {
  if (!lastStanding(state.stages)) return fail(state, now, { code: 'NothingLeft', message: nothingLeft(state) });
  const { served } = state.plan.artifacts;
  if (served !== undefined && !state.servedTest) return testServed(state, served);
  if (state.plan.calibrate === 'thresholds') return chooseThresholds(state);
  return state.plan.calibrate === 'temperature' ? fitTemperature(state) : test(state);
}

function nothingLeft({ plan }: JobState): string {
  if (plan.isToFinish) return 'found no best epoch that was stored; expected one: go on without --finish';
  const names = plan.stages.map(({ name }) => `"${name}"`).join(', ');
  return (
    `found every stage rolled back (${names}); expected one whose epochs cost the old task at most ` +
    `retention.maxDrop, which is ${plan.retention?.maxDrop}. Lower rates or fewer thawed layers forget less`
  );
}

/** Tests the served model in the stage of the chosen weights, so that both take the same frozen features. */
function testServed(state: JobState, restoreDigest: string): Decision {
  const testing: JobState = { ...state, phase: 'Evaluating', reason: 'testing the model that is served' };
  return evaluate(testing, { split: 'test', restoreDigest, stage: chosenWeights(state).stage, isOfServed: true });
}

/**
 * Fits the temperature to the chosen weights on the validation set. The test set would not do: it measures the result.
 */
function fitTemperature(state: JobState): Decision {
  const fitting: JobState = { ...state, phase: 'Evaluating', reason: 'fitting the temperature' };
  return evaluate(fitting, { split: 'validation', ...chosen(state), temperatures: temperatureGrid });
}

/** Evaluates the chosen weights on the validation set, by which each label gets its threshold. */
function chooseThresholds(state: JobState): Decision {
  const choosing: JobState = { ...state, phase: 'Evaluating', reason: 'choosing the thresholds of the labels' };
  return evaluate(choosing, { split: 'validation', ...chosen(state), isForThresholds: true });
}

export function test(state: JobState): Decision {
  const testing: JobState = { ...state, phase: 'Evaluating', reason: 'testing the chosen weights' };
  const { temperature } = state.calibration ?? {};
  const temperatures = temperature === undefined ? [] : [temperature, 1];
  return evaluate(testing, { split: 'test', ...chosen(state), temperatures });
}

function chosen(state: JobState): Required<Pick<Evaluation, 'restoreDigest' | 'stage'>> {
  const { stage, stored } = chosenWeights(state);
  return { restoreDigest: restoreOf(state, stored), stage };
}

/** Ends the work of the trainers, which may leave while the result is written. */
export function exportResult(state: JobState): Decision {
  // Unfinished snapshots are of no use once training is over.
  const pending = { ...state.pending, schedules: [], snapshots: [] };
  const exporting: JobState = { ...state, pending, phase: 'Exporting', reason: 'writing the model and the report' };
  const { state: directed, effects } = issueDirective(exporting, {
    kind: 'finish',
    outcome: 'Trained',
    reason: 'the job is trained and tested',
  });
  return { state: directed, effects: [...effects, { kind: 'export' }] };
}

export function stagePlan(state: JobState, stage: number): StagePlan {
  const plan = state.plan.stages[stage];
  invariant(plan !== undefined, `stage ${stage} of ${state.plan.stages.length}`);
  return plan;
}
