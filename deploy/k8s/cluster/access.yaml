# What the operator may do. It lists and watches jobs, sweeps, Deployments and pods; it makes and deletes the Secrets of jobs, and can
# read none. Pods of jobs have no rights at all.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: thaw-operator}
rules:
  # Trials of a sweep are jobs that it creates, and changes when they go on.
  - apiGroups: [thaw.dev]
    resources: [finetunejobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [thaw.dev]
    resources: [finetunesweeps]
    verbs: [get, list, watch]
  - apiGroups: [thaw.dev]
    resources: [finetunejobs/status, finetunesweeps/status]
    verbs: [update]
  # For jobs with trainers.autoscale.
  - apiGroups: [thaw.dev]
    resources: [finetunejobs/scale]
    verbs: [patch]
  # To be named as the owner of what it makes.
  - apiGroups: [thaw.dev]
    resources: [finetunejobs/finalizers, finetunesweeps/finalizers]
    verbs: [update]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list, watch]
  - apiGroups: ['']
    resources: [secrets]
    verbs: [create, delete]
  - apiGroups: ['']
    resources: [persistentvolumeclaims]
    verbs: [create, delete]
  - apiGroups: ['']
    resources: [configmaps, events, services]
    verbs: [create]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [create]
  # For jobs that name a queue of Kueue's; without Kueue these rules mean nothing.
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [kueue.x-k8s.io]
    resources: [workloads/status]
    verbs: [update]
  - apiGroups: [kueue.x-k8s.io]
    resources: [resourceflavors, workloadpriorityclasses]
    verbs: [get]
---
# Who may edit in a namespace may have jobs there, and who may view sees them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: thaw-jobs-edit
  labels: {rbac.authorization.k8s.io/aggregate-to-edit: 'true', rbac.authorization.k8s.io/aggregate-to-admin: 'true'}
rules:
  - apiGroups: [thaw.dev]
    resources: [finetunejobs, finetunejobs/scale, finetunesweeps]
    verbs: [get, list, watch, create, update, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: thaw-jobs-view
  labels: {rbac.authorization.k8s.io/aggregate-to-view: 'true'}
rules:
  - apiGroups: [thaw.dev]
    resources: [finetunejobs, finetunesweeps]
    verbs: [get, list, watch]
---
# Who administers a namespace may give an operator there the rights of `thaw-operator` in it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: thaw-operator-bind
  labels: {rbac.authorization.k8s.io/aggregate-to-admin: 'true'}
rules:
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [thaw-operator]
    verbs: [bind]
