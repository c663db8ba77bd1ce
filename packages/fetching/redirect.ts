// Validates redirects. They must stay on HTTP(S), never downgrade from https to http, and never lead from a public host
// to a private address (SSRF).

import { lookup } from 'node:dns/promises';
import { BlockList, isIP } from 'node:net';
import type { Refusal } from '@thaw/common/network/refusal.ts';

/** Finds all IP addresses of a host. */
export type Lookup = (host: string) => Promise<readonly string[]>;

const dnsLookup: Lookup = async (host) => (await lookup(host, { all: true })).map(({ address }) => address);

/**
 * The redirect's target URL, or the reason it is rejected. `location`: the Location header in the response from `from`.
 */
export async function redirectTarget(from: URL, location: string, addressesOf = dnsLookup): Promise<URL | Refusal> {
  if (!URL.canParse(location, from.href)) return refused('an invalid URL', 'http(s)://HOST/PATH');
  const to = new URL(location, from.href);
  if (to.protocol !== 'https:' && to.protocol !== 'http:') return refused(`${to.protocol}`, 'http(s)://HOST/PATH');
  if (from.protocol === 'https:' && to.protocol === 'http:') return refused('http', 'https');
  if (to.username !== '' || to.password !== '')
    return refused('a URL with a user or password', 'a URL without credentials');
  if (to.host === from.host || !(await isPrivate(to, addressesOf)) || (await isPrivate(from, addressesOf))) return to;
  return refused(`${to.host}, which is a private address`, 'a public address');
}

const privateRanges = new BlockList();
for (const [network, bits] of [
  ['0.0.0.0', 8],
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
] as const) {
  privateRanges.addSubnet(network, bits, 'ipv4');
}
for (const [network, bits] of [
  ['::', 127],
  ['fc00::', 7],
  ['fe80::', 10],
] as const) {
  privateRanges.addSubnet(network, bits, 'ipv6');
}

/** Whether a host has a private or local address. An unresolvable name does not; the request itself will fail. */
async function isPrivate({ hostname }: URL, addressesOf: Lookup): Promise<boolean> {
  const host = hostname.replace(/^\[|\]$/g, '');
  const addresses = isIP(host) !== 0 ? [host] : await addressesOf(host).catch(() => []);
  return addresses.some((address) => privateRanges.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4'));
}

function refused(found: string, expected: string): Refusal {
  return { reason: `the server redirects to ${found}; expected ${expected}`, isRetryable: false };
}
