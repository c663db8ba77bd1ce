// The chunks of the extraction pass. Each is unassigned, assigned to one trainer, or finished. A trainer holds only the
// few chunks that keep it busy, so fast trainers get more of them, and a new trainer finds work at once.

import { sumOf } from '@thaw/common/data/sum.ts';

export interface Chunks {
  /** In the order in which they are assigned. */
  readonly unassigned: readonly number[];
  /** Keyed by incarnation. A trainer appears with its first report, so one that is still starting holds nothing. */
  readonly assigned: Readonly<Record<string, AssignedChunks>>;
}

interface AssignedChunks {
  readonly chunks: readonly number[];
  /** The number of chunks that the trainer wants to hold at once. */
  readonly capacity: number;
  /** Set while the trainer pauses: the number of its consecutive writes that the store has refused. */
  readonly refusals?: number;
}

/** The pauses between this many refusals add up to half a minute. */
const refusalsMax = 5;

export function allChunks(count: number): Chunks {
  return { unassigned: Array.from({ length: count }, (_, chunk) => chunk), assigned: {} };
}

export function countUnfinished({ unassigned, assigned }: Chunks): number {
  return unassigned.length + sumOf(Object.values(assigned).map(({ chunks }) => chunks.length));
}

/**
 * Records a trainer's report. It lists all chunks that the trainer has stored or found stored. A chunk that another
 * trainer holds is finished by that trainer's report, which has the statistics of its work.
 */
export function withFinished(
  { unassigned, assigned }: Chunks,
  from: string,
  { finished, capacity, refusals }: Omit<AssignedChunks, 'chunks'> & { readonly finished: readonly number[] },
): Chunks {
  const done = new Set(finished);
  const unfinished = (chunks: readonly number[] = []): number[] => chunks.filter((chunk) => !done.has(chunk));
  const current = unfinished(assigned[from]?.chunks);
  const own = refusals ? { chunks: [], capacity: 0, refusals } : { chunks: current, capacity: Math.max(1, capacity) };
  return {
    unassigned: [...(refusals ? current : []), ...unfinished(unassigned)],
    assigned: { ...assigned, [from]: own },
  };
}

/** Whether the store keeps refusing the writes of all trainers, so that the pass cannot finish. */
export function isStoreRefusing({ assigned }: Chunks): boolean {
  const refusals = Object.values(assigned).map((one) => one.refusals ?? 0);
  return Math.min(...refusals) > 0 && Math.max(...refusals) >= refusalsMax;
}

/**
 * Takes back the chunks of trainers that are not in `trainers`, and fills the others' capacity. No trainer gets more
 * than an equal share of the unfinished chunks, so that all finish together. Unchanged entries stay identical objects.
 */
export function assignChunks(before: Chunks, trainers: ReadonlySet<string>): Chunks {
  const entries = Object.entries(before.assigned);
  const orphaned = entries.flatMap(([trainer, { chunks }]) => (trainers.has(trainer) ? [] : chunks));
  const unassigned = [...orphaned, ...before.unassigned];
  const share = Math.ceil(countUnfinished(before) / trainers.size);
  const assigned: Record<string, AssignedChunks> = {};
  for (const [trainer, own] of entries.filter(([one]) => trainers.has(one))) {
    const added = unassigned.splice(0, Math.min(own.capacity, share) - own.chunks.length);
    assigned[trainer] = added.length > 0 ? { ...own, chunks: [...own.chunks, ...added] } : own;
  }
  return { unassigned, assigned };
}
