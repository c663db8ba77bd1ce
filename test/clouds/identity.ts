// Token services, written from the providers' documentation: GKE's metadata server, Google's Security Token Service with its
// Credential Access Boundaries, and the exchange of a federated token at Microsoft Entra ID.

import { randomUUID } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { hosts } from './hosts.ts';

export const [tenant, federatedToken] = ['11111111-1111-1111-1111-111111111111', 'token-of-the-service-account'];

export type Answer = readonly [status: number, body: object];

interface Grant {
  readonly expiry: number;
  /** Set for a downscoped token. */
  readonly boundary?: { readonly role: string; readonly prefix: string };
}

export function tokenServices() {
  const grants = new Map<string, Grant>();
  const settings = { tokenSeconds: 3600 };
  const issue = (boundary?: Grant['boundary']): Answer => {
    const token = `ya29.${randomUUID()}`;
    grants.set(token, { expiry: Date.now() + 1000 * settings.tokenSeconds, ...(boundary && { boundary }) });
    return [200, { access_token: token, expires_in: settings.tokenSeconds, token_type: 'Bearer' }];
  };
  const grantOf = (token: string): Grant | undefined =>
    (grants.get(token)?.expiry ?? 0) > Date.now() ? grants.get(token) : undefined;
  return {
    settings,
    metadata: ({ url = '' }: IncomingMessage): Answer =>
      url.includes('/token') ? issue() : [url.endsWith('/instance') ? 200 : 404, {}],
    downscope(form: URLSearchParams): Answer {
      const source = grantOf(form.get('subject_token') ?? '');
      if (!source || source.boundary) return [400, { error: 'invalid_grant' }];
      const [rule] = JSON.parse(form.get('options') ?? '').accessBoundary.accessBoundaryRules;
      const [, quoted = ''] = /^resource\.name\.startsWith\((.*)\)$/.exec(rule.availabilityCondition.expression) ?? [];
      return issue({ role: rule.availablePermissions[0], prefix: JSON.parse(quoted) });
    },
    /** The status with which Cloud Storage refuses a request, or null. The URL of a resumable upload is its own credential. */
    googleRefusal({ headers, method }: IncomingMessage, url: URL): number | null {
      if (url.searchParams.has('upload_id')) return null;
      const grant = grantOf(headers.authorization?.replace('Bearer ', '') ?? '');
      if (!grant?.boundary) return grant ? null : 401;
      const resource = `projects/_/buckets${decodeURIComponent(url.pathname).replace(/(?<=^\/[^/]+)\//, '/objects/')}`;
      const mayWrite = grant.boundary.role === 'inRole:roles/storage.objectUser';
      return resource.startsWith(grant.boundary.prefix) && (method === 'GET' || mayWrite) ? null : 403;
    },
    entra(url: URL, form: URLSearchParams): Answer {
      const base = `https://${hosts.entra}/${tenant}`;
      const endpoints = {
        token_endpoint: `${base}/oauth2/v2.0/token`,
        authorization_endpoint: `${base}/oauth2/v2.0/authorize`,
      };
      if (!url.pathname.endsWith('/token'))
        return [200, { ...endpoints, issuer: `${base}/v2.0`, jwks_uri: `${base}/keys` }];
      if (form.get('client_assertion') !== federatedToken)
        return [
          401,
          { error: 'invalid_client', error_description: 'AADSTS700213: No matching federated identity record found' },
        ];
      const now = Math.floor(Date.now() / 1000);
      const claims = {
        aud: 'https://storage.azure.com',
        iss: `https://sts.windows.net/${tenant}/`,
        tid: tenant,
        oid: tenant,
      };
      const parts = [{ alg: 'HS256', typ: 'JWT' }, { ...claims, iat: now - 60, nbf: now - 60, exp: now + 3600 }, {}];
      const token = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
      return [200, { access_token: token, expires_in: 3600, token_type: 'Bearer' }];
    },
  };
}
