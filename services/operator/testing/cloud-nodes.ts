// The smallest GPU nodes of EKS, GKE and AKS with their default disks and usual taints, and a small system node. Memory
// is rounded down, because the providers' reservations vary by version.

export interface NodeType {
  readonly allocatable: Readonly<Record<string, string>>;
  readonly taints: readonly { readonly key: string; readonly value: string; readonly effect: string }[];
}

export const gpuNodes = {
  /** g5.xlarge, 20 GiB */
  eks: {
    allocatable: { cpu: '3920m', memory: '14Gi', 'ephemeral-storage': '18242267924', 'nvidia.com/gpu': '1' },
    taints: [],
  },
  /** g2-standard-4, 100 GB */
  gke: {
    allocatable: { cpu: '3920m', memory: '12Gi', 'ephemeral-storage': '47060071478', 'nvidia.com/gpu': '1' },
    taints: [{ key: 'nvidia.com/gpu', value: 'present', effect: 'NoSchedule' }],
  },
  /** Standard_NC4as_T4_v3, 128 GB */
  aks: {
    allocatable: { cpu: '3860m', memory: '22Gi', 'ephemeral-storage': '110Gi', 'nvidia.com/gpu': '1' },
    taints: [{ key: 'sku', value: 'gpu', effect: 'NoSchedule' }],
  },
} as const satisfies Record<string, NodeType>;

/** m5.large, 20 GiB */
export const systemNode: NodeType = {
  allocatable: { cpu: '1930m', memory: '7Gi', 'ephemeral-storage': '18242267924' },
  taints: [],
};

/** The GPU node of EKS, with other resources or taints. */
export function aGpuNode(changes: NodeType['allocatable'], taints: NodeType['taints'] = []): NodeType {
  return { allocatable: { ...gpuNodes.eks.allocatable, ...changes }, taints };
}

export function nodeObject(name: string, { allocatable, taints }: NodeType) {
  return { apiVersion: 'v1', kind: 'Node', metadata: { name }, spec: { taints }, status: { allocatable } };
}
