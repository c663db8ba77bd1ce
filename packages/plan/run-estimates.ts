// The estimates that a running job works with. They are made again for the model that a head search has chosen. Pure.

import type { HeadCandidate } from '@thaw/graph/head-search/candidates.ts';
import { parametersOf } from '@thaw/graph/weights/parameters.ts';
import type { RunEstimates } from '@thaw/job/job-plan.ts';
import { engineTimes } from './engine-times.ts';
import { gpuBytesNeeded } from './gpu-batches.ts';
import { stageSecondsByTrainers } from './gpu-step-time.ts';
import { type PreparedJob, withoutCompilation } from './prepared-job.ts';
import { preprocessingPods } from './preprocessing-pods.ts';
import { withCandidate } from './stage-tensors.ts';
import { hasTypicalSpeed } from './time-estimates.ts';
import { unfreezingCost, unfreezingText } from './unfreezing-cost.ts';

/** `launched` is true if all trainers share one machine. */
export function runEstimates(
  planned: PreparedJob,
  { launched }: { readonly launched: boolean },
  head?: HeadCandidate,
): RunEstimates {
  const prepared = head ? withCandidate(planned, head) : planned;
  const times = engineTimes(prepared, launched ? 0 : preprocessingPods(prepared));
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

function backboneParameters({ graph }: PreparedJob): number {
  return parametersOf(graph.layers.filter(({ path }) => path.startsWith('backbone/')));
}
