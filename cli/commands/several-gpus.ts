// Decides whether a new job file uses several of this machine's GPUs, and explains the decision.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { roughTimeText } from '@thaw/common/text/number-text.ts';
import { type GpuSettings, severalGpuSettings } from '@thaw/plan/gpu-settings.ts';
import type { PreparedJob } from '@thaw/plan/prepared-job.ts';
import { trainerNeeds, trainerSlotsIn } from '@thaw/plan/trainer-needs.ts';
import type { Gpu } from '../../packages/setup/gpus.mjs';
import { gpuHardware } from './gpu-hardware.ts';

export interface GpuDecision {
  /** Null for one GPU. */
  readonly settings: GpuSettings | null;
  /** A sentence for the user. */
  readonly note: string;
}

/** The options of `thaw run` that bear on the decision. */
export interface TrainerChoices {
  readonly trainers?: number;
  readonly folds?: number;
  readonly kube?: boolean;
  readonly set?: readonly string[];
}

/** Whether the command line leaves the trainers and their batches to Thaw, for one run on this machine. */
export function leavesTrainersOpen({ trainers, folds, kube, set = [] }: TrainerChoices): boolean {
  const isChosen = (assignment: string): boolean =>
    /^(spec\.)?(trainers(\.(replicas|min|max|autoscale|gpus)\b|=)|data(\.shards)?=|train(\.(microBatch|localSteps))?=)/.test(
      assignment,
    );
  return trainers === undefined && folds === undefined && !kube && !set.some(isChosen);
}

/** A job that cannot be prepared gets one GPU, so that its file is still written and the run reports the problem. */
export async function decideOnGpus(
  prepare: () => Promise<PreparedJob>,
  { gpus, memoryBytes }: { readonly gpus: readonly Gpu[]; readonly memoryBytes: number },
): Promise<GpuDecision> {
  const of = `of ${gpus.length} GPUs`;
  const prepared = await prepare().catch((thrown: unknown) => {
    if (thrown instanceof ThawError && thrown.code !== 'Internal') return thrown;
    throw thrown;
  });
  if (prepared instanceof ThawError)
    return { settings: null, note: `using 1 ${of}: the job's time cannot be estimated [${prepared.code}]` };
  const slots = trainerSlotsIn(memoryBytes, trainerNeeds(prepared), gpus.length);
  if (slots === 1) return { settings: null, note: `using 1 ${of}: this machine has memory for only one trainer` };
  const settings = severalGpuSettings(prepared, gpuHardware(gpus), slots);
  if (!settings) return { settings, note: `using 1 ${of}: more would not be faster; \`thaw plan\` shows why` };
  const times = `an estimated ${roughTimeText(settings.seconds)} instead of ${roughTimeText(settings.singleSeconds)} on one`;
  return { settings, note: `using ${settings.replicas} ${of}: ${times}` };
}
