# Uses the images from `thaw k8s images build`, which must be preloaded on the node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [../../base]
images:
  - {name: thaw, newName: localhost/thaw, newTag: dev}
configMapGenerator:
  - name: thaw-operator
    namespace: thaw-system
    behavior: merge
    options: {disableNameSuffixHash: true}
    literals: [image=localhost/thaw:dev, trainerImage=localhost/thaw-trainer:dev, architecture=]
# The nodes run on the machine that built the images, so any CPU architecture is allowed.
patches:
  - target: {kind: Deployment, name: thaw-operator}
    patch: |
      - {op: remove, path: /spec/template/spec/nodeSelector}
