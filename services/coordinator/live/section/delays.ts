// Describes a run's bottlenecks, one sentence each. Reports only measured facts, never generic advice.

import { countText, groupedText } from '@thaw/common/text/number-text.ts';
import { adviceText, idleText, slowExchangeText } from '@thaw/results/advice-text.ts';
import type { LiveData } from '../live-data.ts';

/** Smallest share of an epoch's steps that is worth mentioning. */
const shareMin = 0.2;

export function delays(data: LiveData): string[] {
  return [
    ...missingTrainers(data),
    ...scalingAdvice(data),
    ...(data.status.idle ? [`${idleText(data.status.idle)}.`] : []),
    ...slowExchange(data),
    ...straggler(data),
    ...cacheMisses(data),
    ...slowReading(data),
  ];
}

function missingTrainers({ status: { state, trainersReady, trainersWanted } }: LiveData): string[] {
  if (state === 'Gathering' || state === 'Suspended' || trainersReady >= trainersWanted) return [];
  const verb = trainersReady === 1 ? 'is' : 'are';
  return [`Only ${trainersReady} of ${countText(trainersWanted, 'trainer')} ${verb} ready.`];
}

function scalingAdvice({ status }: LiveData): string[] {
  const advice = adviceText(status);
  return advice === null ? [] : [`${advice}.`];
}

function slowExchange({ status: { slowExchange: slow } }: LiveData): string[] {
  return slow ? [`${slowExchangeText(slow).replace(/^./, (first) => first.toUpperCase())}.`] : [];
}

function straggler({ status, awaited }: LiveData): string[] {
  if (!awaited || status.state !== 'Training') return [];
  const share = Math.round(100 * awaited.share);
  return [`The other trainers wait for ${awaited.trainer} ${share} % of the time: it is slower or has more work.`];
}

function cacheMisses({ state: { featureGain } }: LiveData): string[] {
  if (!featureGain || featureGain.misses === 0) return [];
  const times = groupedText(featureGain.misses);
  return [`Features were recomputed ${times} times because they did not fit in the cache; increase trainers.cache.`];
}

function slowReading({ lastEpoch }: LiveData): string[] {
  const parts = lastEpoch?.parts;
  if (!parts) return [];
  const total = parts.data + parts.features + parts.compute + parts.exchange + parts.apply;
  const share = total > 0 ? parts.data / total : 0;
  return share < shareMin ? [] : [`Data loading took ${Math.round(100 * share)} % of the last epoch's step time.`];
}
