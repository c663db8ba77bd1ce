// Determines which frames a stalled member requests with NACKs, and from which peers. A contributor requests only the
// sums of chunks for which it has already sent parts.

import { phases } from '@thaw/common/wire/frames/frame.ts';
import { type Missing, missingPerNackMax } from '@thaw/common/wire/frames/nack.ts';
import { isAdding, type SliceRole } from './slice-roles.ts';
import { chunkNumber, isContributor, type StepRecord, sourcesOf } from './step-record.ts';

/** After this many unanswered NACKs, other members are asked for sums too. */
const ownerAttempts = 2;

/**
 * Returns the step's missing frames, grouped by the member to ask. `attempt` counts the NACKs since the last progress.
 */
export function missingOf(record: StepRecord, attempt: number): Map<number, Missing[]> {
  const missingByMember = new Map<number, Missing[]>();
  const request = (member: number, missing: Missing): void => {
    const list = missingByMember.get(member) ?? [];
    if (list.length < missingPerNackMax) list.push(missing);
    missingByMember.set(member, list);
  };
  if (record.done) return missingByMember;
  if (!record.scale) {
    for (const [member, received] of record.received.entries()) {
      if (!received) request(member, { phase: phases.announce, slice: 0, chunk: 0 });
    }
    return missingByMember;
  }
  eachMissingPart(record, (source, slice, chunk) => request(source, { phase: phases.part, slice, chunk }));
  eachMissingSum(record, (owner, slice, chunk) => {
    request(holderOf(record, owner, attempt), { phase: phases.sum, slice, chunk });
  });
  return missingByMember;
}

/** Members that this step is blocked on. */
export function waitingFor(record: StepRecord): number[] {
  return [...missingOf(record, 0).keys()].sort((a, b) => a - b);
}

/** Whether this member still lacks a frame that it would get from `source`. */
export function isMissing(record: StepRecord, source: number, { phase, slice, chunk }: Missing): boolean {
  if (phase === phases.announce) return !record.received[source];
  const number = chunkNumber(record.geometry, slice, chunk);
  return !(phase === phases.part ? record.arrived[number * record.geometry.members + source] : record.hasSum[number]);
}

function eachMissingPart(record: StepRecord, visit: (source: number, slice: number, chunk: number) => void): void {
  const { geometry, rank, roles, contributions } = record;
  for (const [slice, { chunks, firstChunk }] of geometry.slices.entries()) {
    if (!isAdding(roles[slice] as SliceRole)) continue;
    const sources = sourcesOf(record, slice) ?? [];
    let first = 0;
    while (first < chunks && contributions[firstChunk + first] === sources.length) first++;
    for (let chunk = first; chunk < Math.min(chunks, first + geometry.windowChunks); chunk++) {
      for (const source of sources) {
        if (source !== rank && isMissing(record, source, { phase: phases.part, slice, chunk }))
          visit(source, slice, chunk);
      }
    }
  }
}

function eachMissingSum(record: StepRecord, visit: (parent: number, slice: number, chunk: number) => void): void {
  const { slices } = record.geometry;
  for (const [slice, { chunks }] of slices.entries()) {
    const { isOwner, parent } = record.roles[slice] as SliceRole;
    if (isOwner || parent === null) continue;
    const expected = isContributor(record) ? (record.sent[slice] as number) : chunks;
    for (let chunk = 0; chunk < expected; chunk++) {
      if (!record.hasSum[chunkNumber(record.geometry, slice, chunk)]) visit(parent, slice, chunk);
    }
  }
}

/**
 * The member to ask for a sum: its owner at first, then every other one in turn, since any that holds the sum may
 * answer. Across nodes only the owner or relay is asked, because the others cannot know whether the sum is on its way.
 */
function holderOf({ geometry, rank }: StepRecord, owner: number, attempt: number): number {
  if (attempt < ownerAttempts || geometry.nodes.length > 1) return owner;
  const others = Array.from({ length: geometry.members }, (_, i) => (owner + i) % geometry.members).filter(
    (member) => member !== rank,
  );
  return others[(attempt - ownerAttempts + 1) % others.length] ?? owner;
}
