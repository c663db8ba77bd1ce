// Reads how far a stopped run has come from its output folder alone. The job state is in the broker, which a cluster deletes
// with the job, and which starts only after the job is prepared.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { TrainedSoFar } from '@thaw/job/corrected-stages.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { blobsStartingWith } from '@thaw/results/output-folder/find-blobs.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readRunSummary } from '@thaw/results/run-files.ts';
import type { BestEpoch, RunSummary } from '@thaw/results/run-summary.ts';
import { checkpointPrefix, decodeCheckpoint } from '../core/state/checkpoint.ts';
import type { Checkpoint } from '../core/state/state.ts';

export interface RunHistory extends Readonly<RunSummary> {
  /** Newest first. Their states have not been verified. */
  readonly checkpoints: readonly { readonly digest: Digest; readonly checkpoint: Checkpoint }[];
}

/** Throws VersionUnknown for a checkpoint that this release cannot continue. */
export async function readHistory(out: string): Promise<RunHistory> {
  const files = resultFiles(out);
  const summary = await readRunSummary(files.events);
  const checkpoints: RunHistory['checkpoints'][number][] = [];
  // The log may lack the last checkpoints of a killed process.
  for await (const { digest, bytes } of blobsStartingWith(files.blobs, checkpointPrefix)) {
    const { checkpoint } = decodeCheckpoint(new TextDecoder().decode(bytes), `a checkpoint in ${out}`);
    if (summary.lastEvent && !isAbandoned(checkpoint, summary)) checkpoints.push({ digest, checkpoint });
  }
  const newestFirst = checkpoints.sort(({ checkpoint: a }, { checkpoint: b }) => b.step - a.step || b.at - a.at);
  return { ...summary, checkpoints: newestFirst };
}

/** Whether the run has gone back to an earlier step since the checkpoint. */
function isAbandoned({ step, at }: Checkpoint, { starts }: RunSummary): boolean {
  return starts.some((start) => (start.kind === 'jobStarted' || start.step < step) && Date.parse(start.at) > at);
}

export function trainedSoFar({ furthestStage, latest, checkpoints }: RunHistory): TrainedSoFar {
  const endedStages = Math.max(furthestStage, (latest.stageReused?.stage ?? -1) + 1);
  const { step = 0, schedule } = checkpoints[0]?.checkpoint ?? {};
  if (schedule?.cursor.stage !== endedStages) return { endedStages };
  const { epochInStage, stageFirstStep, step: before } = schedule.cursor;
  return { endedStages, begun: { epochs: epochInStage + 1, steps: Math.max(step, before + 1) - stageFirstStep + 1 } };
}

/** The last epoch that was shown as the best, unless a correction has replaced it since. */
export function shownBest({ bests }: RunSummary): BestEpoch | undefined {
  return bests.toSorted((a, b) => a.step - b.step).at(-1);
}

/** The plan's fields for `--finish`. */
export function finishPlan(
  history: RunHistory,
  { retention, lacksSamples }: Pick<JobPlan, 'retention' | 'lacksSamples'>,
): Partial<JobPlan> {
  const shown = shownBest(history);
  const { jobFailed, snapshotStored } = history.latest;
  const hasDiverged = jobFailed?.code === 'NonFinite' && jobFailed.sequence > (snapshotStored?.sequence ?? 0);
  // The last weights have not been validated, so they may be ruined, or have forgotten too much.
  const isLastUnsafe = retention !== undefined || hasDiverged;
  return { ...(shown && !lacksSamples && { shownBestEpoch: shown.epoch }), ...(isLastUnsafe && { weights: 'best' }) };
}
