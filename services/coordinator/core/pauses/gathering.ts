// The Gathering phase: before training, the job waits for its trainers and for the stage cache lookup.

import { chosenMembers, wantedNow } from '../membership/choose-members.ts';
import { awaitsSecondCheck } from '../membership/compilation.ts';
import type { JobState } from '../state/state.ts';

/** Whether the job can start, or continue from a checkpoint. */
export function hasEnoughTrainers(state: JobState): boolean {
  const { trainersMin, startsEarly } = state.plan;
  // The replacement for a faulty node may never come.
  return readyReplicas(state) >= (startsEarly || state.faults ? trainersMin : wantedNow(state));
}

/** Number of ready trainers, excluding guests, which the job does not wait for. */
function readyReplicas(state: JobState): number {
  return chosenMembers(state).filter(({ isGuest }) => !isGuest).length;
}

/** Updates the state's reason to explain why training has not started. */
export function stillGathering(state: JobState): JobState {
  const wanted = wantedNow(state);
  const ready = readyReplicas(state);
  // Loading a large model takes minutes, which looks like a hang unless it is reported.
  const loading = state.members.filter((member) => !member.ready && !member.isGuest).length;
  const others = loading > 0 ? `, ${loading} loading and testing the model` : '';
  const check = awaitsSecondCheck(state) ? '; a compile mode failed its check, which another trainer must confirm' : '';
  const reason =
    ready === wanted ? 'looking for cached stages' : `${ready} of ${wanted} trainers ready${others}${check}`;
  return state.reason === reason ? state : { ...state, reason };
}
