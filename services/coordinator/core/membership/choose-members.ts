// Selects the requested number of trainers from those that are ready. Current members come first, to avoid churn. Ties
// go to the lower name, so scaling down releases the highest numbers. A trainer that asked to leave is released once
// another one holds the state. A new trainer must prepare first if others are training.
// This runs after every event, and each trainer causes events, so it must take linear time in the number of trainers.

import { holdsBest, unstoredBestEpoch } from '../state/best-epoch.ts';
import type { Generation, Member } from '../state/member.ts';
import { isListed, memoized } from '../state/memoized.ts';
import type { GroupSize, JobState } from '../state/state.ts';
import { isPassDue, limitedGroup, type SizedState, usableTrainers } from './group-size.ts';
import { isReceivingState } from './state-transfer.ts';

/** Compares names by the numbers in them: trainer-2 comes before trainer-10. */
export const { compare: compareNumbered } = new Intl.Collator('en', { numeric: true });

type MembershipState = SizedState &
  Pick<JobState, 'members' | 'generation' | 'directive' | 'preparation' | 'wanted' | 'stopping' | 'suspended'> &
  Pick<JobState, 'stages' | 'bestHolders' | 'prefetch' | 'reachedStep'>;

/** The members that should train now, sorted by incarnation like a generation. */
export function chosenMembers(state: MembershipState): readonly Member[] {
  const training = readyMembers(state).filter((member) => isTraining(state, member));
  // While training stops, members stay until their state is stored, and no trainer joins.
  if (state.stopping !== null) return sortedByIncarnation(training);
  const staying = stayingMembers(state);
  const wanted = mayJoin(state) ? wantedMembers(state) : staying;
  const isStateRetained =
    state.directive === null || isPassDue(state) || staying.some((member) => holdsAllStates(state, member));
  // Members that leave stay until others have taken over the state from them.
  const leaving = training.filter((member) => member.leaving !== undefined && holdsState(state, member));
  return sortedByIncarnation(isStateRetained ? wanted : [...leaving, ...wanted].slice(0, state.plan.shards));
}

/** The members that will train once all new ones are prepared, sorted by incarnation. */
export function wantedMembers(state: MembershipState): readonly Member[] {
  return sortedByIncarnation([...stayingMembers(state), ...joiningMembers(state)]);
}

function stayingMembers(state: MembershipState): readonly Member[] {
  return activeMembers(state).filter((member) => isTraining(state, member));
}

/** Ready trainers that are not training yet, up to the number of free slots. */
export function joiningMembers(state: MembershipState): readonly Member[] {
  return activeMembers(state).filter((member) => !isTraining(state, member));
}

/** The members that the job keeps although they neither train nor join, and the reason. */
export function idleMembers(state: MembershipState): { readonly members: readonly Member[]; readonly reason: string } {
  const active = new Set(activeMembers(state));
  const members = retainedMembers(state).filter((member) => !active.has(member) && !isTraining(state, member));
  return { members, reason: limitOf(state, usefulMembers(state))?.reason ?? slowdownText(members) };
}

/** Describes those of the members that are slow; empty if none is. */
export function slowdownText(members: readonly Member[]): string {
  return members
    .flatMap(({ name, node, slowdown = 1 }) =>
      slowdown > 1 ? [`${name}${node ? ` on ${node}` : ''} is ${slowdown.toFixed(1)} times slower`] : [],
    )
    .join(', ');
}

function activeMembers(state: MembershipState): readonly Member[] {
  const useful = usefulMembers(state);
  return useful.slice(0, limitOf(state, useful)?.trainers);
}

/** The retained members, except those that take longer for one shard than the others would for a whole step. */
export function usefulMembers(state: MembershipState): readonly Member[] {
  const { plan, directive } = state;
  const retained = retainedMembers(state);
  const fast = retained.filter((member) => (member.slowdown ?? 1) <= 1 && isTraining(state, member));
  if (directive === null || isPassDue(state) || plan.usesAllTrainers || fast.length < plan.trainersMin) return retained;
  if (!fast.some((member) => holdsAllStates(state, member))) return retained;
  return retained.filter(({ slowdown = 1 }) => slowdown <= Math.ceil(plan.shards / fast.length));
}

/**
 * The limit on the group's size, or null if all `useful` members can train. It is computed from the number of retained members.
 * The number of useful ones depends on the current group, so a limit based on it could alternate between two groups forever.
 */
function limitOf(state: MembershipState, useful: readonly Member[]): GroupSize | null {
  const size = state.directive && limitedGroup(state, retainedMembers(state).length);
  return size && size.trainers < useful.length ? size : null;
}

/** The members that the job keeps: first those that hold the state, then the rest of the generation, then the others. */
export function retainedMembers(state: MembershipState): readonly Member[] {
  const training = readyMembers(state).filter((member) => isTraining(state, member));
  const holding = training.filter((member) => holdsState(state, member));
  const holdingAll = holding.filter((member) => holdsAllStates(state, member));
  return wantedOf(state, [...new Set([...holdingAll, ...holding, ...training, ...readyMembers(state)])]);
}

/** The first members that are not leaving, up to the requested number, plus guests. */
function wantedOf(state: MembershipState, members: readonly Member[]): readonly Member[] {
  const willing = members.filter(({ leaving }) => leaving === undefined);
  const replicas = willing.filter(({ isGuest }) => !isGuest).slice(0, wantedNow(state));
  const guests = state.suspended === null ? willing.filter(({ isGuest }) => isGuest) : [];
  const wanted = new Set([...replicas, ...guests].slice(0, usableTrainers(state)));
  return willing.filter((member) => wanted.has(member));
}

function readyMembers({ members }: Pick<JobState, 'members'>): readonly Member[] {
  return readyByName(members);
}

const readyByName = memoized((members: readonly Member[]): readonly Member[] =>
  members.filter(({ ready }) => ready).sort((a, b) => compareNumbered(a.name, b.name)),
);

/**
 * Whether new trainers may join now. While training runs, all of them must be prepared. They also wait for any state
 * transfer to finish, because it would otherwise restart.
 */
function mayJoin(state: MembershipState): boolean {
  const { directive, preparation, plan } = state;
  const staying = stayingMembers(state);
  if (directive === null || isPassDue(state) || staying.length < plan.trainersMin) return true;
  if (directive.work.kind === 'train' && staying.some((member) => !holdsState(state, member))) return false;
  // Otherwise, the few trainers of the stage before would validate the initial model alone, and fetch all copies.
  const isPlannedStart =
    state.prefetch?.stage === state.cursor.stage && state.reachedStep < state.cursor.stageFirstStep;
  if (isPlannedStart && directive.work.kind === 'train') return true;
  return joiningMembers(state).every(({ incarnation }) => isListed(preparation?.prepared, incarnation));
}

/** Whether a member holds the state. In halted training, only members that did the interrupted work do. */
function holdsState({ directive }: MembershipState, { incarnation }: Member): boolean {
  const work = directive?.work;
  if (!work || !('train' in work)) return true;
  return 'from' in work ? isListed(work.from, incarnation) : !isReceivingState(work.train, incarnation);
}

/** Whether a member also has a copy of the best epoch, unless that is stored. */
function holdsAllStates(state: MembershipState, member: Member): boolean {
  return holdsState(state, member) && (unstoredBestEpoch(state) === null || holdsBest(state, member.incarnation));
}

/** Members to release: they are ready and not wanted, or want to leave and are not needed. */
export function surplusMembers(state: MembershipState): readonly Member[] {
  const chosen = new Set(state.suspended === null ? chosenMembers(state) : []);
  const wanted = new Set(retainedMembers(state));
  return state.members.filter(
    (one) => !chosen.has(one) && (one.leaving !== undefined || (one.ready && !wanted.has(one))),
  );
}

/** Number of trainers that the job should have now, excluding guests. */
export function wantedNow(state: Pick<MembershipState, 'wanted' | 'suspended' | 'isPassOver' | 'plan'>): number {
  return state.suspended === null ? Math.min(state.wanted, usableTrainers(state)) : 0;
}

/** Whether all these members are leaving, so that their state must be stored first. */
export function areAllLeaving(members: readonly Member[]): boolean {
  return members.length > 0 && members.every(({ leaving }) => leaving !== undefined);
}

export function isTraining(
  { generation }: Pick<JobState, 'generation'>,
  { incarnation }: Pick<Member, 'incarnation'>,
): boolean {
  return generation !== null && incarnationsIn(generation).has(incarnation);
}

const incarnationsIn = memoized(({ members }: Generation) => new Set(members.map(({ incarnation }) => incarnation)));

/** Whether the generation consists of exactly these members. */
export function isGeneration({ generation }: Pick<JobState, 'generation'>, members: readonly Member[]): boolean {
  return generation?.members.length === members.length && members.every((member) => isTraining({ generation }, member));
}

export function sortedByIncarnation(members: readonly Member[]): readonly Member[] {
  return [...members].sort((a, b) => (a.incarnation < b.incarnation ? -1 : 1));
}
