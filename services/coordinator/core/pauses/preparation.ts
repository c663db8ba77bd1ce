// New trainers prepare while the others train: each computes the features of its future shards, so that joining causes
// no stall. Trainers that arrive together prepare and join together. Like a directive, the request is numbered and
// resent until it is answered. It is replaced when more trainers arrive or another stage starts.

import { joiningMembers, wantedMembers } from '../membership/choose-members.ts';
import { formGeneration } from '../membership/generation.ts';
import type { Decision } from '../state/events.ts';
import type { Generation, Member } from '../state/member.ts';
import { isListed } from '../state/memoized.ts';
import type { JobState, TrainWork } from '../state/state.ts';
import { interruptedBy } from './halting.ts';

/** Issues, replaces or clears `state.preparation`, the request that joining trainers fill their feature caches. */
export function reconcileCacheWarmup(state: JobState): Decision {
  const joining = joiningMembers(state);
  if (state.directive === null || state.stopping !== null || joining.length === 0) return withPreparation(state, null);
  const interrupted = interruptedBy(state);
  if (!interrupted || isPreparationCurrent(state, interrupted.train, joining))
    return withPreparation(state, state.preparation);
  const { train } = interrupted;
  const formed = formGeneration(state, wantedMembers(state), train.epochFirstStep);
  const revision = state.directivesIssued + 1;
  const to = joining.map(({ incarnation }) => incarnation);
  const generation = formed.generation as Generation;
  const preparation = { revision, generation, train: wholeEpoch(train), joining: to, prepared: [] };
  return { state: { ...state, directivesIssued: revision, preparation }, effects: [{ kind: 'direct', to }] };
}

/**
 * Whether the preparation still fits these trainers. One for an earlier stage does if all have finished it, because it
 * has the features that all stages share.
 */
function isPreparationCurrent({ preparation }: JobState, { stage }: TrainWork, joining: readonly Member[]): boolean {
  if (preparation === null) return false;
  const includesAll = joining.every(({ incarnation }) => isListed(preparation.joining, incarnation));
  return (
    includesAll && (preparation.train.stage === stage || preparation.prepared.length === preparation.joining.length)
  );
}

function wholeEpoch(train: TrainWork): TrainWork {
  const { epochFirstStep: firstStep } = train;
  return {
    ...train,
    firstStep,
    priorSums: null,
    restoreDigest: '',
    restoring: [],
    resetOptimizer: false,
    transfer: null,
  };
}

export function onPrepared(state: JobState, from: string): Decision {
  const { preparation } = state;
  if (!preparation?.joining.includes(from) || preparation.prepared.includes(from))
    return withPreparation(state, preparation);
  return withPreparation(state, { ...preparation, prepared: [...preparation.prepared, from] });
}

function withPreparation(state: JobState, preparation: JobState['preparation']): Decision {
  return { state: state.preparation === preparation ? state : { ...state, preparation }, effects: [] };
}
