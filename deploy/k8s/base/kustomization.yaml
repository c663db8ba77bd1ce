# A cluster-wide operator with Thaw's CRDs and ClusterRoles. `thaw k8s install` applies this base, or an overlay that
# sets the images.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../cluster
  - namespace.yaml
  - ../operator
  - access.yaml
