// values.yaml of the Helm chart, with the defaults of the manifests.

import { architectureSelector, defaultArchitecture } from '@thaw/cluster/restricted-pod.ts';
import { stringify } from 'yaml';

/** Keys of the operator's ConfigMap that have a different name in values.yaml. */
const names: Readonly<Record<string, string>> = {
  workspaceSize: 'workspace.size',
  workspaceAccess: 'workspace.access',
  storageClass: 'workspace.storageClass',
};

/** The path of a setting in values.yaml, such as `workspace.size`. */
export function valuePath(setting: string): string {
  return names[setting] ?? setting;
}

/** `settings`: the data of the operator's ConfigMap, where images are placeholders. `podFields`: fields of its pod. */
export function chartValues(settings: Readonly<Record<string, string>>, podFields: object): string {
  const {
    image: _image,
    trainerImage: _trainerImage,
    imagePullSecrets: _secrets,
    architecture: _architecture,
    ...others
  } = settings;
  const { workspaceSize: size, workspaceAccess: access, storageClass, ...further } = others;
  const value = (values: object): string => stringify(values, { lineWidth: 0, flowCollectionPadding: false });
  const ofJobs =
    Object.keys(further).length === 0 ? '' : `\n# Settings for all jobs (docs/kubernetes.md).\n${value(further)}`;
  return `
# The image for the operator, coordinators and brokers, and the image for trainers. \`thaw k8s images push REGISTRY\`
# pushes both and writes a values file: --values deploy/k8s/overlays/registry/helm-values.yaml
${value({ image: '', trainerImage: '' })}
# Image pull secrets, as {name: NAME}. They must exist in the release's namespace and in every job namespace.
${value({ imagePullSecrets: [] })}
# Install the cluster-scoped resources (CRDs and roles), which remain after uninstalling. Set to false for a second operator.
${value({ cluster: true })}
# Watch only the release's namespace.
${value({ onlyNamespace: false })}
# Namespaces to watch. The operator has no permissions outside them. Empty means all namespaces.
${value({ namespaces: [] })}
# The volume created in each namespace for jobs that specify none. An empty storageClass means the cluster's default.
${value({ workspace: { size, access, storageClass } })}${ofJobs}
# With two replicas, one is the leader and the other is a standby.
${value({ replicas: 1 })}
# The operator's pod.
${value({ ...podFields, nodeSelector: architectureSelector(defaultArchitecture), affinity: {}, priorityClassName: '' })}`;
}
