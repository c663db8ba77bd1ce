# The images of overlays/dev, on a cluster where one node has a different CPU architecture.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../../../deploy/k8s/overlays/dev]
patches:
  - patch: |
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: thaw-operator, namespace: thaw-system}
      data: {architecture: amd64}
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: thaw-operator, namespace: thaw-system}
      spec: {template: {spec: {nodeSelector: {kubernetes.io/arch: amd64}}}}
