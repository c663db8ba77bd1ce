// The estimates that a running job works with. They are made again for the model that a head search has chosen. Pure.

import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { EstimatedTimes, RunEstimates } from '@thaw/job/job-plan.ts';
import { hostCosts } from '@thaw/schedule/cost-constants.ts';
import { hasTypicalSpeed, macProfile } from './device-profile.ts';
import { gpuBytesNeeded } from './gpu-batches.ts';
import { passTimes, sampleWork } from './gpu-pass-time.ts';
import { defaultHardware, stageSecondsByTrainers } from './gpu-step-time.ts';
import { peakFlops } from './gpu-times.ts';
import { jobTimes } from './job-work.ts';
import { type PreparedJob, withoutCompilation } from './prepared-job.ts';
import { preprocessingPods } from './preprocessing-pods.ts';
import { withCandidate } from './stage-tensors.ts';
import { unfreezingCost, unfreezingText } from './unfreezing-cost.ts';

/** `launched` is true if all trainers share one machine. */
export function runEstimates(
  planned: PreparedJob,
  { launched }: { readonly launched: boolean },
  head?: HeadCandidate,
): RunEstimates {
  const prepared = head ? withCandidate(planned, head) : planned;
  const times = trainerTimes(prepared, launched ? 0 : preprocessingPods(prepared));
  const [unfreezing, opByOp] = [unfreezingCost(prepared), withoutCompilation(prepared)];
  // Trainers keep the weights of the blocks that the search has dropped.
  const droppedBytes = Float32Array.BYTES_PER_ELEMENT * (backboneParameters(planned) - backboneParameters(prepared));
  return {
    ...(hasTypicalSpeed(prepared.job) ? { usualTimes: times } : { engineTimes: times }),
    ...(unfreezing && { costNote: unfreezingText(unfreezing) }),
    ...(prepared.job.trainers.gpus > 0 && {
      stageSeconds: stageSecondsByTrainers(prepared, launched ? 'machine' : 'nodes'),
      stageGpuBytes: prepared.stages.map((stage) => gpuBytesNeeded(opByOp, stage) + droppedBytes),
    }),
  };
}

/**
 * The times count MACs on a GPU too, so that the measured speed of the frozen layers can calibrate them. `pods` is the
 * number of preprocessing pods.
 */
function trainerTimes(prepared: PreparedJob, pods: number): EstimatedTimes {
  const { trainers } = prepared.job;
  if (trainers.gpus === 0) return jobTimes(prepared, macProfile(prepared));
  const times = jobTimes(prepared, macProfile(prepared, peakFlops(prepared) / 2));
  const oneGpu = { ...defaultHardware, gpus: 1, placement: 'nodes' } as const;
  const inputSeconds = Math.max(...Object.values(passTimes(prepared, sampleWork(prepared, oneGpu), oneGpu, pods)));
  return { ...times, inputSeconds, shardOverheadSeconds: hostCosts.secondsPerShard };
}

function backboneParameters({ graph }: PreparedJob): number {
  return parametersOf(graph.layers.filter(({ path }) => path.startsWith('backbone/')));
}
