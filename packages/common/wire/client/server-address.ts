// Parses the nats-server URL that the coordinator distributes: nats://[token@ | user:password@]host[:port], or tls://…
// for a TLS-first server.

import { addressOf, isWildcardHost } from '../../environment/address.ts';
import { ThawError } from '../../errors/thaw-error.ts';

export interface ServerAddress {
  readonly host: string;
  readonly port: number;
  readonly isSecured: boolean;
  /** The authentication fields of CONNECT. */
  readonly credentials: Credentials;
}

export type Credentials =
  | { readonly auth_token: string }
  | { readonly user: string; readonly pass: string }
  | Record<string, never>;

const defaultPort = 4222;

/** Parses a URL. Throws BrokerLost without quoting the URL, which may contain a password. */
export function parseServerAddress(url: string): ServerAddress {
  const parsed = URL.canParse(url) ? new URL(url) : null;
  const isSecured = parsed?.protocol === 'tls:';
  if (!parsed || (parsed.protocol !== 'nats:' && !isSecured) || parsed.hostname === '') {
    const form = 'nats://[user:password@]host[:port], or tls:// instead of nats://';
    throw new ThawError('BrokerLost', `the NATS URL is not of the form ${form}`);
  }
  const user = decodeURIComponent(parsed.username);
  const pass = decodeURIComponent(parsed.password);
  const host = parsed.hostname.replace(/^\[|\]$/g, '');
  return { host, port: Number(parsed.port) || defaultPort, isSecured, credentials: credentialsOf(user, pass) };
}

function credentialsOf(user: string, pass: string): Credentials {
  if (user === '') return {};
  return pass === '' ? { auth_token: user } : { user, pass };
}

/** Replaces a wildcard host in the URL with `host` (without brackets), so that other machines can connect. */
export function reachedAt(url: string, host: string): string {
  const { host: urlHost, port } = parseServerAddress(url);
  return isWildcardHost(urlHost) ? url.replace(addressOf(urlHost, port), addressOf(host, port)) : url;
}
