// Reconciles membership after every decision: compares the members that should train with the current generation. If
// they differ, training halts and resumes with the right members. Other work is reassigned to the remaining members.

import { dropPendingCheckpoints } from '../checkpoints/checkpoints.ts';
import { regroupPass } from '../extraction/pass.ts';
import { addToEarliest } from '../membership/assignment.ts';
import { changeText, departingNames, stopText } from '../membership/change-text.ts';
import {
  areAllLeaving,
  chosenMembers,
  idleMembers,
  isGeneration,
  isTraining,
  surplusMembers,
} from '../membership/choose-members.ts';
import { issueDirective } from '../membership/directive.ts';
import { formGeneration, recordGeneration } from '../membership/generation.ts';
import { usableTrainers } from '../membership/group-size.ts';
import { withoutMember } from '../membership/members.ts';
import { withPrefetch } from '../membership/prefetch.ts';
import { reissueWork, startTraining } from '../stages/progression.ts';
import { unstoredBestEpoch } from '../state/best-epoch.ts';
import { record } from '../state/event-log.ts';
import { type Decision, type Effect, followedBy } from '../state/events.ts';
import type { Generation, Member } from '../state/member.ts';
import { isDone, isWaiting, type JobState, type Work } from '../state/state.ts';
import { hasEnoughTrainers, stillGathering } from './gathering.ts';
import { halt, interruptedBy } from './halting.ts';
import { canEndStep, isRestartFaster, requestHalt } from './planned-halt.ts';
import { reconcileCacheWarmup } from './preparation.ts';
import { onMemberLostAtPause, rollBackToCheckpoint } from './suspending.ts';

/** Extends a decision with the necessary membership changes. `before` is the state before the decision. */
export function reconcileMembers(before: JobState, decision: Decision, now: number): Decision {
  const { state } = decision;
  if (isDone(state)) return decision;
  const released = followedBy(decision, (given) => releaseSurplus(checkpointIfAllLeave(given), now));
  const checked = followedBy(regrouped(before, released, now), (given) => reconcileBestHolders(given, now));
  const planned = { ...checked, state: withPrefetch(checked.state, before) };
  const isReplanned = planned.state.prefetch !== before.prefetch;
  return followedBy(followedBy(planned, reconcileCacheWarmup), (given) => reconcileIdle(given, now, isReplanned));
}

/** Forgets the holders of the best epoch that no longer train, and rolls back if its only copies are gone with them. */
function reconcileBestHolders(state: JobState, now: number): Decision {
  if (state.directive === null || isDone(state)) return { state, effects: [] };
  const { bestHolders: before = [] } = state;
  const bestHolders = before.filter((incarnation) => isTraining(state, { incarnation }));
  if (bestHolders.length === 0 && unstoredBestEpoch(state) !== null) return rollBackToCheckpoint(state, now);
  return { state: bestHolders.length < before.length ? { ...state, bestHolders } : state, effects: [] };
}

function regrouped(before: JobState, released: Decision, now: number): Decision {
  const { phase } = released.state;
  if (phase === 'Suspended') return released;
  const begun =
    phase === 'Gathering' ? followedBy(released, (given) => startIfReady(given, now, before.reason)) : released;
  return followedBy(begun, (given) => regroup(given, before, now));
}

/** Requests a checkpoint if all training members are leaving and no trainer can take over their state. */
function checkpointIfAllLeave(state: JobState): JobState {
  if (state.stopping !== null || interruptedBy(state) === null) return state;
  const chosen = chosenMembers(state);
  if (!areAllLeaving(chosen)) return state;
  const names = chosen.map(({ name }) => name).join(', ');
  const reason = `${names} ${chosen.length === 1 ? 'is' : 'are'} leaving, and no other trainer remains`;
  return { ...state, stopping: { reason, next: 'wait' } };
}

/**
 * Releases surplus trainers after they finish their current step or evaluation. Before training, only trainers that ask
 * to leave are released.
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
    const released = { ...withoutMember(next, member), directivesIssued: revision };
    next = record(released, now, { kind: 'trainerLeft', trainer, pid, reason });
    effects.push({ kind: 'release', to, revision, reason });
  }
  return { state: next, effects };
}

function surplusText(state: JobState, { isGuest }: Member): string {
  const { suspended, wanted, plan } = state;
  if (suspended !== null) return 'the job is suspended';
  if (wanted > usableTrainers(state))
    return `feature extraction is done, and training uses at most one trainer per shard (${plan.shards})`;
  return isGuest
    ? `the job's trainer limit is ${plan.trainersMax}`
    : `the job is scaled to ${wanted} ${wanted === 1 ? 'trainer' : 'trainers'}`;
}

function regroup(state: JobState, before: JobState, now: number): Decision {
  const { directive, generation } = state;
  if (!directive || !generation) return { state, effects: [] };
  if (directive.work.kind === 'pass' && state.stopping === null) return regroupPass(state, before, now);
  const interrupted = interruptedBy(state);
  if (!interrupted) return reassignWork(state, directive.work as Exclude<Work, { train: unknown }>, now);
  const chosen = chosenMembers(state);
  const shouldStop = state.stopping !== null && (before.stopping === null || !('from' in directive.work));
  const isOutdated =
    (state.isUnbalanced && directive.work.kind === 'train') || (directive.skipsReadableSamples && canEndStep(state));
  if (isGeneration(state, chosen) && !shouldStop && !isOutdated) return { state, effects: [] };
  if (canEndStep(state) && !isRestartFaster(state, chosen)) return requestHalt(state, before);
  return halt(state, now, {
    interrupted,
    chosen,
    reason: shouldStop ? stopText(state.stopping) : changeText(state, before),
  });
}

/** Reassigns work other than training when members are missing. New trainers wait until training resumes. */
function reassignWork(state: JobState, work: Exclude<Work, { train: unknown }>, now: number): Decision {
  const remainingMembers = state.members.filter((member) => isTraining(state, member));
  if (remainingMembers.length === state.generation?.members.length) return { state, effects: [] };
  if (state.stopping?.isJudged) return onMemberLostAtPause(state, now);
  if (remainingMembers.length === 0) return rollBackToCheckpoint(state, now);
  const formed = dropPendingCheckpoints(formGeneration(state, remainingMembers, state.cursor.step + 1));
  const recorded = recordGeneration(formed, now, `without ${departingNames(state)}`);
  return work.kind === 'evaluate'
    ? resumeEvaluation(recorded, work, state.generation as Generation)
    : reissueWork(recorded, work);
}

/** Starts training once the trainers are ready and the stage cache lookup is done. `reason` predates the decision. */
function startIfReady(state: JobState, now: number, reason: string): Decision {
  const waiting = state.reason === reason ? stillGathering(state) : state;
  return hasEnoughTrainers(state) && state.reuseKnown ? startTraining(state, now) : { state: waiting, effects: [] };
}

/**
 * Idle trainers are ready and wanted, but would slow the current stage down. They drop their training state, and join
 * again like new trainers. Issues, replaces or clears `state.idle`, the directive that tells idle trainers to wait.
 * `isReplanned` issues it again, because it also names the copies that they fetch.
 */
function reconcileIdle(state: JobState, now: number, isReplanned: boolean): Decision {
  const { idle: before, ...others } = state;
  const { members, reason } = idleMembers(state);
  const to = members.map(({ incarnation }) => incarnation);
  const isSame = to.join() === (before?.members.join() ?? '');
  if (isSame && (!isReplanned || !before)) return { state, effects: [] };
  if (to.length === 0) return { state: others, effects: [] };
  const revision = state.directivesIssued + 1;
  const directed: JobState = { ...others, directivesIssued: revision, idle: { revision, members: to, reason } };
  const entry = { kind: 'trainersIdle', trainers: members.map(({ name }) => name), reason } as const;
  return { state: isSame ? directed : record(directed, now, entry), effects: [{ kind: 'direct', to }] };
}

/**
 * Continues an evaluation after the loss of members. The others keep their parts, and the sums that they have so far.
 * Deals the lost members' parts out to the members of the state's generation. `work` was directed to `before`.
 */
function resumeEvaluation(state: JobState, work: Extract<Work, { kind: 'evaluate' }>, before: Generation): Decision {
  const remaining = (state.generation as Generation).members.map(({ incarnation }) => incarnation);
  const kept = work.partOwners.map((owner) => remaining.indexOf(before.members[owner]?.incarnation ?? ''));
  const loads = remaining.map((_, member) => kept.filter((owner) => owner === member).length);
  const slowdowns = remaining.map((one) => state.members.find(({ incarnation }) => incarnation === one)?.slowdown ?? 1);
  const partOwners = kept.map((owner) => (owner >= 0 ? owner : addToEarliest(loads, slowdowns)));
  return issueDirective(state, {
    ...work,
    partOwners,
    firstRevision: work.firstRevision ?? state.directive?.revision ?? 0,
  });
}
