import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { it } from 'node:test';
import { connect, createServer } from 'node:tls';
import { expectRole } from '@thaw/common/certificates/role.ts';
import { userName } from '@thaw/common/network/broker-config.ts';
import { aJob } from '../testing/some-facts.ts';
import { certificateKeys, makeCredentials, operatorAccess } from './credentials.ts';
import { operatorKey } from './operator-key.ts';

const aKey = (byte: number) => operatorKey(Buffer.alloc(32, byte));
const job = aJob();

it('a coordinator rejects client certificates issued for another job or from another master key', async (context) => {
  const { stringData = {} } = await makeCredentials(job, aKey(1), new Date(Date.now() - 30 * 86_400_000));
  const [ca, cert, key] = certificateKeys('coordinator').map((name) => stringData[name]);
  const server = createServer({ ca, cert, key, requestCert: true }, (socket) => socket.end('let in'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => void server.close());
  const place = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const answerTo = (certificates: object): Promise<string> =>
    text(connect({ ...place, ...certificates, checkServerIdentity: expectRole('coordinator') })).catch(() => '');

  const again = await operatorAccess(job, aKey(1), new Date());
  assert.deepEqual([await answerTo(again.certificates), again.token], ['let in', stringData.token]);
  const [coordinator, trainer] = ['coordinator', 'trainer'].map(
    (user) => new URL(stringData[`nats-url-${user}`] ?? ''),
  );
  assert.equal(trainer?.host, 'digits-0a1b2-broker.team.svc:4222');
  assert.notEqual(trainer?.username, coordinator?.username);
  assert.notEqual(trainer?.password, coordinator?.password);
  assert.deepEqual(
    [coordinator?.username, trainer?.username],
    [userName(job.metadata.uid, 'coordinator'), userName(job.metadata.uid, 'trainer')],
  );
  for (const part of [trainer?.password, coordinator?.password, '4222', '8222', '/data', '/certs/broker-key.pem']) {
    assert.ok(part && stringData['nats.conf']?.includes(part), part);
  }
  const otherJob = { ...job, metadata: { ...job.metadata, uid: 'another' } };
  for (const other of [
    await operatorAccess(job, aKey(2), new Date()),
    await operatorAccess(otherJob, aKey(1), new Date()),
  ]) {
    assert.equal(await answerTo({ ...other.certificates, ca }), '');
    assert.notEqual(other.token, stringData.token);
  }
});

it('credentials derived from the master key stay the same across releases, so running jobs keep working', async () => {
  const { token, certificates } = await operatorAccess(job, aKey(1), new Date());
  const { subject } = new X509Certificate(certificates.ca);
  assert.deepEqual(
    [aKey(1).fingerprint, token, subject],
    ['963fd27b47abc52e', 'pC05PipWRRHybw5WlKnnmi7X63Wj8iZlZtVrESopY4s', 'CN=Thaw authority 1b7c7123'],
  );
});
