# Generated from deploy/k8s by `npm run generate`. Do not edit.

# The image for the operator, coordinators and brokers, and the image for trainers. `thaw k8s images push REGISTRY`
# pushes both and writes a values file: --values deploy/k8s/overlays/registry/helm-values.yaml
image: ""
trainerImage: ""

# Image pull secrets, as {name: NAME}. They must exist in the release's namespace and in every job namespace.
imagePullSecrets: []

# Install the cluster-scoped resources (CRDs and roles), which remain after uninstalling. Set to false for a second operator.
cluster: true

# Watch only the release's namespace.
onlyNamespace: false

# Namespaces to watch. The operator has no permissions outside them. Empty means all namespaces.
namespaces: []

# The volume created in each namespace for jobs that specify none. An empty storageClass means the cluster's default.
workspace:
  size: 200Gi
  access: ReadWriteOnce
  storageClass: ""

# Settings for all jobs (docs/kubernetes.md).
brokerSize: 4Gi
brokerStorageClass: ""
trainerDiskMax: ""

# With two replicas, one is the leader and the other is a standby.
replicas: 1

# The operator's pod.
resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 512Mi}
podSecurityContext:
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
tolerations:
  - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
  - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
nodeSelector:
  kubernetes.io/arch: amd64
affinity: {}
priorityClassName: ""
