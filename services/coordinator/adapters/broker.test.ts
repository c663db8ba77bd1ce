import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { NatsConnection, Status } from '@nats-io/transport-node';
import { startCollectiveServer } from '@thaw/training/collective/server.ts';
import { assertMatches } from '../../../test/support/assert-matches.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import { hangingUpServer } from '../../../test/support/loopback-server.ts';
import { type NatsServer, natsServerFile, startNatsServer } from '../../../test/support/nats-server.ts';
import { connectBroker, watchBroker } from './broker.ts';

const file = natsServerFile();
const skip = file ? false : 'nats-server is missing: run ./thaw doctor';

const withPassword = (password: string, port = -1): Promise<NatsServer> =>
  startNatsServer(file as string, ['--user', 'coordinator', '--pass', password, '-p', String(port)]);

it('the client reconnects to a broker that temporarily rejected its password', { skip }, async () => {
  const first = await withPassword('right');
  const port = Number(new URL(first.url).port);
  const broker = await connectBroker({
    url: `nats://coordinator:right@127.0.0.1:${port}`,
    name: 'test',
    certificates: null,
  });
  const said: string[] = [];
  const watching = watchBroker(broker, 1500, (message) => said.push(message));
  await first.stop();
  const other = await withPassword('wrong', port);
  while (said.length === 0 && !broker.isClosed()) await delay(20);
  assertMatches(said, [/unreachable.* 1\.5 s.*Authorization Violation$/]);
  assert.equal(broker.isClosed(), false);
  await other.stop();
  const again = await withPassword('right', port);
  const isBack = (): Promise<boolean> =>
    broker.flush().then(
      () => true,
      () => false,
    );
  while (!(await isBack())) await delay(20);
  await broker.close();
  await watching;
  assert.equal(said.length, 1);
  await again.stop();
});

it('a broker whose max_payload is too small is rejected, and the error names the required size', {
  skip,
}, async (context) => {
  const config = path.join(await temporaryFolder(context), 'nats.conf');
  const withLimit = async (bytes: number) => {
    await writeFile(config, `max_payload: ${bytes}\n`);
    const server = await startNatsServer(file as string, ['-c', config]);
    context.after(() => server.stop());
    return server.url;
  };
  const connectTo = (url: string) =>
    connectBroker({ url, name: 'test', certificates: null, patienceMilliseconds: 60_000 });
  const small = await withLimit(524_335);
  const refused = {
    code: 'SetupMissing',
    message: /^nats-server at 127\.0\.0\.1:\d+: found max_payload 524335; expected 524336 bytes or more/,
  };
  await assert.rejects(connectTo(small), refused);
  const trainer = { uid: '01TEST', runToken: 'ab'.repeat(8), incarnation: 'cd'.repeat(8), name: 'trainer-0' };
  const ignore = (): void => undefined;
  await assert.rejects(
    startCollectiveServer([], { ...trainer, natsUrl: small, onWaiting: ignore, onRefused: ignore }),
    refused,
  );
  await (await connectTo(await withLimit(524_336))).close();
});

it('a broker connection is reported as lost only if it closes with an error', async () => {
  const closed = async (error?: Error) => {
    const said: string[] = [];
    const broker: Pick<NatsConnection, 'status' | 'closed'> = { async *status() {}, closed: async () => error };
    await watchBroker(broker, 1000, (message) => said.push(message));
    return said;
  };
  assert.deepEqual(await closed(new Error('no server left')), [
    'the connection to nats-server was closed: no server left',
  ]);
  assert.deepEqual(await closed(), []);
});

it('a failed broker connection is reported without the password from the broker URL', async (context) => {
  const address = await hangingUpServer(context);
  const failures: Error[] = [];
  context.mock.method(performance, 'now', () => 5000 + 600 * failures.length);
  const connecting = connectBroker({
    url: `nats://coordinator:secret@${address}`,
    name: 'test',
    certificates: null,
    patienceMilliseconds: 600,
    failed: (error: Error) => failures.push(error),
  });
  await assert.rejects(connecting, {
    code: 'BrokerLost',
    message: new RegExp(`^cannot reach nats-server at ${address}: `),
  });
  assert.equal(failures.length, 1);
});

/** The losses reported with a zero timeout. A due timer has fired after a `pause`. */
async function saidAfter(...statuses: (object | 'pause')[]): Promise<string[]> {
  const said: string[] = [];
  async function* status() {
    for (const one of statuses) {
      if (one === 'pause') await delay(0);
      else yield one as Status;
    }
  }
  await watchBroker({ status, closed: async () => undefined }, 0, (message) => said.push(message));
  await delay(0);
  return said;
}

it('a broker is reported as lost after a permission error or a disconnect that outlasts the timeout', async () => {
  const [stale, gone, back] = [{ type: 'staleConnection' }, { type: 'disconnect' }, { type: 'reconnect' }];
  const error = (name: string) => ({ type: 'error', error: { name, message: 'no' } });
  const silent = /unreachable.* 0 s$/;
  assertMatches(await saidAfter(stale, 'pause'), [silent]);
  assertMatches(await saidAfter(gone, error('Other'), back, gone, 'pause'), [silent]);
  assertMatches(await saidAfter(gone, error('Other'), 'pause'), [/unreachable.* 0 s.*: no$/]);
  const refused = await saidAfter(error('PermissionViolationError'), gone, 'pause');
  assertMatches(refused, [/permission: no$/]);
  assert.deepEqual(await saidAfter(stale, gone, back, 'pause', gone), []);
});
