// Decides which trainer pods to replace after a node's fault, and which nodes new pods avoid. The kubelet would only restart
// the container on the same node. A node is avoided until a trainer finds no other one. Pure.

import { requiredGpuLabel } from '@thaw/cluster/gpu-label.ts';
import { annotations } from '@thaw/cluster/names.ts';
import { podLimits } from '@thaw/common/failures/policy.ts';
import type { TrainerFault__Output } from '@thaw/proto/gen/thaw/v1/TrainerFault.ts';
import type { KubernetesObject } from '../objects/kubernetes.ts';
import {
  type Facts,
  type FaultyNodes,
  type GonePod,
  hasOtherEngine,
  isRecent,
  type PodFacts,
  type Problem,
  podsOf,
} from './facts.ts';

export interface Relocation {
  readonly nodes: FaultyNodes;
  /** The pods to delete once their ReplicaSet avoids exactly `nodes.avoided`. */
  readonly pods: readonly (PodFacts | GonePod)[];
  /** The ReplicaSets to change besides those of `pods`. */
  readonly replicaSets?: readonly string[];
}

const rememberedNodesMax = 32;
/** A node can reject thousands of pods. One reconciliation deletes this many. */
const rejectedPodsMax = 20;
const startErrors: readonly string[] = ['StartError', 'RunContainerError', 'CreateContainerError'];

export function relocationOf(facts: Facts): Relocation | null {
  const { avoided, retried, engineRefusal } = faultyNodesOf(facts);
  const trainers = podsOf(facts, 'trainer');
  const suspectsNodes = avoided.length + retried.length < podLimits.suspectedNodes || trainsWithout(facts, []);
  const failing = trainers.filter((pod) => hasNodeFault(facts, pod) || (suspectsNodes && hasUnreportedFault(pod)));
  const faulty = [
    // A pod that the job depends on stays on a retried node, where its restarts count toward the limit.
    ...failing.filter(({ node = '' }) => !retried.includes(node) || trainsWithout(facts, retried)),
    ...rejectedPods(facts),
  ];
  // A refused trainer would only hold its GPU. If it did not ask for the job's GPU model, its replacement does.
  const refused = trainers.filter((pod) => hasOtherEngine(pod) && !faulty.includes(pod));
  const unexplained = refused.filter((pod) => pod.requiresGpuModel || requiredGpuLabel(facts.job) === null);
  if (faulty.length + refused.length > 0) {
    const added = [...faulty, ...unexplained].flatMap(({ node }) => node ?? []);
    const refusal = unexplained[0]?.problem?.message ?? engineRefusal;
    const nodes = {
      avoided: joined(avoided, added),
      retried: retried.filter((node) => !added.includes(node)),
      ...(refusal !== undefined && { engineRefusal: refusal }),
    };
    return { nodes, pods: [...faulty, ...refused] };
  }
  // A node with another engine rarely changes, so it is tried as seldom as possible.
  const isPatient = engineRefusal !== undefined || trainsWithout(facts, avoided);
  const seconds = podLimits.otherNodeSeconds[isPatient ? 'whileTraining' : 'otherwise'];
  const waiting = trainers.filter(({ awaitsOtherNodeSince }) => awaitsOtherNodeSince !== undefined);
  if (!waiting.some(({ awaitsOtherNodeSince = 0 }) => facts.now - awaitsOtherNodeSince >= 1000 * seconds)) return null;
  return { nodes: { avoided: [], retried: joined(retried, avoided) }, pods: waiting };
}

/** Whether a pod has a fault that no trainer can report, such as an abort inside TensorFlow or a missing GPU. */
export function hasUnreportedFault({ problem, isRunning, restarts, exitedSoonAfterStart }: PodFacts): boolean {
  const { reason = '' } = problem ?? {};
  const keepsCrashing = reason === 'ContainerFailed' && restarts >= podLimits.restartsInPlace && exitedSoonAfterStart;
  return reason === 'DeviceUnhealthy' || (!isRunning && (keepsCrashing || startErrors.includes(reason)));
}

/** A kubelet that has lost a GPU rejects every GPU pod, and the ReplicaSet replaces them without backoff. */
function rejectedPods(facts: Facts): Relocation['pods'] {
  return facts.gone
    .filter(
      (pod) => pod.role === 'trainer' && pod.problem.reason === 'UnexpectedAdmissionError' && isRecent(facts, pod),
    )
    .slice(0, rejectedPodsMax);
}

/** The coordinator lists one fault per node, so the node's other trainers are recognized by their error. */
export function hasNodeFault(facts: Facts, { name, role, node, isReady, problem }: PodFacts): boolean {
  if (role !== 'trainer' || isReady) return false;
  return faultsOf(facts).some(
    (fault) => fault.node === node && (fault.trainer === name || fault.code === problem?.reason),
  );
}

/** The newest fault of a node that is avoided or has a failed pod. The coordinator also lists nodes that have recovered. */
export function nodeFaultProblem(facts: Facts): Problem | null {
  const { avoided, engineRefusal } = faultyNodesOf(facts);
  const failing = facts.pods.filter((pod) => hasNodeFault(facts, pod)).map(({ node }) => node);
  const fault = faultsOf(facts).findLast(({ node }) => avoided.includes(node) || failing.includes(node));
  const effect = avoided.length > 0 ? `; new trainers avoid ${avoided.join(', ')}` : '';
  if (!fault && engineRefusal) return { reason: 'EngineClassMismatch', message: `${engineRefusal}${effect}` };
  if (!fault)
    return effect
      ? { reason: 'NodeFaulty', message: `a trainer kept crashing, could not start or lost its GPU${effect}` }
      : null;
  return { reason: fault.code, message: `${fault.trainer} failed on node ${fault.node}: ${fault.message}${effect}` };
}

export const noFaultyNodes: FaultyNodes = { avoided: [], retried: [] };

export function faultyNodesIn({ metadata }: KubernetesObject): FaultyNodes {
  const listed = (key: string): string[] => metadata.annotations?.[key]?.split(',') ?? [];
  const engineRefusal = metadata.annotations?.[annotations.engineRefusal];
  return {
    avoided: listed(annotations.avoidedNodes),
    retried: listed(annotations.retriedNodes),
    ...(engineRefusal !== undefined && { engineRefusal }),
  };
}

function faultsOf({ coordinator }: Facts): readonly TrainerFault__Output[] {
  return coordinator.reported?.faults ?? [];
}

export function faultyNodesOf({ deployments }: Facts): FaultyNodes {
  return deployments.get('trainer')?.faultyNodes ?? noFaultyNodes;
}

function trainsWithout(facts: Facts, nodes: readonly string[]): boolean {
  const others = podsOf(facts, 'trainer').filter(({ isReady, node = '' }) => isReady && !nodes.includes(node));
  return others.length >= facts.job.spec.trainers.min;
}

function joined(earlier: readonly string[], added: readonly string[]): string[] {
  return [...new Set([...earlier, ...added])].slice(-rememberedNodesMax);
}
