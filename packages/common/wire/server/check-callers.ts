// Authorizes gRPC calls against a per-method table. With TLS, a caller's role comes from its certificate. In plaintext
// there are no roles, and the job's token grants access to every method.

import { type Metadata, ServerInterceptingCall, type ServerInterceptor, status } from '@grpc/grpc-js';
import { type Identity, identityOf, type Role } from '../../certificates/role.ts';
import { tokenKey } from '../client/connect.ts';
import { isSameSecret } from '../same-secret.ts';

export interface Rule {
  /** The required role; null accepts any valid certificate. */
  readonly role: Role | readonly Role[] | null;
  /** When the job's token is required: only in plaintext (`inTheClear`), always, or never. */
  readonly token: 'inTheClear' | 'always' | 'never';
}

/** Why a call was refused; a closed list, because it labels a counter. */
export type CallRefusal = 'method' | 'role' | 'job' | 'token';

/** Every method that a server serves; one that is not here is refused. */
export type Rules = Readonly<Record<string, Rule>>;

export interface CallerOptions {
  readonly rules: Rules;
  /** Uid of the job that the server serves. */
  readonly job: string;
  readonly isSecured: boolean;
  /** The job's token; null if none is required. */
  readonly token: string | null;
  readonly refused: (reason: CallRefusal) => void;
}

interface Call {
  readonly method: string;
  /** The caller's identity by its certificate; null without one that names a role. */
  readonly identity: Identity | null;
  /** The token that the caller has sent. */
  readonly token: string | undefined;
}

/** The status of a refused call, as gRPC sends it. */
interface RefusedStatus {
  readonly code: status;
  readonly details: string;
}

export function checkCallers(options: CallerOptions): ServerInterceptor {
  return ({ path: method }, call) =>
    new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMetadata(metadata, pass) {
            const { sslPeerCertificate } = call.getAuthContext();
            const identity = sslPeerCertificate ? identityOf(sslPeerCertificate) : null;
            const refusal = refusalOf({ method, identity, token: tokenIn(metadata) }, options);
            if (!refusal) return pass(metadata);
            options.refused(refusal.reason);
            call.sendStatus(refusal.status);
          },
        }),
    });
}

/** The reason to reject a call, or null if it is allowed. */
export function refusalOf(
  { method, identity, token }: Call,
  { rules, job, isSecured, token: expected }: Omit<CallerOptions, 'refused'>,
): { readonly reason: CallRefusal; readonly status: RefusedStatus } | null {
  const denied = (reason: CallRefusal, details: string) => ({
    reason,
    status: { code: status.PERMISSION_DENIED, details: `${method}: ${details}` },
  });
  const rule = rules[method];
  if (!rule) return denied('method', 'this method is not allowed');
  if (isSecured) {
    const found = identity ? `found a certificate of the role ${identity.role}` : 'found a certificate without a role';
    const roles = rule.role === null ? null : [rule.role].flat();
    if (!identity || (roles && !roles.includes(identity.role))) {
      return denied('role', `${found}; expected ${roles?.join(' or ') ?? 'one'}`);
    }
    if (identity.job !== null && identity.job !== job) {
      return denied('job', `${found} for job ${identity.job}; expected one for job ${job}`);
    }
  }
  const isTokenRequired = rule.token === 'always' || (rule.token === 'inTheClear' && !isSecured);
  if (expected === null || !isTokenRequired || isSameSecret(token ?? '', expected)) return null;
  const found = token === undefined ? 'found no token' : 'found an incorrect token';
  const details = `${method}: ${found}; expected the one in .thaw/token of the job's output folder`;
  return { reason: 'token', status: { code: status.UNAUTHENTICATED, details } };
}

function tokenIn(metadata: Metadata): string | undefined {
  return metadata.get(tokenKey)[0]?.toString();
}
