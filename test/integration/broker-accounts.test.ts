// Two jobs on one real nats-server with the generated configuration: user permissions and isolation between jobs, with
// and without TLS.

import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { writeCertificates } from '@thaw/cli/certificates/write-certificates.ts';
import { type Certificates, readCertificates } from '@thaw/common/certificates/read-certificates.ts';
import type { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type BrokerUser, brokerConfig, type JobAccount, userName } from '@thaw/common/network/broker-config.ts';
import { connectBroker } from '@thaw/coordinator/adapters/broker.ts';
import { openEventStream } from '@thaw/coordinator/adapters/event-stream.ts';
import { openJobKey } from '@thaw/coordinator/adapters/job-key.ts';
import { connectNats, type NatsClient } from '@thaw/training/nats/nats-client.ts';
import { type NatsServer, natsServerFile, startNatsServer } from '../support/nats-server.ts';

const natsFile = natsServerFile();
const skip = natsFile ? false : 'nats-server is missing: run ./thaw doctor';
const jobs: readonly [JobAccount, JobAccount] = [
  { uid: '01A', passwords: { coordinator: 'of-a', trainer: 'of-trainers-a' } },
  { uid: '01B', passwords: { coordinator: 'of-b', trainer: 'of-trainers-b' } },
];
const [a, b] = jobs;

for (const isSecured of [false, true]) {
  describe(isSecured ? 'a broker with certificates' : 'a broker without TLS', { skip }, () => {
    let folder = '';
    let server: NatsServer;
    let certificates: Certificates | null = null;
    const open: { close(): Promise<unknown> }[] = [];

    before(async () => {
      folder = await mkdtemp(path.join(tmpdir(), 'thaw-accounts-'));
      const places = { host: '127.0.0.1', directory: folder, logFile: null };
      const ofCertificates = isSecured ? path.join(folder, 'certs') : null;
      const making = { job: null, days: 1, renew: false, now: new Date() };
      if (ofCertificates !== null) await writeCertificates(ofCertificates, making);
      certificates = await readCertificates(ofCertificates, 'trainer');
      const file = path.join(folder, 'nats.conf');
      await writeFile(file, brokerConfig({ ...places, jobs, certificates: ofCertificates }));
      server = await startNatsServer(natsFile as string, ['-c', file]);
    });
    after(async () => {
      await Promise.all(open.map((one) => one.close()));
      await server?.stop();
      await rm(folder, { recursive: true, force: true });
    });

    const url = (job: JobAccount, user: BrokerUser, password = job.passwords[user]): string =>
      `${isSecured ? 'tls' : 'nats'}://${userName(job.uid, user)}:${password}@127.0.0.1:${new URL(server.url).port}`;

    /** `refused` resolves with the broker's error when it closes the connection. */
    async function trainer(job: JobAccount): Promise<{ client: NatsClient; refused: Promise<ThawError> }> {
      let lost = (_error: ThawError): void => undefined;
      const refused = new Promise<ThawError>((resolve) => {
        lost = resolve;
      });
      const options = { url: url(job, 'trainer'), name: 'trainer', certificates, onDrain: () => undefined };
      const client = await connectNats({ ...options, onLost: lost, reconnectMilliseconds: 0 });
      open.push(client);
      return { client, refused };
    }

    it("the broker delivers each job's gradients only to that job's trainers", async () => {
      const [first, second, ofOther, another] = await Promise.all([trainer(a), trainer(a), trainer(b), trainer(b)]);
      const large = new Uint8Array(300_000).map((_, i) => i);
      const received = new Promise<Uint8Array>((resolve) => {
        second.client.subscribe('thaw.01A.1.all', (payload) => resolve(payload.slice()));
      });
      const heard: number[] = [];
      ofOther.client.subscribe('thaw.01B.1.all', (payload) => heard.push(payload.length));
      await Promise.all([second.client.flush(), ofOther.client.flush()]);
      first.client.publish('thaw.01A.1.all', [large]);
      assert.deepEqual(await received, large);
      another.client.publish('thaw.01B.1.all', [new Uint8Array(1)]);
      await another.client.flush();
      await ofOther.client.flush();
      assert.deepEqual(heard, [1]);
    });

    const forbidden: readonly { readonly what: string; readonly use: (client: NatsClient) => unknown }[] = [
      { what: "another job's gradients", use: (client) => client.subscribe('thaw.01B.1.all', () => undefined) },
      { what: 'subscribing to all subjects', use: (client) => client.subscribe('>', () => undefined) },
      { what: 'a wildcard over jobs', use: (client) => client.subscribe('thaw.*.1.all', () => undefined) },
      { what: "the job's stored state", use: (client) => client.subscribe('$KV.thaw-01A.>', () => undefined) },
      { what: 'replies to other clients', use: (client) => client.subscribe('_INBOX.>', () => undefined) },
      { what: 'publishing job events', use: (client) => client.publish('thaw.01A.events', [new Uint8Array(1)]) },
      {
        what: "publishing to another job's step",
        use: (client) => client.publish('thaw.01B.1.all', [new Uint8Array(1)]),
      },
      { what: 'deleting a stream', use: (client) => client.publish('$JS.API.STREAM.DELETE.x', []) },
    ];
    for (const { what, use } of forbidden) {
      it(`the broker denies a trainer permission for ${what}, and reports the violation`, async () => {
        const { client, refused } = await trainer(a);
        use(client);
        const { code, message } = await refused;
        assert.equal(code, 'BrokerLost');
        assert.match(message, /Permissions Violation for (Publish|Subscription) to/);
      });
    }

    it("the broker hides a job's state and events from another job's coordinator", async () => {
      const own = await readCertificates(isSecured ? path.join(folder, 'certs') : null, 'coordinator');
      const connections = await Promise.all(
        jobs.map((job) => connectBroker({ url: url(job, 'coordinator'), name: job.uid, certificates: own })),
      );
      open.push(...connections);
      const [ofA, ofB] = connections as [(typeof connections)[0], (typeof connections)[0]];
      await openJobKey(ofA, { uid: a.uid, monotonic: () => 0 });
      await openEventStream(ofA, a.uid, path.join(folder, 'events.jsonl'));
      const streams = async (connection: typeof ofA): Promise<unknown> =>
        (await connection.request('$JS.API.STREAM.NAMES', '{}')).json<{ streams: string[] | null }>().streams;
      assert.deepEqual([await streams(ofA), await streams(ofB)], [['KV_thaw-01A', 'thaw-events-01A'], null]);
      await assert.rejects(
        openJobKey(ofB, { uid: a.uid, monotonic: () => 0 }).then(() => ofB.request('$KV.thaw-01A.job')),
        /permission/i,
      );
    });

    it("the broker rejects a connection with no password or with another job's password", async () => {
      const cases = [url(a, 'trainer', 'of-trainers-b'), url(a, 'trainer').replace(/\/\/.*@/, '//')];
      for (const wrong of cases) {
        const connecting = connectNats({
          url: wrong,
          name: 'nobody',
          certificates,
          reconnectMilliseconds: 0,
          onLost: () => undefined,
          onDrain: () => undefined,
        });
        await assert.rejects(connecting, { code: 'BrokerLost', message: /authorization violation/i });
      }
    });

    it('the broker rejects clients with an untrusted certificate, no certificate or no TLS', {
      skip: !isSecured,
    }, async () => {
      const foreign = path.join(folder, 'foreign');
      await writeCertificates(foreign, { job: null, days: 1, renew: false, now: new Date() });
      const ours = (await readCertificates(path.join(folder, 'certs'), 'trainer')) as Certificates;
      const theirs = (await readCertificates(foreign, 'trainer')) as Certificates;
      const good = url(a, 'trainer');
      const cases: readonly { readonly from: string; readonly shown: Certificates | null }[] = [
        { from: good, shown: { ...theirs, ca: ours.ca } },
        { from: good, shown: theirs },
        { from: good, shown: null },
        { from: good.replace('tls:', 'nats:'), shown: ours },
      ];
      for (const { from, shown } of cases) {
        const connecting = connectNats({
          url: from,
          name: 'nobody',
          certificates: shown,
          reconnectMilliseconds: 0,
          onLost: () => undefined,
          onDrain: () => undefined,
        });
        await assert.rejects(connecting, { code: 'BrokerLost' });
      }
    });
  });
}
