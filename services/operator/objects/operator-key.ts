// The operator's master key. Each job's credentials are derived from it and the job's uid (HKDF, RFC 5869), so the
// operator never has to read them. The derivation labels must not change, because running jobs depend on them.

import { hkdfSync } from 'node:crypto';

export interface OperatorKey {
  /** Identifies the key without revealing it. */
  readonly fingerprint: string;
  /** Derives secret bytes that are independent for each job and purpose. */
  derive(uid: string, purpose: string, bytes: number): Buffer;
}

export const keyBytes = 32;
const fingerprintBytes = 8;

export function operatorKey(secret: Buffer): OperatorKey {
  const derive: OperatorKey['derive'] = (uid, purpose, bytes) =>
    Buffer.from(hkdfSync('sha256', secret, uid, `thaw.dev/v1 ${purpose}`, bytes));
  return { fingerprint: derive('', 'fingerprint', fingerprintBytes).toString('hex'), derive };
}
