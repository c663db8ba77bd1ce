// The current directive, which applies to every member and fully describes the desired work. It is numbered and stored
// before it is sent, and is resent after every Hello and until it is acknowledged.

import { assertNever, invariant } from '@thaw/common/errors/thaw-error.ts';
import type { ChunkAssignment } from '@thaw/proto/gen/thaw/v1/ChunkAssignment.ts';
import type { Directive } from '@thaw/proto/gen/thaw/v1/Directive.ts';
import { passChunks, searchStepOf } from '../extraction/head-search.ts';
import { bestEpochMessage } from '../state/best-epoch.ts';
import type { Decision } from '../state/events.ts';
import { rankedNames } from '../state/ranking.ts';
import type { DirectiveState, JobState, Work } from '../state/state.ts';
import { directedPrefetch } from './prefetch.ts';
import { stateTransferMessage } from './state-transfer.ts';

/** Replaces the current directive. Results of the former one are dropped, and so is a sync point that halts it. */
export function issueDirective(state: JobState, work: Work): Decision {
  const directive: DirectiveState = { revision: state.directivesIssued + 1, work };
  const pending = { ...state.pending, results: {} };
  const to = directedMembers({ ...state, directive });
  const syncPoint = state.syncPoint?.kind === 'halt' ? null : state.syncPoint;
  const directed: JobState = { ...state, directive, directivesIssued: directive.revision, pending, syncPoint };
  return { state: directed, effects: [{ kind: 'direct', to }] };
}

/** Builds the directive message for one trainer, or null if it has no work. */
export function directiveFor(state: JobState, incarnation: string): Directive | null {
  const prefetch = directedPrefetch(state, incarnation);
  const directed = directedMembers(state).includes(incarnation) && directiveMessage(state);
  if (directed) return { ...directed, ...prefetch };
  const { preparation, idle, term } = state;
  if (idle?.members.includes(incarnation))
    return { term, revision: idle.revision, wait: { reason: idle.reason }, ...prefetch };
  if (!preparation?.joining.includes(incarnation)) return null;
  const { revision, generation, train } = preparation;
  return {
    term,
    revision,
    generation: generationMessage(generation),
    ...modelChoices(state),
    prepare: { train: { ...train, restoring: [], transfer: null } },
  };
}

/** The message of the current directive; null before the first one. */
export function directiveMessage(state: JobState): Directive | null {
  const { term, generation, directive, confidenceThreshold } = state;
  if (!directive) return null;
  const best = bestEpochMessage(state);
  const head = {
    term,
    revision: directive.revision,
    ...(generation && { generation: generationMessage(generation) }),
    ...modelChoices(state),
    ...(best && { best }),
  };
  const { work } = directive;
  switch (work.kind) {
    case 'train': {
      const restoring = work.train.restoring.map((one) => indexOf(generation, one));
      const transfer =
        generation && work.train.transfer && stateTransferMessage(state, generation, work.train.transfer);
      return { ...head, train: { ...work.train, restoring, transfer } };
    }
    case 'pass': {
      const train = { ...work.train, restoring: [], transfer: null };
      const searchStep = searchStepOf(state);
      const scope = { ...(searchStep && { searchStep }), ...(state.readsAllTests && { readsAllTests: true }) };
      return { ...head, extract: { train, chunks: passChunks(state), ...scope } };
    }
    case 'halt':
      return { ...head, halt: { reason: work.reason } };
    case 'evaluate': {
      const {
        kind: _,
        partOwners,
        temperatures,
        isForThresholds = false,
        isOfServed,
        subset,
        mayDiverge,
        ...rest
      } = work;
      const prompts = work.split === 'test' && !isOfServed ? (state.plan.prompts ?? []) : [];
      const lists = { partOwners: [...partOwners], temperatures: [...temperatures] };
      return {
        ...head,
        evaluate: {
          ...rest,
          ...lists,
          isForThresholds,
          ...(subset && { subsetSamples: subset.samples }),
          ...(mayDiverge && { mayDiverge: true }),
          ...(confidenceThreshold !== undefined && { confidenceThreshold }),
          prompts: prompts.map((tokens) => ({ tokens: [...tokens] })),
        },
      };
    }
    case 'store':
    case 'storeHalted':
      return { ...head, store: { member: work.member } };
    case 'rankBlocks': {
      const { kind: _, ...rankBlocks } = work;
      return { ...head, rankBlocks };
    }
    case 'finish':
      return { ...head, finish: { outcome: work.outcome, reason: work.reason } };
    default:
      return assertNever(work, 'work');
  }
}

/** The measured choices that determine a stage's model and its trainable layers. */
function modelChoices(state: JobState): Pick<Directive, 'rankedBlocks' | 'head'> {
  const { head } = state;
  return { rankedBlocks: rankedNames(state), ...(head && { head: { cut: head.cut, pooling: head.pooling } }) };
}

/** The chunks of one member of the extraction pass; null for any other trainer. */
export function chunksFor({ term, directive, chunks }: JobState, incarnation: string): ChunkAssignment | null {
  const own = chunks?.assigned[incarnation];
  if (directive?.work.kind !== 'pass' || !own) return null;
  const laterChunks = chunks.unassigned.length / Object.keys(chunks.assigned).length;
  return { term, revision: directive.revision, chunks: [...own.chunks], laterChunks };
}

/** Incarnations that carry out the directive: all trainers when the job ends, otherwise those of the generation. */
export function directedMembers({ directive, generation, members }: JobState): readonly string[] {
  const directed = generation && directive?.work.kind !== 'finish' ? generation.members : members;
  return directed.map(({ incarnation }) => incarnation);
}

/** The directive revision to send to each trainer, by incarnation. Trainers without work are omitted. */
export function revisionsToSend(state: JobState): ReadonlyMap<string, number> {
  const { directive, preparation, idle } = state;
  return new Map([
    ...(idle?.members ?? []).map((to) => [to, idle?.revision ?? 0] as const),
    ...(preparation?.joining ?? []).map((to) => [to, preparation?.revision ?? 0] as const),
    ...directedMembers(state).map((to) => [to, directive?.revision ?? 0] as const),
  ]);
}

function indexOf(generation: JobState['generation'], incarnation: string): number {
  const index = generation?.members.findIndex((member) => member.incarnation === incarnation) ?? -1;
  invariant(index >= 0, `${incarnation} restores a state but is not in generation ${generation?.number}`);
  return index;
}

function generationMessage({ number, members, shardOwners, firstStep }: NonNullable<JobState['generation']>) {
  return { number, members: [...members], shardOwners: [...shardOwners], firstStep };
}
