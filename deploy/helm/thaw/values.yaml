# Made from deploy/k8s by `npm run generate`; change it there.

# Images of the operator, coordinators and brokers, and of trainers. `thaw k8s images push REGISTRY` pushes both, and writes a file
# that names them: --values deploy/k8s/overlays/registry/helm-values.yaml
image: ""
trainerImage: ""

# Secrets that the images are pulled with, as {name: NAME}: in the release's namespace, and in those of jobs.
imagePullSecrets: []

# What a cluster has once: the definition of a FineTuneJob, and roles. It stays when the release goes. False for a second operator.
cluster: true

# Whether it serves the jobs of the release's namespace alone.
onlyNamespace: false

# The namespaces whose jobs it serves, and outside of which it has no rights. Empty: all.
namespaces: []

# The volume that is made for the jobs of a namespace which name none; an empty storageClass is the cluster's default.
workspace:
  size: 100Gi
  access: ReadWriteOnce
  storageClass: ""

# Of all jobs (docs/kubernetes.md).
brokerSize: 1Gi

# Of two operators one works, and the other takes over.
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
