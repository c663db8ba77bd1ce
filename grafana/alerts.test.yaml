# Run with `promtool test rules alerts.test.yaml`. Each alert must fire for its fault, and none for a healthy job.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: a healthy job fires no alert
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainers_ready{finetunejob="a"}', values: '2x60'}
      - {series: 'thaw_coordinator_trainers_min{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainers_lost_total{finetunejob="a"}', values: '0x20 1x39'}
      - {series: 'thaw_coordinator_snapshot_age_seconds{finetunejob="a"}', values: '60x60'}
      - {series: 'thaw_coordinator_snapshot_interval_seconds{finetunejob="a"}', values: '60x60'}
      - {series: 'thaw_coordinator_bad_samples{finetunejob="a", set="train"}', values: '3x60'}
      - {series: 'thaw_coordinator_samples{finetunejob="a", set="train"}', values: '1000x60'}
      # The second trainer has fewer shards and therefore less work.
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t0"}', values: '5x60'}
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t1"}', values: '3x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t0"}', values: '0+9x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t1"}', values: '0+9x60'}
      - {series: 'thaw_trainer_nonfinite_steps_total{finetunejob="a", trainer="t0"}', values: '0x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t0", phase="compute"}', values: '0+50x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t0", phase="exchange"}', values: '0+10x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t1", phase="compute"}', values: '0+30x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t1", phase="exchange"}', values: '0+30x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Training"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+50x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="exchange"}', values: '0+10x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t1", resource="compute"}', values: '0+30x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t1", resource="exchange"}', values: '0+30x60'}
      - {series: 'thaw_operator_coordinator_up{finetunejob="a", finetunejob_namespace="n"}', values: '1x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS) or vector(0)', eval_time: 50m, exp_samples: [{labels: '{}', value: 0}]}
      - expr: 'round(thaw:trainer_work_per_shard:rate5m, 0.001)'
        eval_time: 50m
        exp_samples:
          - {labels: '{finetunejob="a", trainer="t0"}', value: 0.167}
          - {labels: '{finetunejob="a", trainer="t1"}', value: 0.167}

  - name: trainers that hang
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t0"}', values: '0+9x20 180x40'}
      # A suspended job is not expected to make progress.
      - {series: 'thaw_coordinator_phase{finetunejob="b"}', values: '8x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="b", trainer="t0"}', values: '7x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing"}) or vector(0)', eval_time: 24m, exp_samples: [{labels: '{}', value: 0}]}
      - expr: 'ALERTS{alertstate="firing"}'
        eval_time: 40m
        exp_samples:
          - {labels: 'ALERTS{alertname="ThawNoProgress", alertstate="firing", finetunejob="a", severity="critical"}', value: 1}

  - name: the exchange takes most of a step, until the job is scaled down
    interval: 1m
    input_series:
      - series: 'thaw_coordinator_slow_exchange_ratio{finetunejob="a", stage="all", remedy="start again with localSteps: 16 in that stage, or scale to 1 trainer"}'
        values: '0.72x20 stale'
    alert_rule_test:
      - {eval_time: 4m, alertname: ThawExchangeSlow, exp_alerts: []}
      - eval_time: 6m
        alertname: ThawExchangeSlow
        exp_alerts:
          - exp_labels:
              severity: warning
              finetunejob: a
              stage: all
              remedy: 'start again with localSteps: 16 in that stage, or scale to 1 trainer'
            exp_annotations:
              summary: 'a: exchanging gradients takes 72% of a step in stage all; start again with localSteps: 16 in that stage, or scale to 1 trainer'
              runbook_url: docs/runbook.md#the-exchange-takes-most-of-a-step
      - {eval_time: 22m, alertname: ThawExchangeSlow, exp_alerts: []}

  - name: one trainer is twice as slow, and the others wait for it
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t0"}', values: '4x60'}
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t1"}', values: '4x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t0", phase="compute"}', values: '0+25x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t0", phase="exchange"}', values: '0+35x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t1", phase="compute"}', values: '0+50x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t1", phase="exchange"}', values: '0+10x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Training"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+25x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="exchange"}', values: '0+35x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t1", resource="compute"}', values: '0+50x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t1", resource="exchange"}', values: '0+10x60'}
    alert_rule_test:
      - alertname: ThawTrainerSlow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {finetunejob: a, trainer: t1, severity: warning}
            exp_annotations:
              summary: 'a: t1 is a straggler and takes 2 times as long as the others'
              runbook_url: docs/runbook.md#one-trainer-is-slow
      - {alertname: ThawGoodputLow, eval_time: 30m, exp_alerts: []}

  - name: gradient exchange takes longer than computing
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Training"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+12x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="exchange"}', values: '0+48x60'}
    alert_rule_test:
      - alertname: ThawGoodputLow
        eval_time: 30m
        exp_alerts:
          - exp_labels: {finetunejob: a, severity: warning}
            exp_annotations:
              summary: 'a: only 20% of trainer time is spent computing'
              runbook_url: docs/runbook.md#trainer-utilization-is-low

  - name: three of four trainers are idle
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainers_idle{finetunejob="a"}', values: '3x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Training"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+60x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t1", resource="idle"}', values: '0+60x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t2", resource="idle"}', values: '0+60x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t3", resource="idle"}', values: '0+60x60'}
    alert_rule_test:
      - {alertname: ThawGoodputLow, eval_time: 30m, exp_alerts: []}

  - name: a long job fires no alert while it indexes, starts, extracts and exports
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Indexing"}', values: '1x29 stale'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Starting"}', values: '_x30 1x29 stale'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Extracting"}', values: '_x60 1x179 stale'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Exporting"}', values: '_x240 1x30'}
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '_x30 0x29 1x179 4x30'}
      - {series: 'thaw_coordinator_trainers_ready{finetunejob="a"}', values: '_x30 0x29 1x210'}
      - {series: 'thaw_coordinator_trainers_min{finetunejob="a"}', values: '_x30 1x240'}
      - {series: 'thaw_coordinator_snapshot_age_seconds{finetunejob="a"}', values: '_x60 0x179 stale'}
      - {series: 'thaw_coordinator_snapshot_interval_seconds{finetunejob="a"}', values: '_x30 60x240'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="a", device="GPU"}', values: '_x60 1x210'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t0"}', values: '0x59 0+9x179 1611x30'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0x59 0+50x179 8950x30'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="decoding"}', values: '0x59 0+10x179 1790x30'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="idle"}', values: '0+60x59 3600x179 3600+60x30'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 270m
        exp_samples: []

  - name: hours of preprocessing without trainers fire no alert
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Preprocessing"}', values: '1x179 stale'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Starting"}', values: '_x180 1x30'}
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '0x210'}
      - {series: 'thaw_coordinator_trainers_ready{finetunejob="a"}', values: '0x210'}
      - {series: 'thaw_coordinator_trainers_min{finetunejob="a"}', values: '1x210'}
      - {series: 'thaw_operator_job_info{finetunejob="a", state="Preprocessing", reason="Preprocessing"}', values: '1x179 stale'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 210m
        exp_samples: []

  - name: an export that takes more than an hour is a stall
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Exporting"}', values: '1x90'}
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '4x90'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t0"}', values: '7x90'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 90m
        exp_samples: [{labels: '{alertname="ThawNoProgress"}', value: 1}]

  - name: a CPU job that mostly decodes is healthy
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Extracting"}', values: '1x60'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="a", device="CPU"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+6x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="decoding"}', values: '0+54x60'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 60m
        exp_samples: []

  - name: a CPU job that mostly waits for downloads has low goodput
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Extracting"}', values: '1x60'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="a", device="CPU"}', values: '1x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+6x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="bucket"}', values: '0+54x60'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 60m
        exp_samples: [{labels: '{alertname="ThawGoodputLow"}', value: 1}]

  - name: a trainer that extracts the features of its new shards is not a straggler
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Extracting"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t0"}', values: '4x60'}
      - {series: 'thaw_coordinator_trainer_shards{finetunejob="a", trainer="t1"}', values: '4x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t0", phase="features"}', values: '0+60x60'}
      - {series: 'thaw_trainer_phase_seconds_total{finetunejob="a", trainer="t1", phase="features"}', values: '0+1x60'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 60m
        exp_samples: []

  - name: a GPU that waits for the bucket, for decoding or for the cache fires one alert
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="bucket", operation="Extracting"}', values: '1x60'}
      - {series: 'thaw_coordinator_phase{finetunejob="bucket"}', values: '1x60'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="bucket", device="GPU"}', values: '1x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="bucket", trainer="t0"}', values: '0+9x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="bucket", trainer="t0", resource="compute"}', values: '0+6x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="bucket", trainer="t0", resource="bucket"}', values: '0+54x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="decoding", operation="Extracting"}', values: '1x60'}
      - {series: 'thaw_coordinator_phase{finetunejob="decoding"}', values: '1x60'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="decoding", device="GPU"}', values: '1x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="decoding", trainer="t0"}', values: '0+9x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="decoding", trainer="t0", resource="compute"}', values: '0+6x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="decoding", trainer="t0", resource="decoding"}', values: '0+54x60'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="cache", operation="Training"}', values: '1x60'}
      - {series: 'thaw_coordinator_phase{finetunejob="cache"}', values: '1x60'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="cache", device="GPU"}', values: '1x60'}
      - {series: 'thaw_trainer_ticks{finetunejob="cache", trainer="t0"}', values: '0+9x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="cache", trainer="t0", resource="compute"}', values: '0+6x60'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="cache", trainer="t0", resource="cache"}', values: '0+54x60'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 60m
        exp_samples: [{labels: '{alertname="ThawGpuStarved"}', value: 3}]

  - name: an outage of 30 minutes fires one alert, which then resolves
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="Training"}', values: '1x9 stale _x29 1x30'}
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="WaitingForBucket"}', values: '_x10 1x29 stale'}
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '1x70'}
      - {series: 'thaw_coordinator_engine_info{finetunejob="a", device="GPU"}', values: '1x70'}
      - {series: 'thaw_coordinator_snapshot_age_seconds{finetunejob="a"}', values: '30x9 60+60x29 30x30'}
      - {series: 'thaw_coordinator_snapshot_interval_seconds{finetunejob="a"}', values: '60x70'}
      - {series: 'thaw_trainer_ticks{finetunejob="a", trainer="t0"}', values: '0+9x9 81x29 90+9x30'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="compute"}', values: '0+60x9 540x29 600+60x30'}
      - {series: 'thaw_trainer_resource_seconds_total{finetunejob="a", trainer="t0", resource="bucket"}', values: '0x9 60+60x29 1800x30'}
      - {series: 'thaw_trainer_bucket_wait_seconds_total{finetunejob="a", trainer="t0"}', values: '0x9 60+60x29 1800x30'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 70m
        exp_samples: [{labels: '{alertname="ThawBucketFailing"}', value: 1}]
    alert_rule_test:
      - alertname: ThawBucketFailing
        eval_time: 13m
        exp_alerts:
          - exp_labels: {finetunejob: a, severity: critical}
            exp_annotations:
              summary: a is waiting for a bucket that keeps failing
              runbook_url: docs/runbook.md#the-job-is-waiting-for-the-bucket
      - {alertname: ThawBucketFailing, eval_time: 42m, exp_alerts: []}

  - name: an outage of one minute fires no alert
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_operation_info{finetunejob="a", operation="WaitingForBucket"}', values: '_x10 1 stale'}
      - {series: 'thaw_trainer_bucket_wait_seconds_total{finetunejob="a", trainer="t0"}', values: '0x9 60x50'}
    promql_expr_test:
      - expr: count by (alertname) (max_over_time(ALERTS{alertstate="firing"}[1d]))
        eval_time: 60m
        exp_samples: []

  - name: other faults
    interval: 1m
    input_series:
      - {series: 'thaw_coordinator_phase{finetunejob="a"}', values: '0x60'}
      - {series: 'thaw_coordinator_trainers_ready{finetunejob="a"}', values: '1x60'}
      - {series: 'thaw_coordinator_trainers_min{finetunejob="a"}', values: '2x60'}
      - {series: 'thaw_coordinator_trainers_lost_total{finetunejob="a"}', values: '0x20 1+1x39'}
      - {series: 'thaw_coordinator_snapshot_age_seconds{finetunejob="a"}', values: '600x60'}
      - {series: 'thaw_coordinator_snapshot_interval_seconds{finetunejob="a"}', values: '60x60'}
      - {series: 'thaw_coordinator_bad_samples{finetunejob="a", set="train"}', values: '30x60'}
      - {series: 'thaw_coordinator_samples{finetunejob="a", set="train"}', values: '1000x60'}
      - {series: 'thaw_trainer_nonfinite_steps_total{finetunejob="a", trainer="t0"}', values: '0x25 1x35'}
      - {series: 'thaw_operator_coordinator_up{finetunejob="a", finetunejob_namespace="n"}', values: '0x60'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ThawBadSamples"}', value: 1}
          - {labels: '{alertname="ThawCoordinatorDown"}', value: 1}
          - {labels: '{alertname="ThawNoProgress"}', value: 1}
          - {labels: '{alertname="ThawNotANumber"}', value: 1}
          - {labels: '{alertname="ThawSnapshotOld"}', value: 1}
          - {labels: '{alertname="ThawTooFewTrainers"}', value: 1}
          - {labels: '{alertname="ThawTrainersFlap"}', value: 1}

  - name: failed and waiting jobs fire alerts, cancelled and queued jobs do not
    interval: 1m
    input_series:
      - {series: 'thaw_operator_job_info{finetunejob="a", finetunejob_namespace="n", state="Failed", reason="DataInvalid"}', values: '1x90'}
      - {series: 'thaw_operator_job_info{finetunejob="b", finetunejob_namespace="n", state="Cancelled", reason="Cancelled"}', values: '1x90'}
      - {series: 'thaw_operator_job_info{finetunejob="c", finetunejob_namespace="n", state="Preparing", reason="BrokerUnreachable"}', values: '1x90'}
      - {series: 'thaw_operator_job_info{finetunejob="d", finetunejob_namespace="n", state="Queued", reason="WaitingForQuota"}', values: '1x90'}
    promql_expr_test:
      - expr: count by (alertname, finetunejob) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="ThawJobFailed", finetunejob="a"}', value: 1}
          - {labels: '{alertname="ThawJobWaits", finetunejob="c"}', value: 1}
      - {expr: 'count(ALERTS{alertname="ThawJobFailed"}) or vector(0)', eval_time: 70m, exp_samples: [{labels: '{}', value: 0}]}

  - name: a missing operator fires an alert, a replaced operator pod does not
    interval: 1m
    input_series:
      - {series: 'thaw_operator_requests_total{namespace="gone", pod="a"}', values: '0+1x10 stale'}
      - {series: 'thaw_operator_requests_total{namespace="replaced", pod="a"}', values: '0+1x10 stale'}
      - {series: 'thaw_operator_requests_total{namespace="replaced", pod="b"}', values: '_x11 0+1x30'}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{alertname="ThawOperatorDown", namespace="gone"}', value: 1}]
