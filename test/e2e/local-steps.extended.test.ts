// Whole jobs with local steps. An epoch of the job has rounds of 4, 4 and 1 steps.

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seededRandom } from '../sim/random.ts';
import { trainedBy } from '../support/determinism.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../support/needed-parts.ts';
import { stepsOf, stepsPerEpoch, writeChaosJob } from './chaos/chaos-job.ts';
import { interrupt, killOne } from './chaos/faults/signals.ts';
import { play } from './chaos/play.ts';

const job = { epochs: 2, localSteps: 4 };
/** A slowed round takes at least 8 local steps of 300 ms on each of four trainers, so this delay ends inside one. */
const midRound = { delayMilliseconds: 600, stepMilliseconds: 300 };

describe('local SGD', { skip: await skipWithoutEngine() }, () => {
  for (const path of ['host', 'device']) {
    it(`gives identical weights for 1, 2 and 4 trainers despite faults (training state on the ${path})`, async (context) => {
      process.env.THAW_TEST_DEVICE_PATH = path === 'device' ? '1' : '';
      const folder = await temporaryFolder(context);
      await writeChaosJob(folder, job);
      const report = await trainedBy([1], folder, { args: ['--fresh'] });
      assert.equal(
        report.stages.reduce((sum, { steps }) => sum + steps, 0),
        stepsOf(job),
      );
      const options = { folder, ownNetwork: false, ownDisks: false, hasNodes: true };
      const { delayMilliseconds, stepMilliseconds: milliseconds } = midRound;
      const cases = [
        { trainers: 4, fault: killOne, step: 4, until: { event: 'generationStarted', nth: 3 }, resumed: 0 },
        { trainers: 2, fault: interrupt, step: 22, until: { event: 'jobResumed', nth: 1 }, resumed: 1 },
      ] as const;
      for (const { trainers, fault, step, until, resumed } of cases) {
        const planned = [{ fault, when: { step, delayMilliseconds }, random: seededRandom(1, 'pace') }];
        const slow = { from: step + 1, milliseconds, until: { ...until, delayMilliseconds: 0 } };
        const run = await play({ seed: 1, trainers, planned }, { ...options, name: `by-${trainers}`, slow });
        assert.equal(run.ended?.status, 0, run.ended?.said);
        const starts = run.events
          .filter(({ kind }) => kind === 'generationStarted')
          .map(({ firstStep }) => Number(firstStep));
        context.diagnostic(`${fault.kind}: trainer groups began at steps ${starts}`);
        assert.ok(starts.length > 1 && starts.every((first) => ((first - 1) % stepsPerEpoch) % job.localSteps === 0));
        assert.deepEqual([run.weightsDigest, run.resumed], [report.weightsDigest, resumed]);
      }
    });
  }
});
