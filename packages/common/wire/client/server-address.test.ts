import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parseServerAddress, reachedAt } from './server-address.ts';

const cases: readonly (readonly [url: string, expected: ReturnType<typeof parseServerAddress>])[] = [
  ['nats://10.0.0.5', { host: '10.0.0.5', port: 4222, isSecured: false, credentials: {} }],
  ['tls://broker.local:7', { host: 'broker.local', port: 7, isSecured: true, credentials: {} }],
  ['nats://t%20k@[::1]:7', { host: '::1', port: 7, isSecured: false, credentials: { auth_token: 't k' } }],
  ['nats://a:b@h:7', { host: 'h', port: 7, isSecured: false, credentials: { user: 'a', pass: 'b' } }],
  ['nats://a:b%40c@h:7', { host: 'h', port: 7, isSecured: false, credentials: { user: 'a', pass: 'b@c' } }],
];
for (const [url, expected] of cases) {
  it(`parses the NATS URL ${url}`, () => assert.deepEqual(parseServerAddress(url), expected));
}

for (const url of ['http://h:7', 'nats://', 'h:7', '']) {
  it(`rejects the NATS URL "${url}" without echoing it`, () => {
    const form = /^the NATS URL [a-z ]+ nats:\/\/\[user:password@\]host\[:port\], or tls:/;
    assert.throws(() => parseServerAddress(url), { code: 'BrokerLost', message: form });
  });
}

for (const [url, host, expected] of [
  ['nats://a:b@0.0.0.0:7', '10.0.0.5', 'nats://a:b@10.0.0.5:7'],
  ['tls://[::]:7', 'fe80::2', 'tls://[fe80::2]:7'],
  ['nats://0.0.0.0:7', 'head.local', 'nats://head.local:7'],
  ['nats://a:b@10.0.0.9:7', '10.0.0.5', 'nats://a:b@10.0.0.9:7'],
] as const) {
  it(`the broker URL ${url} becomes ${expected} for a client that reached the coordinator at ${host}`, () =>
    assert.equal(reachedAt(url, host), expected));
}
