import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { it, type TestContext } from 'node:test';
import type { JobStatus } from '@thaw/proto/gen/thaw/v1/JobStatus.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { coordinatorAddress } from '../objects/coordinator.ts';
import { operatorAccess } from '../objects/credentials.ts';
import { scriptedCoordinator, servedIn, someKey } from '../testing/scripted-coordinator.ts';
import { aJob } from '../testing/some-facts.ts';
import { linkCoordinator } from './coordinator-link.ts';

let access: ReturnType<typeof operatorAccess> | undefined;

/** A link whose coordinator has just hung up, after it reported this. */
async function hungUpAfter(context: TestContext, status: JobStatus) {
  const job = servedIn(await temporaryFolder(context), aJob());
  const coordinator = await scriptedCoordinator(context, job);
  const news = new EventEmitter();
  access ??= operatorAccess(aJob(), someKey, new Date());
  const link = linkCoordinator({
    address: coordinatorAddress(job),
    ...(await access),
    changed: () => news.emit('changed'),
  });
  context.after(() => link.close());
  coordinator.report(status);
  await once(news, 'changed');
  coordinator.hangUp();
  return { link, news };
}

it('the operator keeps the final status of an ended job after the coordinator disconnects', async (context) => {
  for (const state of ['Succeeded', 'Failed', 'Cancelled']) {
    const { link } = await hungUpAfter(context, { state });
    // The reply arrives on the same connection, after the end of the watch.
    await link.send({ kind: 'resume' });
    assert.deepEqual([link.facts().reported?.state, link.facts().isReachable], [state, true]);
  }
});

it('the operator stops reporting a job as waiting for data once its coordinator disconnects', async (context) => {
  const { link, news } = await hungUpAfter(context, { state: 'Waiting', reason: 'NotUploaded', message: 'photos' });
  await once(news, 'changed');
  assert.deepEqual(link.facts(), { reported: null, isReachable: false });
});

it('a coordinator whose status lacks required fields fails its job, with the way to continue it', async (context) => {
  const { link } = await hungUpAfter(context, { state: 'Training', trainerNeeds: { scratchBytes: 1 } });
  const { state, message } = link.facts().reported ?? {};
  assert.deepEqual([state, /apply it again/.test(message ?? '')], ['Failed', true]);
});
