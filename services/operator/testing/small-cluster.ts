// Runs the operator's whole loop for one job, against an in-memory API server.

import type { TestContext } from 'node:test';
import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { labels, type PodRole } from '@thaw/cluster/names.ts';
import { createLogger } from '@thaw/common/system/logger.ts';
import type { JobSpec } from '@thaw/job/schema/job.ts';
import { temporaryFolder } from '../../../test/support/fixtures/temporary-folder.ts';
import type { Deployment, Pod } from '../objects/kubernetes.ts';
import { metaOf } from '../objects/owned.ts';
import { settingsOf } from '../objects/settings.ts';
import { type OperatorOptions, runOperator } from '../runtime/operator.ts';
import type { JobObject } from '../runtime/sweeps.ts';
import { ApiServer, settled } from './api-server.ts';
import { servedIn, someKey } from './scripted-coordinator.ts';
import { aJob } from './some-facts.ts';

export const settings = settingsOf({ image: 'thaw', trainerImage: 'thaw-trainer' }, 'thaw-system');

/** A cluster with one job and an operator that has not started yet. The test controls the time. */
export async function aCluster(context: TestContext, spec: Partial<JobSpec> = {}) {
  const api = new ApiServer();
  const ending = new AbortController();
  // An operator lets go of a coordinator when its job is gone.
  context.after(async () => {
    for (const one of api.all('FineTuneJob')) api.delete(one);
    await settled();
    ending.abort();
  });
  const job = api.put(servedIn(await temporaryFolder(context), aJob(spec)) as JobObject);
  context.mock.timers.enable({ apis: ['setInterval'] });
  const began = Date.now();
  let passed = 0;
  const deployment = (role: PodRole) =>
    api.all<Deployment>('Deployment').find(({ metadata }) => metadata.labels?.[labels.role] === role);
  const replicas = () => (['broker', 'coordinator', 'trainer'] as const).map((role) => deployment(role)?.spec.replicas);
  return {
    api,
    job,
    deployment,
    replicas,
    current: () => api.all<FineTuneJob>('FineTuneJob')[0],
    /** Resolves when so many brokers, coordinators and trainers are wanted. */
    untilReplicas: (...counts: number[]) => api.until(() => replicas().join() === counts.join()),
    async start(changes: Partial<OperatorOptions> = {}) {
      const operator = runOperator({
        api,
        settings: async () => settings,
        key: someKey,
        onlyNamespace: null,
        ownNamespace: 'thaw-system',
        clock: { monotonic: () => passed, wall: () => began + passed },
        log: createLogger({ name: 'test', level: 'silent' }),
        signal: ending.signal,
        ...changes,
      });
      await operator.ready;
      await settled();
      return operator;
    },
    /** Advances the time, which triggers a resync. */
    async pass(milliseconds: number) {
      passed += milliseconds;
      context.mock.timers.tick(2000);
      await settled();
    },
  };
}

export function aPod(job: FineTuneJob, role: PodRole, more: Partial<Pod> = {}): Pod {
  const status = { phase: 'Running', containerStatuses: [{ name: role, restartCount: 0, state: { running: {} } }] };
  return { apiVersion: 'v1', kind: 'Pod', metadata: metaOf(job, role, `${role}-pod`), status, ...more };
}
