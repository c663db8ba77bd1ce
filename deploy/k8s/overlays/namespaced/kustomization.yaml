# For teams without cluster-wide access: the operator runs in one existing namespace and serves only that namespace. Set
# its name below. A cluster admin must install deploy/k8s/cluster once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
transformers:
  - |-
    apiVersion: builtin
    kind: NamespaceTransformer
    metadata: {name: place, namespace: my-team}
    setRoleBindingSubjects: allServiceAccounts
resources:
  - ../../operator
  - access.yaml
patches:
  - target: {kind: Deployment, name: thaw-operator}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: THAW_ONLY_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
