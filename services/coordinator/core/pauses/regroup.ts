// After every decision, the members that should train are compared with the generation that does. Where they differ,
// training halts and goes on with the right ones; other work is given anew to the members that are left.

import { dropUnanswered } from '../checkpoints/snapshots.ts';
import { changeText, gone, stopText } from '../membership/change-text.ts';
import {
  areAllLeaving,
  chosenMembers,
  isGeneration,
  isTraining,
  surplusMembers,
  wantedNow,
} from '../membership/choose-members.ts';
import { trainersUsed } from '../membership/first-pass.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { without } from '../membership/members.ts';
import { isTransferredTooSlowly } from '../membership/state-transfer.ts';
import { beginTraining, directAgain } from '../stages/progression.ts';
import { record } from '../state/event-log.ts';
import { type Decision, type Effect, followedBy } from '../state/events.ts';
import { isDone, isWaiting, type JobState, type Member, type Work } from '../state/state.ts';
import { ownReady, stillGathering } from './gathering.ts';
import { halt, interruptedBy } from './halting.ts';
import { canEndStep, planHalt } from './planned-halt.ts';
import { settlePreparation } from './preparation.ts';
import { goBack, withoutMember } from './suspending.ts';

/** Makes the changes after which the right members do the work. `before`: the state before the decision. */
export function settleMembers(before: JobState, decision: Decision, now: number): Decision {
  const { state } = decision;
  if (isDone(state)) return decision;
  const released = followedBy(decision, (given) => releaseSurplus(stopForTheLast(given), now));
  return followedBy(regrouped(before, released, now), settlePreparation);
}

function regrouped(before: JobState, released: Decision, now: number): Decision {
  const { phase } = released.state;
  if (phase === 'Suspended') return released;
  const begun = phase === 'Gathering' ? followedBy(released, (given) => gathered(given, now, before.reason)) : released;
  return followedBy(begun, (given) => regroup(given, before, now));
}

/** Has the state stored where all members that train want to leave and nobody is there to take it over. */
function stopForTheLast(state: JobState): JobState {
  if (state.stopping !== null || interruptedBy(state) === null) return state;
  const chosen = chosenMembers(state);
  if (!areAllLeaving(chosen)) return state;
  const names = chosen.map(({ name }) => name).join(', ');
  const reason = `${names} ${chosen.length === 1 ? 'leaves' : 'leave'}, and nobody else trains`;
  return { ...state, stopping: { reason, next: 'wait' } };
}

/**
 * Releases trainers that are not wanted. Those in the middle of a step or an evaluation finish it first; before
 * training, only trainers that ask are released.
 */
function releaseSurplus(state: JobState, now: number): Decision {
  if (!isWaiting(state) && interruptedBy(state) === null) return { state, effects: [] };
  let next = state;
  const effects: Effect[] = [];
  for (const member of surplusMembers(state)) {
    const { incarnation: to, name: trainer, pid, leaving } = member;
    if (state.phase === 'Gathering' && leaving === undefined) continue;
    if (isTraining(state, member) && canEndStep(state)) continue;
    const reason = leaving ?? surplusText(state, member);
    const revision = next.directivesIssued + 1;
    const released = { ...without(next, member), directivesIssued: revision };
    next = record(released, now, { kind: 'trainerLeft', trainer, pid, reason });
    effects.push({ kind: 'release', to, revision, reason });
  }
  return { state: next, effects };
}

function surplusText(state: JobState, { isGuest }: Member): string {
  const { suspended, wanted, plan } = state;
  if (suspended !== null) return 'the job is suspended';
  if (wanted > trainersUsed(state))
    return `the first pass is over, and each trainer trains on whole shards (${plan.shards})`;
  return isGuest ? `the job takes ${plan.trainersMax} trainers at most` : `the job wants ${wanted} trainers`;
}

function regroup(state: JobState, before: JobState, now: number): Decision {
  const { directive, generation } = state;
  if (!directive || !generation) return { state, effects: [] };
  const interrupted = interruptedBy(state);
  if (!interrupted) return replace(state, directive.work as Exclude<Work, { train: unknown }>, now);
  const chosen = chosenMembers(state);
  const isToStop = state.stopping !== null && (before.stopping === null || !('from' in directive.work));
  if (isGeneration(state, chosen) && !isToStop && !isTransferredTooSlowly(state)) return { state, effects: [] };
  if (canEndStep(state)) return planHalt(state, before);
  return halt(state, now, {
    interrupted,
    chosen,
    reason: isToStop ? stopText(state.stopping) : changeText(state, before),
  });
}

/** Directs work other than training anew when members are missing. New trainers wait until training goes on. */
function replace(state: JobState, work: Exclude<Work, { train: unknown }>, now: number): Decision {
  const left = state.members.filter((member) => isTraining(state, member));
  if (left.length === state.generation?.members.length) return { state, effects: [] };
  if (state.stopping?.isJudged) return withoutMember(state, now);
  if (left.length === 0) return goBack(state, now);
  const formed = dropUnanswered(formGeneration(state, left, state.cursor.step + 1));
  return directAgain(recordGeneration(formed, now, `without ${gone(state)}`), work);
}

/** Begins training once trainers and search results are there. `reason`: the job's reason before the decision. */
function gathered(state: JobState, now: number, reason: string): Decision {
  const isComplete = ownReady(state) === wantedNow(state);
  const waiting = state.reason === reason ? stillGathering(state) : state;
  return isComplete && state.reuseKnown ? beginTraining(state, now) : { state: waiting, effects: [] };
}
