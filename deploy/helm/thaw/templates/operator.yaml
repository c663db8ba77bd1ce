# Generated from deploy/k8s by `npm run generate`. Do not edit.
{{- define "thaw.secretNames" }}{{ range $i, $one := .Values.imagePullSecrets }}{{ if $i }},{{ end }}{{ $one.name }}{{ end }}{{ end }}
---
# The operator's permissions in its own namespace. Its permissions on jobs come from the ClusterRole `thaw-operator`,
# bound cluster-wide or in one namespace.
apiVersion: v1
kind: ServiceAccount
metadata: {name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}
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
metadata: {name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}]
---
# Uploads and downloads run a helper pod, whose image the CLI reads from the ConfigMap. It contains no secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: thaw-settings, namespace: {{ .Release.Namespace | quote }}}
rules:
  - apiGroups: ['']
    resources: [configmaps]
    resourceNames: [thaw-operator]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: thaw-settings, namespace: {{ .Release.Namespace | quote }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: thaw-settings}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: 'system:authenticated'}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: thaw-operator
  namespace: {{ .Release.Namespace | quote }}
data:
  image: {{ required "image is empty; 'thaw k8s images push REGISTRY' writes a values file that sets it" .Values.image | quote }}
  trainerImage: {{ required "trainerImage is empty; 'thaw k8s images push REGISTRY' writes a values file that sets it" .Values.trainerImage | quote }}
  architecture: {{ get (.Values.nodeSelector | default dict) "kubernetes.io/arch" | quote }}
  imagePullSecrets: {{ include "thaw.secretNames" . | quote }}
  workspaceSize: {{ .Values.workspace.size | quote }}
  workspaceAccess: {{ .Values.workspace.access | quote }}
  storageClass: {{ .Values.workspace.storageClass | quote }}
  brokerSize: {{ .Values.brokerSize | quote }}
  brokerStorageClass: {{ .Values.brokerStorageClass | quote }}
  trainerDiskMax: {{ .Values.trainerDiskMax | quote }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: thaw-operator
  labels: {app.kubernetes.io/name: thaw-operator, app.kubernetes.io/part-of: thaw}
  namespace: {{ .Release.Namespace | quote }}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app.kubernetes.io/name: thaw-operator}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: thaw-operator, app.kubernetes.io/part-of: thaw}
      # The pod's local storage is disposable, so the cluster autoscaler may drain its node.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: 'true'}
    spec:
      serviceAccountName: thaw-operator
      # The image's CPU architecture. Job pods are scheduled on nodes with the operator's architecture.
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      # By default a pod stays on a lost node for five minutes, during which no job could start or complete.
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: 10
      # Runs as the image's user, or as a user that the cluster assigns, as OpenShift does.
      {{- with .Values.podSecurityContext }}
      securityContext: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: operator
          image: {{ required "image is empty; 'thaw k8s images push REGISTRY' writes a values file that sets it" .Values.image | quote }}
          # An untagged image defaults to Always, which would persist after an update to an image preloaded on the
          # nodes.
          imagePullPolicy: IfNotPresent
          command: [thaw-operator]
          env:
            - {name: HOME, value: /tmp}
            - {name: THAW_METRICS_LISTEN, value: '[::]:9464'}
            - {name: THAW_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: THAW_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if .Values.onlyNamespace }}
            - name: THAW_ONLY_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            {{- else if .Values.namespaces }}
            - name: THAW_ONLY_NAMESPACE
              value: {{ join "," .Values.namespaces | quote }}
            {{- end }}
          ports:
            - {name: metrics, containerPort: 9464}
          readinessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 5}
          livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 20, failureThreshold: 5}
          {{- with .Values.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if .Values.onlyNamespace }}
---
# Grants the ClusterRole's permissions in this namespace only.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: thaw-operator-jobs, namespace: {{ .Release.Namespace | quote }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}]
{{- else if .Values.namespaces }}
{{- range .Values.namespaces }}
---
# Grants the ClusterRole's permissions in this namespace only.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ printf "thaw-operator-of-%s" $.Release.Namespace }}
  namespace: {{ . | quote }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: {{ $.Release.Namespace | quote }}}]
{{- end }}
{{- else }}
---
# Grants the operator its permissions in all namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ eq .Release.Namespace "thaw-system" | ternary "thaw-operator" (printf "thaw-operator-%s" .Release.Namespace) }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: thaw-operator}
subjects: [{kind: ServiceAccount, name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}]
{{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: thaw-operator, namespace: {{ .Release.Namespace | quote }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: thaw-operator}}
{{- end }}
