// Checks a job's MixUp and CutMix settings. CutMix needs a spatial feature map, and mixing at the input disables the
// feature cache.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { boundaryGrids } from '@thaw/graph/grid.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { PreparedStage } from './prepared-job.ts';

/** Throws JobInvalid if CutMix applies at a cache boundary that has no height and width, or is not yet known. */
export function requireCutmixGrid({ train }: ResolvedJob, graph: Graph, stages: readonly PreparedStage[]): void {
  if (train.cutmix?.at !== 'boundary') return;
  const ranked = stages.find(({ plan }) => plan.ranked !== undefined);
  if (ranked) {
    throw new ThawError(
      'JobInvalid',
      `spec.train.cutmix.at: found boundary, but stage "${ranked.stage.name}" selects its layers at run time, ` +
        'so its input may have no height and width; use pixels, or mixup instead',
    );
  }
  const flat = stages.find(({ partition }) => boundaryGrids(graph, partition.boundary).length === 0);
  if (!flat) return;
  throw new ThawError(
    'JobInvalid',
    `spec.train.cutmix.at: found boundary, but stage "${flat.stage.name}" trains on ${flat.partition.boundary.join(', ')}, ` +
      'which has no single height and width for CutMix; use pixels, or mixup instead',
  );
}

export function mixesInput({ train }: ResolvedJob): boolean {
  return train.mixup?.at === 'pixels' || train.cutmix?.at === 'pixels';
}

export function mixWarnings(job: ResolvedJob): string[] {
  if (!mixesInput(job)) return [];
  const { mixup, cutmix } = job.train;
  const names = [...(mixup?.at === 'pixels' ? ['mixup'] : []), ...(cutmix?.at === 'pixels' ? ['cutmix'] : [])];
  return [
    `${names.join(' and ')} at pixels disables the feature cache for training, so the frozen prefix runs in every ` +
      'step; use `at: boundary` to mix cached features instead',
  ];
}
