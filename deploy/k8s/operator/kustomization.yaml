# An operator in a namespace that is there already, without its rights on jobs. ../base and ../overlays/namespaced build on it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: thaw-system
resources:
  - access.yaml
  - operator.yaml
configMapGenerator:
  - name: thaw-operator
    # Operator and command line read it by its name, the operator anew for each job that begins.
    options: {disableNameSuffixHash: true}
    literals:
      - image=thaw:latest
      - trainerImage=thaw-trainer:latest
      # The processor of the images, for the pods that commands start. Empty: any node.
      - architecture=amd64
      # Secrets in the namespaces of jobs, for their pods: names with commas between them.
      - imagePullSecrets=
      - workspaceSize=100Gi
      - workspaceAccess=ReadWriteOnce
      # Some clouds have no volume as small as this.
      - brokerSize=1Gi
      # Empty: the cluster's default.
      - storageClass=
