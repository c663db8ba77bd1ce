// The operator's one secret. The credentials of each job are derived from it and the job's uid (HKDF, RFC 5869), so
// that the operator can make them again and never has to read them. The words that go into a derivation must not change:
// running jobs have what they gave.

import { hkdfSync } from 'node:crypto';

export interface OperatorKey {
  /** Tells this key from others, and gives nothing of it away. */
  readonly fingerprint: string;
  /** Secret bytes for one purpose of one job, from which those of no other can be told. */
  derive(uid: string, purpose: string, bytes: number): Buffer;
}

export const keyBytes = 32;
const fingerprintBytes = 8;

export function operatorKey(secret: Buffer): OperatorKey {
  const derive: OperatorKey['derive'] = (uid, purpose, bytes) =>
    Buffer.from(hkdfSync('sha256', secret, uid, `thaw.dev/v1 ${purpose}`, bytes));
  return { fingerprint: derive('', 'fingerprint', fingerprintBytes).toString('hex'), derive };
}
