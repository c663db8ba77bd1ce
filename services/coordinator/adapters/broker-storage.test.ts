// The job's key and its event stream in a real broker, after a crash and when the broker is gone.

import assert from 'node:assert/strict';
import { appendFile, readFile } from 'node:fs/promises';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { jetstreamManager } from '@nats-io/jetstream';
import type { NatsConnection } from '@nats-io/transport-node';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { natsServerFile, startNatsServer } from '../../../test/support/nats-server.ts';
import { initialState } from '../core/state/initial-state.ts';
import { linesMax } from '../runtime/publisher.ts';
import { aPlan } from '../testing/builders.ts';
import { connectBroker } from './broker.ts';
import { openEventStream } from './event-stream.ts';
import { openJobKey } from './job-key.ts';

const stateOf = (uid: string, coordinatorId: string) =>
  initialState(aPlan(), { uid, runToken: 'c'.repeat(16), coordinatorId, term: 1 });
const event = (sequence: number, term = 1) =>
  ({ id: `${term}.${sequence}`, sequence, at: 0, entry: { kind: 'jobCancelled', reason: 'x' } }) as const;

describe("the coordinator's storage in the NATS broker", () => {
  const endings: (() => Promise<void>)[] = [];
  let [folder, url] = ['', ''];
  let broker: NatsConnection;
  const connect = () => connectBroker({ url, name: 'test', certificates: null });
  before(async () => {
    folder = await temporaryFolder({ after: (ending) => endings.push(ending) });
    const nats = await startNatsServer(natsServerFile() as string, ['-js', '-sd', folder]);
    endings.unshift(nats.stop);
    url = nats.url;
    broker = await connect();
    endings.unshift(() => broker.close());
  });
  after(async () => {
    for (const ending of endings) await ending();
  });

  it('a job state write that conflicts with another write fails, unless both have the same content', async () => {
    const options = { uid: 'TWICE', monotonic: () => 0, isAlone: true, isFull: async () => true };
    const [key, twin] = [await openJobKey(broker, options), await openJobKey(broker, options)];
    await key.take(stateOf('TWICE', 'a'));
    // The twin writes what the key would have written without getting an answer.
    const written = await twin.take(stateOf('TWICE', 'a'));
    await assert.rejects(key.save({ ...written, write: 2 }), { code: 'BrokerLost' });
    await key.save(written);
    await key.save({ ...written, write: 2 });
  });

  it('a write is retried until the timeout, and then fails with BrokerLost', async () => {
    const closing = await connect();
    const times: number[] = [];
    const key = await openJobKey(closing, {
      uid: 'GONE',
      monotonic: () => times.shift() ?? 0,
      patienceMilliseconds: 50,
    });
    const taken = await key.take(stateOf('GONE', 'a'));
    await closing.close();
    times.push(1000, 1049, 1050, 9999);
    await assert.rejects(key.save(taken), { code: 'BrokerLost', message: /state could not be stored/ });
    assert.deepEqual(times, [9999]);
    await assert.rejects(key.take(taken), { code: 'BrokerLost', message: /state could not be read/ });
    await assert.rejects(openJobKey(closing, { uid: 'GONE', monotonic: () => 0 }), { code: 'BrokerLost' });
    await assert.rejects(openEventStream(closing, 'GONE', path.join(folder, 'none')), { code: 'BrokerLost' });
  });

  it('no event is lost or duplicated after a crash leaves an incomplete line in the event log', async () => {
    const file = path.join(folder, 'events.jsonl');
    const first = await openEventStream(broker, 'CUT', file);
    await first.append(event(1));
    await first.project(event(2));
    await appendFile(file, '{"sequence":3,"ki');
    const second = await openEventStream(broker, 'CUT', file);
    assert.deepEqual([first.written, second.written, second.lines.length], [0, 2, 2]);
    for (const sequence of [1, 2, 3]) await second.append(event(sequence, 2));
    const lines = (await readFile(file, 'utf8')).trimEnd().split('\n');
    const { state } = await (await jetstreamManager(broker)).streams.info('thaw-events-CUT');
    assert.deepEqual([lines.map((line) => JSON.parse(line).sequence), state.messages], [[1, 2, 3], 3]);
    const blocked = await openEventStream(broker, 'CUT', path.join(file, 'below-a-file'));
    await assert.rejects(blocked.project(event(4)), { code: 'StorageFailed', message: /writing the event log/ });
  });

  it('only the last lines of a long event log are kept in memory', async () => {
    const file = path.join(folder, 'long.jsonl');
    await appendFile(file, Array.from({ length: linesMax + 2 }, (_, i) => `{"sequence":${i + 1}}\n`).join(''));
    const { lines, written } = await openEventStream(broker, 'CUT', file);
    assert.deepEqual([lines[0], lines.length, written], ['{"sequence":3}', linesMax, linesMax + 2]);
  });

  it('if two coordinators start at the same time, only the one with the higher leader term can save state', async () => {
    const options = { uid: 'RACE', monotonic: () => 0, isAlone: true };
    const keys = [await openJobKey(broker, options), await openJobKey(broker, options)];
    const states = await Promise.all(keys.map((key, i) => key.take(stateOf('RACE', `reign${i}`))));
    assert.deepEqual(states.map(({ term }) => term).sort(), [1, 2]);
    for (const [i, state] of states.entries()) {
      const saving = async () => keys[i]?.save({ ...state, write: state.write + 1 });
      if (state.term === 2) await saving();
      else await assert.rejects(saving, { code: 'TermSuperseded' });
    }
  });

  it('a new coordinator takes over after the previous one has written nothing for three seconds', async () => {
    const times: number[] = [];
    const key = await openJobKey(broker, { uid: 'SILENT', monotonic: () => times.shift() ?? 0 });
    await key.take(stateOf('SILENT', 'a'));
    // The last write is seen at 1000, and the new coordinator starts its own at 4001.
    times.push(0, 1000, 3999, 4000, 4001, 9999);
    const { term, coordinatorId } = await key.take(stateOf('SILENT', 'b'));
    assert.deepEqual([term, coordinatorId, times], [2, 'b', [9999]]);
  });
});
