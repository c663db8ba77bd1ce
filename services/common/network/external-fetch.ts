// `fetch` for external servers. Like other tools, it honors HTTPS_PROXY, HTTP_PROXY, NO_PROXY and the CA certificates
// in SSL_CERT_FILE and similar variables. (Node's own `fetch` supports proxies only from 22.21, with
// NODE_USE_ENV_PROXY.) Errors never include request data.

import { createSecureContext } from 'node:tls';
import { ThawError } from '../errors/thaw-error.ts';
import { directHosts } from './direct-hosts.ts';
import { withRemedy } from './fetch-failure.ts';
import { headerFault } from './header-text.ts';
import { type NetworkEnvironment, networkEnvironment } from './network-environment.ts';
import { trustedCertificates } from './trusted-certificates.ts';

/** A route to a server, which undici calls a dispatcher. */
type Route = Pick<RequestInit, 'dispatcher'>;

interface Routes {
  to(url: URL): Route;
  /** Descriptions of the certificate files that could not be used. */
  readonly unread: readonly string[];
}

let environment = networkEnvironment({});
let opening: Promise<Routes> | null = null;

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
      ...{ httpProxy, httpsProxy, noProxy, proxyTunnel: false },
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
