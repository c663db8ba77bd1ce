// Describes the state changes of a decision, one line per change. Transcripts double as documentation, so the lines use
// the terms of docs/ARCHITECTURE.md.

import { isReceivingState } from '../../core/membership/state-transfer.ts';
import { holdsBest } from '../../core/state/best-epoch.ts';
import type { Generation, Member } from '../../core/state/member.ts';
import type { JobState } from '../../core/state/state.ts';
import { sameStored } from '../../core/state/stored-form.ts';

/** Lists the changes and whether the state is stored. If `before` is null, lists the whole state. */
export function describeChanges(before: JobState | null, after: JobState): string[] {
  const known = before ? aspects(before) : {};
  const changed = Object.entries(aspects(after)).filter(([what, text]) => text !== (known[what] ?? none));
  const isStored = before === null || !sameStored(before, after);
  const reports = unstoredReports(after);
  return [
    ...changed.map(([what, text]) => `${what}: ${text}`),
    ...(isStored ? [stateStored] : []),
    ...(reports === null || (before && unstoredReports(before) === reports) ? [] : [reports]),
  ];
}

/** The line that precedes all effects. */
export const stateStored = 'state stored';

const none = 'none';

function aspects(state: JobState): Readonly<Record<string, string>> {
  const { members, generation, syncPoint, directive, preparation } = state;
  const train = directive?.work.kind === 'train' ? directive.work.train : null;
  const { best = null, plateau = null } = state.stages.at(-1) ?? {};
  const { joining = [], prepared = [] } = preparation ?? {};
  return {
    term: `${state.term}`,
    phase: `${state.phase} (${state.reason})`,
    'trainers wanted': `${state.wanted}`,
    members: listed(members.map(memberText)),
    preparing: listed(namesOf(members, (one) => joining.includes(one) && !prepared.includes(one))),
    generation: generation ? `${generation.number}, ${hostsText(generation)}` : none,
    'sync point': syncPoint ? `${syncPoint.number}, a ${syncPoint.kind === 'halt' ? 'halt' : 'checkpoint'}` : none,
    step: state.cursor.step > 0 ? `${state.cursor.step}` : none,
    'without the state': listed(namesOf(generation?.members, (one) => train !== null && isReceivingState(train, one))),
    'best epoch': best ? `accuracy ${best.value}${best.stored ? ', stored' : ''}` : none,
    'copies of the best epoch': listed(namesOf(generation?.members, (one) => holdsBest(state, one))),
    'epochs without improvement': plateau ? `${plateau.stale}` : none,
    checkpoints: listed(state.restorePoints.map(({ step }) => `after step ${step}`)),
  };
}

function listed(texts: readonly string[]): string {
  return texts.join(', ') || none;
}

/** Names of those whose incarnation passes the test. */
function namesOf(members: Generation['members'] = [], test: (incarnation: string) => boolean): string[] {
  return members.filter(({ incarnation }) => test(incarnation)).map(({ name }) => name);
}

function memberText({ name, ready, leaving }: Member): string {
  if (leaving !== undefined) return `${name} (wants to leave)`;
  return ready ? name : `${name} (not ready)`;
}

function hostsText({ members, shardOwners }: Generation): string {
  const shardsOf = (member: number): number[] => shardOwners.flatMap((owner, i) => (owner === member ? [i] : []));
  return members.map(({ name }, member) => `${name} with shards ${rangesIn(shardsOf(member))}`).join(', ');
}

/** Formats ascending numbers as ranges: `0-2 5`. */
function rangesIn(numbers: readonly number[]): string {
  const ends = numbers.filter((number) => !numbers.includes(number + 1));
  return numbers
    .filter((number) => !numbers.includes(number - 1))
    .map((start, i) => (start === ends[i] ? `${start}` : `${start}-${ends[i]}`))
    .join(' ');
}

/** Names the members that have reported while others have not, or returns null. Reports are never stored. */
function unstoredReports({ generation, pending }: JobState): string | null {
  const [checkpoint] = pending.checkpoints;
  const from = checkpoint?.reports ?? pending.results;
  const names = namesOf(generation?.members, (one) => from[one] !== undefined);
  if (names.length === 0 || names.length === generation?.members.length) return null;
  return `reports in memory: ${names.join(', ')}`;
}
