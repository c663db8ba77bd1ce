apiVersion: apps/v1
kind: Deployment
metadata:
  name: thaw-operator
  labels: {app.kubernetes.io/name: thaw-operator, app.kubernetes.io/part-of: thaw}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: thaw-operator}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: thaw-operator, app.kubernetes.io/part-of: thaw}
      # The pod's local storage is disposable, so the cluster autoscaler may drain its node.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: 'true'}
    spec:
      serviceAccountName: thaw-operator
      # The image's CPU architecture. Job pods are scheduled on nodes with the operator's architecture.
      nodeSelector: {kubernetes.io/arch: amd64}
      # By default a pod stays on a lost node for five minutes, during which no job could start or complete.
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      terminationGracePeriodSeconds: 10
      # Runs as the image's user, or as a user that the cluster assigns, as OpenShift does.
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: thaw
          # An untagged image defaults to Always, which would persist after an update to an image preloaded on the
          # nodes.
          imagePullPolicy: IfNotPresent
          command: [thaw-operator]
          env:
            - {name: HOME, value: /tmp}
            - {name: THAW_METRICS_LISTEN, value: '[::]:9464'}
            - {name: THAW_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: THAW_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          ports:
            - {name: metrics, containerPort: 9464}
          readinessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 5}
          livenessProbe: {httpGet: {path: /healthz, port: metrics}, periodSeconds: 20, failureThreshold: 5}
          resources:
            requests: {cpu: 50m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
