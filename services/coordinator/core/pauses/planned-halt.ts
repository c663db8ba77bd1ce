// A planned halt handles a membership change that is not urgent. All members finish the current step first, so no work
// is wasted. They agree on the step through their announcements, as for a checkpoint. An urgent change in the meantime
// halts training immediately.

import { invariant } from '@thaw/common/errors/thaw-error.ts';
import { localStepsOf, roundsOf } from '@thaw/schedule/rounds.ts';
import { changeText } from '../membership/change-text.ts';
import { chosenMembers, isTraining } from '../membership/choose-members.ts';
import { formGeneration } from '../membership/generation.ts';
import type { Decision } from '../state/events.ts';
import type { Member } from '../state/member.ts';
import type { JobState } from '../state/state.ts';
import { interruptedBy, onHaltedAsPlanned } from './halting.ts';

/**
 * Whether all members are available to finish a step and have started taking steps. Before the first step they compute
 * features, and new trainers should share that work.
 */
export function canEndStep({ directive, generation, members, stopping, reachedStep }: JobState): boolean {
  if (directive?.work.kind !== 'train' || stopping !== null) return false;
  if (reachedStep < directive.work.train.firstStep) return false;
  const staying = new Set(members.filter(({ leaving }) => leaving === undefined).map(({ incarnation }) => incarnation));
  return generation?.members.every(({ incarnation }) => staying.has(incarnation)) ?? false;
}

/** A shorter round ends too soon for heartbeats to show its progress. */
const restartedLocalStepsMin = 16;

/** Whether the `chosen` members would repeat the current round of local steps before the generation finishes it. */
export function isRestartFaster(state: JobState, chosen: readonly Member[]): boolean {
  const { directive, plan, reachedStep, syncPoint } = state;
  if (directive?.work.kind !== 'train' || syncPoint?.kind === 'halt' || chosen.length === 0) return false;
  const { train } = directive.work;
  const localSteps = localStepsOf(plan.stages[train.stage] ?? {});
  if (localSteps < restartedLocalStepsMin) return false;
  const round = [...roundsOf(train, localSteps)].find(({ last }) => last > reachedStep);
  if (!round) return false;
  const shareLeft = (round.last - reachedStep - 1) / (round.last - round.first + 1);
  return slowestLoad(formGeneration(state, chosen, 0)) < shareLeft * slowestLoad(state);
}

/** The time of a step, in shards of a typical trainer. */
function slowestLoad({ generation, members }: JobState): number {
  const slowdowns = new Map(members.map(({ incarnation, slowdown }) => [incarnation, slowdown]));
  const loads = generation?.members.map(
    ({ incarnation }, member) =>
      generation.shardOwners.filter((owner) => owner === member).length * (slowdowns.get(incarnation) ?? 1),
  );
  return Math.max(...(loads ?? []));
}

/** Plans a halt after a common step. `before`: the state before the decision that asks for it. */
export function requestHalt(state: JobState, before: Pick<JobState, 'wanted'>): Decision {
  const { directive, syncPoint, generation } = state;
  if (!directive || syncPoint?.kind === 'halt') return { state, effects: [] };
  const number = state.syncPointsIssued + 1;
  const { revision } = directive;
  const planned: JobState = {
    ...state,
    syncPointsIssued: number,
    syncPoint: { number, kind: 'halt', revision, wanted: before.wanted },
  };
  return {
    state: planned,
    effects: [{ kind: 'syncPoint', to: generation?.members.map(({ incarnation }) => incarnation) ?? [] }],
  };
}

/** Whether all remaining members have halted after the same step. Leaving members are not awaited. */
export function hasStepEnded(state: JobState): boolean {
  const { directive, generation, syncPoint, pending } = state;
  if (directive?.work.kind !== 'train' || syncPoint?.kind !== 'halt') return false;
  const staying = chosenMembers(state).filter((member) => isTraining(state, member));
  const awaited = staying.length > 0 ? staying : (generation?.members ?? []);
  return awaited.every(({ incarnation }) => pending.results[incarnation]?.halted);
}

/** Resumes after a planned halt. The members of the next generation are selected only now. */
export function onStepEnded(state: JobState, now: number): Decision {
  const { syncPoint } = state;
  const interrupted = interruptedBy(state);
  invariant(interrupted !== null && syncPoint?.kind === 'halt', 'training halted without an open halt plan');
  const halting = { interrupted, chosen: chosenMembers(state), reason: changeText(state, syncPoint) };
  return onHaltedAsPlanned(state, now, halting);
}
