# Adds a standby operator that takes over within seconds, preferably on another node. Set your images in an overlay like
# the one that `thaw k8s images push` writes. No priority class is set: jobs keep training without an operator, and some
# clusters admit critical pods only in namespaces with a quota for them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - disruption.yaml
patches:
  - patch: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: thaw-operator, namespace: thaw-system}
      spec:
        replicas: 2
        template:
          spec:
            topologySpreadConstraints:
              - maxSkew: 1
                topologyKey: kubernetes.io/hostname
                whenUnsatisfiable: ScheduleAnyway
                labelSelector: {matchLabels: {app.kubernetes.io/name: thaw-operator}}
