// Derives the progress and validation metric of a paused or finished trial from its events.

import type { JobEvent } from '@thaw/common/results/job-event.ts';
import { type ValidatedEpoch, validatedEpoch } from '@thaw/common/results/validated-epoch.ts';
import type { SweepShape } from '@thaw/common/sweep/cost.ts';
import { progressOf, type TrialProgress } from '@thaw/common/sweep/trial-progress.ts';

export function trialProgress(events: readonly JobEvent[], { sharedStages, metric }: SweepShape): TrialProgress {
  // A resumed run reevaluates its last epoch, with the same metrics.
  const validatedEpochs = new Map<number, ValidatedEpoch>();
  const ended = new Set<number>();
  /** Maps each completed epoch to its stage, including epochs reused from another run. */
  const done = new Map<number, number>();
  let stages = Number.POSITIVE_INFINITY;
  for (const event of events) {
    if (event.kind === 'jobStarted') stages = event.stages.length;
    if (event.kind === 'stageEnded' || event.kind === 'stageReused') ended.add(event.stage);
    if (event.kind === 'stageReused' || event.kind === 'stageContinued') {
      for (let back = 0; back < event.epochs; back++) done.set(event.lastEpoch - back, event.stage);
    }
    const validated = validatedEpoch(event);
    if (validated) {
      validatedEpochs.set(validated.epoch, validated);
      done.set(validated.epoch, validated.stage);
    }
  }
  const counted = [...validatedEpochs.values()].filter(({ stage }) => stage >= sharedStages);
  const epochs = [...done.values()].filter((stage) => stage >= sharedStages).length;
  return progressOf({ judged: counted, epochs, isTrained: ended.size === stages, metric });
}
