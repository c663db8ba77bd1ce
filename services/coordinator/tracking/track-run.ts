// Feeds the experiment trackers. Every second it reads new events from the log and samples the latest step's loss. A
// tracker that fails is disabled with a warning, and the run continues.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { JobEvent } from '@thaw/results/job-event.ts';
import type { JobState } from '../core/state/state.ts';
import { openEventFile } from '../live/event-file.ts';
import { pointsOf, type TrackedSplit } from './run-points.ts';
import type { StepLoss, TrackedEvent, Tracker } from './tracker.ts';

export interface TrackedJob {
  readonly state: Pick<JobState, 'phase' | 'stages'>;
  status(): Pick<JobStatus__Output, 'progress'>;
}

export interface TrackOptions {
  readonly job: TrackedJob;
  readonly eventsFile: string;
  /** Factories of the trackers, keyed by the name used in warnings. */
  readonly trackers: Readonly<Record<string, () => Promise<Tracker>>>;
  readonly clock: Pick<Clock, 'wall'>;
  readonly warn: (message: string, error: unknown) => void;
}

export interface TrackedRun {
  /** Sends new events and losses to the trackers. */
  flush(): Promise<void>;
  /** Flushes and closes the trackers. Idempotent. */
  close(): Promise<void>;
}

/** After this many steps, the sampling interval of the loss grows, so a long run has only a few thousand points. */
const stepsInFull = 1000;

export function trackRun({ job, eventsFile, trackers, clock, warn }: TrackOptions): TrackedRun {
  const reader = openEventFile(eventsFile);
  const open = new Map<string, Tracker>();
  const opening = Object.entries(trackers);
  const tracked = trackedOnce(job);
  let lastStep = 0;
  let hasReadFailed = false;
  let flushing: Promise<void> | null = null;

  const orFailed = async (name: string, work: () => Promise<void>): Promise<void> => {
    try {
      await work();
    } catch (error) {
      open.delete(name);
      warn(`stopped logging to ${name}`, error);
    }
  };
  const newLosses = (): readonly StepLoss[] => {
    const { step = 0, loss = 0 } = (job.state.phase === 'Training' && job.status().progress) || {};
    if (loss <= 0 || !Number.isFinite(loss) || step < lastStep + Math.max(1, lastStep / stepsInFull)) return [];
    lastStep = step;
    return [{ at: clock.wall(), step, loss }];
  };
  const flushNow = async (): Promise<void> => {
    for (const [name, start] of opening.splice(0)) {
      await orFailed(name, async () => void open.set(name, await start()));
    }
    const losses = newLosses();
    const events: TrackedEvent[] = [];
    await reader.readNew((event) => events.push(tracked(event)));
    if (events.length === 0 && losses.length === 0) return;
    await Promise.all([...open].map(([name, tracker]) => orFailed(name, () => tracker.add({ events, losses }))));
  };
  /** Logs only the first error, because it would repeat every second. */
  const onReadError = (error: unknown): void => {
    if (!hasReadFailed) warn('the event log could not be read', error);
    hasReadFailed = true;
  };
  const flush = (): Promise<void> => {
    flushing ??= flushNow()
      .catch(onReadError)
      .finally(() => {
        flushing = null;
      });
    return flushing;
  };
  return {
    flush,
    async close() {
      await flushing;
      await flush();
      const left = [...open];
      open.clear();
      await Promise.all(left.map(([name, tracker]) => orFailed(name, () => tracker.close())));
    },
  };
}

/**
 * Returns a function that attaches points to an event. A run that was stopped at the end of an epoch evaluates it
 * again, so duplicate points are dropped.
 */
function trackedOnce(job: TrackedJob): (event: JobEvent) => TrackedEvent {
  const last = new Map<TrackedSplit, number>();
  return (event) => {
    const points = pointsOf(event, job.state.stages).filter(({ set, epoch }) => epoch > (last.get(set) ?? -1));
    for (const { set, epoch } of points) last.set(set, epoch);
    return { event, at: Date.parse(event.at), points };
  };
}
