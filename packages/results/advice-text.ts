// Formats the coordinator's advice on speed: the effect of changing the number of trainers, and a slow exchange.

import { plural } from '@thaw/common/text/number-text.ts';
import type { IdleTrainers__Output } from '@thaw/proto/gen/thaw/v1/IdleTrainers.ts';
import type { JobStatus__Output } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import type { SlowExchange__Output } from '@thaw/proto/gen/thaw/v1/SlowExchange.ts';

/** Smaller savings are not reported. */
const savedSecondsMin = 10;

/** Returns advice such as `+8 trainers would save 19 min; bottleneck: decoding`, or null if there is none. */
export function adviceText({
  advice,
  trainersAsked,
}: Pick<JobStatus__Output, 'advice' | 'trainersAsked'>): string | null {
  if (!advice || advice.trainers === trainersAsked) return null;
  const { trainers, savedSeconds, limit } = advice;
  const more = trainers - trainersAsked;
  if (more < 0) return `${plural(trainers, 'trainer')} would be as fast; bottleneck: ${limit}`;
  return savedSeconds < savedSecondsMin
    ? null
    : `+${plural(more, 'trainer')} would save ${roughText(savedSeconds)}; bottleneck: ${limit}`;
}

export function slowExchangeText(slow: SlowExchange__Output): string {
  const share = `${Math.round(100 * slow.share)} %`;
  return `exchanging gradients takes ${share} of a step in stage "${slow.stage}"; ${slowExchangeRemedy(slow)}`;
}

export function slowExchangeRemedy({ localSteps, trainers }: SlowExchange__Output): string {
  return [
    ...(localSteps > 0 ? [`start again with localSteps: ${localSteps} in that stage`] : []),
    ...(trainers > 0 ? [`scale to ${plural(trainers, 'trainer')}`] : []),
  ].join(', or ');
}

/** A rough duration: 40 s, 19 min, 2 h 5 min. */
function roughText(seconds: number): string {
  if (seconds < 60) return `${Math.round(seconds)} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 60 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

export function idleText({ trainers, reason }: IdleTrainers__Output): string {
  return `${trainers === 1 ? '1 trainer is' : `${trainers} trainers are`} idle: ${reason}`;
}
