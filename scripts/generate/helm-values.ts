// values.yaml of the Helm chart, with the defaults of the manifests.

import { defaultArchitecture, nodesOf } from '@thaw/common/cluster/restricted-pod.ts';
import { stringify } from 'yaml';

/** Keys of the operator's ConfigMap that a chart's users know by another name. */
const names: Readonly<Record<string, string>> = {
  workspaceSize: 'workspace.size',
  workspaceAccess: 'workspace.access',
  storageClass: 'workspace.storageClass',
};

/** Where the value of a setting stands, as `workspace.size`. */
export function valuePath(setting: string): string {
  return names[setting] ?? setting;
}

/** `settings`: the data of the operator's ConfigMap, where images are placeholders. `ofPod`: fields of its pod. */
export function chartValues(settings: Readonly<Record<string, string>>, ofPod: object): string {
  const {
    image: _image,
    trainerImage: _trainerImage,
    imagePullSecrets: _secrets,
    architecture: _architecture,
    ...others
  } = settings;
  const { workspaceSize: size, workspaceAccess: access, storageClass, ...further } = others;
  const value = (values: object): string => stringify(values, { lineWidth: 0, flowCollectionPadding: false });
  const ofJobs = Object.keys(further).length === 0 ? '' : `\n# Of all jobs (docs/kubernetes.md).\n${value(further)}`;
  return `
# Images of the operator, coordinators and brokers, and of trainers. \`thaw k8s images push REGISTRY\` pushes both, and writes a file
# that names them: --values deploy/k8s/overlays/registry/helm-values.yaml
${value({ image: '', trainerImage: '' })}
# Secrets that the images are pulled with, as {name: NAME}: in the release's namespace, and in those of jobs.
${value({ imagePullSecrets: [] })}
# What a cluster has once: the definition of a FineTuneJob, and roles. It stays when the release goes. False for a second operator.
${value({ cluster: true })}
# Whether it serves the jobs of the release's namespace alone.
${value({ onlyNamespace: false })}
# The namespaces whose jobs it serves, and outside of which it has no rights. Empty: all.
${value({ namespaces: [] })}
# The volume that is made for the jobs of a namespace which name none; an empty storageClass is the cluster's default.
${value({ workspace: { size, access, storageClass } })}${ofJobs}
# Of two operators one works, and the other takes over.
${value({ replicas: 1 })}
# The operator's pod.
${value({ ...ofPod, nodeSelector: nodesOf(defaultArchitecture), affinity: {}, priorityClassName: '' })}`;
}
