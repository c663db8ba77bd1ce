# Labels a folder in a bucket with a model in that bucket (docs/videos-on-gpus.md). Each pod processes one part. Results
# are saved in the bucket, so neither a replacement pod nor a Job that is deleted and applied again recomputes them.
# A pod whose GPU hangs fails by itself. One on an unreachable node is replaced only when the node is deleted or marked as
# out of service (docs/runbook.md#a-node-is-lost).
apiVersion: batch/v1
kind: Job
metadata:
  name: predict
spec:
  completionMode: Indexed
  completions: 3                              # must equal N in --part
  parallelism: 3                              # the number of GPUs
  backoffLimitPerIndex: 6                     # a part that keeps failing does not stop the others
  podFailurePolicy:
    rules:                                    # a preemption does not count as a failure
      - {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}
  template:
    # metadata: {labels: {azure.workload.identity/use: 'true'}}     # on AKS
    spec:
      restartPolicy: Never
      # serviceAccountName: videos            # for a workload identity, instead of the Secret
      containers:
        - name: predict
          image: registry.example.com/team/thaw-trainer:dev     # your registry
          command: [thaw, predict, s3://videos/models/videos]
          args:
            - s3://videos/new
            - --csv=s3://videos/labels/new.csv
            - --part=$(JOB_COMPLETION_INDEX)/3
            - --gpus=1
          envFrom: [{secretRef: {name: s3, optional: true}}]
          resources:
            requests: {cpu: "3", memory: 8Gi, ephemeral-storage: 6Gi}
            limits: {nvidia.com/gpu: 1}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: cache, mountPath: /cache}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: cache, emptyDir: {}}
      nodeSelector: {kubernetes.io/arch: amd64}
      tolerations:
        - {key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}
        - {key: sku, operator: Equal, value: gpu, effect: NoSchedule}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
