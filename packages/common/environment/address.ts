// Parses and formats host:port addresses. IPv6 hosts are in brackets.

import { isIP } from 'node:net';

/** The host of an address, without the brackets of an IPv6 address. */
export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
}

export function portOf(address: string): number {
  return Number(address.slice(address.lastIndexOf(':') + 1));
}

/** Formats an address. `host` has no brackets. */
export function addressOf(host: string, port: number | string): string {
  return `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}

/** Whether the host is a wildcard address, which servers can listen on but clients cannot connect to. */
export function isWildcardHost(host: string): boolean {
  return host === '0.0.0.0' || host === '::';
}

/** The address at which local clients reach a server. A wildcard host becomes the loopback address. */
export function localDialAddress(listen: string, port: number): string {
  const host = hostOf(listen);
  if (host === '::') return addressOf('::1', port);
  return addressOf(host === '' || isWildcardHost(host) ? '127.0.0.1' : host, port);
}
