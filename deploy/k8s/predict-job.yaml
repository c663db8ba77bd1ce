# Labels a folder in a bucket with the model of the FineTuneJob "videos" (docs/videos-on-gpus.md). Each pod processes one
# part, and a pod that replaces another continues from the results in the bucket.
apiVersion: batch/v1
kind: Job
metadata:
  name: predict
spec:
  completionMode: Indexed
  completions: 3                              # must equal N in --part
  parallelism: 3                              # the number of GPUs
  podFailurePolicy:
    rules:                                    # a preemption does not count as a failure
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
  template:
    metadata:
      labels: {thaw.dev/workspace: thaw}
    spec:
      restartPolicy: Never
      containers:
        - name: predict
          image: registry.example.com/team/thaw-trainer:dev     # your registry
          command: [thaw, predict, /model]
          args:
            - s3://videos/new
            - --csv=s3://videos/labels/new.csv
            - --part=$(JOB_COMPLETION_INDEX)/3
            - --gpus=1
          envFrom: [{secretRef: {name: s3}}]
          env:
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
          resources:
            requests: {cpu: "3", memory: 8Gi, ephemeral-storage: 4Gi}
            limits: {nvidia.com/gpu: 1}
          volumeMounts:
            - {name: workspace, mountPath: /model, subPathExpr: jobs/$(NAMESPACE)/videos, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            - {name: cache, mountPath: /cache}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      volumes:
        - {name: workspace, persistentVolumeClaim: {claimName: thaw}}
        - {name: tmp, emptyDir: {}}
        - {name: cache, emptyDir: {}}
      nodeSelector: {kubernetes.io/arch: amd64}
      tolerations: [{key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}]
      affinity:
        podAffinity:                          # a ReadWriteOnce volume is mounted on one node at a time
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                labelSelector: {matchLabels: {thaw.dev/workspace: thaw}}
                topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
