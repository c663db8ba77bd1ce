// Finds the obstacle of a pending trainer in the scheduler's message, which sums the reasons of all nodes, including
// those without GPUs. A node has either one reason, such as a taint, or one for each resource that it lacks.

import { isGpuName } from '@thaw/cluster/names.ts';
import type { Quantities } from '../objects/kubernetes.ts';

/** The scheduler checks these before resources. Any other reason comes from a node that has room for the pod. */
const earlyReasons = /taint|were unschedulable|node affinity\/selector|enforced node affinity|node name|satisfy plugin/;
/** Small nodes without GPUs often lack these, so any other shortage is more likely that of a GPU node. */
const commonShortages = ['cpu', 'memory'];
const podSlots = 'pods';
const listTaints = 'kubectl get nodes -o custom-columns=NAME:.metadata.name,TAINTS:.spec.taints';

interface Rejections {
  /** Number of nodes by the resource that they lack. */
  readonly shortages: ReadonlyMap<string, number>;
  /** Number of nodes that lack any resource. */
  readonly full: number;
  readonly tainted: number;
  readonly unselected: number;
}

/** The obstacle and its remedy. Null if it is not a resource, a taint or a node selector. */
export function trainerObstacle(message: string, requests: Quantities = {}): string | null {
  const rejections = rejectionsIn(message);
  if (!rejections) return null;
  const { shortages, full } = rejections;
  const gpu = Object.keys(requests).find(isGpuName);
  const withoutGpu = shortages.get(gpu ?? '') ?? 0;
  if (full === withoutGpu) return noCandidateText(rejections, gpu);
  const others = [...shortages].filter(([name]) => name !== gpu);
  // Nodes without a free GPU cannot account for a larger count.
  const certain = others.filter(([, nodes]) => nodes > withoutGpu).map(([name]) => name);
  const possible = others.map(([name]) => name);
  const unusual = possible.filter((name) => !commonShortages.includes(name));
  const nodes = gpu ? 'the nodes with a free GPU' : 'the nodes';
  if (certain.length > 0) return `${nodes} have ${shortageText(certain, 'and', requests)}`;
  const verb = possible.length > 1 ? 'probably have' : 'have';
  return `${nodes} ${verb} ${shortageText(unusual.length > 0 ? unusual : possible, 'or', requests)}`;
}

/** Null if the message has another form, or if some node has room for the pod. */
function rejectionsIn(message: string): Rejections | null {
  const [, total, list] = /^0\/(\d+) nodes are available: (\d+ .*?)\.(?: |$)/.exec(message) ?? [];
  if (list === undefined) return null;
  const rejections = { shortages: new Map<string, number>(), full: Number(total), tainted: 0, unselected: 0 };
  for (const reason of list.split(/, (?=\d)/)) {
    const nodes = Number.parseInt(reason, 10);
    const [, resource] = /^\d+ (?:Insufficient|Too many) (\S+)$/.exec(reason) ?? [];
    if (resource !== undefined) rejections.shortages.set(resource, nodes);
    else if (earlyReasons.test(reason)) rejections.full -= nodes;
    else return null;
    if (reason.includes('taint')) rejections.tainted += nodes;
    if (reason.includes('selector')) rejections.unselected += nodes;
  }
  return rejections;
}

/** The scheduler does not report whether the nodes that it excluded early have GPUs. */
function noCandidateText({ full, tainted, unselected }: Rejections, gpu: string | undefined): string | null {
  const fields = [
    ...(tainted > 0 ? [`spec.trainers.tolerations for their taints (\`${listTaints}\`)`] : []),
    ...(unselected > 0 ? ['a spec.trainers.nodeSelector that matches them'] : []),
  ];
  const recreate = `create the job again with ${fields.join(', or ')}`;
  if (full === 0) return fields.length > 0 ? `all nodes are excluded; ${recreate}` : null;
  const addGpus = "add GPU nodes, or check that NVIDIA's device plugin runs on them";
  if (fields.length === 0) return `no node has a free ${gpu}; ${addGpus}`;
  return `no eligible node has a free ${gpu}; if the excluded nodes have GPUs, ${recreate}; otherwise ${addGpus}`;
}

function shortageText(names: readonly string[], conjunction: 'and' | 'or', requests: Quantities): string {
  const resources = names.filter((name) => name !== podSlots);
  if (resources.length === 0) return 'reached their maximum number of pods; add nodes';
  const listed = (textOf: (name: string) => string): string => resources.map(textOf).join(` ${conjunction} `);
  const amounts = listed((name) => `${name}: ${requests[name] ?? 'its limit'}`);
  const fields = listed((name) => `spec.trainers.resources.requests.${name}`);
  return `no room for a trainer's ${amounts}; add larger nodes, or create the job again with ${fields} set lower`;
}
