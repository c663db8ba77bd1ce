// Renders a job's live page from the coordinator's state and the event log. Concurrent requests share one render, and
// page loads reuse a render for one second.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { Point } from '@thaw/pages/chart/thin-points.ts';
import { runHistory } from '@thaw/pages/run-history.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { runSeconds } from '@thaw/results/activities.ts';
import { readReport } from '@thaw/results/run-files.ts';
import type { RunSummary } from '@thaw/results/run-summary.ts';
import type { JobState } from '../core/state/state.ts';
import { openEventFile } from './event-file.ts';
import type { LiveData } from './live-data.ts';
import { type LivePage, livePage } from './live-page.ts';
import { createRunLog, logEvent } from './run-log.ts';
import { drawEpochs } from './section/curves.ts';
import { createStragglerDetector } from './stragglers.ts';

/** The parts of a coordinator that its page shows. */
export interface ShownJob {
  readonly state: JobState;
  /** True when the job is over and its last event is in the log. */
  readonly ended: boolean;
  status(): JobStatus__Output;
  /** The last heartbeat of a trainer. */
  heartbeat(incarnation: string): Heartbeat__Output | null;
}

export interface JobPageOptions {
  readonly job: ShownJob;
  readonly eventsFile: string;
  readonly out: string;
  /** Whether the output folder is on a cluster, where the user can access it only through `thaw results`. */
  readonly isOutElsewhere: boolean;
  readonly clock: Pick<Clock, 'monotonic'>;
}

export interface JobPage {
  /** Samples the current heartbeats. Must be called once per second. */
  note(): void;
  /** Renders the page from the current state of the run. */
  make(): Promise<LivePage>;
  /** Returns the last page if it is less than a second old, and otherwise renders a new one. */
  recent(): Promise<LivePage>;
}

const recentMilliseconds = 1000;

export const pointsMax = 400;

interface StepLosses {
  /** Records the loss of a step. Nothing changes if the step was noted before or the loss is unknown. */
  note(step: number, loss: number): void;
  points(): readonly Point[];
}

export function openJobPage({ job, eventsFile, out, isOutElsewhere, clock }: JobPageOptions): JobPage {
  const events = openEventFile(eventsFile);
  const log = createRunLog();
  const losses = createStepLosses();
  const stragglers = createStragglerDetector();
  const epochsOf = drawnEpochs(log.summary);
  let seconds: number | null = null;
  let making: Promise<LivePage> | null = null;
  let rendered: { readonly page: LivePage; readonly at: number } | null = null;

  const makeNow = async (): Promise<LivePage> => {
    // This is read before the log, so that the log of a finished job has its last event.
    const isOver = job.ended;
    await events.readNew((event) => logEvent(log, event));
    // The page still shows the outcome if the report has been moved.
    if (job.state.phase === 'Succeeded') seconds ??= await readReport(out).then(runSeconds, () => null);
    const { state } = job;
    const page = livePage({
      state,
      status: job.status(),
      isOver,
      log,
      seconds,
      out,
      isOutElsewhere,
      heartbeat: (incarnation) => job.heartbeat(incarnation),
      ...epochsOf(state),
      losses: losses.points(),
      awaited: stragglers.longest(),
    });
    rendered = { page, at: clock.monotonic() };
    return page;
  };
  const make = (): Promise<LivePage> => {
    making ??= makeNow().finally(() => {
      making = null;
    });
    return making;
  };

  return {
    make,
    async recent() {
      return rendered && clock.monotonic() - rendered.at < recentMilliseconds ? rendered.page : make();
    },
    note() {
      const { phase, generation } = job.state;
      if (phase !== 'Training') return;
      const { progress } = job.status();
      if (progress) losses.note(progress.step, progress.loss);
      const members = generation?.members ?? [];
      stragglers.note(
        members.map(({ incarnation, name: trainer }) => {
          const waitingFor = job.heartbeat(incarnation)?.waitingFor ?? '';
          return { trainer, waitingFor: waitingFor === '' ? [] : waitingFor.split(', ') };
        }),
      );
    },
  };
}

type Epochs = Pick<LiveData, 'lastEpoch' | 'epochCharts'>;

/** Returns a function that redraws the epoch charts only when their data has changed. */
function drawnEpochs(summary: RunSummary): (state: JobState) => Epochs {
  let drawn: Epochs = { lastEpoch: null, epochCharts: null };
  let drawnFrom: (Pick<JobState, 'stages'> & Pick<RunSummary, 'lastEvent'>) | null = null;
  return (state) => {
    const { stages } = state;
    if (drawnFrom?.stages === stages && drawnFrom.lastEvent === summary.lastEvent) return drawn;
    drawnFrom = { stages, lastEvent: summary.lastEvent };
    const retained = stages.map(({ epochsDone, epochs }) => ({ epochs: epochsDone, history: epochs }));
    const { epochs } = runHistory(retained, summary);
    drawn = { lastEpoch: epochs.at(-1) ?? null, epochCharts: drawEpochs(state, epochs) };
    return drawn;
  };
}

/**
 * Training loss per step, downsampled to at most pointsMax points. At the limit, adjacent pairs are averaged and the
 * number of steps per point doubles.
 */
export function createStepLosses(): StepLosses {
  let points: Point[] = [];
  let waiting: Point[] = [];
  let perPoint = 1;
  let lastStep = 0;
  return {
    note(step, loss) {
      if (step <= lastStep || !Number.isFinite(loss) || loss <= 0) return;
      lastStep = step;
      waiting.push({ x: step, y: loss });
      if (waiting.length < perPoint) return;
      points.push(meanOf(waiting));
      waiting = [];
      if (points.length < pointsMax) return;
      points = Array.from({ length: pointsMax / 2 }, (_, i) => meanOf(points.slice(2 * i, 2 * i + 2)));
      perPoint *= 2;
    },
    points: () => points,
  };
}

/** The mean loss of the points, at the step of the last one. */
function meanOf(points: readonly Point[]): Point {
  return { x: points.at(-1)?.x ?? 0, y: points.reduce((sum, { y }) => sum + y, 0) / points.length };
}
