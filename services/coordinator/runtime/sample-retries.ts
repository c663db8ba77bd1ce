// Reads the unavailable samples again in the background. Trainers cannot do that, because one that has cached a deleted
// sample would train on it, and the others would not.

import type { SetName } from '@thaw/common/data/manifest.ts';
import { recoveriesPerEpochMax, sampleVerdictSeconds } from '@thaw/common/failures/policy.ts';
import pMap from 'p-map';
import type { CoreEvent } from '../core/state/events.ts';
import { isDone, type JobState, type SeenBadSamples } from '../core/state/state.ts';
import type { CoordinatorPorts } from './ports.ts';
import { type SeenSamples, sampleKey } from './seen-samples.ts';

export interface SampleRetries {
  /** Call this several times per second. Returns an event if known samples have changed. `now`: monotonic milliseconds. */
  tick(state: JobState, now: number): CoreEvent[];
}

const concurrentReads = 8;

export function sampleRetries(seen: SeenSamples, isReadable: CoordinatorPorts['isReadable']): SampleRetries {
  let [dueAt, isReading, isOver] = [0, false, false];
  let readable: SeenBadSamples = [];
  let recoveries = { epoch: 0, counts: new Map<string, number>() };
  const recoveriesOf = (sample: SeenBadSamples[number]): number => recoveries.counts.get(sampleKey(sample)) ?? 0;

  const retry = async (samples: SeenBadSamples): Promise<void> => {
    isReading = true;
    // After an outage of the whole bucket, the next attempt decides.
    const read = ({ split, index = 0 }: SeenBadSamples[number]) =>
      !isOver && isReadable?.({ set: split as SetName, index }).catch(() => false);
    const results = await pMap(samples, read, { concurrency: concurrentReads });
    readable = samples.filter((_, i) => results[i]);
    isReading = false;
  };

  return {
    tick(state, now) {
      isOver = isDone(state) || state.suspended !== null;
      if (isOver) return [];
      if (recoveries.epoch !== state.cursor.epoch) recoveries = { epoch: state.cursor.epoch, counts: new Map() };
      for (const sample of readable) recoveries.counts.set(sampleKey(sample), recoveriesOf(sample) + 1);
      seen.recover(readable.splice(0), Math.max(state.reachedStep, state.cursor.step));
      if (!isReading && now >= dueAt) {
        const samples = seen.unavailable().filter((sample) => recoveriesOf(sample) < recoveriesPerEpochMax);
        dueAt = now + 1000 * sampleVerdictSeconds(samples.length);
        if (samples.length > 0) void retry(samples);
      }
      const change = seen.takeChange();
      return change ? [{ kind: 'badSamplesChanged', samples: seen.all(), haveRecovered: change === 'recovered' }] : [];
    },
  };
}
