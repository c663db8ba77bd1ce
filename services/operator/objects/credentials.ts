// All credentials of a job, in one Secret so that they are created atomically: a private CA with a certificate per
// role, the broker passwords and the token. Each pod mounts only its own entries. The operator can write this Secret
// but not read it, and rederives its credentials from its master key.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { baseName, ports, roleName } from '@thaw/cluster/names.ts';
import {
  authoritySeedBytes,
  type KeyPair,
  makeAuthority,
  makeCertificate,
  type Validity,
} from '@thaw/common/certificates/make-certificates.ts';
import { type Certificates, certificateFiles } from '@thaw/common/certificates/read-certificates.ts';
import { roles } from '@thaw/common/certificates/role.ts';
import { brokerConfig, type JobAccount, userName } from '@thaw/common/network/broker-config.ts';
import type { KubernetesObject } from './kubernetes.ts';
import type { OperatorKey } from './operator-key.ts';
import { metaOf } from './owned.ts';

export interface Secret extends KubernetesObject {
  /** Values by key, encoded in base64. */
  readonly data?: Readonly<Record<string, string>>;
  readonly stringData?: Readonly<Record<string, string>>;
}

export const credentialKeys = {
  authority: 'ca.pem',
  token: 'token',
  brokerConfig: 'nats.conf',
  coordinatorUrl: 'nats-url-coordinator',
  trainerUrl: 'nats-url-trainer',
} as const;

/** Folders of the broker's pod for its data and its certificates. */
export const brokerFolders = { data: '/data', certificates: '/certs' } as const;

/** Certificate lifetime in days, longer than any uninterrupted run. Each resume issues new certificates. */
export const certificateDays = 365;
const passwordBytes = 24;
const tokenBytes = 32;

export function credentialsName(job: FineTuneJob): string {
  return `${baseName(job.metadata)}-credentials`;
}

/** Keys of a role's certificate files in the Secret, which are the names that `thaw certs` gives them. */
export function certificateKeys(role: (typeof roles)[number]): readonly string[] {
  const { ca, cert, key } = certificateFiles('', role);
  return [ca, cert, key];
}

export async function makeCredentials(job: FineTuneJob, key: OperatorKey, now: Date): Promise<Secret> {
  const { uid } = job.metadata;
  const validity: Validity = { from: now, days: certificateDays };
  const authority = await authorityOf(job, key, validity);
  const pairs = await Promise.all(
    roles.map(async (role) => {
      const pair = await makeCertificate(authority, { role, job: uid }, validity);
      const [, certName = '', keyName = ''] = certificateKeys(role);
      return { [certName]: pair.cert, [keyName]: pair.key };
    }),
  );
  const password = (user: string): string => key.derive(uid, `${user} password`, passwordBytes).toString('base64url');
  const account = { uid, passwords: { coordinator: password('coordinator'), trainer: password('trainer') } };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metaOf(job, 'coordinator', credentialsName(job)),
    stringData: {
      ...Object.assign({}, ...pairs),
      [credentialKeys.authority]: authority.cert,
      [credentialKeys.token]: tokenOf(job, key),
      ...brokerAccess(job, account),
    },
  };
}

/** Derives the operator's client credentials for a coordinator whose Secret was created from the same master key. */
export async function operatorAccess(
  job: FineTuneJob,
  key: OperatorKey,
  now: Date,
): Promise<{ readonly certificates: Certificates; readonly token: string }> {
  const validity: Validity = { from: now, days: certificateDays };
  const authority = await authorityOf(job, key, validity);
  const pair = await makeCertificate(authority, { role: 'operator', job: job.metadata.uid }, validity);
  return { certificates: { ca: authority.cert, ...pair }, token: tokenOf(job, key) };
}

function authorityOf({ metadata }: FineTuneJob, key: OperatorKey, validity: Validity): Promise<KeyPair> {
  return makeAuthority(validity, key.derive(metadata.uid, 'authority', authoritySeedBytes));
}

function tokenOf({ metadata }: FineTuneJob, key: OperatorKey): string {
  return key.derive(metadata.uid, 'token', tokenBytes).toString('base64url');
}

function brokerAccess(job: FineTuneJob, account: JobAccount): Readonly<Record<string, string>> {
  const { namespace, uid } = job.metadata;
  const host = `${roleName(job.metadata, 'broker')}.${namespace}.svc`;
  const url = (user: 'coordinator' | 'trainer'): string =>
    `tls://${userName(uid, user)}:${account.passwords[user]}@${host}:${ports.broker}`;
  return {
    [credentialKeys.brokerConfig]: brokerConfig({
      host: '0.0.0.0',
      port: ports.broker,
      // A suspended job keeps its pod template, whose probe may use this port. New pods turn it off.
      monitoringPort: ports.brokerHealth,
      directory: brokerFolders.data,
      logFile: null,
      jobs: [account],
      certificates: brokerFolders.certificates,
    }),
    [credentialKeys.coordinatorUrl]: url('coordinator'),
    [credentialKeys.trainerUrl]: url('trainer'),
  };
}
