# Grants the ClusterRole's permissions in this namespace only.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: thaw-operator-jobs}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: thaw-system}]
