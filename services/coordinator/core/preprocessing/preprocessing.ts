// Decides what a job's preprocessing pods do, when its trainers may start, and when they stop waiting for the copies
// (ADR 51). This state is never stored: after a restart, the pods report which copies the shared store has.

import { sumOf } from '@thaw/common/data/sum.ts';
import { durationWithUnits, plural } from '@thaw/common/text/number-text.ts';
import type { PreprocessingPlan } from '@thaw/job/job-plan.ts';
import type { PreprocessingReport__Output } from '@thaw/proto/gen/thaw/v1/PreprocessingReport.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import { allChunks, assignChunks, type Chunks, isStoreRefusing, withFinished } from '../extraction/chunks.ts';
import type { JobState } from '../state/state.ts';

/** Times are in monotonic seconds. */
export interface Preprocessing {
  readonly plan: PreprocessingPlan;
  readonly chunks: Chunks;
  /** Empty until a pod has reported. */
  readonly chunkSizes: readonly number[];
  /** By incarnation. */
  readonly pods: Readonly<Record<string, Pod>>;
  /** The samples that all pods had worked on at recent times, oldest first. */
  readonly marks: readonly { readonly at: number; readonly samples: number }[];
  readonly samplesWorked: number;
  readonly progressAt: number;
  readonly enoughCoresAt: number;
  readonly waitedForBucketAt: number | null;
  readonly holdsTrainers: boolean;
  /** Why the trainers do not rely on the pods at present, or empty. The pods stay, because they may still get nodes. */
  readonly stall: string;
  /** False while the job has only had a pass whose copies were evicted later. */
  readonly wasPassDue: boolean;
  /** Null while the job wants the pods. `fallback` is empty if all copies were made. */
  readonly end: { readonly fallback: string } | null;
}

interface Pod extends Pick<PreprocessingReport__Output, 'cores' | 'samples'> {
  readonly since: number;
  readonly seenAt: number;
}

/** A pod that is silent for this long loses its chunks. */
export const silentSecondsMax = 30;
/** A pod of this age has stored what it made first, so one that crashes again and again shows no progress. */
const storingSeconds = 120;
const rateSeconds = 60;
/** Trainers start when both limits are reached. Scheduling a trainer and compiling its model take at least this long. */
const trainerStart = { doneShare: 0.9, secondsLeft: 120 };
/** Trainers take over if they would make the copies this many times as fast as the pods that were scheduled. */
const slowdownMax = 2;

export function beginPreprocessing(plan: PreprocessingPlan, now: number): Preprocessing {
  return {
    plan,
    chunks: allChunks(plan.chunks),
    chunkSizes: [],
    pods: {},
    marks: [],
    samplesWorked: 0,
    progressAt: now,
    enoughCoresAt: now,
    waitedForBucketAt: null,
    holdsTrainers: true,
    stall: '',
    wasPassDue: false,
    end: null,
  };
}

/** A pod becomes known with its first whole report. */
export function onReport(state: Preprocessing, report: PreprocessingReport__Output, now: number): Preprocessing {
  const { incarnation, cores, samples, extracted, isLeaving } = report;
  const before = state.pods[incarnation];
  if (state.end || (!before && report.chunkSizes.length !== state.plan.chunks)) return state;
  const { [incarnation]: _, ...others } = state.pods;
  const pod = { cores, samples, since: before?.since ?? now, seenAt: now };
  const worked = samples - (before?.samples ?? samples);
  const next = withPods(
    {
      ...state,
      chunks: extracted ? withFinished(state.chunks, incarnation, extracted) : state.chunks,
      chunkSizes: before ? state.chunkSizes : report.chunkSizes,
      samplesWorked: state.samplesWorked + worked,
      waitedForBucketAt: report.isWaitingForBucket ? now : state.waitedForBucketAt,
    },
    isLeaving ? others : { ...others, [incarnation]: pod },
  );
  const done = samplesDone(next);
  if (done === state.plan.samples) return ended(next, extracted?.room === 'none' ? noRoom : '');
  if (isStoreRefusing(next.chunks)) return ended(next, 'the shared store refuses the copies');
  const hasProgressed = done > samplesDone(state) || (worked > 0 && now - pod.since >= storingSeconds);
  return hasProgressed ? { ...next, progressAt: now } : next;
}

const noRoom = 'the shared store has no room for all copies';

type JobFacts = Pick<JobState, 'phase' | 'isPassOver' | 'members' | 'wanted'>;

/** Call this about once per second. */
export function followJob(state: Preprocessing, job: JobFacts, now: number): Preprocessing {
  if (state.end) return state;
  if (isTerminalPhase(job.phase) || (job.isPassOver && state.wasPassDue)) return ended(state, state.stall);
  // A suspended job has no pods, and its time limits start again when it resumes.
  if (job.phase === 'Suspended') return { ...state, progressAt: now, enoughCoresAt: now };
  const [holdsTrainers, wasPassDue] = [state.holdsTrainers && job.members.length === 0, !job.isPassOver];
  return onTick({ ...state, holdsTrainers, wasPassDue }, job.wanted, now);
}

/** `trainers` is the number that the job asks for. */
function onTick(given: Preprocessing, trainers: number, now: number): Preprocessing {
  const { plan, marks, samplesWorked } = given;
  const pods = Object.entries(given.pods).filter(([, { seenAt }]) => now - seenAt <= silentSecondsMax);
  const [cores, trainerCores] = [sumOf(pods.map(([, pod]) => pod.cores)), trainers * plan.trainerCores];
  const recent = [...marks.filter(({ at }) => now - at <= rateSeconds), { at: now, samples: samplesWorked }];
  const state = { ...withPods(given, Object.fromEntries(pods)), marks: samplesWorked > 0 ? recent : [] };
  const left = secondsLeft(state);
  const hasEnough = pods.length >= plan.pods || slowdownMax * cores >= trainerCores || left <= plan.timeoutSeconds;
  const enoughCoresAt = hasEnough ? now : state.enoughCoresAt;
  const wasOutage = (state.waitedForBucketAt ?? Number.NEGATIVE_INFINITY) >= state.progressAt;
  const timeoutSeconds = plan.timeoutSeconds + (wasOutage ? plan.bucketRetrySeconds : 0);
  const waited = durationWithUnits(timeoutSeconds);
  let stall = '';
  if (now - state.progressAt > timeoutSeconds) {
    const what = pods.length > 0 ? 'the preprocessing pods made no copy' : 'no preprocessing pod has worked';
    stall = state.stall || `${what} for ${waited}`;
  } else if (now - enoughCoresAt > timeoutSeconds) {
    const running = `only ${pods.length} of ${plural(plan.pods, 'preprocessing pod')} ran`;
    stall = `${running}, with ${plural(cores, 'core')}, and the trainers have about ${trainerCores}`;
  }
  const isNearlyDone = samplesDone(state) >= trainerStart.doneShare * plan.samples && left <= trainerStart.secondsLeft;
  return { ...state, enoughCoresAt, stall, holdsTrainers: state.holdsTrainers && !isNearlyDone && stall === '' };
}

function ended(state: Preprocessing, fallback: string): Preprocessing {
  return { ...withPods(state, {}), holdsTrainers: false, end: state.end ?? { fallback } };
}

function withPods(state: Preprocessing, pods: Preprocessing['pods']): Preprocessing {
  return { ...state, pods, chunks: assignChunks(state.chunks, new Set(Object.keys(pods))) };
}

/** The samples of the chunks that are in the shared store. */
export function samplesDone({ plan, chunks, chunkSizes }: Preprocessing): number {
  if (chunkSizes.length === 0) return 0;
  const unfinished = [...chunks.unassigned, ...Object.values(chunks.assigned).flatMap((one) => one.chunks)];
  return plan.samples - sumOf(unfinished.map((chunk) => chunkSizes[chunk] ?? 0));
}

/** 0 until it is measured. */
export function samplesPerSecond({ marks }: Preprocessing): number {
  const [first, last] = [marks[0], marks.at(-1)];
  return first && last && last.at > first.at ? (last.samples - first.samples) / (last.at - first.at) : 0;
}

export function secondsLeft(state: Preprocessing): number {
  const { samples, seconds } = state.plan;
  return state.end ? 0 : (samples - samplesDone(state)) / (samplesPerSecond(state) || samples / seconds);
}
