// Runs the steps of a directive with gradient accumulation. The uploads run one micro-batch ahead, also across steps.

import { roundsOf } from '@thaw/schedule/rounds.ts';
import type { RoundOutcome } from '../step/epoch-work.ts';
import { microBatches } from '../step/micro-batches.ts';
import type { RunningEpoch } from '../step/running-epoch.ts';
import { reduceStep } from '../step/synchronous-step.ts';
import type { Accumulator, UploadedShard } from './accumulator.ts';

export async function* accumulatedSteps(epoch: RunningEpoch): AsyncGenerator<RoundOutcome> {
  const accumulator = epoch.runtime.beginAccumulation();
  const batches = uploadedAhead(epoch, accumulator);
  try {
    for (const round of roundsOf(epoch.directive, 1)) {
      epoch.enter('compute');
      const step = accumulator.begin();
      let outcome: RoundOutcome;
      try {
        for (const _ of epoch.shards) {
          const shard = (await batches.next()).value as UploadedShard;
          step.add(shard);
          epoch.link.board.tick(shard.count);
        }
        outcome = await reduceStep(epoch, { round, local: await step.collect() }, step.apply);
      } finally {
        await step.close();
      }
      yield outcome;
    }
  } finally {
    await batches.return();
  }
}

/** Starts each upload before the previous micro-batch is handed out, so that it does not wait for that one's kernels. */
async function* uploadedAhead(epoch: RunningEpoch, accumulator: Accumulator): AsyncGenerator<UploadedShard, void> {
  let [ready, uploading]: [UploadedShard | null, Promise<UploadedShard> | null] = [null, null];
  try {
    for await (const work of microBatches(epoch, epoch.directive)) {
      ready = await uploading;
      uploading = accumulator.upload(work);
      uploading.catch(() => undefined);
      if (ready) yield ready;
    }
    if (uploading) yield await uploading;
  } finally {
    ready?.dispose();
    (await uploading?.catch(() => null))?.dispose();
  }
}
