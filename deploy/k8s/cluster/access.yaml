# The operator's permissions. It lists and watches jobs, sweeps, Deployments and pods. It creates and deletes the
# Secrets of jobs but cannot read them. Job pods have no API permissions.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: thaw-operator}
rules:
  # The operator creates a job for each sweep trial, and updates it to resume the trial.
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
  # Required to set owner references on the objects that the operator creates.
  - apiGroups: [thaw.dev]
    resources: [finetunejobs/finalizers, finetunesweeps/finalizers]
    verbs: [update]
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: ['']
    resources: [pods]
    verbs: [list, watch]
  # Only for the dry run of a trainer's pod during preprocessing. A Deployment can already create any pod.
  - apiGroups: ['']
    resources: [pods]
    verbs: [create]
  # To move a trainer off a faulty node without restarting the others.
  - apiGroups: ['']
    resources: [pods]
    verbs: [delete]
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [patch]
  # To read the GPU model from the labels of a job's first trainer's node.
  - apiGroups: ['']
    resources: [nodes]
    verbs: [get]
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
  # For jobs that name a Kueue queue. These rules have no effect without Kueue.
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
# Namespace editors can manage jobs, and viewers can read them.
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
# Lets a namespace admin grant the `thaw-operator` permissions to an operator in that namespace.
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
