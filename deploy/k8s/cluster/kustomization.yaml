# Cluster-scoped resources shared by all operators: the FineTuneJob and FineTuneSweep CRDs, and the ClusterRoles. A
# cluster admin applies this once; ../base includes it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - finetunejobs.crd.yaml
  - finetunesweeps.crd.yaml
  - access.yaml
