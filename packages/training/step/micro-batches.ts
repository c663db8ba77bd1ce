// Builds a member's micro-batches one at a time, in the order of reading-order.ts.

import type { ShardWork } from '@thaw/engine/engine.ts';
import { type DirectedSteps, localStepsOf, roundsOf } from '@thaw/schedule/rounds.ts';
import { samplesAfter } from './reading-order.ts';
import type { RunningEpoch } from './running-epoch.ts';

/** Throws Superseded if a newer directive arrives. */
export async function* microBatches(epoch: RunningEpoch, steps: DirectedSteps): AsyncGenerator<ShardWork, undefined> {
  for (const round of roundsOf(steps, localStepsOf(epoch.runtime.stage))) {
    for (const shard of epoch.shards) {
      const batches = epoch.batchesOf([shard]);
      for (let step = round.first; step <= round.last; step++) {
        epoch.enter('features');
        // A round can take minutes, in which signals and the coordinator's messages must still arrive.
        await epoch.turn();
        epoch.link.check(epoch.revision);
        await batches.prepare(step, samplesAfter(epoch, { step, shard }));
        epoch.enter('compute');
        yield batches.make(step, shard);
      }
    }
  }
}
