// A short fixed row of faults on real processes: trainers are scaled, stopped and killed while they train, the broker
// and the coordinator are killed. The bits are those of an undisturbed run beside it, and whom nothing was done to
// keeps its process. `npm run chaos` draws longer ones.

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { seededRandom } from '../../sim/random.ts';
import { skipWithoutEngine } from '../../support/needed-parts.ts';
import { writeChaosJob } from './chaos-job.ts';
import type { Fault } from './fault.ts';
import { scaleTo } from './faults/scale.ts';
import { killAll, killBroker, killCoordinator, killOne, stopOne } from './faults/signals.ts';
import { type Played, play } from './play.ts';
import type { Moment, Schedule } from './schedule.ts';

const seed = 7;

const faults: readonly (readonly [Moment, Fault])[] = [
  [{ step: 3, delayMilliseconds: 0 }, scaleTo(3)],
  [{ step: 20, delayMilliseconds: 50 }, stopOne],
  [{ event: 'generationStarted', nth: 2, delayMilliseconds: 100 }, killOne],
  [{ step: 60, delayMilliseconds: 0 }, killBroker],
  [{ step: 90, delayMilliseconds: 20 }, killCoordinator],
  [{ step: 130, delayMilliseconds: 0 }, scaleTo(1)],
  [{ event: 'trainerLeft', nth: 1, delayMilliseconds: 100 }, killAll],
];

describe('a run with one fault after the other', { skip: await skipWithoutEngine() }, () => {
  let folder = '';

  before(async () => {
    folder = await mkdtemp(path.join(tmpdir(), 'thaw-chaos-'));
    // Long enough that the last fault finds it training, also where other tests slow down whoever answers.
    await writeChaosJob(folder, { epochs: 18 });
  });
  after(() => rm(folder, { recursive: true, force: true }));

  it('has the bits of one that nobody disturbed, and loses only whom something was done to', async (context) => {
    const planned = faults.map(([when, fault], i) => ({ fault, when, chance: seededRandom(seed + i, 'pace') }));
    const schedule: Schedule = { seed, trainers: 2, planned };
    const place = { folder, ownNetwork: false, ownDisks: false };
    const [calm, struck] = await Promise.all([
      play({ seed, trainers: 1, planned: [] }, { ...place, name: 'undisturbed' }),
      play(schedule, { ...place, name: 'disturbed' }),
    ]);
    for (const { words } of struck.happened) context.diagnostic(words);
    for (const { ended } of [calm, struck]) assert.equal(ended?.status, 0, ended?.said);
    assert.equal(struck.happened.length, planned.length);
    assert.notEqual(calm.weightsDigest, null);
    assert.equal(struck.weightsDigest, calm.weightsDigest);
    assert.deepEqual(lostUnstruck(struck), []);
    assert.equal(struck.resumed, 0);
  });
});

/** Process numbers of trainers that were lost, though nothing was done to them. */
function lostUnstruck({ events, happened }: Played): unknown[] {
  const struck = new Set<unknown>(happened.flatMap(({ victims }) => victims));
  return events.filter(({ kind, pid }) => kind === 'trainerLost' && !struck.has(pid));
}
