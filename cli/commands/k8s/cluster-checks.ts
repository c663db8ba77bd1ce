// Checks that a cluster has the storage and the GPU nodes that jobs need. Findings never fail an installation, because
// both can be added later, and an autoscaled node pool may be empty.

import { isGpuName } from '@thaw/cluster/names.ts';
import { toThawError } from '@thaw/common/errors/thaw-error.ts';
import { coresInQuantity } from '@thaw/common/text/byte-quantity.ts';
import { defaultClassCommand } from '@thaw/operator/core/pod-facts.ts';
import { bytesInQuantity } from '@thaw/operator/objects/job-container.ts';
import type { ObjectMeta, Quantities } from '@thaw/operator/objects/kubernetes.ts';
import type { SettingsData } from '@thaw/operator/objects/settings.ts';
import { gpuTolerations } from '@thaw/operator/objects/trainer-size.ts';
import { podCoresMax, podDiskBytesMax } from '@thaw/schedule/cost-constants.ts';
import { type Kubectl, listObjects } from '../../cluster/kubectl.ts';

interface Named {
  readonly metadata: Pick<ObjectMeta, 'name' | 'annotations'>;
}

interface StorageClass extends Named {
  readonly provisioner: string;
}

interface Taint {
  readonly key: string;
  readonly value?: string;
  readonly effect: string;
}

interface ClusterNode extends Named {
  readonly spec?: { readonly taints?: readonly Taint[] };
  readonly status?: { readonly allocatable?: Quantities };
}

const ebsDriver = 'ebs.csi.aws.com';
/** A new EKS cluster has a class with the first of these provisioners, but not the driver that implements both. */
const ebsProvisioners = ['kubernetes.io/aws-ebs', ebsDriver];
/** The memory that a trainer of the default video job requests for a large dataset, rounded up. */
const videoTrainerBytes = 11 * 2 ** 30;

/** Returns one line per finding. Objects that the user may not list are not checked. */
export async function checkCluster(kubectl: Kubectl, settings: SettingsData): Promise<string[]> {
  const failures: string[] = [];
  const list = <T>(resource: string): Promise<readonly T[] | null> =>
    listObjects<T>(kubectl, resource).catch((thrown: unknown) => {
      const { code, message } = toThawError(thrown);
      if (code !== 'AccessDenied') failures.push(`warning: could not check the cluster's ${resource}: ${message}`);
      return null;
    });
  const classes = await list<StorageClass>('storageclasses');
  const drivers = classes?.some(isEbs) ? await list<Named>('csidrivers') : null;
  const nodes = await list<ClusterNode>('nodes');
  return [
    ...failures,
    ...(classes ? storageProblems(classes, drivers, settings).map((text) => `warning: ${text}`) : []),
    ...(nodes ? gpuFindings(nodes, settings) : []),
  ];
}

function storageProblems(
  classes: readonly StorageClass[],
  drivers: readonly Named[] | null,
  settings: SettingsData,
): string[] {
  const { storageClass, brokerStorageClass } = settings;
  const names = classes.map(({ metadata }) => metadata.name);
  const existing = `the cluster has ${names.join(', ') || 'none'}`;
  const configured = [...new Set([storageClass || [], brokerStorageClass || []].flat())];
  const problems = configured
    .filter((name) => !names.includes(name))
    .map((name) => `found no StorageClass ${name} (${existing}); create it, or change the operator's configuration`);
  if (!classes.some(isDefault)) {
    const blocked = storageClass ? 'the bundled Prometheus' : 'jobs and the bundled Prometheus';
    problems.push(
      `${blocked} cannot start without a default StorageClass (${existing}); run \`${defaultClassCommand}\``,
    );
  }
  const used = classes.filter((one) => isDefault(one) || configured.includes(one.metadata.name));
  const ebs = (used.length > 0 ? used : classes).find(isEbs);
  if (ebs && drivers?.every(({ metadata }) => metadata.name !== ebsDriver))
    problems.push(`the StorageClass ${ebs.metadata.name} has no driver; install the add-on aws-ebs-csi-driver`);
  return problems;
}

function isEbs({ provisioner }: StorageClass): boolean {
  return ebsProvisioners.includes(provisioner);
}

function isDefault({ metadata: { annotations = {} } }: StorageClass): boolean {
  return ['', 'beta.'].some((stage) => annotations[`storageclass.${stage}kubernetes.io/is-default-class`] === 'true');
}

/** Empty if any GPU node can run a trainer with default settings. Otherwise describes the node that comes closest. */
function gpuFindings(nodes: readonly ClusterNode[], settings: SettingsData): string[] {
  const hasGpu = ({ status }: ClusterNode): boolean =>
    Object.entries(status?.allocatable ?? {}).some(([name, count]) => isGpuName(name) && Number(count) > 0);
  const [fewest] = nodes
    .filter(hasGpu)
    .map((node) => nodeProblems(node, settings).map((text) => `warning: the GPU node ${node.metadata.name} ${text}`))
    .sort((a, b) => a.length - b.length);
  return fewest ?? ["note: no node has nvidia.com/gpu now; GPU jobs need GPU nodes with NVIDIA's device plugin"];
}

function nodeProblems({ spec, status }: ClusterNode, { trainerDiskMax }: SettingsData): string[] {
  const allocatable = status?.allocatable ?? {};
  const requests = [
    ['cpu', podCoresMax, coresInQuantity],
    ['memory', videoTrainerBytes, bytesInQuantity],
    ['ephemeral-storage', Math.min(bytesInQuantity(trainerDiskMax) ?? Infinity, podDiskBytesMax), bytesInQuantity],
  ] as const;
  const taints = (spec?.taints ?? []).filter(blocksTrainers).map(({ key, value, effect }) => {
    return `has the taint ${key}${value ? `=${value}` : ''}:${effect}; GPU jobs must list it in trainers.tolerations`;
  });
  const shortages = requests
    .filter(([name, amount, amountOf]) => Number(amountOf(allocatable[name])) < amount)
    .map(([name, amount]) => {
      const request = name === 'cpu' ? amount : `${Math.ceil(amount / 2 ** 30)}Gi`;
      const remedy = `use larger nodes, or set trainers.resources.requests.${name}`;
      return `has ${name}: ${allocatable[name]}, but a large video job requests up to ${request}; ${remedy}`;
    });
  return [...taints, ...shortages];
}

/** Kubernetes' own taints describe a temporary state, which a job should not tolerate. */
function blocksTrainers({ key, value, effect }: Taint): boolean {
  if (effect === 'PreferNoSchedule' || key.startsWith('node.kubernetes.io/')) return false;
  return !gpuTolerations.some(
    (one) => one.key === key && one.effect === effect && (one.operator === 'Exists' || one.value === value),
  );
}
