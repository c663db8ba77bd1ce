// The time estimates of a running job on GPUs or on an engine of unknown speed. They count matrix multiplications, so the
// measured speed of the frozen layers can calibrate them. Pure.

import type { EstimatedTimes } from '@thaw/job/job-plan.ts';
import { hostCosts } from '@thaw/schedule/cost-constants.ts';
import { passTimes, sampleWork } from './gpu-pass-time.ts';
import { defaultHardware } from './gpu-step-time.ts';
import { peakFlops } from './gpu-times.ts';
import type { PreparedJob } from './prepared-job.ts';
import { timesAt, typicalMacsPerSecond } from './time-estimates.ts';

/** `pods` is the number of preprocessing pods. */
export function engineTimes(prepared: PreparedJob, pods = 0): EstimatedTimes {
  const { job, plan } = prepared;
  const planned = { ...prepared, samples: plan.samples, ...(plan.windows && { windows: plan.windows }) };
  if (job.trainers.gpus === 0) return timesAt(planned, typicalMacsPerSecond(job));
  const times = timesAt(planned, peakFlops(job.trainers) / 2);
  const oneGpu = { ...defaultHardware, gpus: 1, placement: 'nodes' } as const;
  const inputSeconds = Math.max(...Object.values(passTimes(prepared, sampleWork(prepared, oneGpu), oneGpu, pods)));
  return { ...times, inputSeconds, shardOverheadSeconds: hostCosts.secondsPerShard };
}
