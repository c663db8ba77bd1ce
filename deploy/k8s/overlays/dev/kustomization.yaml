# Images as `thaw k8s images build` names them, for a node that they were loaded into.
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
# The nodes are on the machine that built the images, whatever processor that has.
patches:
  - target: {kind: Deployment, name: thaw-operator}
    patch: |
      - {op: remove, path: /spec/template/spec/nodeSelector}
