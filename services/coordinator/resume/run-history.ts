// Reads how far a stopped run has come from its output folder alone. The job state is in the broker, which a cluster deletes
// with the job, and which starts only after the job is prepared.

import type { Digest } from '@thaw/common/data/digest.ts';
import type { TrainedSoFar } from '@thaw/job/corrected-stages.ts';
import { affectsWeights } from '@thaw/job/corrections.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import { type JobEvent, newEvents } from '@thaw/results/job-event.ts';
import { blobsStartingWith } from '@thaw/results/output-folder/find-blobs.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { readEventLines } from '@thaw/results/run-files.ts';
import type { ShownEpoch } from '../core/checkpoints/rewind.ts';
import { checkpointPrefix, decodeCheckpoint } from '../core/state/checkpoint.ts';
import type { Checkpoint } from '../core/state/state.ts';

export interface RunHistory {
  readonly events: readonly JobEvent[];
  /** Newest first. Their states have not been verified. */
  readonly checkpoints: readonly { readonly digest: Digest; readonly checkpoint: Checkpoint }[];
}

/** Throws VersionUnknown for a checkpoint that this release cannot continue. */
export async function readHistory(out: string): Promise<RunHistory> {
  const files = resultFiles(out);
  const events = newEvents(await readEventLines(files.events), 0).map(({ event }) => event);
  const checkpoints: RunHistory['checkpoints'][number][] = [];
  // The log may lack the last checkpoints of a killed process.
  for await (const { digest, bytes } of blobsStartingWith(files.blobs, checkpointPrefix)) {
    const { checkpoint } = decodeCheckpoint(new TextDecoder().decode(bytes), `a checkpoint in ${out}`);
    if (events.length > 0 && !isAbandoned(checkpoint, events)) checkpoints.push({ digest, checkpoint });
  }
  const newestFirst = checkpoints.sort(({ checkpoint: a }, { checkpoint: b }) => b.step - a.step || b.at - a.at);
  return { events, checkpoints: newestFirst };
}

/** Whether the run has gone back to an earlier step since the checkpoint. */
function isAbandoned({ step, at }: Checkpoint, events: readonly JobEvent[]): boolean {
  const goesBack = (event: JobEvent) =>
    event.kind === 'jobStarted' || (event.kind === 'jobResumed' && event.step < step);
  return events.some((event) => goesBack(event) && Date.parse(event.at) > at);
}

export function eventsOfKind<Kind extends JobEvent['kind']>({ events }: RunHistory, ...kinds: Kind[]) {
  return events.filter((event): event is Extract<JobEvent, { kind: Kind }> => kinds.includes(event.kind as Kind));
}

/** The last stage that has started. The checkpoint may be in the one before it. */
export function latestStage(history: RunHistory): number {
  return Math.max(0, ...eventsOfKind(history, 'stageStarted').map(({ stage }) => stage));
}

export function trainedSoFar(history: RunHistory): TrainedSoFar {
  const reused = eventsOfKind(history, 'stageReused').map(({ stage }) => stage + 1);
  const endedStages = Math.max(latestStage(history), ...reused);
  const { step = 0, schedule } = history.checkpoints[0]?.checkpoint ?? {};
  if (schedule?.cursor.stage !== endedStages) return { endedStages };
  const { epochInStage, stageFirstStep, step: before } = schedule.cursor;
  return { endedStages, begun: { epochs: epochInStage + 1, steps: Math.max(step, before + 1) - stageFirstStep + 1 } };
}

/** The last epoch that was shown as the best, unless a correction has replaced it since. */
export function shownBest({ events }: RunHistory): ShownEpoch | undefined {
  let shown: ShownEpoch[] = [];
  let trained = { step: 0, loss: 0 };
  for (const event of events) {
    if (event.kind === 'epochTrained') trained = { step: event.step, loss: event.loss };
    if (event.kind === 'epochEvaluated' && event.best)
      shown.push({ ...trained, epoch: event.epoch, validation: event.validation });
    if (event.kind === 'jobResumed' && event.corrections?.some(affectsWeights))
      shown = shown.filter(({ step }) => step <= event.step);
  }
  return shown.sort((a, b) => a.step - b.step).at(-1);
}

/** The plan's fields for `--finish`. */
export function finishPlan(
  history: RunHistory,
  { retention, lacksSamples }: Pick<JobPlan, 'retention' | 'lacksSamples'>,
): Partial<JobPlan> {
  const [shown, end] = [shownBest(history), eventsOfKind(history, 'jobFailed', 'snapshotStored').at(-1)];
  // The last weights have not been validated, so they may be ruined, or have forgotten too much.
  const isLastUnsafe = retention !== undefined || (end?.kind === 'jobFailed' && end.code === 'NonFinite');
  return { ...(shown && !lacksSamples && { shownBestEpoch: shown.epoch }), ...(isLastUnsafe && { weights: 'best' }) };
}
