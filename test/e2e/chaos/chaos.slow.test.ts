// A short, fixed sequence of faults on real processes: trainers are scaled, stopped and killed during training, and the
// broker and coordinator are killed. The weights must be bitwise identical to an undisturbed run's, and trainers that
// no fault targeted must survive. `npm run chaos` generates longer, random sequences.

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { seededRandom } from '../../sim/random.ts';
import { temporaryFolder } from '../../support/fixtures/temporary-folder.ts';
import { skipWithoutEngine } from '../../support/needed-parts.ts';
import { writeChaosJob } from './chaos-job.ts';
import type { Fault, Trigger } from './fault.ts';
import { scaleTo } from './faults/scale.ts';
import { killAll, killBroker, killCoordinator, killOne, stopOne } from './faults/signals.ts';
import { type Played, play } from './play.ts';
import type { Schedule } from './schedule.ts';

const seed = 7;

const afterScaleDown: Trigger = { event: 'trainerLeft', nth: 1, delayMilliseconds: 100 };
const faults: readonly (readonly [Trigger, Fault])[] = [
  [{ step: 3, delayMilliseconds: 0 }, scaleTo(3)],
  [{ step: 20, delayMilliseconds: 50 }, stopOne],
  [{ event: 'generationStarted', nth: 2, delayMilliseconds: 100 }, killOne],
  [{ step: 60, delayMilliseconds: 0 }, killBroker],
  [{ step: 85, delayMilliseconds: 20 }, killCoordinator],
  [{ step: 130, delayMilliseconds: 0 }, scaleTo(1)],
  [afterScaleDown, killAll],
];

const folder = await temporaryFolder({ after });

describe('a run with a sequence of faults', { skip: await skipWithoutEngine() }, () => {
  before(async () => {
    await writeChaosJob(folder, { epochs: 10 });
  });

  it('ends with weights bitwise identical to those of an undisturbed run', async (context) => {
    const planned = faults.map(([when, fault], i) => ({ fault, when, random: seededRandom(seed + i, 'pace') }));
    const schedule: Schedule = { seed, trainers: 2, planned };
    const options = { folder, ownNetwork: false, ownDisks: false };
    const [baseline, disturbed] = await Promise.all([
      play({ seed, trainers: 1, planned: [] }, { ...options, name: 'undisturbed' }),
      play(schedule, { ...options, name: 'disturbed', slow: { from: 130, until: afterScaleDown } }),
    ]);
    for (const { description } of disturbed.happened) context.diagnostic(description);
    for (const { ended } of [baseline, disturbed]) assert.equal(ended?.status, 0, ended?.said);
    assert.equal(disturbed.happened.length, planned.length);
    assert.notEqual(baseline.weightsDigest, null);
    assert.equal(disturbed.weightsDigest, baseline.weightsDigest);
    assert.deepEqual(unexpectedLosses(disturbed), []);
    assert.equal(disturbed.resumed, 0);
  });
});

/** The trainerLost events of trainers that no fault targeted. */
function unexpectedLosses({ events, happened }: Played): unknown[] {
  const targeted = new Set<unknown>(happened.flatMap(({ victims }) => victims));
  return events.filter(({ kind, pid }) => kind === 'trainerLost' && !targeted.has(pid));
}
