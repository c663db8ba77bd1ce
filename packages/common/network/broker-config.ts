// Generates the nats-server configuration: one isolated account per job, with least-privilege users for the coordinator
// and the trainers. Every client needs a password.

import path from 'node:path';
import { type CertificateFiles, certificateFiles } from '../certificates/read-certificates.ts';

export interface JobAccount {
  readonly uid: string;
  readonly passwords: { readonly coordinator: string; readonly trainer: string };
}

export type BrokerUser = keyof JobAccount['passwords'];

export interface BrokerConfig {
  /** The port to listen on, such as that of a restarted broker. If null or absent, nats-server picks a free one. */
  readonly port?: number | null;
  /** Port of the broker's unencrypted health and monitoring endpoint; absent disables it. */
  readonly monitoringPort?: number;
  /** Host to listen on, without brackets. */
  readonly host: string;
  readonly directory: string;
  readonly logFile: string | null;
  readonly jobs: readonly JobAccount[];
  /** Folder of certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
}

/** The configuration as JSON, which is a subset of nats-server's format. */
export function brokerConfig(options: BrokerConfig): string {
  const { host, port = null, monitoringPort, directory, logFile, jobs, certificates } = options;
  const config = {
    host,
    port: port ?? -1,
    ...(monitoringPort !== undefined && { http_port: monitoringPort }),
    ...(logFile !== null && { log_file: logFile }),
    jetstream: { store_dir: path.join(directory, 'jetstream'), sync_interval: 'always' },
    accounts: Object.fromEntries(jobs.map((job) => [`thaw-${job.uid}`, account(job)])),
    ...(certificates !== null && { tls: tls(certificateFiles(certificates, 'broker')) }),
  };
  return `${escapedForNats(JSON.stringify(config, null, 2))}\n`;
}

export interface TrainerServerConfig extends Pick<BrokerConfig, 'host' | 'certificates'> {
  readonly uid: string;
  /** 0 takes a free port. */
  readonly port: number;
  /** Peers receive `trainer`. Only the trainer that starts the server knows `inbox`. */
  readonly passwords: { readonly trainer: string; readonly inbox: string };
}

/** The address on which a trainer's server accepts that trainer, without TLS. */
export const inboxHost = '127.0.0.1';

/** Seconds for a TLS handshake and for authentication. A peer may connect over a link that is full of gradients. */
const handshakeSeconds = 10;

/**
 * The configuration of the nats-server beside a trainer, on one line. It carries only the job's gradients. Peers publish
 * on `port`, and the trainer subscribes on a WebSocket listener, because nats-server has no second client port. Each
 * user is valid on one listener only.
 */
export function trainerServerConfig({ uid, host, port, passwords, certificates }: TrainerServerConfig): string {
  const nothing = { deny: ['>'] };
  const users = [
    {
      user: userName(uid, 'trainer'),
      password: passwords.trainer,
      allowed_connection_types: ['STANDARD'],
      permissions: { publish: gradientSubjects(uid), subscribe: nothing },
    },
    {
      user: userName(uid, 'inbox'),
      password: passwords.inbox,
      allowed_connection_types: ['WEBSOCKET'],
      permissions: { publish: nothing, subscribe: gradientSubjects(uid) },
    },
  ];
  const config = {
    host,
    port: port || -1,
    websocket: { host: inboxHost, port: -1, no_tls: true, authorization: { timeout: handshakeSeconds } },
    authorization: { users, timeout: handshakeSeconds },
    ...(certificates !== null && {
      tls: { ...tls(certificateFiles(certificates, 'trainer')), timeout: handshakeSeconds },
    }),
  };
  return escapedForNats(JSON.stringify(config));
}

/** Gradients have the subjects of a generation, such as thaw.UID.3.0.all; the job's events do not. */
const gradientSubjects = (uid: string): string[] => [`thaw.${uid}.*.>`];

const escapeCodes: Readonly<Record<string, string>> = { b: '08', f: '0c' };

/**
 * Rewrites JSON escapes of control characters (possible in folder names) as `\x07`, the form that nats-server accepts.
 */
function escapedForNats(json: string): string {
  return json.replaceAll(/\\(?:u00([0-9a-f]{2})|(.))/g, (whole: string, byte?: string, letter = '') => {
    const found = byte ?? escapeCodes[letter];
    return found === undefined ? whole : `\\x${found}`;
  });
}

export function userName(uid: string, user: BrokerUser | 'inbox'): string {
  return `${user}-${uid}`;
}

function account({ uid, passwords }: JobAccount) {
  const user = (name: BrokerUser, publish: readonly string[], subscribe: readonly string[]) => ({
    user: userName(uid, name),
    password: passwords[name],
    permissions: { publish, subscribe },
  });
  const gradients = gradientSubjects(uid);
  return {
    // JetStream is per account, so other jobs' streams are not visible.
    jetstream: 'enabled',
    users: [
      user('coordinator', [`thaw.${uid}.events`, `$KV.thaw-${uid}.>`, '$JS.API.>'], ['_INBOX.>']),
      user('trainer', gradients, gradients),
    ],
  };
}

/** TLS-first handshake, so that nothing is sent in plaintext and clients cannot be downgraded. */
function tls({ ca, cert, key }: CertificateFiles) {
  return { cert_file: cert, key_file: key, ca_file: ca, verify: true, handshake_first: true };
}
