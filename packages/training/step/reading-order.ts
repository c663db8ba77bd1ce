// The order in which a member reads samples: its directed steps, then its validation parts, then the next steps. The
// read-ahead queue follows it. If the coordinator decides otherwise, some reads are wasted, but no result changes.

import { type BatchPosition, type DirectedSteps, localStepsOf, roundsOf } from '@thaw/schedule/rounds.ts';
import type { SampleRef } from '../cache/level.ts';
import type { Upcoming } from '../cache/read-ahead.ts';
import type { EpochBatches } from './epoch-batches.ts';
import type { EpochWork } from './epoch-work.ts';

export interface EpochOrder {
  readonly directive: DirectedSteps;
  readonly runtime: { readonly stage: Pick<EpochWork['runtime']['stage'], 'localSteps'> };
  /** The member's shards, in ascending order. */
  readonly shards: readonly number[];
  batchesOf(shards: readonly number[]): Pick<EpochBatches, 'cached'>;
  readonly afterEpoch?: Upcoming | undefined;
}

/** The samples after a micro-batch, or without one from the epoch's first step on. */
export function samplesAfter(epoch: EpochOrder, current?: BatchPosition): Upcoming {
  return (count) => {
    const refs: SampleRef[] = [];
    for (const { step, shard } of batchesAfter(epoch, current)) {
      if (refs.push(...epoch.batchesOf([shard]).cached(step)) >= count) return refs;
    }
    return refs.concat(epoch.afterEpoch?.(count - refs.length) ?? []);
  };
}

/** The samples of `refs` from index `start` on, and then those of `later`. */
export function listedFrom(refs: readonly SampleRef[], start: number, later?: Upcoming): Upcoming {
  return (count) => {
    const listed = refs.slice(start, start + count);
    return later && listed.length < count ? listed.concat(later(count - listed.length)) : listed;
  };
}

/** In a round, each shard takes all its steps before the next shard begins. */
function* batchesAfter(
  { directive, runtime, shards }: EpochOrder,
  current: BatchPosition = { step: directive.firstStep, shard: -1 },
): Generator<BatchPosition> {
  const localSteps = localStepsOf(runtime.stage);
  const roundStart = current.step - ((current.step - directive.firstStep) % localSteps);
  for (const { first, last } of roundsOf({ ...directive, firstStep: roundStart }, localSteps)) {
    const isCurrent = first === roundStart;
    for (const shard of shards.filter((one) => !isCurrent || one >= current.shard)) {
      const from = isCurrent && shard === current.shard ? current.step + 1 : first;
      for (let step = from; step <= last; step++) yield { step, shard };
    }
  }
}
