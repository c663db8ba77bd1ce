import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { it, type TestContext } from 'node:test';
import { createLogger } from '@thaw/common/system/logger.ts';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { operatorAccess } from '../objects/credentials.ts';
import { scriptedCoordinator, servedIn, someKey } from '../testing/scripted-coordinator.ts';
import { aJob } from '../testing/some-facts.ts';
import { coordinatorLinks } from './coordinator-links.ts';

let access: ReturnType<typeof operatorAccess> | undefined;
const silent = { reported: null, isReachable: false };

/** Links, of which one has just been opened to a coordinator that has reported nothing yet. */
async function aLink(context: TestContext) {
  const job = servedIn(await temporaryFolder(context), aJob());
  const key = `team/${job.metadata.name}`;
  const coordinator = await scriptedCoordinator(context, job);
  const news = new EventEmitter();
  access ??= operatorAccess(aJob(), someKey, new Date());
  const known = await access;
  const links = coordinatorLinks({
    access: async () => known,
    log: createLogger({ name: 'test', level: 'silent' }),
    changed: (changed) => news.emit(changed),
  });
  context.after(() => links.close());
  assert.deepEqual(await links.facts(job, true), silent);
  const after = async (change: () => void) => {
    change();
    await once(news, key);
    return links.facts(job, true);
  };
  return { job, key, coordinator, links, after, heard: (status: JobStatus) => after(() => coordinator.report(status)) };
}

it("a coordinator's status is parsed, with defaults for the fields that it omits", async (context) => {
  const { heard } = await aLink(context);
  const progress = { phase: 'features', stageName: 'head', epochInStage: 1, step: 9, ratio: 0.5, remainingSeconds: 7 };
  const words = {
    state: 'Training',
    reason: 'why',
    message: 'how',
    weightsDigest: 'w',
    trainersReady: 1,
    trainersWanted: 2,
    trainersAsked: 3,
    trainersMax: 4,
  };
  const metrics = { loss: 0.125 };
  assert.deepEqual(await heard({ ...words, progress: { ...progress, metrics, phaseDone: 1, phaseTotal: 4 } }), {
    isReachable: true,
    reported: {
      ...words,
      advice: null,
      slowExchange: null,
      trainerNeeds: null,
      standing: null,
      serving: null,
      progress: { ...progress, metrics, phaseRatio: 0.25 },
    },
  });
  const { reported } = await heard({ state: 'Training', trainersAsked: 2, progress });
  assert.deepEqual([reported?.trainersAsked, reported?.trainersMax, reported?.progress?.phaseRatio], [2, Infinity, 0]);
});

it('the operator keeps the last status of a disconnected coordinator and reconnects to it', async (context) => {
  const { coordinator, heard, after } = await aLink(context);
  const waitsFor = { reason: 'NotUploaded', message: 'photos' };
  assert.deepEqual(await heard({ state: 'Waiting', ...waitsFor }), { ...silent, waitsFor });
  const { reported, ...reached } = await heard({ state: 'Training' });
  assert.deepEqual(reached, { isReachable: true });
  context.mock.timers.enable({ apis: ['setTimeout'] });
  assert.deepEqual(await after(coordinator.hangUp), { reported, isReachable: false });
  const again = await after(() => context.mock.timers.tick(1000));
  context.mock.timers.reset();
  assert.deepEqual(again, { reported, isReachable: true });
});

it("the operator does not repeat a scale, suspend or cancel request until the coordinator's state changes", async (context) => {
  const { job, coordinator, links, heard } = await aLink(context);
  const askedTwice = async (what: Parameters<typeof links.send>[1]): Promise<string[]> => {
    await links.send(job, what);
    await links.send(job, what);
    return coordinator.asked.splice(0);
  };
  await heard({ state: 'Training' });
  assert.deepEqual(await askedTwice({ kind: 'scale', replicas: 3 }), ['Scale {"replicas":3}']);
  assert.deepEqual(await askedTwice({ kind: 'scale', replicas: 4 }), ['Scale {"replicas":4}']);
  await heard({ state: 'Evaluating' });
  assert.deepEqual(await askedTwice({ kind: 'scale', replicas: 4 }), ['Scale {"replicas":4}']);
  assert.deepEqual(await askedTwice({ kind: 'suspend' }), ['Suspend {"reason":"its FineTuneJob is suspended"}']);
  assert.deepEqual(await askedTwice({ kind: 'cancel', reason: 'enough' }), ['Cancel {"reason":"enough"}']);
  coordinator.refusal = 'the job is not suspended';
  assert.deepEqual(await askedTwice({ kind: 'resume' }), ['Resume {}', 'Resume {}']);
  links.close();
  assert.deepEqual(await askedTwice({ kind: 'resume' }), []);
});

it('the operator treats a new coordinator as still connecting until it responds or three seconds pass', async (context) => {
  let now = 5000;
  context.mock.method(performance, 'now', () => now);
  const { job, key, links, heard } = await aLink(context);
  const isConnectingAt = (time: number): boolean => {
    now = time;
    return links.isConnecting(key);
  };
  assert.deepEqual([8000, 7999].map(isConnectingAt), [false, true]);
  await heard({ state: 'Training' });
  assert.equal(links.isConnecting(key), false);
  const namesake = { ...job, metadata: { ...job.metadata, uid: 'another' } };
  assert.deepEqual([await links.facts(namesake, true), links.isConnecting(key)], [silent, true]);
  assert.deepEqual([await links.facts(namesake, false), links.isConnecting(key)], [silent, false]);
});
