# What the operator needs in its own namespace. Its rights on jobs are those of the ClusterRole `thaw-operator`, which a binding
# gives it in all namespaces, or in one.
apiVersion: v1
kind: ServiceAccount
metadata: {name: thaw-operator}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: thaw-operator}
rules:
  # One operator works at a time: the one that holds the Lease.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
  # It makes its key once, and derives the credentials of jobs from it. Kubernetes cannot limit `create` to a name.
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
# Whoever uploads data or fetches a result runs a pod of Thaw's image, and learns here which one that is. Nothing in it is secret.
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
