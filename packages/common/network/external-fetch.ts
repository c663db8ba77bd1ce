// `fetch` for external servers. Like other tools, it honors HTTPS_PROXY, HTTP_PROXY, NO_PROXY and the CA certificates
// in SSL_CERT_FILE and similar variables. (Node's own `fetch` supports proxies only from 22.21, with
// NODE_USE_ENV_PROXY.) Errors never include request data.

import { readFile } from 'node:fs/promises';
import { BlockList, isIP } from 'node:net';
import { createSecureContext, rootCertificates } from 'node:tls';
import { ThawError } from '../errors/thaw-error.ts';
import { withRemedy } from './fetch-failure.ts';
import { headerFault } from './header-text.ts';
import { type NetworkEnvironment, networkEnvironment } from './network-environment.ts';

/** A route to a server, which undici calls a dispatcher. */
type Route = Pick<RequestInit, 'dispatcher'>;

interface Routes {
  to(url: URL): Route;
  /** Descriptions of the certificate files that could not be used. */
  readonly unread: readonly string[];
}

let environment = networkEnvironment({});
let opening: Promise<Routes> | null = null;

interface TrustedCertificates {
  /** CA certificates as PEM; null means Node's defaults. */
  readonly authorities: readonly string[] | null;
  /**
   * Variables whose file is unusable, each with the reason. They are skipped, because they may be left over from
   * another tool.
   */
  readonly unread: readonly string[];
}

/** Sets the network environment when a program or thread starts. Without this call, no proxy is used. */
export function configureNetwork(found: NetworkEnvironment): void {
  environment = found;
  opening = null;
}

/** Like `fetch`. Throws SettingInvalid for an invalid proxy URL or header value. */
export async function fetchExternal(url: URL, init: RequestInit): Promise<Response> {
  requireSendable(init.headers);
  opening ??= openRoutes(environment);
  const routes = await opening;
  try {
    return await fetch(url, { ...init, ...routes.to(url) });
  } catch (thrown) {
    throw withRemedy(thrown, routes.unread);
  }
}

/** Throws for a header that cannot be sent. `fetch` would quote it in its error, and it may be a secret. */
function requireSendable(headers: RequestInit['headers']): void {
  for (const [name, value] of Object.entries(headers ?? {})) {
    const fault = headerFault(String(value));
    if (fault)
      throw new ThawError('SettingInvalid', `request header ${name}: found ${fault}; expected one line of text`);
  }
}

async function openRoutes(env: NetworkEnvironment): Promise<Routes> {
  const httpProxy = proxyUrl('HTTP_PROXY', env.httpProxy);
  const httpsProxy = proxyUrl('HTTPS_PROXY', env.httpsProxy);
  const { authorities, unread } = await trustedCertificates(env);
  const isProxied = httpProxy !== '' || httpsProxy !== '';
  if (!isProxied && authorities === null) return { to: () => ({}), unread };
  const { Agent, EnvHttpProxyAgent } = await import('undici');
  // Create the context once, because parsing all CA certificates takes 0.1 s.
  const trust = authorities && { secureContext: createSecureContext({ ca: [...authorities] }) };
  const direct = routeVia(new Agent(trust ? { connect: trust } : {}));
  if (!isProxied) return { to: () => direct, unread };
  const isDirect = directHosts(env.noProxy);
  const { noProxy } = env;
  const proxied = routeVia(
    // Do not tunnel http: requests, because many proxies reject CONNECT for them.
    new EnvHttpProxyAgent({
      httpProxy,
      httpsProxy,
      noProxy,
      proxyTunnel: false,
      ...(trust && { connect: trust, proxyTls: trust }),
    }),
  );
  return { to: (url) => (isDirect(url) ? direct : proxied), unread };
}

/** Gives undici's agent the type that Node's `fetch` wants: Node's types are those of an older undici. */
function routeVia(agent: unknown): Route {
  return { dispatcher: agent as NonNullable<Route['dispatcher']> };
}

/** Validates a proxy URL. A bare host:port means an HTTP proxy. */
function proxyUrl(variable: 'HTTP_PROXY' | 'HTTPS_PROXY', value: string): string {
  if (value === '') return '';
  const address = value.includes('://') ? value : `http://${value}`;
  const fault = proxyFault(address);
  if (fault === null) return address;
  throw new ThawError('SettingInvalid', `${variable}: found ${fault}; expected http://HOST:PORT of a proxy`);
}

/** Describes why a proxy URL is invalid without quoting it, because it may contain a password. */
function proxyFault(address: string): string | null {
  if (!URL.canParse(address)) return 'an invalid URL';
  const { protocol, username, password } = new URL(address);
  if (protocol !== 'http:' && protocol !== 'https:') return protocol;
  try {
    decodeURIComponent(username + password);
    return null;
  } catch {
    return 'invalid percent-encoding in the user name or password (write % as %25)';
  }
}

/**
 * Returns a predicate for URLs that match the IP addresses and CIDR ranges in NO_PROXY, such as `10.0.0.0/8`. undici
 * matches host names, domains and ports, but not ranges. As in curl, host names are not resolved for this.
 */
export function directHosts(noProxy: string): (url: URL) => boolean {
  const addresses = new BlockList();
  for (const entry of noProxy.split(/[,\s]+/)) {
    const [, address = '', bits] = /^\[?([^\]/]+)\]?(?:\/(\d{1,3}))?$/.exec(entry) ?? [];
    const family = familyOf(address);
    const bitsMax = family === 'ipv6' ? 128 : 32;
    if (family !== null && Number(bits ?? 0) <= bitsMax) {
      addresses.addSubnet(address, bits === undefined ? bitsMax : Number(bits), family);
    }
  }
  return ({ hostname }) => {
    const host = hostname.replace(/^\[|\]$/g, '');
    const family = familyOf(host);
    return family !== null && addresses.check(host, family);
  };
}

function familyOf(address: string): 'ipv4' | 'ipv6' | null {
  const version = isIP(address);
  return version === 0 ? null : version === 6 ? 'ipv6' : 'ipv4';
}

/**
 * The CA certificates trusted for external servers: Node's own, plus the files named in the environment, such as the CA
 * of a TLS-intercepting corporate proxy.
 */
export async function trustedCertificates({
  certificateFiles,
}: Pick<NetworkEnvironment, 'certificateFiles'>): Promise<TrustedCertificates> {
  if (certificateFiles.every(([variable]) => variable === 'NODE_EXTRA_CA_CERTS')) {
    return { authorities: null, unread: [] };
  }
  const [found, unread]: [Set<string>, string[]] = [new Set(), []];
  for (const [variable, file] of certificateFiles) {
    const read = await readCertificates(file);
    if ('text' in read) found.add(read.text);
    else unread.push(`${variable} names ${file}, which ${read.fault}`);
  }
  return { authorities: found.size === 0 ? null : [...rootCertificates, ...found], unread };
}

async function readCertificates(file: string): Promise<{ readonly text: string } | { readonly fault: string }> {
  try {
    const text = await readFile(file, 'utf8');
    return /-----BEGIN (TRUSTED )?CERTIFICATE-----/.test(text) ? { text } : { fault: 'contains no certificate' };
  } catch (thrown) {
    return { fault: `cannot be read (${(thrown as NodeJS.ErrnoException).code})` };
  }
}
