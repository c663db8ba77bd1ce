// Applies a resume's corrections at its checkpoint. The saved job lists every requested change, and the job state those
// that have been applied, so a crash between the two writes loses none.

import { affectsStepSize, type SettingChange } from '@thaw/job/corrections.ts';
import type { JobPlan, StagePlan } from '@thaw/job/job-plan.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { checkpointStore } from '../adapters/checkpoint-store.ts';
import { rewound } from '../core/checkpoints/rewind.ts';
import { restorePointOf } from '../core/state/checkpoint.ts';
import type { JobState } from '../core/state/state.ts';
import type { LoadedCheckpoint } from '../runtime/ports.ts';
import { type RunHistory, shownBest } from './run-history.ts';

interface Resume {
  readonly plan: JobPlan;
  readonly changes: readonly SettingChange[];
  readonly blobs: BlobStore;
  readonly history?: RunHistory | undefined;
}

/** Returns the checkpoint to continue from, and the plan with the run's corrections. */
export async function applyCorrections(
  stopped: JobState,
  newest: LoadedCheckpoint,
  { plan, changes, blobs, history }: Resume,
): Promise<LoadedCheckpoint & { readonly plan: JobPlan }> {
  const { corrections: applied = [] } = stopped.plan;
  const pending = changes.slice(applied.length);
  const mustRewind = stopped.failure?.code === 'NonFinite' && pending.some(affectsStepSize);
  const found = mustRewind ? await rewind(newest, stopped.cursor.stage, { plan, blobs, history }) : newest;
  const step = found.checkpoint?.step ?? 0;
  const corrections = [...applied, ...pending.map((change) => ({ ...change, step: step + 1 }))];
  return { ...found, plan: { ...plan, ...(corrections.length > 0 && { corrections }) } };
}

async function rewind(
  newest: LoadedCheckpoint,
  stage: number,
  { plan, blobs, history }: Omit<Resume, 'changes'>,
): Promise<LoadedCheckpoint> {
  if (newest.checkpoint?.schedule.cursor.stage !== stage) return newest;
  const checkpoint = rewound(newest.checkpoint, plan.stages[stage] as StagePlan, history && shownBest(history));
  if (!checkpoint) return { ...newest, checkpoint, restorePoints: [] };
  const digest = await checkpointStore(blobs).keep(checkpoint, newest.badSamples);
  return { ...newest, checkpoint, restorePoints: [restorePointOf(digest, checkpoint)] };
}
