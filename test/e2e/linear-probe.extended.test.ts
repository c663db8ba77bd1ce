// The default head, whose feature statistics are measured by all trainers together and are part of the training state.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seededRandom } from '../sim/random.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { writeTinyJob } from '../support/fixtures/tiny-job.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { killOne } from './chaos/faults/signals.ts';
import { play } from './chaos/play.ts';

const spec = {
  model: { head: undefined },
  train: {
    microBatch: undefined,
    optimizer: undefined,
    schedule: { preset: 'last-blocks', epochs: 4, stages: undefined },
  },
};

describe('a linear probe', { skip: await skipWithoutEngine() }, () => {
  for (const path of ['host', 'device']) {
    it(`has identical weights for 1 and 2 trainers despite a killed trainer (training state on the ${path})`, async (context) => {
      process.env.THAW_TEST_DEVICE_PATH = path === 'device' ? '1' : '';
      const folder = await temporaryFolder(context);
      await writeTinyJob(folder, { changes: { spec } });
      const options = { folder, ownNetwork: false, ownDisks: false };
      const planned = [{ fault: killOne, when: { step: 2, delayMilliseconds: 0 }, random: seededRandom(1, 'pace') }];
      // The third generation includes the killed trainer's replacement.
      const slow = { from: 2, until: { event: 'generationStarted', nth: 3, delayMilliseconds: 0 } } as const;
      const disturbed = await play({ seed: 1, trainers: 2, planned }, { ...options, name: 'disturbed', slow });
      const alone = await play({ seed: 1, trainers: 1, planned: [] }, { ...options, name: 'alone' });
      for (const { ended } of [alone, disturbed]) assert.equal(ended?.status, 0, ended?.said);
      for (const { kind, trainers, firstStep } of disturbed.events)
        if (kind === 'generationStarted') context.diagnostic(`step ${firstStep}: ${trainers}`);
      assert.deepEqual([disturbed.weightsDigest, disturbed.happened.length], [alone.weightsDigest, 1]);
    });
  }
});
