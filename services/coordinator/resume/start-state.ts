// Chooses the state and the first event of a coordinator process: those of a new run, a resume or a takeover.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SettingChange } from '@thaw/job/corrections.ts';
import type { JobPlan } from '@thaw/job/job-plan.ts';
import type { BlobStore } from '@thaw/results/output-folder/blob-store.ts';
import { resultFiles } from '@thaw/results/result-files.ts';
import { findCheckpoint } from '../adapters/checkpoint-store.ts';
import { isLostWithProcess } from '../core/checkpoints/take-over.ts';
import { badSamplesOf, firstSkippedStep } from '../core/stages/bad-samples.ts';
import { isTerminal, type JobState, type SeenBadSamples } from '../core/state/state.ts';
import type { FirstEvent, Inherited } from '../runtime/coordinator.ts';
import type { LoadedCheckpoint } from '../runtime/ports.ts';
import { createSeenSamples } from '../runtime/seen-samples.ts';
import { applyCorrections } from './apply-corrections.ts';
import type { RunHistory } from './run-history.ts';

export interface StartOptions {
  /** 16 hex digits that differ in every run. */
  readonly runToken: string;
  /** When true, resumes the run that the output folder and its broker hold, with new trainers. */
  readonly resume: boolean;
  /** The resumed run's events and checkpoints, which replace a job state that the broker does not have. */
  readonly history?: RunHistory | undefined;
  /** The settings that this and earlier resumes have changed, oldest first. */
  readonly changes?: readonly SettingChange[] | undefined;
  /** When true, takes over a run and its trainers from a dead or stalled coordinator. */
  readonly takeOver: boolean;
}

export interface StartState {
  /** The job state that this process claimed from the store. */
  readonly taken: JobState;
  readonly firstEvent: FirstEvent;
  /** The unreadable samples and event lines inherited from earlier coordinator processes. */
  readonly before: Inherited;
}

interface StartContext {
  readonly options: StartOptions;
  readonly plan: JobPlan;
  readonly blobs: BlobStore;
  /** The last lines of the event log. */
  readonly lines: readonly string[];
  /** The samples whose objects have changed since the run started. */
  readonly unavailable: SeenBadSamples;
}

export async function startState(
  stored: JobState,
  { options, plan, blobs, lines, unavailable }: StartContext,
): Promise<StartState> {
  // A takeover keeps the stored plan, but the permission belongs to this process.
  const { allowsEngineChange: _, ...storedPlan } = stored.plan;
  const permission = plan.allowsEngineChange && { allowsEngineChange: plan.allowsEngineChange };
  const taken: JobState = { ...stored, plan: { ...storedPlan, ...permission } };
  const { runToken, resume, takeOver, history, changes = [] } = options;
  // A run that logged no event has nothing to resume, so it starts with the current plan.
  if (taken.eventSequence === 0 || !(resume || takeOver)) {
    const firstEvent: FirstEvent = { kind: 'started' };
    return { taken: { ...taken, plan, runToken }, firstEvent, before: { badSamples: [], lines: [] } };
  }
  if (!takeOver) {
    const firstEvent = await resumed(taken, { plan, runToken, blobs, unavailable, changes, history });
    return { taken, firstEvent, before: { badSamples: firstEvent.badSamples, lines: [] } };
  }
  // Another release's plan and trainers are replaced, so the job continues from its checkpoint.
  const isUpgrade = taken.plan.release !== plan.release && !isTerminal(taken);
  if (isUpgrade || isLostWithProcess(taken)) {
    const { earlierJob } = taken.plan;
    const current = isUpgrade ? { ...plan, ...(earlierJob && { earlierJob }) } : taken.plan;
    const asIs = { plan: { ...current, replicas: taken.wanted }, runToken: taken.runToken, blobs, unavailable };
    const firstEvent = await resumed(taken, { ...asIs, changes });
    return { taken, firstEvent, before: { badSamples: firstEvent.badSamples, lines } };
  }
  // A job that has succeeded has no states left.
  const { badSamples: knownBadSamples } = await findCheckpoint(
    blobs,
    taken.phase === 'Succeeded' ? [] : taken.restorePoints,
  );
  const seen = createSeenSamples([...knownBadSamples, ...taken.badSamples.listed]);
  seen.firstSeen(unavailable, firstSkippedStep(taken));
  const badSamples = seen.all();
  // Trainers report the other samples again, which must not be counted twice.
  const recounted = isTerminal(taken) ? taken : { ...taken, badSamples: badSamplesOf(badSamples) };
  return { taken: recounted, firstEvent: { kind: 'tookOver' }, before: { badSamples, lines } };
}

export function stateLost(out: string, written: number): ThawError {
  const { events, broker } = resultFiles(out);
  const found = `${events} has ${written} events, but the broker's files in ${broker} contain no job state`;
  return new ThawError(
    'OutputConflict',
    `${found}; resume the run, or on Kubernetes delete the job and apply it again`,
  );
}

interface ResumeContext extends Omit<StartContext, 'options' | 'lines'>, Pick<StartOptions, 'history'> {
  readonly runToken: string;
  readonly changes: readonly SettingChange[];
}

async function resumed(
  taken: JobState,
  { plan, runToken, blobs, unavailable, changes, history }: ResumeContext,
): Promise<Extract<FirstEvent, { readonly kind: 'restored' }>> {
  const newest = await loadCheckpoint({ plan, restorePoints: taken.restorePoints }, blobs);
  const found = await applyCorrections(taken, newest, { plan, changes, blobs, history });
  // Some of these samples were encountered after the checkpoint and will be encountered again.
  const knownBadSamples = found.checkpoint ? [...found.badSamples, ...taken.badSamples.listed] : [];
  const seen = createSeenSamples(knownBadSamples);
  seen.firstSeen(unavailable, (found.checkpoint?.step ?? 0) + 1);
  const badSamples = seen.all();
  return { kind: 'restored', runToken, isSameProcess: false, ...found, plan: withResumeStep(found), badSamples };
}

/** Completes the status of a job that continues an earlier one. */
function withResumeStep({ plan, checkpoint }: LoadedCheckpoint & { readonly plan: JobPlan }): JobPlan {
  if (!plan.earlierJob?.isResumed || plan.earlierJob.step !== undefined) return plan;
  return { ...plan, earlierJob: { ...plan.earlierJob, step: checkpoint?.step ?? 0 } };
}

/** Finds the checkpoint to resume from and removes all leftover blobs. */
export async function loadCheckpoint(
  { plan, restorePoints: before }: Pick<JobState, 'plan' | 'restorePoints'>,
  blobs: BlobStore,
): Promise<LoadedCheckpoint> {
  const found = await findCheckpoint(blobs, before);
  const { job, graph, previousGraph, manifest, weights, served, earlierPrints } = plan.artifacts;
  const points = found.restorePoints.flatMap(({ digest, states }) => [digest, ...states]);
  const artifacts = [job, graph, manifest, previousGraph, served, earlierPrints, ...weights].filter(
    (digest) => digest !== undefined,
  );
  await blobs.removeOthers(new Set([...artifacts, ...points]));
  return found;
}
