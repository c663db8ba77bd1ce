// Jobs that the cluster cannot run. Each must report the reason within ten seconds of the cluster first showing it,
// measured by API server timestamps.

import { type Condition, conditionOf, type FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import type { Pod } from '../../../../services/operator/objects/kubernetes.ts';
import { apply, kubectl, until, watchObjects } from '../../kubectl.ts';
import { smallJob } from '../../small-job.ts';

const secondsMax = 10;
/** How long a job may take until its coordinator has started, on a busy machine. */
const waitSeconds = 120;

interface Blocked {
  readonly prepare?: (namespace: string) => Promise<unknown>;
  readonly spec?: Readonly<Record<string, unknown>>;
  readonly reason: string;
  readonly message: RegExp;
  /** Text of the first event or container termination that shows the problem. Defaults to the job's creation time. */
  readonly shown?: RegExp;
}

const tooMuch = { resources: { requests: { cpu: 1000 } } };
const missingImage = { name: 'coordinator', image: 'localhost/thaw:none', imagePullPolicy: 'Never' };
const claim = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'thaw' },
  spec: { accessModes: ['ReadWriteOnce'], storageClassName: 'missing', resources: { requests: { storage: '1Gi' } } },
};

const blocked: Readonly<Record<string, Blocked>> = {
  'pod-quota': {
    prepare: (namespace) => kubectl('create', 'quota', 'none', '--hard=pods=0', '-n', namespace),
    reason: 'QuotaExceeded',
    message: /exceeded quota: none, requested: pods=1/,
    shown: /exceeded quota/,
  },
  'claim-quota': {
    prepare: (namespace) => kubectl('create', 'quota', 'none', '--hard=persistentvolumeclaims=0', '-n', namespace),
    reason: 'QuotaExceeded',
    message: /-broker" is forbidden: exceeded quota: none/,
  },
  'storage-class': {
    prepare: (namespace) => apply(claim, namespace),
    reason: 'Unschedulable',
    message: /`kubectl describe pvc thaw -n lifecycle-storage-class`/,
    shown: /unbound immediate PersistentVolumeClaims/,
  },
  image: {
    spec: { coordinator: { template: { spec: { containers: [missingImage] } } } },
    reason: 'ErrImageNeverPull',
    message: /"localhost\/thaw:none" is not present/,
    shown: /"localhost\/thaw:none" is not present|ErrImageNeverPull/,
  },
  node: {
    spec: { coordinator: tooMuch },
    reason: 'Unschedulable',
    message: /Insufficient cpu/,
    shown: /Insufficient cpu/,
  },
  source: {
    spec: { data: { source: 'file:nowhere', shards: 8 } },
    reason: 'NotUploaded',
    message: /spec\.data\.source: file:nowhere /,
    shown: /Started container coordinator|Container started/,
  },
};

export const blockedCases = Object.fromEntries(
  Object.entries(blocked).map(([name, one]) => [name, (namespace: string) => saysWhy(namespace, one)]),
);

async function saysWhy(namespace: string, { prepare, spec, ...expected }: Blocked): Promise<string> {
  await prepare?.(namespace);
  const jobs = watchObjects<StoredJob>('ftj', namespace, '--show-managed-fields');
  const pods = watchObjects<Pod>('pods', namespace);
  const isSaid = (condition: Condition | undefined): boolean =>
    condition?.reason === expected.reason && expected.message.test(condition.message);
  try {
    await apply(await smallJob('digits', spec), namespace);
    const told = await until(`Running with ${expected.reason}`, waitSeconds, async () =>
      jobs.seen.find((job) => isSaid(conditionOf(job, 'Running'))),
    ).catch((error: Error) => {
      const last = jobs.seen.at(-1)?.status?.conditions.map(({ reason, message }) => `${reason}: ${message}`);
      throw new Error(`${error.message}; found ${last?.join('; ')}`);
    });
    const shown = expected.shown && (await firstShown(namespace, expected.shown, pods.seen));
    const from = shown ?? new Date(told.metadata.creationTimestamp).getTime();
    const seconds = Math.max(0, (writtenAt(told) - from) / 1000);
    if (seconds > secondsMax)
      throw new Error(`${expected.reason} was reported after ${seconds} s; the limit is ${secondsMax}`);
    return `${expected.reason} ${seconds.toFixed(0)} s after ${shown ? 'the cluster showed it' : 'job creation'}`;
  } finally {
    jobs.stop();
    pods.stop();
  }
}

interface StoredJob extends FineTuneJob {
  readonly metadata: FineTuneJob['metadata'] & {
    readonly managedFields?: readonly { readonly subresource?: string; readonly time: string }[];
  };
}

/** When this status was written, to the second. */
function writtenAt({ metadata }: StoredJob): number {
  const entry = metadata.managedFields?.find(({ subresource }) => subresource === 'status');
  if (!entry) throw new Error('the status has no timestamp in managedFields');
  return new Date(entry.time).getTime();
}

interface Event {
  readonly message?: string;
  readonly eventTime?: string | null;
  readonly firstTimestamp?: string | null;
}

async function firstShown(namespace: string, what: RegExp, pods: readonly Pod[]): Promise<number> {
  const list = await kubectl('get', 'events', '-n', namespace, '-o', 'json');
  const events = (JSON.parse(list) as { items: Event[] }).items;
  const times = events.flatMap(({ message = '', firstTimestamp, eventTime }) =>
    what.test(message) ? [firstTimestamp ?? eventTime ?? ''] : [],
  );
  const ends = pods.flatMap(({ status }) => {
    const terminated = status?.containerStatuses?.[0]?.state?.terminated as Ended | undefined;
    return terminated?.finishedAt && what.test(terminated.message ?? '') ? [terminated.finishedAt] : [];
  });
  const found = [...times, ...ends].map((time) => new Date(time).getTime());
  if (found.length === 0) throw new Error(`no event and no pod of ${namespace} shows ${what}`);
  return Math.min(...found);
}

interface Ended {
  readonly message?: string;
  readonly finishedAt?: string;
}
