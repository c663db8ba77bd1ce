import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withIpv4Fallback } from './ipv4-fallback.ts';

const address = { netmask: '', mac: '', internal: true, cidr: null };
const ipv4 = { ...address, address: '10.0.0.2', family: 'IPv4' } as const;
const ipv6 = { ...address, address: 'fd00::2', family: 'IPv6', scopeid: 0 } as const;

it('the listen address [::] falls back to 0.0.0.0 on a machine without IPv6', () => {
  assert.equal(withIpv4Fallback('[::]:7000', { lo: [ipv4], eth0: [ipv6] }), '[::]:7000');
  assert.equal(withIpv4Fallback('[::]:7000', { lo: [ipv4] }), '0.0.0.0:7000');
  assert.equal(withIpv4Fallback('0.0.0.0:7000', { eth0: [ipv6] }), '0.0.0.0:7000', 'somebody wants IPv4 alone');
  assert.equal(withIpv4Fallback('[::1]:0', { lo: [ipv4] }), '[::1]:0');
});
