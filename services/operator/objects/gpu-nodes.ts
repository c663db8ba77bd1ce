// The node labels that identify GPUs, and the node affinities that keep trainers on one GPU model and preprocessing pods
// off GPU nodes. A cloud's own labels come first, because its autoscaler knows them before a node exists.

import type { FineTuneJob } from '@thaw/cluster/fine-tune-job.ts';
import { computeClass, requiredGpuLabel, selectedKeys } from '@thaw/cluster/gpu-label.ts';
import { annotations } from '@thaw/cluster/names.ts';
import type { NodeSelectorTerm, PodTemplate } from './kubernetes.ts';
import type { UserFields } from './pod-template.ts';

type Labels = Readonly<Record<string, string>>;

const instanceType = 'node.kubernetes.io/instance-type';
const gkeAccelerator = 'cloud.google.com/gke-accelerator';
const awsAccelerator = 'k8s.amazonaws.com/accelerator';
const gpuProduct = 'nvidia.com/gpu.product';
const gpuPresent = 'nvidia.com/gpu.present';
/** The labels whose value names a GPU model. */
const modelKeys = [
  gkeAccelerator,
  awsAccelerator,
  gpuProduct,
  'karpenter.k8s.aws/instance-gpu-name',
  'eks.amazonaws.com/instance-gpu-name',
  'karpenter.azure.com/sku-gpu-name',
];
/** The labels that only nodes with accelerators have. AKS sets the last two. */
const acceleratorKeys = [gkeAccelerator, awsAccelerator, 'kubernetes.azure.com/accelerator', 'accelerator'];

/** EKS gives the nodes of a GPU group no label but their instance type. All sizes of a family have the same GPU model. */
const awsFamilies = [
  'g4dn',
  'g5',
  'g5g',
  'g6',
  'g6e',
  'gr6',
  'g7e',
  'p3',
  'p4d',
  'p4de',
  'p5',
  'p5e',
  'p5en',
  'p6-b200',
];
const awsSizes = ['xlarge', '2xlarge', '4xlarge', '8xlarge', '12xlarge', '16xlarge', '24xlarge', '48xlarge', 'metal'];
const awsGpuType = /^([gp]r?\d[\w-]*)\.\w+$/;
const azureGpuType = /^Standard_N/;

/** The one label by which later trainers ask for this node's GPU model, or none. */
export function gpuLabelOfNode(node: Labels): Labels {
  const isGpuType = [awsGpuType, azureGpuType].some((pattern) => pattern.test(node[instanceType] ?? ''));
  const key = [gkeAccelerator, ...(isGpuType ? [instanceType] : []), gpuProduct].find((one) => one in node);
  return Object.fromEntries(Object.entries(node).filter(([one]) => one === key));
}

/** The labels that later admissions require. Flavors that name their GPU model may differ otherwise, as spot nodes do. */
export function gpuLabelsOfFlavors(flavors: Labels): Labels {
  const models = Object.entries(flavors).filter(([key]) => modelKeys.includes(key));
  return models.length > 0 ? Object.fromEntries(models) : flavors;
}

/** The patch of a trainer's template that requires the job's GPU model, or no longer does. Null if it changes nothing. */
export function gpuModelTemplate(job: FineTuneJob, current: PodTemplate | undefined): object | null {
  const label = requiredGpuLabel(job);
  const text = label?.join('=');
  if (text === current?.metadata?.annotations?.[annotations.gpuModel]) return null;
  const own = ownTerms(job.spec.trainers);
  const terms = label ? narrowed(own, [{ key: label[0], operator: 'In', values: valuesLike(...label) }]) : own;
  return { metadata: { annotations: { [annotations.gpuModel]: text ?? null } }, ...requiring(terms) };
}

/** The patch of a preprocessing pod's template that avoids GPU nodes. Empty if the job chooses the kind of node itself. */
export function withoutGpuTemplate(fields: UserFields = {}): object {
  const own = ownTerms(fields);
  const named = [...selectedKeys(fields), ...(own ?? []).flatMap((term) => keysOf(term))];
  const choices = [...modelKeys, ...acceleratorKeys, gpuPresent, instanceType, computeClass];
  if (named.some((key) => choices.includes(key))) return {};
  return requiring(
    narrowed(own, [
      ...acceleratorKeys.map((key) => ({ key, operator: 'DoesNotExist' })),
      { key: gpuPresent, operator: 'NotIn', values: ['true'] },
      { key: instanceType, operator: 'NotIn', values: awsFamilies.flatMap(awsTypesOf) },
    ]),
  );
}

/** An AWS node group often mixes the sizes of a family. */
function valuesLike(key: string, value: string): string[] {
  const family = key === instanceType ? awsGpuType.exec(value)?.[1] : undefined;
  return [...new Set([value, ...(family ? awsTypesOf(family) : [])])];
}

function awsTypesOf(family: string): string[] {
  return awsSizes.map((size) => `${family}.${size}`);
}

type Terms = readonly NodeSelectorTerm[] | undefined;

/** A node must match any one term, so every term gets the requirements. */
function narrowed(terms: Terms, added: NonNullable<NodeSelectorTerm['matchExpressions']>): Terms {
  return (terms ?? [{}]).map((term) => ({ ...term, matchExpressions: [...(term.matchExpressions ?? []), ...added] }));
}

function requiring(nodeSelectorTerms: Terms): object {
  const required = nodeSelectorTerms ? { nodeSelectorTerms } : null;
  return { spec: { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } } };
}

function ownTerms({ template }: UserFields): Terms {
  const { affinity } = (template?.spec ?? {}) as Partial<PodTemplate['spec']>;
  const terms = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  return Array.isArray(terms) ? terms : undefined;
}

function keysOf({ matchExpressions = [] }: NodeSelectorTerm): string[] {
  return matchExpressions.map(({ key }) => key);
}
