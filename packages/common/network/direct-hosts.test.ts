import assert from 'node:assert/strict';
import { test } from 'node:test';
import { directHosts } from './external-fetch.ts';

for (const [noProxy, direct, others] of [
  ['10.0.0.0/8', ['10.1.2.3', '10.255.0.1:9000'], ['11.0.0.1', 'minio.example', '[::1]']],
  ['.example, 192.168.1.5 172.16.0.0/12', ['192.168.1.5', '172.31.0.1'], ['192.168.1.6', 'a.example']],
  ['fd00::/8,[::1]', ['[fd12::1]', '[::1]:9000'], ['[fe80::1]', '127.0.0.1']],
  ['127.0.0.1/33,300.0.0.0/8,a/8,/8,*,127.0.0.1:80,', [], ['127.0.0.1', 'a']],
  ['0.0.0.0/0', ['8.8.8.8'], ['[::1]']],
  ['192.0.2.1/32,fd00::1/128,fd00::2/129,fd00::4', ['192.0.2.1', '[fd00::1]', '[fd00::4]'], ['192.0.2.0', '[fd00::2]']],
] as const) {
  test(`NO_PROXY="${noProxy}" bypasses the proxy only for the IP addresses that it covers`, () => {
    const isDirect = directHosts(noProxy);
    const hosts = [...direct, ...others];
    assert.deepEqual(
      hosts.filter((host) => isDirect(new URL(`http://${host}/x`))),
      direct,
    );
  });
}
