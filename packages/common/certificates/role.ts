// The identity in a process's certificate: a role and optionally a job, stored as URI subject alternative names. Host
// names are not verified, because the CA is private and pods have no stable names.

import type { PeerCertificate } from 'node:tls';
import { ThawError } from '../errors/thaw-error.ts';

export const roles = ['coordinator', 'trainer', 'operator', 'broker'] as const;
export type Role = (typeof roles)[number];

export interface Identity {
  readonly role: Role;
  /** Uid of the only job that the process may take part in; null: any. */
  readonly job: string | null;
}

const prefix = 'thaw:';

/** The URIs that encode an identity in a certificate. */
export function identityUris({ role, job }: Identity): string[] {
  return [`${prefix}role:${role}`, ...(job === null ? [] : [`${prefix}job:${job}`])];
}

/** The identity that a certificate names; null where it names no role, or several. */
export function identityOf({ subjectaltname = '' }: Pick<PeerCertificate, 'subjectaltname'>): Identity | null {
  const named = (what: string): string[] =>
    subjectaltname.split(', ').flatMap((name) => {
      const start = `URI:${prefix}${what}:`;
      return name.startsWith(start) ? [name.slice(start.length)] : [];
    });
  const found = named('role');
  const role = roles.find((one) => one === found[0]);
  const jobs = named('job');
  return role && found.length === 1 && jobs.length <= 1 ? { role, job: jobs[0] ?? null } : null;
}

/** Returns a TLS `checkServerIdentity` callback that verifies the server's role instead of its host name. */
export function expectRole(role: Role): (host: string, certificate: PeerCertificate) => Error | undefined {
  return (host, certificate) => {
    const found = identityOf(certificate);
    if (found?.role === role) return undefined;
    const what = found ? `a ${found.role}'s certificate` : 'a certificate that names no role';
    return new ThawError(
      'AccessDenied',
      `${host} presented ${what}; expected a ${role}'s certificate from \`thaw certs\``,
    );
  };
}
