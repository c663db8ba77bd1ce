// Counts trainer exits by name and reason, for Prometheus.

import { errorCatalogue } from '@thaw/common/errors/catalogue.ts';
import type { LogEntry } from '@thaw/results/job-event.ts';

export interface Departure {
  readonly trainer: string;
  readonly how: 'lost' | 'left' | 'refused';
  /** A description or an error code. */
  readonly reason: string;
  readonly count: number;
}

export interface Departures {
  /** Counts an event log entry if it records a trainer exit. */
  observe(entry: LogEntry): void;
  all(): readonly Departure[];
}

/** Limit on label cardinality, for long jobs with many trainer exits. */
const kindsMax = 100;
const reasonCharactersMax = 200;
const overflowLabel = 'others';

/** `before`: entries that the event log holds already. */
export function createDepartures(before: readonly LogEntry[]): Departures {
  const counted = new Map<string, Departure>();
  const observe = (entry: LogEntry): void => {
    const departure = departureOf(entry);
    if (!departure) return;
    const exactKey = JSON.stringify(Object.values(departure));
    const hasRoom = counted.has(exactKey) || counted.size < kindsMax;
    const one = hasRoom ? departure : { ...departure, trainer: overflowLabel, reason: overflowLabel };
    const key = hasRoom ? exactKey : JSON.stringify(Object.values(one));
    counted.set(key, { ...one, count: (counted.get(key)?.count ?? 0) + 1 });
  };
  before.forEach(observe);
  return { observe, all: () => [...counted.values()] };
}

function departureOf(entry: LogEntry): Omit<Departure, 'count'> | null {
  const departure = (how: Departure['how'], trainer: string, reason: string) => ({
    trainer,
    how,
    reason: shownReason(reason),
  });
  switch (entry.kind) {
    case 'trainerLost':
      return departure('lost', entry.trainer, entry.reason);
    case 'trainerLeft':
      return departure('left', entry.trainer, entry.reason);
    case 'trainerRefused':
      return departure('refused', entry.trainer, entry.code);
    default:
      return null;
  }
}

/**
 * The reason label. Metrics are unauthenticated and error messages can contain file names, so errors show only their
 * code.
 */
function shownReason(reason: string): string {
  const code = reason.match(/\w+/g)?.find((word) => Object.hasOwn(errorCatalogue, word));
  return code ?? reason.slice(0, reasonCharactersMax);
}
