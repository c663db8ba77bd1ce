// Describes a run's newest events for the live page, next to the summary of all events.

import { type EventText, eventText } from '@thaw/results/event-text.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { addEvent, type RunSummary, summarize } from '@thaw/results/run-summary.ts';

export interface DescribedEvent {
  /** Time of the event, as in ISO 8601. */
  readonly at: string;
  readonly description: EventText;
}

export interface RunLog {
  readonly summary: RunSummary;
  /** The newest events, oldest first. */
  readonly events: DescribedEvent[];
  /** Number of older events that were dropped. */
  eventsDropped: number;
  checkpoint: DescribedEvent | null;
}

const eventsMax = 200;
/** Kinds of events that come with every epoch and are left out here, because the charts show them. */
const chartedKinds: ReadonlySet<JobEvent['kind']> = new Set(['epochTrained', 'epochEvaluated', 'stateStored']);

export function createRunLog(): RunLog {
  return { summary: summarize(), events: [], eventsDropped: 0, checkpoint: null };
}

export function logEvent(log: RunLog, event: JobEvent): void {
  const { summary, events } = log;
  addEvent(summary, event);
  if (chartedKinds.has(event.kind)) return;
  const described = { at: event.at, description: eventText(event, summary) };
  if (event.kind === 'snapshotStored') log.checkpoint = described;
  else events.push(described);
  log.eventsDropped += events.splice(0, events.length - eventsMax).length;
}
