// Extracts the epoch and validation metrics that an event reports. Pure.

import type { Metrics } from '@thaw/tasks/evaluation/measurements.ts';
import type { JobEvent } from './job-event.ts';

export interface ValidatedEpoch {
  /** Job-global number of the epoch. */
  readonly epoch: number;
  readonly stage: number;
  readonly validation: Metrics | null;
}

/** Returns null for an event without validation. For epochs reused from another run, returns the best one. */
export function validatedEpoch(event: JobEvent): ValidatedEpoch | null {
  switch (event.kind) {
    case 'epochEvaluated':
      return event;
    case 'stageReused':
    case 'stageContinued':
      return { epoch: event.bestEpoch, stage: event.stage, validation: event.validation };
    default:
      return null;
  }
}
