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
      # What is in its volume may go: a node with it can be emptied.
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: 'true'}
    spec:
      serviceAccountName: thaw-operator
      # The processor that the image was built for. The pods of jobs go to nodes of the operator's kind.
      nodeSelector: {kubernetes.io/arch: amd64}
      # By default a pod stays on a lost node for five minutes, in which no job would begin or end.
      tolerations:
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}
      terminationGracePeriodSeconds: 10
      # As the image's own user, or as whom the cluster chooses, as OpenShift does.
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: thaw
          # The default for an image without a tag is Always, and would outlive an update to one that nodes have.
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
