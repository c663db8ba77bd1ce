import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { packFolder } from '@thaw/common/features/pack-folder.ts';
import { featureFolder } from '@thaw/common/features/pack-store.ts';
import { aLevel, aPack } from '@thaw/common/features/testing/pack-store-contract.ts';
import { recordingPacks } from '@thaw/results/output-folder/used-packs.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { claimMilliseconds, claimRoom, type Room } from './claim-room.ts';
import { workspaceStore } from './workspace-store.ts';

const [copies, other] = [aLevel('a'), aLevel('b')];
const packBytes = aPack(copies, 1).bytes.length;

/** A workspace with room for four packs. */
async function aWorkspace(context: TestContext) {
  const cacheDirectory = await temporaryFolder(context);
  const events = new EventEmitter();
  let now = Date.now();
  const surroundings = { now: () => now, pause: () => once(events, 'poll'), capacity: () => 4 * packBytes };
  const pass = async (milliseconds = 1): Promise<void> => {
    now += milliseconds;
    events.emit('poll');
    await new Promise(setImmediate);
  };
  const start = async (name: string, packs: number, { data = name, canWait = true } = {}) => {
    const out = path.join(cacheDirectory, name);
    mkdirSync(path.join(out, '.thaw'), { recursive: true });
    const store = recordingPacks(workspaceStore({ cacheDirectory, out, jobBytes: 0 }), out);
    const job = { room: undefined as Room | null | undefined, waitsFor: '', store };
    const report = ({ message }: { readonly message: string }): void => {
      job.waitsFor = message;
    };
    const request = { name, out, parts: { [data]: packs * packBytes }, packs: [], canWait };
    void claimRoom(request, { cacheDirectory, waiting: { report } }, surroundings).then((room) => {
      job.room = room;
      room?.clear();
    });
    await pass();
    return job;
  };
  const stored = async () => (await packFolder(path.join(cacheDirectory, featureFolder), () => 0).list(copies)).length;
  return { start, pass, stored };
}

test('a job waits for the room of an earlier one, and then evicts only as many of its copies as it must', async (context) => {
  const { start, pass, stored } = await aWorkspace(context);
  const first = await start('first', 3);
  const second = await start('second', 2);
  for (const n of [1, 2, 3]) await first.store.write(copies, aPack(copies, n));
  await pass();
  assert.deepEqual([second.room, await stored()], [undefined, 3]);
  assert.match(second.waitsFor, /those of first .* 1Gi free/);
  first.room?.release();
  await pass();
  assert.deepEqual([Boolean(second.room), await stored()], [true, 2]);
});

test('jobs start in order, and at once if they fit or store the same copies', async (context) => {
  const { start } = await aWorkspace(context);
  const jobs = [await start('a', 2), await start('b', 1), await start('c', 3), await start('d', 1)];
  jobs.push(await start('trial', 2, { data: 'a' }));
  assert.deepEqual(
    jobs.map(({ room }) => Boolean(room)),
    [true, true, false, false, true],
  );
});

test('the claim of a job without a coordinator expires', async (context) => {
  const { start, pass } = await aWorkspace(context);
  await start('deleted', 3);
  const next = await start('next', 3);
  await pass(claimMilliseconds - 10);
  assert.equal(next.room, undefined);
  await pass(10);
  assert.ok(next.room);
});

test('a restarted coordinator and a small job never wait', async (context) => {
  const { start } = await aWorkspace(context);
  await start('first', 4);
  assert.ok((await start('first', 4)).room);
  assert.equal((await start('small', 1, { canWait: false })).room, null);
});

test("no job evicts a running job's copies, also those that an ended trial has made for it", async (context) => {
  const { start, stored } = await aWorkspace(context);
  const [ended, running] = [await start('ended', 3, { data: 'x' }), await start('running', 3, { data: 'x' })];
  for (const n of [1, 2]) await ended.store.write(copies, aPack(copies, n));
  await running.store.write(copies, aPack(copies, 3));
  ended.room?.release();
  const next = await start('next', 1);
  await next.store.reserve([other.key], Number.MAX_SAFE_INTEGER);
  assert.equal(await stored(), 3);
  running.room?.release();
  await next.store.reserve([other.key], Number.MAX_SAFE_INTEGER);
  assert.equal(await stored(), 0);
});
