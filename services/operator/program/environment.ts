// Reads the operator's settings from the environment variables of its Deployment.

import os from 'node:os';
import { onlyNamespaces, servedNamespaces } from '@thaw/cluster/watched-namespaces.ts';
import { metricsListen } from '@thaw/common/environment/metrics-listen.ts';
import { requiredVariable } from '@thaw/common/environment/variables.ts';
import { type LogLevel, logLevelOf } from '@thaw/common/system/logger.ts';
import type { SettingsSource } from '../adapters/read-settings.ts';

export interface Environment {
  readonly settings: SettingsSource;
  /** The namespaces whose jobs are served; null serves all. */
  readonly namespaces: readonly string[] | null;
  /** This process's identity for leader election. */
  readonly identity: string;
  /** Address where metrics are served, as host:port. */
  readonly metrics: string;
  readonly logLevel: LogLevel | undefined;
}

/** Throws SettingInvalid. `env`: the process environment, read by main.ts only. */
export function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  return {
    settings: {
      namespace: requiredVariable(env, 'THAW_NAMESPACE', 'the namespace of this operator'),
      given: {
        image: env.THAW_IMAGE,
        trainerImage: env.THAW_TRAINER_IMAGE,
        storageClass: env.THAW_STORAGE_CLASS,
        workspaceSize: env.THAW_WORKSPACE_SIZE,
        workspaceAccess: env.THAW_WORKSPACE_ACCESS,
      },
    },
    namespaces: servedNamespaces(env[onlyNamespaces]),
    identity: env.THAW_POD_NAME || `${os.hostname()}-${process.pid}`,
    metrics: metricsListen(env),
    logLevel: logLevelOf(env.THAW_LOG_LEVEL),
  };
}
