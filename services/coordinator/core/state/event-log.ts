// The job's event log, implemented as a transactional outbox in the stored state. An entry exists once its state is
// stored, and leaves the outbox when the stream acknowledges it. OUT/events.jsonl, the live page and the report show
// only these entries.

import type { LogEntry } from '@thaw/results/job-event.ts';
import type { JobState, OutboxEvent } from './state.ts';

/**
 * Maximum number of unpublished entries. A longer outbox means that the broker is not accepting events, and the job
 * stops.
 */
export const outboxEventsMax = 1000;

export function record(state: JobState, now: number, entry: LogEntry): JobState {
  const sequence = state.eventSequence + 1;
  const event: OutboxEvent = { id: `${state.term}.${sequence}`, sequence, at: now, entry };
  return { ...state, eventSequence: sequence, outbox: [...state.outbox, event] };
}

/**
 * Continues after the last entry in the event file. The file may be ahead of the stored state, because the end of a run
 * is written to it even when the state cannot be stored; later entries must not reuse those numbers.
 */
export function continueLog(state: JobState, written: number): JobState {
  const outbox = state.outbox.filter(({ sequence }) => sequence > written);
  return { ...state, outbox, eventSequence: Math.max(state.eventSequence, written) };
}

/** An event as one line of events.jsonl. */
export function eventLine({ id, sequence, at, entry }: OutboxEvent): string {
  const { kind, ...fields } = entry;
  return JSON.stringify({ id, sequence, at: new Date(at).toISOString(), kind, ...fields });
}
