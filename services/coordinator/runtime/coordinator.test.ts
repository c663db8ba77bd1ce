// The loop with in-memory ports: storing before effects, failed turns, batches that end the job, and races with the
// export.

import assert from 'node:assert/strict';
import { afterEach, describe, it, mock } from 'node:test';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hangTimeout } from '@thaw/common/failures/time-limits.ts';
import type { Heartbeat__Output } from '@thaw/proto/gen/thaw/v1/Heartbeat.ts';
import type { TrainerMessage__Output } from '@thaw/proto/gen/thaw/v1/TrainerMessage.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import type { CoreEvent } from '../core/state/events.ts';
import type { JobState } from '../core/state/state.ts';
import { aCheckpointReport, aHello, aPlan, aStage, incarnationOf, JobDriver } from '../testing/builders.ts';
import type { FirstEvent } from './coordinator.ts';
import { inboxEventsMax } from './inbox.ts';
import type { CoordinatorPorts } from './ports.ts';
import { aWorld, settled } from './testing/a-world.ts';

/** An export that finishes on demand. */
function aSlowExport(journal: () => string[]) {
  let finish = (): void => undefined;
  const done = new Promise<void>((resolve) => {
    finish = resolve;
  });
  const exporter = {
    async export() {
      journal().push('export begins');
      await done;
      journal().push('export ends');
      return { weightsDigest: 'sha256:w' };
    },
  };
  return { exporter, finish };
}

/** A job whose members are about to report that they have stored the tested state, and those reports. */
function aJobNearItsEnd(): { readonly state: JobState; readonly last: readonly CoreEvent[] } {
  const play = new JobDriver(aPlan({ stages: [aStage({ steps: 4 })] })).gather(2);
  while (play.state.test === null) play.reportAll();
  const last = [...play.reports()].map(([from, report]) => ({ kind: 'report', from, report }) as const);
  return { state: { ...play.state, outbox: [] }, last };
}

const freshState = (): JobState => new JobDriver(aPlan()).state;
const diskFull = { kind: 'broken', code: 'StorageFailed', message: 'disk full' } as const;

describe("the coordinator's event loop", () => {
  it('saves the job state before sending messages or publishing events', async () => {
    const { coordinator, journal } = aWorld(freshState());
    const run = coordinator.run();
    coordinator.post({ kind: 'hello', hello: aHello(0) });
    await settled();
    assert.deepEqual(journal, ['store Gathering', 'welcome to 0', 'stream jobStarted', 'stream trainerJoined']);
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await run;
    assert.deepEqual(journal.slice(4), [
      'store Cancelled',
      'finish Cancelled to 0',
      'stream jobCancelled',
      'close sessions',
    ]);
  });

  it('does not save the job state again if it has not changed', async () => {
    const { coordinator, saved } = aWorld(freshState());
    const run = coordinator.run();
    await settled();
    coordinator.post({ kind: 'lost', from: 'nobody', reason: 'a stranger' });
    await settled();
    assert.deepEqual(
      saved.map(({ write }) => write),
      [1],
    );
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    assert.equal((await run).write, 2);
  });

  it('fails the job without messaging any trainer if the job state cannot be saved', async () => {
    const { coordinator, journal } = aWorld(freshState(), {
      store: { save: () => Promise.reject(new ThawError('StorageFailed', 'disk full')) },
    });
    const run = coordinator.run();
    coordinator.post({ kind: 'hello', hello: aHello(0) });
    const final = await run;
    assert.deepEqual([final.phase, final.failure?.code], ['Failed', 'StorageFailed']);
    assert.deepEqual(journal, ['file jobFailed', 'close sessions']);
  });

  it('fails the job on a full disk instead of leaving it to a replacement coordinator', async () => {
    const store = { save: () => Promise.reject(new ThawError('StorageFailed', 'disk full')) };
    const { coordinator } = aWorld(freshState(), { store, isReplaced: true });
    assert.equal((await coordinator.run()).failure?.code, 'StorageFailed');
  });

  it('exits without side effects if another coordinator has taken over', async () => {
    const { coordinator, journal } = aWorld(freshState(), {
      store: { save: () => Promise.reject(new ThawError('TermSuperseded', 'term 2 holds the job')) },
    });
    const run = coordinator.run();
    coordinator.post({ kind: 'hello', hello: aHello(0) });
    await assert.rejects(run, { code: 'TermSuperseded' });
    assert.deepEqual(journal, []);
  });

  it('logs jobResumed and then jobCancelled if SIGINT arrives while a job is resuming', async () => {
    const { state } = new JobDriver(aPlan()).gather(2);
    const nothing = { checkpoint: null, restorePoints: [], badSamples: [], damaged: [] };
    const firstEvent: FirstEvent = {
      kind: 'restored',
      plan: state.plan,
      runToken: 'a'.repeat(16),
      isSameProcess: false,
      ...nothing,
    };
    const { coordinator, journal } = aWorld({ ...state, outbox: [] }, {}, firstEvent);
    coordinator.stop('SIGINT');
    assert.equal((await coordinator.run()).phase, 'Cancelled');
    assert.deepEqual(
      journal.filter((line) => line.startsWith('stream')),
      ['stream jobResumed', 'stream jobCancelled'],
    );
  });

  it('fails the job if more than 10,000 events are queued', async () => {
    const { coordinator } = aWorld(freshState());
    for (let i = 0; i < inboxEventsMax + 10; i++) coordinator.post({ kind: 'lost', from: 'x', reason: 'flood' });
    const final = await coordinator.run();
    assert.equal(final.failure?.code, 'Internal');
    assert.match(final.failure?.message ?? '', /full \(10000 events/);
  });
});

describe('a coordinator that loses its broker', () => {
  it('reports the failure to the trainers and in the event log file', async () => {
    const { coordinator, journal } = aWorld(freshState());
    const run = coordinator.run();
    coordinator.post({ kind: 'hello', hello: aHello(0) });
    await settled();
    journal.splice(0);
    coordinator.post({ kind: 'broken', code: 'BrokerLost', message: 'gone' });
    assert.equal((await run).failure?.code, 'BrokerLost');
    assert.deepEqual(journal, ['finish Failed to 0', 'file jobFailed', 'close sessions']);
  });

  it('exits without failing the job if another coordinator will take over', async () => {
    const brokerLost = new ThawError('BrokerLost', 'not reachable for 600 s');
    const unreachable = { save: () => Promise.reject(brokerLost) };
    for (const store of [undefined, unreachable]) {
      const { coordinator, journal } = aWorld(freshState(), { isReplaced: true, ...(store && { store }) });
      const run = coordinator.run();
      const rejected = assert.rejects(run, brokerLost);
      if (!store) {
        await settled();
        journal.splice(0);
        coordinator.post({ kind: 'broken', code: 'BrokerLost', message: brokerLost.message });
      }
      await rejected;
      assert.deepEqual(journal, []);
    }
  });

  it('does not delete old checkpoints', async () => {
    const play = new JobDriver(aPlan({ replicas: 1, stages: [aStage({ stepsPerEpoch: 100, steps: 100 })] })).gather(1);
    const kept = (step: number): CoreEvent => {
      const taken = aCheckpointReport(play.state, { step, member: 0 });
      const [keep] = play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
      assert.ok(keep?.kind === 'storeCheckpoint');
      return {
        kind: 'checkpointStored',
        digest: `sha256:${String(step).padStart(64, '0')}`,
        checkpoint: keep.checkpoint,
      };
    };
    for (const step of [10, 20]) play.dispatch(kept(step));
    const late = [30, 40].map(kept);
    for (const isLost of [false, true]) {
      const discarded: string[] = [];
      const discard = (digest: string) => async () => void discarded.push(digest);
      const { coordinator } = aWorld({ ...play.state, outbox: [] }, { discard });
      const run = coordinator.run();
      for (const event of late) coordinator.post(event);
      coordinator.post(isLost ? { kind: 'broken', code: 'BrokerLost', message: 'gone' } : diskFull);
      await run;
      assert.equal(discarded.length, isLost ? 0 : 4);
    }
  });

  it('is unhealthy, and reports why', async () => {
    const { coordinator } = aWorld(freshState());
    assert.equal(coordinator.unhealthy, null);
    const run = coordinator.run();
    coordinator.post({ kind: 'broken', code: 'BrokerLost', message: 'gone' });
    await run;
    assertMatches(coordinator.unhealthy, /Failed: BrokerLost$/);
  });
});

describe('the export', () => {
  it('runs after the job is saved as Exporting, and before it is saved as Succeeded', async () => {
    const { state, last } = aJobNearItsEnd();
    const { coordinator, journal } = aWorld(state);
    const run = coordinator.run();
    for (const event of last) coordinator.post(event);
    assert.equal((await run).phase, 'Succeeded');
    const steps = journal.filter((line) => /store|export|withdraw/.test(line));
    assert.deepEqual(steps, ['store Exporting', 'export', 'store Succeeded']);
  });

  it('completes despite a cancel request that arrives just as training finishes', async () => {
    const { state, last } = aJobNearItsEnd();
    const { coordinator, journal } = aWorld(state);
    const run = coordinator.run();
    for (const event of [...last, { kind: 'cancel', reason: 'Ctrl-C' } as const]) coordinator.post(event);
    assert.equal((await run).phase, 'Succeeded');
    assert.equal(journal.filter((line) => line === 'export').length, 1);
  });

  it('does not start if the job fails just as training ends', async () => {
    const { state, last } = aJobNearItsEnd();
    const { coordinator, journal } = aWorld(state);
    const run = coordinator.run();
    for (const event of [...last, diskFull]) coordinator.post(event);
    const final = await run;
    assert.deepEqual([final.phase, final.failure?.code], ['Failed', 'StorageFailed']);
    assert.ok(!journal.includes('export'), journal.join(', '));
  });

  it('is not interrupted by a cancel request', async () => {
    const { state, last } = aJobNearItsEnd();
    const slow = aSlowExport(() => world.journal);
    const world = aWorld(state, { exporter: slow.exporter });
    const run = world.coordinator.run();
    for (const event of last) world.coordinator.post(event);
    await settled();
    world.coordinator.post({ kind: 'cancel', reason: 'Ctrl-C' });
    await settled();
    assert.equal(world.coordinator.state.phase, 'Exporting');
    slow.finish();
    assert.equal((await run).phase, 'Succeeded');
    assert.ok(!world.journal.includes('withdraw'));
  });

  it('has its files deleted if the job fails while they are being written', async () => {
    const { state, last } = aJobNearItsEnd();
    const slow = aSlowExport(() => world.journal);
    const world = aWorld(state, { exporter: slow.exporter });
    const run = world.coordinator.run();
    for (const event of last) world.coordinator.post(event);
    await settled();
    world.coordinator.post({ kind: 'broken', code: 'BrokerLost', message: 'gone' });
    await settled();
    assert.ok(!world.journal.includes('withdraw'), 'not while it is being written');
    slow.finish();
    assert.equal((await run).failure?.code, 'BrokerLost');
    assert.deepEqual(world.journal.slice(world.journal.indexOf('export ends')), [
      'export ends',
      'withdraw',
      'close sessions',
    ]);
  });

  it("fails the job with the export's error if exporting fails", async () => {
    const { state, last } = aJobNearItsEnd();
    const exporter = { export: () => Promise.reject(new ThawError('StorageFailed', 'disk full')) };
    const { coordinator, journal } = aWorld(state, { exporter });
    const run = coordinator.run();
    for (const event of last) coordinator.post(event);
    const { failure } = await run;
    assert.deepEqual([failure?.code, failure?.message], ['StorageFailed', 'disk full']);
    assert.ok(journal.includes('withdraw'));
  });
});

describe('checkpoints', () => {
  afterEach(() => mock.timers.reset());

  /** A job of one trainer that trains a long epoch, two seconds after its coordinator came. */
  async function aLongEpoch(keep: CoordinatorPorts['checkpoints']['keep'], changes: Partial<CoordinatorPorts> = {}) {
    mock.timers.enable({ apis: ['setInterval'] });
    let now = 0;
    const clock = { monotonic: () => now, wall: () => 5_000_000 + now };
    const plan = aPlan({ replicas: 1, snapshotSeconds: 2, stages: [aStage({ stepsPerEpoch: 100, steps: 100 })] });
    const world = aWorld(
      { ...new JobDriver(plan).gather(1).state, outbox: [] },
      { clock, checkpoints: { keep }, ...changes },
    );
    const run = world.coordinator.run();
    // The test looks at a rejection later, which would end the process if nobody handled it here.
    run.catch(() => undefined);
    for (; now < 2000; now += 250) mock.timers.tick(250);
    assert.ok(!world.journal.some((line) => line.startsWith('syncPoint')));
    mock.timers.tick(250);
    await settled();
    const taken = aCheckpointReport(world.coordinator.state, { step: 40, member: 0, syncPoint: 1 });
    world.coordinator.post({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
    await settled();
    return { ...world, run };
  }

  it('are requested at the configured interval and recorded as resume points', async () => {
    const { coordinator, journal, saved, run } = await aLongEpoch(async () => `sha256:${'5'.repeat(64)}`);
    const asked = journal.indexOf('syncPoint 1 to 0');
    assert.ok(asked > 0, journal.join(', '));
    assert.deepEqual([coordinator.checkpointsStored, coordinator.checkpointAgeSeconds], [1, 0]);
    assert.equal(saved.find(({ syncPoint }) => syncPoint?.number === 1)?.restorePoints.length, 0);
    assert.deepEqual(
      saved.at(-1)?.restorePoints.map(({ step }) => step),
      [40],
    );
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await run;
  });

  it('are not recorded as resume points by a coordinator that has been replaced', async () => {
    const save = async ({ restorePoints }: JobState): Promise<void> => {
      if (restorePoints.length > 0) throw new ThawError('TermSuperseded', 'another reigns');
    };
    const { coordinator, journal, run } = await aLongEpoch(async () => `sha256:${'5'.repeat(64)}`, { store: { save } });
    await assert.rejects(run, { code: 'TermSuperseded' });
    assert.deepEqual(coordinator.state.restorePoints, []);
    assert.ok(!journal.includes('stream snapshotStored'), journal.join(', '));
  });

  it('that cannot be stored fail the job and are not recorded as resume points', async () => {
    const { run } = await aLongEpoch(() => Promise.reject(new ThawError('StorageFailed', 'disk full')));
    const { failure, restorePoints } = await run;
    assert.deepEqual([failure?.code, restorePoints], ['StorageFailed', []]);
  });
});

describe('training progress', () => {
  it('is written to the stage cache when a stage ends, together with the list of unreadable samples', async () => {
    const play = new JobDriver(aPlan({ stages: [aStage({ steps: 4 })] })).gather(2);
    let [before, reports] = [play.state, play.reports()];
    for (; play.cachedStages().length === 0; play.reportAll()) [before, reports] = [play.state, play.reports()];
    const kept: unknown[] = [];
    const stages: CoordinatorPorts['stages'] = {
      find: async () => ({ results: [], badSamples: [] }),
      keep: async ({ stageName }, badSamples) => void kept.push([stageName, badSamples]),
    };
    const { coordinator } = aWorld({ ...before, outbox: [] }, { stages });
    const samples = [{ split: 'train', id: 'a', reason: 'torn' }];
    coordinator.message(incarnationOf(0), { badSamples: { samples } } as TrainerMessage__Output);
    for (const [from, report] of reports) coordinator.message(from, { report } as TrainerMessage__Output);
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await coordinator.run();
    assert.deepEqual(kept, [['head', samples]]);
  });

  it('is recovered after losing all trainers, even if the newest checkpoint was still being written', async () => {
    const play = new JobDriver(aPlan({ replicas: 1, stages: [aStage({ stepsPerEpoch: 100, steps: 100 })] })).gather(1);
    const taken = aCheckpointReport(play.state, { step: 10, member: 0 });
    const [keep] = play.dispatch({ kind: 'checkpointTaken', from: incarnationOf(0), taken });
    assert.ok(keep?.kind === 'storeCheckpoint');
    const takeUp = ({ restorePoints }: JobState) =>
      Promise.reject(new ThawError('StorageFailed', `asked for [${restorePoints.map(({ step }) => step)}]`));
    const { coordinator } = aWorld({ ...play.state, outbox: [] }, { loadCheckpoint: takeUp });
    const run = coordinator.run();
    coordinator.post({ kind: 'exited', name: 'trainer-0', pid: 100, reason: 'killed' });
    await settled();
    coordinator.post({ kind: 'checkpointStored', digest: `sha256:${'5'.repeat(64)}`, checkpoint: keep.checkpoint });
    assert.equal((await run).failure?.message, 'asked for [10]');
  });
});

describe('a trainer that hangs', () => {
  afterEach(() => mock.timers.reset());

  it('is marked as lost even though its heartbeats continue', async () => {
    mock.timers.enable({ apis: ['setInterval'] });
    let now = 0;
    const clock = { monotonic: () => now, wall: () => 5_000_000 + now };
    const { coordinator, journal, saved } = aWorld(freshState(), { clock });
    const run = coordinator.run();
    const said = (message: Partial<TrainerMessage__Output>) =>
      coordinator.message(incarnationOf(0), message as TrainerMessage__Output);
    said({ hello: aHello(0) });
    await settled();
    const heartbeat = { phase: 'compute', ticks: 3, waitingFor: '', step: 0 } as Heartbeat__Output;
    for (; now <= 1000 * hangTimeout.seconds; now += 250) {
      if (now % 1000 === 0) said({ heartbeat });
      mock.timers.tick(250);
    }
    await settled();
    assert.ok(journal.includes('refuse TrainerHung'), 'the refusal ends its process');
    const lost = saved.flatMap(({ outbox }) => outbox).find(({ entry }) => entry.kind === 'trainerLost');
    assert.ok(lost?.entry.kind === 'trainerLost');
    assert.match(lost.entry.reason, /^TrainerHung: hung in compute: no progress for 60 s/);
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await run;
  });
});

describe('trainer membership', () => {
  it('scaling down releases trainers, but a request below the minimum is refused', async () => {
    const play = new JobDriver(aPlan()).gather(2);
    const { coordinator, journal } = aWorld({ ...play.state, outbox: [] });
    const run = coordinator.run();
    assert.match(coordinator.scale(0) ?? '', /^found 0 trainers; expected 1 to 8/);
    assert.equal(coordinator.scale(1), null);
    await settled();
    assert.deepEqual(
      journal.filter((line) => /finish|directive/.test(line)),
      ['finish Released to 1', 'directive to 0'],
    );
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await run;
  });

  it('the job resumes from its newest checkpoint once all trainers are lost', async () => {
    const play = new JobDriver(aPlan()).gather(2);
    const { coordinator, journal } = aWorld({ ...play.state, outbox: [] });
    const run = coordinator.run();
    for (const index of [0, 1]) {
      coordinator.post({ kind: 'exited', name: `trainer-${index}`, pid: 100 + index, reason: 'killed' });
    }
    await settled();
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    assert.equal((await run).resumed.times, 1);
    assert.deepEqual(
      journal.filter((line) => line.startsWith('stream')),
      ['stream trainerLost', 'stream trainerLost', 'stream trainingPaused', 'stream jobResumed', 'stream jobCancelled'],
    );
  });
});

describe('a job that is waiting for trainers', () => {
  it('logs one event when suspended and one when resumed', async () => {
    const { coordinator, journal } = aWorld(freshState());
    const run = coordinator.run();
    assert.match(coordinator.resume() ?? '', /not suspended/);
    assert.equal(coordinator.suspend('for the night'), null);
    await settled();
    assert.deepEqual([coordinator.state.suspended, coordinator.resume()], ['for the night', null]);
    coordinator.post({ kind: 'cancel', reason: 'seen enough' });
    await run;
    assertMatches(coordinator.suspend('again'), /ended: Cancelled$/);
    assert.deepEqual(
      journal.filter((line) => /stream.*uspended/.test(line)),
      ['stream jobSuspended', 'stream jobUnsuspended'],
    );
  });

  it('is given up with TermSuperseded if a joining trainer knows of a newer coordinator', async () => {
    const { coordinator, journal } = aWorld(freshState());
    coordinator.post({ kind: 'hello', hello: aHello(0, { jobDigest: 'sha256:other' }) });
    coordinator.post({ kind: 'hello', hello: aHello(1, { highestTerm: 3 }) });
    const message = 'a trainer has seen term 3; this coordinator has term 1';
    await assert.rejects(coordinator.run(), { code: 'TermSuperseded', message });
    assert.ok(journal.some((line) => line.startsWith('refuse')) && !journal.includes('welcome to 0'));
  });

  it('fails with the read error if its checkpoint cannot be loaded', async () => {
    const takeUp = () => Promise.reject(new ThawError('StorageFailed', 'no permission'));
    const { state } = new JobDriver(aPlan({ replicas: 1 })).gather(1);
    const { coordinator } = aWorld({ ...state, outbox: [] }, { loadCheckpoint: takeUp });
    coordinator.post({ kind: 'exited', name: 'trainer-0', pid: 100, reason: 'killed' });
    const { failure } = await coordinator.run();
    assert.deepEqual([failure?.code, failure?.message], ['StorageFailed', 'no permission']);
  });
});
