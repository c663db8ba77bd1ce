// Fits a job's trainers to this machine's GPUs, and points out a GPU that the job would leave idle.

import { plural } from '@thaw/common/text/number-text.ts';
import type { ParsedJob } from '@thaw/job/parse.ts';
import { assignGpus, availableGpu } from '@thaw/terminal/command/trainer-gpus.ts';
import type { RunOptions } from './run-options.ts';

export interface LocalTrainers {
  /** Replaces the job's number of trainers; absent if that number applies. */
  readonly trainers?: number;
  readonly warning?: string;
}

/** Throws EngineUnavailable if the job needs a GPU and there is none, or if --trainers exceeds the number of GPUs. */
export function localTrainers(
  { job, where }: ParsedJob,
  options: Pick<RunOptions, 'trainers' | 'gpus' | 'resume'>,
  env: NodeJS.ProcessEnv,
): LocalTrainers {
  const { gpus, replicas, engine } = job.spec.trainers;
  if (gpus === 0) {
    const couldSwitch =
      options.gpus === undefined && options.resume === undefined && ['auto', 'tensorflow'].includes(engine);
    const idle = couldSwitch ? availableGpu(env) : null;
    return idle ? { warning: `training on the CPU; add --gpus 1 to use the ${idle.name}` } : {};
  }
  const { length } = assignGpus(options.trainers ?? 1, env, where(['spec', 'trainers', 'gpus']));
  if (options.trainers !== undefined || replicas <= length) return {};
  const warning = `starting ${plural(length, 'trainer')} instead of ${replicas}, one per GPU; the result is the same`;
  return { trainers: length, warning };
}
