// The coordinator's state machine: maps a job state and an event to the next state and a list of effects. Pure: no
// clock, socket or promise. `now` is wall time in milliseconds, which is recorded but never compared. The runtime
// persists the state before it runs the effects.

import { assertNever, boundedText } from '@thaw/common/errors/thaw-error.ts';
import { regularStages } from '@thaw/schedule/resolved-stage.ts';
import { onBestStored } from './checkpoints/best-stored.ts';
import { onCheckpointStored, onCheckpointTaken, requestCheckpoint } from './checkpoints/checkpoints.ts';
import { isAllStored, onStop } from './checkpoints/stopping.ts';
import { onTookOver } from './checkpoints/take-over.ts';
import { onExtracted } from './extraction/pass.ts';
import { onCompileChecked, onFallbackWaited, settleCompileMode } from './membership/compilation.ts';
import { cancel, failWith } from './membership/failing.ts';
import {
  memberOf,
  onExited,
  onFailure,
  onGoodbye,
  onHello,
  onLeaving,
  onLost,
  onReady,
  onScale,
} from './membership/members.ts';
import { onSlowExchange } from './membership/slow-exchange.ts';
import { withSlowdowns } from './membership/speeds.ts';
import { reconcileMembers } from './pauses/regroup.ts';
import { onRestored } from './pauses/resume.ts';
import { onSuspend, onTrainingStopped, onUnsuspend } from './pauses/suspending.ts';
import { onReport } from './reports.ts';
import { onBadSamples, recountBadSamples } from './stages/bad-samples.ts';
import { onStagesFound } from './stages/stage-reuse.ts';
import { record } from './state/event-log.ts';
import { type CoreEvent, type Decision, followedBy } from './state/events.ts';
import { discards } from './state/references.ts';
import { isTerminal, type JobState } from './state/state.ts';

export function decide(state: JobState, event: CoreEvent, now: number): Decision {
  const decision = settleCompileMode(reconcileMembers(state, dispatch(state, event, now), now), now);
  // Blobs that a resumed job does not need were deleted before it started.
  if (event.kind === 'restored') return decision;
  return { ...decision, effects: [...decision.effects, ...discards(state, decision.state)] };
}

function dispatch(state: JobState, event: CoreEvent, now: number): Decision {
  switch (event.kind) {
    case 'started':
      return onStarted(state, now);
    case 'restored':
      return onRestored(state, now, event);
    case 'tookOver':
      return onTookOver(state, now);
    case 'scale':
      return onScale(state, now, event);
    case 'hello':
      return onHello(state, now, event.hello);
    case 'ready':
      return onReady(state, now, event.from, event.ready);
    case 'report':
      return onReport(state, now, event.from, event.report);
    case 'extracted':
      return onExtracted(state, now, event.from, event.extracted);
    case 'groupMeasured':
      return noEffects({ ...state, groupSize: event.size });
    case 'speedsMeasured':
      return noEffects(withSlowdowns(state, event.slowdowns));
    case 'compileChecked':
      return onCompileChecked(state, event.from, event.choice);
    case 'fallbackWaited':
      return onFallbackWaited(state, event.seconds);
    case 'cacheProblem':
      return onCacheProblem(state, now, event.from, event.message);
    case 'badSamples':
      return onBadSamples(state, now, event.samples);
    case 'badSamplesChanged':
      return recountBadSamples(state, now, event);
    case 'stagesFound':
      return onStagesFound(state, now, event);
    case 'checkpointDue':
      return requestCheckpoint(state);
    case 'checkpointTaken':
      return onCheckpointTaken(state, now, event.from, event.taken);
    case 'bestStored':
      return onBestStored(state, now, event.stored);
    case 'checkpointStored':
      return followedBy(onCheckpointStored(state, now, event), (given) => onRestorePointAdvanced(state, given, now));
    case 'reached':
      return noEffects(event.step > state.reachedStep ? { ...state, reachedStep: event.step } : state);
    case 'slowExchange':
      return onSlowExchange(state, now, event.found);
    case 'failure':
      return onFailure(state, now, event);
    case 'leaving':
      return onLeaving(state, now, event.from, event.reason);
    case 'goodbye':
      return onGoodbye(state, now, event.from, event.reason);
    case 'exited':
      return onExited(state, now, event);
    case 'lost':
      return onLost(state, now, event.from, event.reason);
    case 'stop':
      return onStop(state, now, event);
    case 'suspend':
      return onSuspend(state, now, event);
    case 'resume':
      return onUnsuspend(state, now);
    case 'cancel':
      return cancel(state, now, event.reason);
    case 'broken':
      return failWith(state, now, event.code, event.message);
    case 'exported':
      return onExported(state, now, event.weightsDigest);
    case 'published':
      return noEffects({ ...state, outbox: state.outbox.filter(({ sequence }) => sequence > event.sequence) });
    default:
      return assertNever(event, 'event');
  }
}

/** Completes a graceful shutdown, suspension or wait once all progress is checkpointed. */
function onRestorePointAdvanced(before: JobState, state: JobState, now: number): Decision {
  const isMoved = state.restorePoints !== before.restorePoints;
  return isMoved && state.stopping !== null && isAllStored(state) ? onTrainingStopped(state, now) : noEffects(state);
}

function onStarted(state: JobState, now: number): Decision {
  if (state.eventSequence > 0) {
    const isWaiting = state.engine !== null && !state.reuseKnown && !isTerminal(state);
    return { state, effects: isWaiting ? [{ kind: 'findStages' }] : [] };
  }
  const { name, jobDigest, replicas, shards, stages, classSizes, reading, costNote, warnings } = state.plan;
  return noEffects(
    record({ ...state, startedAt: now }, now, {
      kind: 'jobStarted',
      uid: state.uid,
      name,
      jobDigest,
      trainers: replicas,
      shards,
      stages: regularStages(stages).map((stage) => stage.name),
      ...(classSizes && { classes: classSizes }),
      ...(reading && { reading }),
      ...(costNote && { costNote }),
      ...(warnings && { warnings }),
    }),
  );
}

/** Warns once per stage, because every trainer may have the same problem with every pack. */
function onCacheProblem(state: JobState, now: number, from: string, message: string): Decision {
  const { stage } = state.cursor;
  const member = memberOf(state, from);
  if (!member || isTerminal(state) || state.cacheProblemStage === stage) return noEffects(state);
  const entry = { kind: 'cacheProblem', trainer: member.name, message: boundedText(message) } as const;
  return noEffects(record({ ...state, cacheProblemStage: stage }, now, entry));
}

function onExported(state: JobState, now: number, weightsDigest: string): Decision {
  if (isTerminal(state)) return noEffects(state);
  const done: JobState = {
    ...state,
    phase: 'Succeeded',
    reason: 'trained, tested and exported',
    result: { weightsDigest },
  };
  const logged = record(done, now, { kind: 'jobSucceeded', weightsDigest, steps: state.cursor.step });
  return { state: logged, effects: [{ kind: 'ended' }] };
}

function noEffects(state: JobState): Decision {
  return { state, effects: [] };
}
