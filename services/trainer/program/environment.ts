// Reads a trainer's settings from the environment variables that the launcher or the operator sets.

import { readFileSync, readlinkSync } from 'node:fs';
import os from 'node:os';
import { digestOf } from '@thaw/common/data/digest.ts';
import { withIpv4Fallback } from '@thaw/common/environment/ipv4-fallback.ts';
import {
  bytesVariable,
  type ProcessSettings,
  processSettings,
  requiredVariable,
} from '@thaw/common/environment/variables.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { networkEnvironment } from '@thaw/common/network/network-environment.ts';
import { availableMemory } from '@thaw/common/system/available-memory.ts';
import type { CommsOptions } from '@thaw/training/link/messages.ts';
import type { MeshSettings } from '@thaw/training/nats/mesh.ts';
import { flipBitAfter } from '@thaw/training/state/flipped-bit.ts';

/** Fraction of the available memory for cached features, unless THAW_FEATURE_BYTES is set. */
const featureMemoryShare = 0.25;

/** Seconds between SIGTERM and SIGKILL: the Kubernetes default of terminationGracePeriodSeconds. */
const graceSecondsDefault = 30;

export interface Environment
  extends ProcessSettings,
    Pick<CommsOptions, 'coordinator' | 'name' | 'listen' | 'isGuest' | 'network'> {
  /** Memory budget of the feature cache in bytes. */
  readonly featureBytes: number;
  /** Disk budget of the cache in bytes; if undefined, it depends on the free space. */
  readonly diskBytes: number | undefined;
  readonly graceSeconds: number;
  /** Folder of certificates; null: connections are not encrypted. */
  readonly certificates: string | null;
  /** The job's token; null where none is asked for. */
  readonly token: string | null;
  /** The step after which a bit of the weights flips, for tests; null otherwise. */
  readonly flipBitAfter: number | null;
  /** The name of this node. Trainers on one node share its network link. */
  readonly node: string;
  readonly mesh: Omit<MeshSettings, 'env' | 'isPlaintextAllowed'>;
  /** The job's data folder on this machine; null uses the coordinator's path. */
  readonly dataFolder: string | null;
}

/** Throws SettingInvalid. `env` is the process environment, which only main.ts reads. */
export function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const coordinator = requiredVariable(env, 'THAW_COORDINATOR', 'the host:port of a coordinator');
  const name = env.THAW_TRAINER_NAME ?? `trainer-${process.pid}`;
  return {
    coordinator,
    ...processSettings(env),
    name,
    certificates: env.THAW_CERTS || null,
    token: env.THAW_TOKEN?.trim() || null,
    flipBitAfter: flipBitAfter(env, name),
    graceSeconds: env.THAW_GRACE_SECONDS ? secondsIn(env.THAW_GRACE_SECONDS) : graceSecondsDefault,
    featureBytes: bytesVariable(env, 'THAW_FEATURE_BYTES') ?? availableMemory() * featureMemoryShare,
    diskBytes: bytesVariable(env, 'THAW_DISK_BYTES'),
    listen: withIpv4Fallback(env.THAW_TRAINER_LISTEN || '127.0.0.1:0'),
    isGuest: env.THAW_GUEST === '1',
    node: env.THAW_NODE_NAME || thisNode(),
    mesh: {
      port: portIn(env.THAW_GRADIENT_PORT || '0'),
      certificateFolder: env.THAW_CERTS || null,
      // Only containers need to be told their node, and they cannot share memory.
      isWithinNode: Boolean(env.THAW_NODE_NAME),
    },
    dataFolder: env.THAW_DATA || null,
    network: networkEnvironment(env),
  };
}

/** The host name, with a suffix that tells apart machines and network namespaces of the same name. */
function thisNode(): string {
  try {
    const identity = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') + readlinkSync('/proc/self/ns/net');
    return `${os.hostname()}-${digestOf(identity).slice(-6)}`;
  } catch {
    return os.hostname();
  }
}

function portIn(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) < 2 ** 16) return Number(text);
  throw new ThawError(
    'SettingInvalid',
    `THAW_GRADIENT_PORT: found "${text}"; expected a port number up to 65535, or 0 for a free port`,
  );
}

function secondsIn(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  throw new ThawError(
    'SettingInvalid',
    `THAW_GRACE_SECONDS: found "${text}"; expected an integer number of seconds, 0 or more`,
  );
}
