// Summarizes a run's events for the live page: epoch metrics and event descriptions. All but the epochs are limited in
// size.

import { type LoggedEpochs, noteEpoch } from '@thaw/pages/run-history.ts';
import { type EventText, eventText } from '@thaw/results/event-text.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import { emptyObservedRun, type ObservedRun, observeEvent } from '@thaw/results/observed-run.ts';

export interface DescribedEvent {
  /** Time of the event, as in ISO 8601. */
  readonly at: string;
  readonly description: EventText;
}

export interface RunLog {
  /** Context accumulated from the events so far, which eventText() needs to describe an event. */
  readonly seen: ObservedRun;
  readonly epochs: LoggedEpochs;
  /** The newest events, oldest first. */
  readonly events: readonly DescribedEvent[];
  /** Number of older events that were dropped. */
  readonly eventsDropped: number;
  readonly checkpoint: DescribedEvent | null;
  /** Number of all events so far. */
  readonly length: number;
}

const eventsMax = 200;
/** Kinds of events that come with every epoch and are left out here, because the charts show them. */
const chartedKinds: ReadonlySet<JobEvent['kind']> = new Set(['epochTrained', 'epochEvaluated', 'stateStored']);

export function createRunLog(): RunLog & { note(event: JobEvent): void } {
  const epochs: LoggedEpochs = new Map();
  const events: DescribedEvent[] = [];
  let seen = emptyObservedRun;
  let checkpoint: DescribedEvent | null = null;
  let eventsDropped = 0;
  let length = 0;
  return {
    epochs,
    events,
    get seen() {
      return seen;
    },
    get checkpoint() {
      return checkpoint;
    },
    get eventsDropped() {
      return eventsDropped;
    },
    get length() {
      return length;
    },
    note(event) {
      length += 1;
      seen = observeEvent(seen, event);
      noteEpoch(epochs, event);
      if (chartedKinds.has(event.kind)) return;
      const one = { at: event.at, description: eventText(event, seen) };
      if (event.kind === 'snapshotStored') {
        checkpoint = one;
        return;
      }
      events.push(one);
      if (events.length > eventsMax) eventsDropped += events.splice(0, events.length - eventsMax).length;
    },
  };
}
