// Resumes a job after any kind of stop. Everything that training depends on comes from the newest checkpoint. Monotonic
// counters (term, generation, directives, sync points, events) continue from the stored state. Trainers join again, possibly
// in a different number. A running coordinator takes the same path when every trainer that held the state is lost.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { withFirstEpochs } from '@thaw/results/epoch-numbers.ts';
import { assignChunks } from '../extraction/chunks.ts';
import { wantedNow } from '../membership/choose-members.ts';
import { resumedCompilation } from '../membership/compilation.ts';
import { badSamplesOf } from '../stages/bad-samples.ts';
import { finishEarly, withoutDowntime } from '../stages/progression.ts';
import { dueStages } from '../state/accepted-stages.ts';
import { record } from '../state/event-log.ts';
import type { CoreEvent, Decision, Effect } from '../state/events.ts';
import { initialState } from '../state/initial-state.ts';
import { nothingPending } from '../state/pending.ts';
import { type Checkpoint, isTerminal, type JobState } from '../state/state.ts';
import { stillGathering } from './gathering.ts';

type Restored = Extract<CoreEvent, { readonly kind: 'restored' }>;

export function onRestored(state: JobState, now: number, event: Restored): Decision {
  // The job ended while the checkpoint was being read. A job that ended under an earlier process can be resumed.
  if (event.isSameProcess && isTerminal(state)) return { state, effects: [] };
  const { plan, runToken, checkpoint, restorePoints, damaged, isSameProcess } = event;
  invariant(checkpoint === null || restorePoints.length > 0, 'a checkpoint must have a restore point');
  const stepsRedone = Math.max(0, Math.max(state.cursor.step, state.reachedStep) - (checkpoint?.step ?? 0));
  const fresh = initialState(plan, { uid: state.uid, runToken, coordinatorId: state.coordinatorId, term: state.term });
  const { term, write, engine, generation, directivesIssued, syncPointsIssued, eventSequence, outbox, featureGain } =
    state;
  const { engineChange, progress, head, fallbackWaitSeconds, badCheckedTestSamples } = state;
  // A run that may get another engine checks it again.
  const resumedMode = plan.allowsEngineChange ? undefined : resumedCompilation(state);
  const compilation = runToken === state.runToken ? state.compilation : resumedMode;
  // The new engine repeats every step after the checkpoint.
  const firstStep = (checkpoint?.step ?? 0) + 1;
  // A new run token means that the user has resumed the run.
  const isStillSuspended = state.suspended !== null && runToken === state.runToken;
  const restored: JobState = {
    ...fresh,
    write,
    engine,
    generation,
    directivesIssued,
    syncPointsIssued,
    eventSequence,
    outbox,
    ...(featureGain && { featureGain }),
    ...(progress && { progress }),
    ...(head && { head }),
    ...(compilation && { compilation }),
    ...(engineChange && { engineChange: { ...engineChange, step: Math.min(engineChange.step, firstStep) } }),
    ...(isSameProcess && passProgress(state)),
    ...(isSameProcess && state.hasSlowExchangeLogged && { hasSlowExchangeLogged: true }),
    ...(runToken === state.runToken && state.faults && { faults: state.faults }),
    ...(runToken === state.runToken && fallbackWaitSeconds && { fallbackWaitSeconds }),
    ...(isSameProcess && badCheckedTestSamples && { badCheckedTestSamples }),
    ...(isSameProcess && { wanted: state.wanted, members: state.members }),
    ...(isStillSuspended && { suspended: state.suspended, phase: 'Suspended' as const }),
    ...(isStillSuspended && state.paused && { paused: state.paused }),
    startedAt: now,
    pending: nothingPending,
    restorePoints,
    badSamples: badSamplesOf(event.badSamples),
    reachedStep: checkpoint?.step ?? 0,
    resumed: {
      times: state.resumed.times + 1,
      stepsRedone: state.resumed.stepsRedone + stepsRedone,
      at: checkpoint && { state: checkpoint.state.digest, sums: checkpoint.sums, stoppedAt: checkpoint.at },
    },
    ...(checkpoint && positionOf(checkpoint)),
  };
  const search: Effect[] = engine !== null && !restored.reuseKnown ? [{ kind: 'findStages' }] : [];
  // A suspended job logs its resumption only when the user resumes it.
  if (restored.suspended !== null) return { state: { ...restored, reason: state.reason }, effects: search };
  const corrections = plan.corrections?.slice(state.plan.corrections?.length) ?? [];
  const logged = record(restored, now, {
    kind: 'jobResumed',
    term,
    trainers: wantedNow(restored),
    stepsRedone,
    stages: stagesOf(restored),
    stagesTotal: dueStages(restored).length,
    stage: restored.cursor.stage,
    epoch: restored.cursor.epoch,
    epochInStage: restored.cursor.epochInStage,
    step: restored.cursor.step,
    ...(damaged.length > 0 && { damaged }),
    ...(corrections.length > 0 && { corrections }),
  });
  if (plan.lacksSamples) return finishEarly(withoutDowntime(logged, now), now);
  return { state: stillGathering(logged), effects: search };
}

/** A new process repeats the extraction pass instead, because the store may have lost features while the run was stopped. */
function passProgress({ isPassOver, chunks, headScores, firstUnsharedStage }: JobState): Partial<JobState> {
  return {
    ...(isPassOver && { isPassOver }),
    ...(headScores && { headScores }),
    ...(chunks && { chunks: assignChunks(chunks, new Set()) }),
    ...(firstUnsharedStage !== undefined && { firstUnsharedStage }),
  };
}

/** The job progress stored in a checkpoint, advanced to the checkpoint's step. */
function positionOf({ schedule, step }: Checkpoint): Partial<JobState> {
  const { cursor, ...rest } = schedule;
  return { ...rest, cursor: { ...cursor, step }, reuseKnown: true };
}

/** Summarizes the stages trained before the resume, for progress displays. */
function stagesOf({ stages, plan }: JobState) {
  return withFirstEpochs(stages, ({ epochsDone }) => epochsDone).map(({ stage, best, firstEpoch, epochs }) => {
    const validation = epochs.find(({ epoch }) => epoch === best?.epoch)?.validation ?? null;
    return {
      stage,
      name: plan.stages[stage]?.name ?? '',
      firstEpoch,
      best: best && validation ? { epoch: best.epoch, validation } : null,
      ...(plan.stages[stage] && { metric: plan.stages[stage].metric }),
    };
  });
}
