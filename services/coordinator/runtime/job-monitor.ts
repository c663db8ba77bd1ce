// Everything that the coordinator derives from heartbeats without deciding anything: the job's status and progress, its
// time by activity, and advice on scaling.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { displayedState } from '../core/pauses/pause-point.ts';
import { withCopiesMade, withPreprocessing } from '../core/preprocessing/preprocessing-status.ts';
import { advanceProgress, type Forecast, forecast } from '../core/progress/forecast.ts';
import { jobStatus, type MetricsBySplit, metricsBySplit } from '../core/progress/status.ts';
import type { CoreEvent } from '../core/state/events.ts';
import type { JobState } from '../core/state/state.ts';
import { activityLedger } from './activity-ledger.ts';
import { createBucketWait } from './bucket-wait.ts';
import { createHeartbeats } from './heartbeats.ts';
import { paceMeter } from './pace-meter.ts';
import type { CoordinatorPorts } from './ports.ts';
import { scaleAdvisor, scalingLimits } from './scale-advisor.ts';
import { speedMeter } from './speed-meter.ts';

export interface JobMonitor {
  observe(state: JobState, from: string, message: TrainerMessage__Output): void;
  /** Call this several times per second. Returns the events that the measurements give rise to. */
  tick(state: JobState): CoreEvent[];
  /** The fields that are stored with `next`. `before` is the job's state since the last call. */
  measured(before: JobState, next: JobState): Pick<JobState, 'activitySeconds' | 'progress'>;
  status(state: JobState): JobStatus__Output;
  metrics(state: JobState): MetricsBySplit;
  /** The last heartbeat of a trainer; null before its first one. */
  heartbeat(incarnation: string): Heartbeat__Output | null;
  /** The latest step in any member's heartbeat. */
  reachedStep(state: JobState): number;
}

/** `taken` is the state that this process inherits. */
export function jobMonitor(taken: JobState, ports: CoordinatorPorts): JobMonitor {
  const clock: Pick<Clock, 'wall' | 'monotonic'> = ports.clock;
  const [heartbeats, meter, advisor] = [createHeartbeats(), paceMeter(), scaleAdvisor(ports.trainerSlots)];
  const [speeds, { preprocessors }] = [speedMeter(), ports];
  const bucketWait = createBucketWait(heartbeats, ports);
  const activities = activityLedger(taken, ports.startedAt ?? clock.monotonic());
  const forecastOf = (state: JobState): Forecast =>
    forecast(state, heartbeats.training(state), clock.wall(), meter.read(state));
  return {
    observe(state, from, { heartbeat, report }) {
      if (heartbeat) {
        heartbeats.observe(from, heartbeat);
        speeds.observe(state, from, heartbeat);
        meter.observe(state, from, heartbeat, clock.monotonic());
      }
      const { activitySeconds } = heartbeat ?? report ?? {};
      if (activitySeconds) activities.observe(state, from, activitySeconds);
    },
    tick(state) {
      bucketWait.observe(state);
      preprocessors?.tick(state);
      const extraction = { secondsLeft: forecastOf(state).featureSecondsLeft, limit: meter.read(state).limit };
      const size = advisor.observe(state, heartbeats.training(state), clock.wall(), extraction);
      const found = state.hasSlowExchangeLogged ? null : advisor.slowExchange;
      const slowdowns = speeds.tick(state, clock.monotonic());
      return [
        ...(slowdowns ? [{ kind: 'speedsMeasured', slowdowns } as const] : []),
        ...(size ? [{ kind: 'groupMeasured', size } as const] : []),
        ...(found ? [{ kind: 'slowExchange', found } as const] : []),
      ];
    },
    measured(before, next) {
      const expected = forecastOf(next);
      const progress = advanceProgress(next, expected);
      return {
        activitySeconds: activities.advance(before, clock.monotonic()),
        progress: preprocessors ? withCopiesMade(progress, preprocessors.state, expected.secondsLeft) : progress,
      };
    },
    status(state) {
      const wait = bucketWait.status(state);
      const observed = {
        pace: meter.read(state),
        isWaitingForBucket: wait !== null,
        limits: scalingLimits(state, ports.trainerSlots),
        doubledStepShare: advisor.doubledStepShare,
      };
      const status = {
        ...jobStatus(displayedState(state), heartbeats.training(state), clock.wall(), observed),
        ...wait,
        advice: advisor.advice,
        slowExchange: advisor.slowExchange,
      };
      return preprocessors ? withPreprocessing(status, preprocessors.state) : status;
    },
    metrics: (state) => metricsBySplit(displayedState(state), heartbeats.training(state)),
    heartbeat: heartbeats.of,
    reachedStep: (state) => Math.max(0, ...heartbeats.training(state).map(({ step }) => step)),
  };
}
