// The experiment tracker interface. A tracker receives a run's events, their metric points and per-step losses.

import type { JobEvent } from '@thaw/results/job-event.ts';
import type { RunPoint } from './run-points.ts';

export interface TrackedEvent {
  readonly event: JobEvent;
  /** When it happened, in Unix milliseconds. */
  readonly at: number;
  readonly points: readonly RunPoint[];
}

export interface StepLoss {
  readonly at: number;
  /** The step's number in the whole job, from 1. */
  readonly step: number;
  readonly loss: number;
}

export interface RunUpdate {
  /** New events, oldest first. Each process first replays all earlier events of the run. */
  readonly events: readonly TrackedEvent[];
  readonly losses: readonly StepLoss[];
}

export interface Tracker {
  /** Logs an update. Never called concurrently, or again after it has thrown. */
  add(update: RunUpdate): Promise<void>;
  /** Called once, after the last update. */
  close(): Promise<void>;
}
