// Formats a job's status as one line: progress, phase, metrics and remaining time.

import { durationText, rateText } from '@thaw/common/text/number-text.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import {
  describeBottleneck,
  describePhase,
  isInEpoch,
  isPreprocessing,
  isStepping,
  isWaiting,
  percentDone,
  trainersExpected,
} from '@thaw/results/describe-phase.ts';
import { lossSummary } from '@thaw/results/metric-text.ts';
import { plainText } from '@thaw/terminal/display-width.ts';

export function progressText(status: JobStatus__Output): string {
  const { progress, trainersReady } = status;
  const phase = describePhase(status);
  const trainers = `${trainersReady}/${trainersExpected(status)} trainers`;
  if (!progress || (isWaiting(status.state) && !isPreprocessing(status))) return plainText(phase);
  const { stage, stages, stageName, epochInStage, epochsInStage, stepInEpoch, stepsInEpoch } = progress;
  const { loss, metrics, pace, paceUnit, remainingSeconds } = progress;
  const epoch = [
    `stage ${stage + 1} of ${stages} "${stageName}"`,
    `epoch ${epochInStage + 1} of at most ${epochsInStage}`,
    `step ${stepInEpoch}/${stepsInEpoch}`,
    phase,
    ...(loss > 0 && isStepping(progress) ? [lossSummary({ ...metrics, loss })] : []),
    ...(pace > 0 ? [`${rateText(pace)} ${paceUnit}/s`] : []),
  ];
  const bottleneck = describeBottleneck(progress);
  return [
    ...(isInEpoch(progress) ? epoch : [phase]),
    trainers,
    ...(bottleneck ? [`bottleneck: ${bottleneck}`] : []),
    `${percentDone(progress)} % done`,
    ...(remainingSeconds > 0 ? [`about ${durationText(remainingSeconds)} left in total`] : []),
  ].join(', ');
}
