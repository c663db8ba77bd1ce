# The operator's permissions in its own namespace. Its permissions on jobs come from the ClusterRole `thaw-operator`,
# bound cluster-wide or in one namespace.
apiVersion: v1
kind: ServiceAccount
metadata: {name: thaw-operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: thaw-operator}
rules:
  # Leader election.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  # The operator creates its key once and derives job credentials from it. RBAC cannot restrict `create` by name.
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create]
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [thaw-operator-key]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: thaw-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: thaw-system}]
---
# Uploads and downloads run a helper pod, whose image the CLI reads from the ConfigMap. It contains no secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: thaw-settings}
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [thaw-operator]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: thaw-settings}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: thaw-settings}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated'}]
