// The operator process: makes the pods that train every FineTuneJob of a cluster, and keeps its status up to date. It
// reads the environment. Several may run, but one works at a time. SIGTERM ends it at once, and jobs go on without it.

import os from 'node:os';
import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { onlyNamespaces, servedNamespaces } from '@thaw/common/cluster/operator-reach.ts';
import { ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { metricsListen } from '@thaw/common/metrics/metrics-listen.ts';
import { createRegistry, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { createLogger, logLevelOf } from '@thaw/common/system/logger.ts';
import { kubernetesApi } from './adapters/kubernetes-api.ts';
import { type HeldLease, takeLease } from './adapters/lease.ts';
import { readKey } from './adapters/read-key.ts';
import { readSettings, type SettingsPlace } from './adapters/read-settings.ts';
import { requestBudget } from './adapters/request-budget.ts';
import { operatorMetrics } from './metrics.ts';
import { type Operator, runOperator } from './runtime/operator.ts';

interface Environment {
  readonly settings: SettingsPlace;
  /** The namespaces whose jobs are served; null serves all. */
  readonly namespaces: readonly string[] | null;
  /** Name that tells this process from other operators. */
  readonly identity: string;
  /** Address where metrics are served, as host:port. */
  readonly metrics: string;
}

function readEnvironment(env: NodeJS.ProcessEnv): Environment {
  const required = (name: string, what: string): string => {
    const value = env[name];
    if (!value) throw new ThawError('SetupMissing', `${name} is not set; expected ${what}`);
    return value;
  };
  return {
    settings: {
      namespace: required('THAW_NAMESPACE', 'the namespace of this operator'),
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
  };
}

async function main(): Promise<void> {
  const { settings: place, namespaces, identity, metrics } = readEnvironment(process.env);
  const log = createLogger({ name: 'operator', level: logLevelOf(process.env.THAW_LOG_LEVEL) });
  const config = new KubeConfig();
  config.loadFromDefault();
  const budget = requestBudget(() => systemClock.monotonic());
  const api = kubernetesApi(config, budget);
  const settings = () => readSettings(api, place);
  // Reads settings and key once at the start, so that whoever installs the operator hears at once what cannot be used.
  await settings();
  await readKey(api, place.namespace);
  const ending = new AbortController();
  const { signal } = ending;
  let operators: readonly Operator[] = [];
  const registry = createRegistry();
  operatorMetrics(registry, {
    jobs: () => new Map(operators.flatMap((operator) => [...operator.jobs()])),
    sweeps: () => new Map(operators.flatMap((operator) => [...operator.sweeps()])),
    requests: () => budget.taken,
  });
  await startMetricsServer({ registry, listen: metrics });
  let lease: HeldLease | null = null;
  const end = async (reason: string, status: number): Promise<void> => {
    log.info({ reason }, 'the operator ends');
    ending.abort();
    if (lease && status === 0) await lease.release();
    process.exit(status);
  };
  // The handlers are there even while another operator is at work: the first process of a container ignores a signal
  // without one.
  for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => void end(name, 0));
  lease = await takeLease({ api, namespace: place.namespace, name: 'thaw-operator', identity, log, signal });
  log.info({ identity, namespaces }, 'this operator is at work');
  // The key may have been replaced while this operator waited for another one.
  const key = await readKey(api, place.namespace);
  // Each namespace of a list is watched by itself, so that one in which rights are missing holds up no other.
  const common = { api, settings, key, ownNamespace: place.namespace, clock: systemClock, log, signal };
  operators = (namespaces ?? [null]).map((onlyNamespace) => runOperator({ ...common, onlyNamespace }));
  await lease.lost;
  await end('another operator may begin', 1);
}

main().catch((thrown: unknown) => {
  const { code, message } = toThawError(thrown);
  process.stderr.write(`error [${code}] ${message}\n`);
  process.exit(1);
});
