import assert from 'node:assert/strict';
import { it } from 'node:test';
import { brokerConfig } from './broker-config.ts';

it("the broker config escapes control characters in paths in nats-server's syntax", () => {
  const directory = '/o\x07\b\n\\u0007"ut';
  const text = brokerConfig({ host: '::1', directory, logFile: null, jobs: [], certificates: null });
  assert.ok(text.includes(String.raw`/o\x07\x08\n\\u0007\"ut/jetstream`), text);
});

it("each job gets its own NATS account, in which trainers are restricted to the job's gradient subjects", () => {
  const jobs = [{ uid: 'u1', passwords: { coordinator: 'one', trainer: 'two' } }];
  const given = { host: '127.0.0.1', directory: '/d', logFile: '/log', jobs, certificates: null, monitoringPort: 8222 };
  const config = JSON.parse(brokerConfig(given));
  const { accounts, jetstream, ...others } = config;
  assert.deepEqual(others, { host: '127.0.0.1', port: -1, http_port: 8222, log_file: '/log' });
  assert.deepEqual(jetstream, { store_dir: '/d/jetstream', sync_interval: 'always' });
  const [coordinator, trainer] = accounts['thaw-u1'].users;
  assert.deepEqual([coordinator.user, coordinator.password, trainer.user], ['coordinator-u1', 'one', 'trainer-u1']);
  assert.deepEqual(trainer.permissions, { publish: ['thaw.u1.*.>'], subscribe: ['thaw.u1.*.>'] });
  assert.deepEqual(coordinator.permissions.subscribe, ['_INBOX.>']);
  assert.deepEqual(coordinator.permissions.publish, ['thaw.u1.events', '$KV.thaw-u1.>', '$JS.API.>']);
  assert.deepEqual([trainer.password, accounts['thaw-u1'].jetstream], ['two', 'enabled']);
  const encrypted = JSON.parse(brokerConfig({ ...given, port: 4222, certificates: '/certs' }));
  assert.deepEqual([encrypted.port, encrypted.tls.verify, encrypted.tls.handshake_first], [4222, true, true]);
  const { cert_file, key_file, ca_file } = encrypted.tls;
  assert.deepEqual([cert_file, key_file, ca_file], ['/certs/broker.pem', '/certs/broker-key.pem', '/certs/ca.pem']);
});

it('the broker config omits logging, monitoring and TLS if they are not configured', () => {
  const text = brokerConfig({ host: '::1', directory: '/d', logFile: null, jobs: [], certificates: null });
  assert.deepEqual(Object.keys(JSON.parse(text)), ['host', 'port', 'jetstream', 'accounts']);
});
