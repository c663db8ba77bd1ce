# Prometheus alerts, tested by alerts.test.yaml. `runbook_url` is a path in this repository; prefix it with the URL of
# your copy.
groups:
  - name: thaw
    rules:
      # Busy seconds per second and shard. Equally fast trainers have the same value.
      - record: thaw:trainer_work_per_shard:rate5m
        expr: |
          sum by (namespace, finetunejob, trainer) (rate(thaw_trainer_phase_seconds_total{phase=~"features|compute|apply"}[5m]))
            / on (namespace, finetunejob, trainer) (thaw_coordinator_trainer_shards > 0)

      # Exists while requests to the bucket keep failing. The rate bridges the gaps in which single requests succeed.
      - record: thaw:bucket_failing
        expr: |
          max by (namespace, finetunejob) (thaw_coordinator_operation_info{operation="WaitingForBucket"})
            or max by (namespace, finetunejob) (rate(thaw_trainer_bucket_wait_seconds_total[2m])) > 0.5

      # Exists while no trainer is expected to work: for up to an hour of loading, compiling or exporting, and while
      # pods preprocess, which the coordinator ends if it makes no progress.
      - record: thaw:starting_or_exporting
        expr: |
          max by (namespace, finetunejob) (
            (thaw_coordinator_operation_info{operation=~"Starting|Exporting"}
               unless thaw_coordinator_operation_info offset 1h)
              or (thaw_coordinator_operation_info{operation="Preprocessing"}
                unless on (namespace, finetunejob) thaw_coordinator_trainers_ready > 0))

      # Trainer seconds per second while the job computes. Trainers that the coordinator has made idle do not count.
      - record: thaw:trainers_active:rate5m
        expr: |
          sum by (namespace, finetunejob) (rate(thaw_trainer_resource_seconds_total[5m]) or -avg_over_time(thaw_coordinator_trainers_idle[5m])) > 0
            and on (namespace, finetunejob) thaw_coordinator_operation_info{operation=~"Searching|Preprocessing|Extracting|Training|Validating|Testing"}

      # The job fails after bucket.retrySeconds, by default 15 minutes. The alerts that an outage would also trigger
      # are suppressed, so that one cause fires one alert.
      - alert: ThawBucketFailing
        expr: thaw:bucket_failing
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.finetunejob }} is waiting for a bucket that keeps failing'
          runbook_url: docs/runbook.md#the-job-is-waiting-for-the-bucket

      - alert: ThawGpuStarved
        expr: |
          sum by (namespace, finetunejob) (rate(thaw_trainer_resource_seconds_total{resource=~"bucket|decoding|cache"}[5m]))
            / thaw:trainers_active:rate5m > 0.5
            and on (namespace, finetunejob) thaw_coordinator_engine_info{device="GPU"}
            unless on (namespace, finetunejob) thaw:bucket_failing
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: the GPUs wait for data {{ $value | humanizePercentage }} of the time'
          runbook_url: docs/runbook.md#the-gpu-is-waiting-for-data

      - alert: ThawNoProgress
        expr: |
          thaw_coordinator_phase < 5
            unless on (namespace, finetunejob) sum by (namespace, finetunejob) (changes(thaw_trainer_ticks[5m])) > 0
            unless on (namespace, finetunejob) (thaw:starting_or_exporting or thaw:bucket_failing)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.finetunejob }} is stalled: no trainer is making progress'
          runbook_url: docs/runbook.md#training-is-stalled

      # Without a GPU, the decoders use the same cores as the model, so decoding counts as computing.
      - alert: ThawGoodputLow
        expr: |
          sum by (namespace, finetunejob) (
            rate(thaw_trainer_resource_seconds_total{resource=~"compute|recomputation"}[5m])
              or (rate(thaw_trainer_resource_seconds_total{resource="decoding"}[5m])
                  unless on (namespace, finetunejob) thaw_coordinator_engine_info{device="GPU"}))
            / thaw:trainers_active:rate5m < 0.3
            unless on (namespace, finetunejob) (thaw:bucket_failing or ALERTS{alertname="ThawGpuStarved", alertstate="firing"})
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: only {{ $value | humanizePercentage }} of trainer time is spent computing'
          runbook_url: docs/runbook.md#trainer-utilization-is-low

      # A trainer that extracts the features of its new shards, or waits for data, is not a straggler.
      - alert: ThawTrainerSlow
        expr: |
          thaw:trainer_work_per_shard:rate5m
            * on (namespace, finetunejob) group_left () (count by (namespace, finetunejob) (thaw:trainer_work_per_shard:rate5m) - 1)
            / ((0 - thaw:trainer_work_per_shard:rate5m)
               + on (namespace, finetunejob) group_left () sum by (namespace, finetunejob) (thaw:trainer_work_per_shard:rate5m)) > 1.5
            unless on (namespace, finetunejob) (
              thaw_coordinator_operation_info{operation!="Training"} or thaw:bucket_failing or ALERTS{alertname="ThawGpuStarved"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: {{ $labels.trainer }} is a straggler and takes {{ $value | humanize }} times as long as the others'
          runbook_url: docs/runbook.md#one-trainer-is-slow

      # The coordinator exports the metric only while it knows a remedy. Waiting for a straggler does not count.
      - alert: ThawExchangeSlow
        expr: thaw_coordinator_slow_exchange_ratio > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: exchanging gradients takes {{ $value | humanizePercentage }} of a step in stage {{ $labels.stage }}; {{ $labels.remedy }}'
          runbook_url: docs/runbook.md#the-exchange-takes-most-of-a-step

      - alert: ThawNotANumber
        expr: |
          sum by (namespace, finetunejob) (increase(thaw_trainer_nonfinite_steps_total[10m])) > 0
            or thaw_operator_job_info{state="Failed", reason="NonFinite"}
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.finetunejob }}: the loss or a gradient is NaN or infinite'
          runbook_url: docs/runbook.md#training-diverged

      - alert: ThawSnapshotOld
        expr: |
          thaw_coordinator_snapshot_age_seconds > 3 * thaw_coordinator_snapshot_interval_seconds
            unless on (namespace, finetunejob) thaw:bucket_failing
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: no checkpoint was saved in the last {{ $value | humanizeDuration }}'
          runbook_url: docs/runbook.md#checkpoints-are-overdue

      - alert: ThawTrainersFlap
        expr: increase(thaw_coordinator_trainers_lost_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }} has lost {{ $value | humanize }} trainers in 15 minutes'
          runbook_url: docs/runbook.md#a-trainer-keeps-crashing

      - alert: ThawTooFewTrainers
        expr: |
          thaw_coordinator_trainers_ready < thaw_coordinator_trainers_min and thaw_coordinator_phase < 5
            unless on (namespace, finetunejob) (thaw:starting_or_exporting or thaw:bucket_failing)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.finetunejob }} is paused: {{ $value }} trainers are ready, fewer than trainers.min'
          runbook_url: docs/runbook.md#too-few-trainers

      - alert: ThawCoordinatorDown
        expr: thaw_operator_coordinator_up == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'the coordinator of {{ $labels.finetunejob_namespace }}/{{ $labels.finetunejob }} is not responding'
          runbook_url: docs/runbook.md#the-coordinator-is-down

      - alert: ThawBadSamples
        expr: thaw_coordinator_bad_samples / thaw_coordinator_samples > 0.01
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob }}: {{ $value | humanizePercentage }} of the {{ $labels.set }} samples cannot be read'
          runbook_url: docs/runbook.md#samples-cannot-be-read

      # The alert resolves after an hour, because a failed job exists until it is deleted.
      - alert: ThawJobFailed
        expr: |
          max by (finetunejob_namespace, finetunejob, reason) (thaw_operator_job_info{state="Failed"})
            unless max by (finetunejob_namespace, finetunejob, reason) (last_over_time(thaw_operator_job_info{state="Failed"}[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob_namespace }}/{{ $labels.finetunejob }} has failed: {{ $labels.reason }}'
          runbook_url: docs/runbook.md#error-codes

      # Waiting in a queue and loading a large dataset are normal.
      - alert: ThawJobWaits
        expr: |
          max by (finetunejob_namespace, finetunejob) (
            thaw_operator_job_info{state=~"Pending|Preparing|Gathering", reason!~"Preparing|WaitingForQuota"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.finetunejob_namespace }}/{{ $labels.finetunejob }} has been waiting to start for 30 minutes'
          runbook_url: docs/runbook.md#a-job-does-not-start

      # Does not fire if there never was an operator, as on a laptop.
      - alert: ThawOperatorDown
        expr: |
          count by (namespace) (last_over_time(thaw_operator_requests_total[1d]))
            unless count by (namespace) (thaw_operator_requests_total)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'the operator in {{ $labels.namespace }} is down: running jobs keep training, but no job starts or completes'
          runbook_url: docs/runbook.md#the-operator-is-down
