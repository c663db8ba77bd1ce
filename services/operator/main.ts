// The operator process: creates the pods for every FineTuneJob and updates its status. It is configured by environment
// variables. Several replicas can run, but only the leader is active. On SIGTERM it exits immediately; jobs keep
// running.

import { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { createRegistry, startMetricsServer } from '@thaw/common/metrics/metrics-server.ts';
import { systemClock } from '@thaw/common/system/clock.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import { kubernetesApi } from './adapters/kubernetes-api.ts';
import { acquireLease } from './adapters/lease.ts';
import { readMasterKey } from './adapters/read-key.ts';
import { readSettings } from './adapters/read-settings.ts';
import { requestBudget } from './adapters/request-budget.ts';
import { operatorMetrics } from './metrics.ts';
import { readEnvironment } from './program/environment.ts';
import { handleShutdown } from './program/signals.ts';
import { type Operator, runOperator } from './runtime/operator.ts';

async function main(): Promise<void> {
  const { settings: source, namespaces, identity, metrics, logLevel } = readEnvironment(process.env);
  const log = createLogger({ name: 'operator', level: logLevel });
  const config = new KubeConfig();
  config.loadFromDefault();
  const budget = requestBudget(() => systemClock.monotonic());
  const api = kubernetesApi(config, budget);
  const settings = () => readSettings(api, source);
  // Read the settings and the master key at startup to fail fast on a bad installation.
  await settings();
  await readMasterKey(api, source.namespace);
  let operators: readonly Operator[] = [];
  const registry = createRegistry();
  operatorMetrics(registry, {
    jobs: () => new Map(operators.flatMap((operator) => [...operator.jobs()])),
    sweeps: () => new Map(operators.flatMap((operator) => [...operator.sweeps()])),
    requests: () => budget.taken,
  });
  await startMetricsServer({ registry, listen: metrics });
  const { signal, hold, endWithoutLease } = handleShutdown(process, log);
  const lease = await acquireLease({ api, namespace: source.namespace, name: 'thaw-operator', identity, log, signal });
  hold(lease);
  log.info({ identity, namespaces }, 'this operator is the leader');
  // The master key may have been rotated while this operator waited for the lease.
  const key = await readMasterKey(api, source.namespace);
  // Each namespace is watched separately, so that missing permissions in one do not block the others.
  const common = { api, settings, key, ownNamespace: source.namespace, clock: systemClock, log, signal };
  operators = (namespaces ?? [null]).map((onlyNamespace) => runOperator({ ...common, onlyNamespace }));
  await lease.lost;
  await endWithoutLease();
}

main().catch((thrown: unknown) => {
  const { code, message } = toThawError(thrown);
  process.stderr.write(`error [${code}] ${message}\n`);
  process.exit(1);
});
