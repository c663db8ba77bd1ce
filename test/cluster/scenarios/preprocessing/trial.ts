// One run of the scenario's job in its own namespace, and so with an empty workspace. Observes the job's pods, its
// status and the copies on its volume.

import assert from 'node:assert/strict';
import { statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { V1Pod } from '@kubernetes/client-node';
import { type ConditionType, conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { defaultClaim, labels, type PodRole } from '@thaw/cluster/names.ts';
import { packsBelow } from '../../../support/own-cache.ts';
import { thawOutput } from '../../../support/thaw-process.ts';
import {
  clusterEnvironment,
  kubectl,
  readJob,
  state,
  until,
  untilCondition,
  watchJobs,
  watchObjects,
} from '../../kubectl.ts';
import { brokenRules } from '../../status-rules.ts';
import { requireNothingLeft } from '../faults/disruptions.ts';

export const jobName = 'clips';
export const waitSeconds = 1800;
export const say = (text: string) => process.stdout.write(`${process.uptime().toFixed(0).padStart(4)} s  ${text}\n`);

export interface TrialOptions {
  readonly namespace: string;
  /** The folder with the job's model. */
  readonly cwd: string;
  readonly job: object;
  readonly s3: Readonly<Record<string, string>>;
}

export type Trial = Awaited<ReturnType<typeof prepareTrial>>;

export async function prepareTrial({ namespace, cwd, job, s3 }: TrialOptions) {
  const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);
  const file = path.join(cwd, `${namespace}.yaml`);
  await writeFile(file, JSON.stringify(job));
  await kubectl('create', 'namespace', namespace);
  await kubectl('label', 'namespace', namespace, 'pod-security.kubernetes.io/enforce=restricted');
  const literals = Object.entries(s3).map(([key, value]) => `--from-literal=${key}=${value}`);
  await inNamespace('create', 'secret', 'generic', 's3', ...literals);
  await thawOutput(['upload', file, '-n', namespace], { cwd, env: { ...clusterEnvironment, ...s3 } });
  const volume = await inNamespace('get', 'pvc', defaultClaim, '-o', 'jsonpath={.spec.volumeName}');
  const [pods, jobs] = [watchObjects<V1Pod>('pods', namespace), watchJobs(namespace)];
  const current = (): FineTuneJob => jobs.seen.at(-1) ?? assert.fail('no job');

  /** The stored copies: each one's sample key, and when it was written in Unix milliseconds. */
  const copies = async () =>
    (await packsBelow(path.join(state, 'volumes', volume, 'cache')))
      .filter(({ level }) => level.name === 'copies')
      .flatMap(({ file, index }) => index.samples.map((sample) => ({ sample, at: statSync(file).birthtimeMs })));

  return {
    namespace,
    inNamespace,
    copies,
    history: jobs.seen,
    apply: () => inNamespace('apply', '-f', file),
    /** Every version of the role's pods so far. */
    podsSeen: (role: PodRole) => pods.seen.filter(({ metadata }) => metadata?.labels?.[labels.role] === role),
    async untilCopies(count: number): Promise<void> {
      await until(`${count} copies`, waitSeconds, async () => ((await copies()).length >= count ? true : undefined));
      process.stdout.write(await inNamespace('get', 'ftj', '-o', 'wide'));
    },
    /** Returns the condition's message once it has this reason. */
    async untilReason(type: ConditionType, reason: string): Promise<string> {
      const { message } = await until(`${type} ${reason}`, waitSeconds, async () =>
        jobs.seen.map((one) => conditionOf(one, type)).find((condition) => condition?.reason === reason),
      );
      say(`${type} ${reason}: ${message}`);
      return message;
    },
    async complete(): Promise<FineTuneJob> {
      const completed = await untilCondition(await readJob(namespace, jobName), 'Complete', waitSeconds);
      await requireNothingLeft(current());
      assert.deepEqual(brokenRules(jobs.seen), []);
      return completed;
    },
    async close(): Promise<void> {
      pods.stop();
      jobs.stop();
      await kubectl('delete', 'namespace', namespace, '--wait=false');
    },
  };
}
