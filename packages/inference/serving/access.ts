// Decides who may use a served model: which hosts, which tokens and which origins.

import { readFile } from 'node:fs/promises';
import { hostOf, isLoopback } from '@thaw/common/environment/address.ts';
import type { HttpEnv } from '@thaw/common/http/http-server.ts';
import { foreignHost } from '@thaw/common/http/local-host.ts';
import { isSameSecret } from '@thaw/common/wire/same-secret.ts';
import type { Context, MiddlewareHandler } from 'hono';
import { cors } from 'hono/cors';

export interface AccessOptions {
  /** host:port; port 0 takes a free one. */
  readonly listen: string;
  /** Allowed CORS origins; "*" allows all. */
  readonly origins?: readonly string[];
  /** The file with the bearer token of clients on other machines. While it is missing or empty, they are refused. */
  readonly tokenFile?: string | undefined;
}

export type Refuse = (context: Context<HttpEnv>, status: number, error: string) => Response;

/** `kubectl port-forward` connects from one of these. A service mesh passes other pods' requests from 127.0.0.6. */
const ownAddresses = new Set(['127.0.0.1', '::1', '::ffff:127.0.0.1']);
/** The kubelet and Prometheus have no token. */
const openPaths = new Set(['/healthz', '/metrics']);
/** How long browsers may cache a preflight response. */
const maxAgeSeconds = 600;

export function accessRules(options: AccessOptions, refuse: Refuse): MiddlewareHandler<HttpEnv>[] {
  const { listen, origins = [], tokenFile } = options;
  const isAllowed = (origin: string): boolean => origins.includes('*') || origins.includes(origin);
  const isOwn = ({ env }: Context<HttpEnv>): boolean =>
    isLoopback(hostOf(listen)) ||
    (tokenFile !== undefined && ownAddresses.has(env.incoming.socket.remoteAddress ?? ''));

  const requireHostAndOrigin: MiddlewareHandler<HttpEnv> = async (context, next) => {
    const { req } = context;
    const foreign = isOwn(context) ? foreignHost(req.header('host')) : null;
    if (foreign !== null) return refuse(context, 403, foreign);
    const origin = req.header('origin');
    if (req.method !== 'OPTIONS' || origin === undefined || isAllowed(origin)) return next();
    const remedy = `allow it with \`thaw serve … --allow-origin ${origin}\``;
    return refuse(context, 403, `the origin ${origin} is not allowed (CORS); ${remedy}`);
  };
  const allowOrigins = cors({
    origin: (origin) => (isAllowed(origin) ? origin || '*' : null),
    allowMethods: ['GET', 'POST'],
    exposeHeaders: ['Retry-After'],
    maxAge: maxAgeSeconds,
  });
  const requireToken: MiddlewareHandler<HttpEnv> = async (context, next) => {
    if (tokenFile === undefined || isOwn(context) || openPaths.has(context.req.path)) return next();
    // Kubernetes updates a mounted Secret in place.
    const token = (await readFile(tokenFile, 'utf8').catch(() => '')).trim();
    if (token !== '' && isSameSecret(context.req.header('authorization') ?? '', `Bearer ${token}`)) return next();
    context.header('www-authenticate', 'Bearer');
    const remedy =
      token === '' ? ', but the server has no token yet (see "Serve on Kubernetes" in docs/results.md)' : '';
    return refuse(context, 401, `found no valid token; expected the header "Authorization: Bearer TOKEN"${remedy}`);
  };
  return [requireHostAndOrigin, ...(origins.length > 0 ? [allowOrigins] : []), requireToken];
}
