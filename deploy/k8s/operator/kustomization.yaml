# The operator in an existing namespace, without permissions on jobs. ../base and ../overlays/namespaced build on this.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: thaw-system
resources:
  - access.yaml
  - operator.yaml
configMapGenerator:
  - name: thaw-operator
    # The operator and the CLI read this ConfigMap by name. The operator rereads it for each new job.
    options: {disableNameSuffixHash: true}
    literals:
      - image=thaw:latest
      - trainerImage=thaw-trainer:latest
      # CPU architecture of the images, for the helper pods that the CLI starts. Empty allows any node.
      - architecture=amd64
      # Comma-separated image pull Secrets for job pods. They must exist in each job's namespace.
      - imagePullSecrets=
      - workspaceSize=200Gi
      - workspaceAccess=ReadWriteOnce
      # Empty selects the cluster's default StorageClass.
      - storageClass=
      # The smallest volume that GKE's Hyperdisk accepts. Some cloud providers require more.
      - brokerSize=4Gi
      # Empty selects storageClass.
      - brokerStorageClass=
      # Cap on a trainer's disk request and use. If empty, it requests up to 10Gi, and uses more if its node has room.
      - trainerDiskMax=
