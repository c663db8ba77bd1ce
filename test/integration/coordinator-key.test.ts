// The job's key in a real JetStream KV: compare-and-set, terms, takeover, and writes whose acknowledgment was lost.

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { Kvm } from '@nats-io/kv';
import type { NatsConnection } from '@nats-io/transport-node';
import { connectBroker } from '@thaw/coordinator/adapters/broker.ts';
import { openEventStream } from '@thaw/coordinator/adapters/event-stream.ts';
import { openJobKey } from '@thaw/coordinator/adapters/job-key.ts';
import { initialState } from '@thaw/coordinator/core/state/initial-state.ts';
import { decodeState, encodeState } from '@thaw/coordinator/core/state/stored-form.ts';
import { aPlan } from '@thaw/coordinator/testing/builders.ts';
import { temporaryFolder } from '../support/fixtures/temporary-folder.ts';
import { type NatsServer, natsServerFile, startNatsServer } from '../support/nats-server.ts';

const natsFile = natsServerFile();
const monotonic = (): number => performance.now();

const folder = await temporaryFolder({ after });

describe('coordinator state in NATS', {
  skip: natsFile ? false : 'nats-server is missing: run ./thaw doctor',
}, () => {
  let nats: NatsServer;
  let broker: NatsConnection;

  before(async () => {
    nats = await startNatsServer(natsFile as string, ['-js', '-sd', folder]);
    broker = await connectBroker({ url: nats.url, name: 'test', certificates: null });
  });
  after(async () => {
    await broker?.close();
    await nats?.stop();
  });

  const stateOf = (uid: string, coordinatorId = 'a'.repeat(16)) =>
    initialState(aPlan(), { uid, runToken: 'c'.repeat(16), coordinatorId, term: 1 });

  it('the first coordinator that asks for the leader lock acquires it', async () => {
    const key = await openJobKey(broker, { uid: 'FIRST', monotonic });
    const taken = await key.take(stateOf('FIRST'));
    assert.equal(taken.term, 1);
    await key.save({ ...taken, write: 1 });
    await key.save({ ...taken, write: 2 });
  });

  it('a stalled coordinator loses the leader lock to another, and its next write fails', async () => {
    const first = await openJobKey(broker, { uid: 'OVER', monotonic });
    const held = await first.take(stateOf('OVER'));
    await first.save({ ...held, write: 7, reason: 'as the first one left it' });
    const second = await openJobKey(broker, { uid: 'OVER', monotonic });
    const started = monotonic();
    const taken = await second.take(stateOf('OVER', 'b'.repeat(16)));
    assert.ok(monotonic() - started >= 3000, 'only after 3 s');
    assert.deepEqual([taken.term, taken.reason], [2, 'as the first one left it']);
    await assert.rejects(first.save({ ...held, write: 8 }), { code: 'TermSuperseded' });
    await second.save({ ...taken, write: 2 });
  });

  it('the leader can safely retry a write that has already succeeded', async () => {
    const key = await openJobKey(broker, { uid: 'LOST', monotonic });
    const taken = await key.take(stateOf('LOST'));
    const kv = await new Kvm(broker).open('thaw-LOST');
    const stored = async () => {
      const entry = await kv.get('job');
      return entry && { revision: entry.revision, write: decodeState(entry.value).write };
    };
    const next = { ...taken, write: 5 };
    // The broker has stored the write, but the leader has not received the acknowledgment.
    const revision = await kv.put('job', encodeState(next));
    await key.save(next);
    assert.deepEqual(await stored(), { revision, write: 5 });
    await key.save({ ...taken, write: 6 });
    assert.deepEqual(await stored(), { revision: revision + 1, write: 6 });
  });

  for (const order of ['first', 'second'] as const) {
    it(`only one of two competing coordinators acquires the leader lock (lower ID starts ${order})`, async () => {
      const uid = `BOTH-${order}`;
      const incumbent = await openJobKey(broker, { uid, monotonic });
      await incumbent.take(stateOf(uid));
      // Each poll advances the clock, except while the winner renews: then only its writes do.
      let [now, pollMilliseconds] = [0, 500];
      const clock = (): number => (now += pollMilliseconds);
      const names = order === 'first' ? ['1'.repeat(16), '2'.repeat(16)] : ['2'.repeat(16), '1'.repeat(16)];
      const contenders = await Promise.all(
        names.map(async (coordinatorId) => ({
          coordinatorId,
          key: await openJobKey(broker, { uid, monotonic: clock }),
        })),
      );
      const takes = contenders.map(async ({ coordinatorId, key }) => ({
        coordinatorId,
        key,
        state: await key.take(stateOf(uid, coordinatorId)),
      }));
      const winner = await Promise.race(takes);
      pollMilliseconds = 0;
      assert.deepEqual([winner.state.term, winner.state.coordinatorId], [2, winner.coordinatorId]);
      const taken: string[] = [];
      for (const take of takes) void take.then(({ coordinatorId }) => taken.push(coordinatorId));
      for (let write = 2; write < 12; write++) {
        await winner.key.save({ ...winner.state, write });
        now += 500;
        await delay(100);
      }
      assert.deepEqual(taken, [winner.coordinatorId], 'nobody else has it while its holder renews');

      pollMilliseconds = 500;
      const heir = (await Promise.all(takes)).find(({ coordinatorId }) => coordinatorId !== winner.coordinatorId);
      assert.deepEqual([heir?.state.term, heir?.state.coordinatorId, heir?.state.write], [3, heir?.coordinatorId, 1]);
      await assert.rejects(winner.key.save({ ...winner.state, write: 12 }), { code: 'TermSuperseded' });
    });
  }

  it('an event that is appended twice is written to the event file only once', async () => {
    const file = path.join(folder, 'events.jsonl');
    const stream = await openEventStream(broker, 'EVENTS', file);
    const event = { id: '1.1', sequence: 1, at: 0, entry: { kind: 'jobCancelled', reason: 'x' } } as const;
    await stream.append(event);
    await stream.append(event);
    assert.equal((await readFile(file, 'utf8')).split('\n').length, 2);
  });
});
