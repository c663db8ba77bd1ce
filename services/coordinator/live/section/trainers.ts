// A table of the trainers with their shards and their current work.

import { groupedText } from '@thaw/common/text/number-text.ts';
import { note, type Section, tableMarkup } from '@thaw/pages/parts.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import { compareNumbered } from '../../core/membership/choose-members.ts';
import type { Member } from '../../core/state/member.ts';
import type { JobState } from '../../core/state/state.ts';
import type { LiveData } from '../live-data.ts';

interface Row {
  readonly name: string;
  readonly activity: string;
  readonly shards: string;
}

export function trainersSection({ state, heartbeat, isOver }: LiveData): Section {
  const frame = { id: 'trainers', title: 'Trainers' };
  if (isOver) return { ...frame, body: note('The run has ended and all trainers have exited.') };
  if (state.phase === 'Suspended')
    return { ...frame, body: note('The job is suspended and has released its trainers.') };
  if (state.members.length === 0) return { ...frame, body: note('No trainers are connected.') };
  const members = state.members.toSorted((a, b) => compareNumbered(a.name, b.name));
  const rows = members.map(
    (member): Row => ({
      name: member.isGuest ? `${member.name} (guest)` : member.name,
      activity: activityText(state, member, heartbeat(member.incarnation)),
      shards: rangesText(shardsOf(state, member)),
    }),
  );
  const table = tableMarkup<Row>({
    caption: `The training set has ${groupedText(state.plan.shards)} shards, assigned to the active trainers`,
    rows,
    columns: [
      { title: 'trainer', cell: ({ name }) => name },
      { title: 'activity', cell: ({ activity }) => activity },
      { title: 'shards', cell: ({ shards }) => shards },
    ],
  });
  return { ...frame, body: table };
}

function shardsOf({ generation }: JobState, { incarnation }: Member): number[] {
  const index = generation?.members.findIndex((member) => member.incarnation === incarnation) ?? -1;
  return (generation?.shardOwners ?? []).flatMap((owner, shard) => (owner === index ? [shard] : []));
}

function activityText(state: JobState, member: Member, beat: Heartbeat__Output | null): string {
  const { leaving, ready, incarnation } = member;
  if (leaving !== undefined) return `leaving once the other trainers take over: ${leaving}`;
  if (!ready) return 'running the determinism check';
  const joins = state.preparation?.joining.includes(incarnation) ? 'preparing to join: ' : '';
  if (!beat) return `${joins}no heartbeat yet`;
  const waits = beat.waitingFor === '' ? '' : `, waiting for ${beat.waitingFor}`;
  return `${joins}${phaseLabel(beat)}${waits}`;
}

/** Describes a trainer's phase. The phases within a step change too fast to read, so they share one label. */
function phaseLabel({ phase, done, total }: Heartbeat__Output): string {
  const counts = total > 0 ? ` ${groupedText(Math.min(done, total))} of ${groupedText(total)}` : '';
  switch (phase) {
    case 'compute':
    case 'exchange':
    case 'apply':
      return 'training';
    case 'features':
      return `computing features${counts}`;
    case 'evaluate':
      return `evaluating${counts}`;
    case 'loading':
      return 'loading model and data';
    default:
      return 'idle';
  }
}

/** Numbers as ranges, such as 0–3, 8. */
export function rangesText(numbers: readonly number[]): string {
  const ranges: [number, number][] = [];
  for (const one of numbers) {
    const last = ranges.at(-1);
    if (last?.[1] === one - 1) last[1] = one;
    else ranges.push([one, one]);
  }
  return ranges.length === 0 ? 'none' : ranges.map(([from, to]) => (from === to ? from : `${from}–${to}`)).join(', ');
}
