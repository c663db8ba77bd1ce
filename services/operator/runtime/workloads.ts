// Manages the Kueue Workloads of jobs that name a queue. Kueue is not queried or watched until the first such job.

import { conditionOf, type FineTuneJob, priorityClassOf, queueOf } from '@thaw/cluster/fine-tune-job.ts';
import { baseName, labels, type PodRole } from '@thaw/cluster/names.ts';
import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { Clock } from '@thaw/common/system/clock.ts';
import { type KubernetesApi, unlessMissing } from '../adapters/kubernetes-api.ts';
import type { Mirror } from '../adapters/mirror.ts';
import { pathOf } from '../adapters/resource-paths.ts';
import type { QueueFacts } from '../core/facts.ts';
import type { QueueStep, WorkloadStep } from '../core/queue.ts';
import type { EarlyStep } from '../core/queue-preprocessing.ts';
import type { QuotaStep } from '../core/queue-quota.ts';
import { queueFacts } from '../core/workload-facts.ts';
import type { Deployment } from '../objects/kubernetes.ts';
import { assignedTemplate, flavorsOf, type ResourceFlavor } from '../objects/placement.ts';
import type { Settings } from '../objects/settings.ts';
import {
  additionTo,
  type EarlyKind,
  earlyName,
  finished,
  pinned,
  preparationOf,
  preprocessingOf,
  shrunk,
  stalled,
  started,
  type Workload,
  withQuotaReleased,
  workloadOf,
} from '../objects/workload.ts';

export interface Workloads {
  /** The job's Kueue state, or null if Kueue does not manage it. Throws ApiRefusal. */
  facts(job: FineTuneJob): Promise<QueueFacts | null>;
  carryOut(job: FineTuneJob, step: QueueStep): Promise<void>;
  /** The placement patch for the pod template of `current`, the role's Deployment. Null without a Kueue admission. */
  template(job: FineTuneJob, role: PodRole, current: Deployment | undefined): Promise<object | null>;
  /** The node labels of the flavors that the job's trainers are admitted to. */
  trainerNodeLabels(job: FineTuneJob): Promise<Readonly<Record<string, string>>>;
}

export interface WorkloadsOptions {
  readonly api: KubernetesApi;
  readonly settings: () => Promise<Settings>;
  readonly onlyNamespace: string | null;
  readonly clock: Clock;
  readonly watch: () => Mirror<Workload>;
}

/** Interval for rechecking whether Kueue is installed, while jobs name queues. */
const absentMilliseconds = 60_000;

export function kueueWorkloads({ api, settings, onlyNamespace, clock, watch }: WorkloadsOptions): Workloads {
  let mirror: Mirror<Workload> | null = null;
  let absentUntil = 0;
  const find = async (): Promise<Mirror<Workload> | null> => {
    if (mirror || clock.monotonic() < absentUntil) return mirror;
    const isKueueInstalled = (await unlessMissing(api.get(`${pathOf('Workload', onlyNamespace)}?limit=1`))) !== null;
    if (isKueueInstalled) mirror ??= watch();
    else absentUntil = clock.monotonic() + absentMilliseconds;
    return mirror;
  };
  const make = async (job: FineTuneJob): Promise<Workload> => {
    const name = priorityClassOf(job);
    const found = name === null ? null : await api.get<{ value: number }>(pathOf('WorkloadPriorityClass', null, name));
    return workloadOf(job, await settings(), found?.value ?? null);
  };
  const makeEarly = async ({ mirror: known, job }: StepContext, step: EarlyStep): Promise<Workload> => {
    if (step.kind === 'prepare') return preparationOf(job, await make(job));
    const earlier = preprocessingFor(known, job);
    const [first, base] = [earlier[0], earlyName(job, 'preprocess')];
    const name = first ? `${base}-${Math.max(1, ...earlier.slice(1).map(numberOf)) + 1}` : base;
    const made = preprocessingOf(job, await make(job), { name, settings: await settings(), wanted: step.wanted });
    return first ? pinned(made, 'preprocessor', await readNodeLabels(api, first, 'preprocessor')) : made;
  };

  return {
    async facts(job) {
      if (queueOf(job) === null && !mirror) return null;
      const found = await find();
      await found?.filled;
      if (!found) return null;
      const [preparation, preprocessing] = [workloadFor(found, job, 'prepare'), preprocessingFor(found, job)];
      return queueFacts(job, workloadFor(found, job), additionsFor(found, job), { preparation, preprocessing });
    },
    async carryOut(job, step) {
      if (!mirror) return;
      const context = { api, mirror, job, now: new Date(clock.wall()) };
      if (typeof step === 'string') return changeWorkload(context, step, make);
      if (step.kind !== 'prepare' && step.kind !== 'preprocess') return changeQuota(context, step);
      await api.create(await makeEarly(context, step));
    },
    async template(job, role, current) {
      const workload = mirror && workloadOfRole(mirror, job, role);
      if (!workload?.status?.admission || queueOf(job) === null) return null;
      return assignedTemplate(workload, { role, flavors: await readFlavors(api, workload, role), current });
    },
    async trainerNodeLabels(job) {
      const workload = mirror && workloadFor(mirror, job);
      return workload ? readNodeLabels(api, workload, 'trainer') : {};
    },
  };
}

interface StepContext {
  readonly api: KubernetesApi;
  readonly mirror: Mirror<Workload>;
  readonly job: FineTuneJob;
  readonly now: Date;
}

async function changeWorkload(
  context: StepContext,
  step: WorkloadStep,
  make: (job: FineTuneJob) => Promise<Workload>,
): Promise<void> {
  const { api, mirror, job, now } = context;
  if (step === 'ask') return void (await api.create(await besideRunningPods(context, await make(job))));
  const workload = workloadFor(mirror, job);
  if (!workload) return;
  switch (step) {
    case 'renew':
      return mirror.put(await api.patch<Workload>(pathTo(workload), { spec: (await make(job)).spec }));
    case 'finish': {
      const isComplete = conditionOf(job, 'Complete')?.status === 'True';
      const message = conditionOf(job, isComplete ? 'Complete' : 'Failed')?.message ?? 'the job has ended';
      return writeStatus(context, finished(workload, now, { isComplete, message }));
    }
    default:
      return changeQuota(context, { kind: step, name: workload.metadata.name });
  }
}

async function changeQuota(context: StepContext, step: QuotaStep): Promise<void> {
  if (step.kind === 'add') return add(context, step.trainers);
  const { api, mirror, job, now } = context;
  const workload = mirror.objects.get(`${job.metadata.namespace}/${step.name}`);
  if (!workload) return;
  switch (step.kind) {
    case 'start':
      return writeStatus(context, started(workload, now));
    case 'stall':
      return writeStatus(context, stalled(workload, now));
    case 'shrink':
      return writeStatus(context, shrunk(workload, step.trainers));
    case 'giveBack':
      return writeStatus(context, withQuotaReleased(workload, now));
    case 'decline':
      return mirror.put(await api.patch<Workload>(pathTo(workload), { spec: { active: false } }));
    case 'withdraw':
      return api.remove(pathTo(workload), workload.metadata);
    default:
      return assertNever(step, 'step of a queue');
  }
}

/** Creates an addition. Its numbered name prevents a duplicate if the step is repeated before the watch reports it. */
async function add({ api, mirror, job }: StepContext, trainers: number): Promise<void> {
  const first = workloadFor(mirror, job);
  if (!first) return;
  const name = `${additionPrefix(job)}${Math.max(0, ...additionsFor(mirror, job).map(numberOf)) + 1}`;
  await api.create(additionTo(first, { name, trainers, nodeLabels: await readNodeLabels(api, first, 'trainer') }));
}

/** Keeps a broker and a coordinator that run on the preparation's quota in their flavors. */
async function besideRunningPods({ api, mirror, job }: StepContext, main: Workload): Promise<Workload> {
  const preparation = workloadFor(mirror, job, 'prepare');
  if (!preparation) return main;
  const withBroker = pinned(main, 'broker', await readNodeLabels(api, preparation, 'broker'));
  return pinned(withBroker, 'coordinator', await readNodeLabels(api, preparation, 'coordinator'));
}

async function readNodeLabels(api: KubernetesApi, workload: Workload, role: PodRole): Promise<Record<string, string>> {
  const flavors = await readFlavors(api, workload, role);
  return Object.fromEntries(flavors.flatMap(({ spec }) => Object.entries(spec?.nodeLabels ?? {})));
}

async function writeStatus({ api, mirror }: StepContext, workload: Workload): Promise<void> {
  mirror.put(await api.replace<Workload>(`${pathTo(workload)}/status`, workload));
}

function readFlavors(api: KubernetesApi, workload: Workload, role: PodRole): Promise<ResourceFlavor[]> {
  const names = flavorsOf(workload, role);
  return Promise.all(names.map((name) => api.get<ResourceFlavor>(pathOf('ResourceFlavor', null, name))));
}

/** The job's main Workload, or the one of this kind. */
function workloadFor(mirror: Mirror<Workload>, job: FineTuneJob, kind?: EarlyKind): Workload | undefined {
  const name = kind ? earlyName(job, kind) : baseName(job.metadata);
  const found = mirror.objects.get(`${job.metadata.namespace}/${name}`);
  return found?.metadata.deletionTimestamp ? undefined : found;
}

/** The Workload on whose quota a role's pods start. */
function workloadOfRole(mirror: Mirror<Workload>, job: FineTuneJob, role: PodRole): Workload | undefined {
  if (role === 'preprocessor') return preprocessingFor(mirror, job)[0];
  const preparation = role === 'trainer' ? undefined : workloadFor(mirror, job, 'prepare');
  return preparation?.status?.admission ? preparation : workloadFor(mirror, job);
}

/** The additions of a job, oldest first. */
function additionsFor(mirror: Mirror<Workload>, job: FineTuneJob): readonly Workload[] {
  return numbered(mirror, job, additionPrefix(job));
}

/** The Workloads of a job's preprocessing pods, oldest first. */
function preprocessingFor(mirror: Mirror<Workload>, job: FineTuneJob): readonly Workload[] {
  const first = workloadFor(mirror, job, 'preprocess');
  return [...(first ? [first] : []), ...numbered(mirror, job, `${earlyName(job, 'preprocess')}-`)];
}

function numbered(mirror: Mirror<Workload>, job: FineTuneJob, prefix: string): readonly Workload[] {
  const { namespace, uid } = job.metadata;
  return [...mirror.objects.values()]
    .filter(({ metadata }) => metadata.namespace === namespace && metadata.labels?.[labels.uid] === uid)
    .filter(({ metadata }) => metadata.name.startsWith(prefix) && !metadata.deletionTimestamp)
    .sort((one, other) => numberOf(one) - numberOf(other));
}

function additionPrefix({ metadata }: FineTuneJob): string {
  return `${baseName(metadata)}-more-`;
}

function numberOf({ metadata }: Workload): number {
  return Number(metadata.name.split('-').at(-1));
}

function pathTo({ metadata }: Workload): string {
  return pathOf('Workload', metadata.namespace, metadata.name);
}
