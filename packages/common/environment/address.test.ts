import assert from 'node:assert/strict';
import { it } from 'node:test';
import { addressOf, hostOf, localDialAddress } from './address.ts';

for (const [address, host] of [
  ['127.0.0.1:0', '127.0.0.1'],
  ['trainer.local:4711', 'trainer.local'],
  ['[::1]:4711', '::1'],
  [':4711', ''],
] as const) {
  it(`the host of ${address} is "${host}"`, () => {
    assert.equal(hostOf(address), host);
    assert.equal(addressOf(host, address.slice(address.lastIndexOf(':') + 1)), address);
  });
}

for (const [listen, address] of [
  ['127.0.0.1:0', '127.0.0.1:4711'],
  ['0.0.0.0:0', '127.0.0.1:4711'],
  ['[::]:4711', '[::1]:4711'],
  ['[fe80::2]:0', '[fe80::2]:4711'],
  ['trainer.local:0', 'trainer.local:4711'],
  [':0', '127.0.0.1:4711'],
] as const) {
  it(`a server on ${listen} is reached at ${address}`, () => assert.equal(localDialAddress(listen, 4711), address));
}
