// Adds the work of preprocessing pods to a job's status and progress. The job's own state knows nothing of them.

import { groupedText, plural } from '@thaw/common/text/number-text.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { StoredProgress } from '../state/state.ts';
import { type Preprocessing, samplesDone, samplesPerSecond, secondsLeft } from './preprocessing.ts';

export function withPreprocessing(status: JobStatus__Output, state: Preprocessing): JobStatus__Output {
  const { plan, end, holdsTrainers } = state;
  const [podsWorking, done] = [Object.keys(state.pods).length, samplesDone(state)];
  const { samples, cores, memoryBytes, scratchBytes } = plan;
  const preprocessing = {
    podsWanted: end ? 0 : plan.pods,
    podsWorking,
    holdsTrainers,
    samplesDone: done,
    samples,
    fallback: end?.fallback ?? state.stall,
    cores,
    memoryBytes,
    scratchBytes,
  };
  const { progress } = status;
  if (!holdsTrainers || status.state !== 'Gathering' || !progress) return { ...status, preprocessing };
  const isWaitingForBucket = Object.values(state.pods).some(({ seenAt }) => seenAt === state.waitedForBucketAt);
  const outlook = {
    operation: isWaitingForBucket ? 'WaitingForBucket' : 'Preprocessing',
    bottleneck: isWaitingForBucket ? 'bucket' : podsWorking > 0 ? 'decoding' : 'startup',
    action: 'preprocessed',
    samplesDone: done,
    samplesPlanned: samples,
    samplesPerSecond: samplesPerSecond(state),
    doublingSavedSeconds: progress.outlook?.doublingSavedSeconds ?? 0,
  };
  const counts = `${groupedText(done)} of ${groupedText(samples)} compact copies are made`;
  const message = `${counts}; ${podsWorking} of ${plural(plan.pods, 'preprocessing pod')} working`;
  const remainingSeconds = progress.remainingSeconds + secondsLeft(state);
  return { ...status, preprocessing, reason: message, message, progress: { ...progress, outlook, remainingSeconds } };
}

/** `laterSeconds` is the time of the rest of the job. */
export function withCopiesMade(progress: StoredProgress, state: Preprocessing, laterSeconds: number): StoredProgress {
  const rate = samplesPerSecond(state);
  if (!state.holdsTrainers || rate === 0) return progress;
  const ratio = samplesDone(state) / (state.plan.samples + rate * laterSeconds);
  return { ...progress, ratio: Math.max(progress.ratio, ratio) };
}
