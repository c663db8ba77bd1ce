// Runs the decisions about a job's preprocessing pods on the coordinator's clock, and logs them.

import type { Clock } from '@thaw/common/system/clock.ts';
import type { Logger } from '@thaw/common/system/logger.ts';
import type { PreprocessingPlan } from '@thaw/job/job-plan.ts';
import type { PreprocessingReport__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingReport.ts';
import type { PreprocessingWork } from '@thaw/proto/gen/thaw/v1/PreprocessingWork.ts';
import {
  beginPreprocessing,
  followJob,
  onReport,
  type Preprocessing,
  samplesDone,
} from '../core/preprocessing/preprocessing.ts';
import type { JobState } from '../core/state/state.ts';

export interface PreprocessorPool {
  readonly state: Preprocessing;
  report(report: PreprocessingReport__Output): PreprocessingWork;
  tick(job: JobState): void;
}

interface PoolPorts {
  readonly clock: Pick<Clock, 'monotonic'>;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

export function preprocessorPool(plan: PreprocessingPlan, { clock, log }: PoolPorts): PreprocessorPool {
  const now = (): number => clock.monotonic() / 1000;
  let state = beginPreprocessing(plan, now());
  const update = (next: Preprocessing): void => {
    const facts = () => ({ copies: samplesDone(next), samples: plan.samples });
    const [before, fallback] = [state, next].map(({ end, stall }) => end?.fallback ?? stall);
    if (fallback && !before) log.warn(facts(), `trainers make the missing copies: ${fallback}`);
    else if (state.holdsTrainers && !next.holdsTrainers) log.info(facts(), 'trainers no longer wait for the copies');
    state = next;
  };
  return {
    get state() {
      return state;
    },
    report(report) {
      update(onReport(state, report, now()));
      const { incarnation } = report;
      const chunks = [...(state.chunks.assigned[incarnation]?.chunks ?? [])];
      return { chunks, isUnknown: !state.end && !(incarnation in state.pods) };
    },
    tick: (job) => update(followJob(state, job, now())),
  };
}
