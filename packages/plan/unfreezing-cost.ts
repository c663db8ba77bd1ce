// Estimates the LoRA stage of the preset `lp-lora`, for all epochs. The stage takes longer if
// trainers have fewer cores for decoding than the estimate assumes. Pure.

import { plural, roughTimeText } from '@thaw/common/text/number-text.ts';
import { epochsOf } from '@thaw/job/job-plan.ts';
import { computeSeconds } from '@thaw/schedule/step-time.ts';
import { macProfile } from './device-profile.ts';
import { stageTimes } from './gpu-job-time.ts';
import { sampleWork } from './gpu-pass-time.ts';
import { defaultHardware, type Hardware } from './gpu-step-time.ts';
import { assumedGpu } from './gpu-times.ts';
import { jobTimes } from './job-work.ts';
import type { PreparedJob } from './prepared-job.ts';

export interface UnfreezingCost {
  readonly stage: string;
  readonly trainers: number;
  readonly seconds: number;
  /** The hardware that the estimate assumes, as a singular noun. */
  readonly device: string;
}

/** Null for any other schedule. */
export function unfreezingCost(prepared: PreparedJob, hardware: Hardware = defaultHardware): UnfreezingCost | null {
  const { job, plan } = prepared;
  const stage = job.stages[0]?.skipsAdapters && plan.stages[1];
  if (!stage) return null;
  const trainers = Math.min(job.trainers.replicas, plan.shards);
  const cost = (device: string, stepSeconds: number, epochEndSeconds: number): UnfreezingCost => ({
    stage: stage.name,
    trainers,
    seconds: stage.steps * stepSeconds + epochsOf(stage) * epochEndSeconds,
    device,
  });
  if (job.trainers.gpus === 0) {
    const { shardSeconds = 0, validationSeconds = 0 } = jobTimes(prepared, macProfile(prepared)).stages[1] ?? {};
    return cost(
      'typical CPU trainer',
      computeSeconds({ shardSeconds }, plan.shards, trainers),
      validationSeconds / trainers,
    );
  }
  const group = { ...hardware, work: sampleWork(prepared, hardware), gpus: trainers, placement: 'nodes' } as const;
  const { fastest, epochEndSeconds } = stageTimes(prepared, 1, group)(trainers);
  return cost(hardware.slowdowns ? 'GPU' : `${assumedGpu(prepared).name} GPU`, fastest.stepSeconds, epochEndSeconds);
}

export function unfreezingText({ stage, trainers, seconds, device }: UnfreezingCost): string {
  const time = `up to about ${roughTimeText(seconds)} on ${plural(trainers, device)}`;
  return `unfreezing (stage "${stage}") takes ${time}; train.schedule.preset: linear-probe trains only the head`;
}
