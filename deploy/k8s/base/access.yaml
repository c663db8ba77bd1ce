# Grants the operator its permissions in all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: thaw-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: thaw-system}]
