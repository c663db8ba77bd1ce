// Dashboard of one job, on a cluster or a laptop.

import { BigValueTextMode, ReduceDataOptionsBuilder } from '@grafana/grafana-foundation-sdk/common';
import { metricRules } from '@thaw/tasks/tasks.ts';
import { featureExtraction, mainMetrics, withFirstScreen } from './first-screen.ts';
import { dashboardOfJob, jobMetric, rate } from './job-queries.ts';
import { annotation, quotient, row, stackedSeries, stat, table, timeSeries } from './panels.ts';

const working = ', phase=~"features|compute|apply|evaluate"';
/** Busy seconds per second and shard. Equally fast trainers have the same value. */
const workPerShard = quotient(
  `sum by (trainer) (${rate('thaw_trainer_phase_seconds_total', working)})`,
  `max by (trainer) (${jobMetric('thaw_coordinator_trainer_shards')})`,
);
const exchangeShare = quotient(
  `sum by (trainer) (${rate('thaw_trainer_step_seconds_sum', ', part="exchange"')})`,
  `sum by (trainer) (${rate('thaw_trainer_step_seconds_sum')})`,
);

/** Trainers that the coordinator has made idle do not count. */
const goodput = quotient(
  `sum(${rate('thaw_trainer_resource_seconds_total', ', resource="compute"')})`,
  `sum(${rate('thaw_trainer_resource_seconds_total')} or -avg_over_time(${jobMetric('thaw_coordinator_trainers_idle')}[$__rate_interval]))`,
);

/** Generation 1 is the initial trainer group, so it does not count as a change. */
const generation = jobMetric('thaw_coordinator_generation');
const restarts = jobMetric('thaw_coordinator_stage_restarts');

/** Metrics without an upper bound. */
const errors = [...metricRules]
  .flatMap(([name, { better }]) => (better === 'less' && name !== 'loss' ? [name] : []))
  .join('|');

export const jobDashboard = withFirstScreen(
  dashboardOfJob('thaw-job', 'Thaw: job', 'Progress, training metrics and performance of one FineTuneJob.'),
)
  .annotation(annotation('Stage', 'rgba(120, 120, 220, 0.5)', jobMetric('thaw_coordinator_stage_info'), '{{stage}}'))
  .annotation(
    annotation(
      'Stage restarted',
      'red',
      `${restarts} unless ${restarts} == ${restarts} offset 30s`,
      '{{stage}} starts again at a lower learning rate',
    ),
  )
  .annotation(
    annotation(
      'Trainers changed',
      'orange',
      `changes(${generation}[30s]) > 0 and ${generation} > 1`,
      'new trainer group',
    ),
  )

  .withRow(row('Training metrics'))
  .withPanel(
    timeSeries(
      {
        title: 'Loss',
        unit: 'none',
        description: 'If the validation loss rises while the training loss falls, the model is overfitting.',
      },
      { '{{set}}': jobMetric('thaw_coordinator_metric', ', metric="loss"') },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Metrics',
        unit: 'percentunit',
        description: 'The retention series measure performance on the previous task.',
      },
      { '{{set}} {{metric}}': jobMetric('thaw_coordinator_metric', `, metric!~"${errors}|loss"`) },
    ).max(1),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Error metrics',
        unit: 'none',
        description: 'Perplexity for language models, MAE for regression. Lower is better.',
      },
      { '{{set}} {{metric}}': jobMetric('thaw_coordinator_metric', `, metric=~"${errors}"`) },
    ),
  )
  .withPanel(
    timeSeries({ title: 'Learning rate', unit: 'none' }, { rate: jobMetric('thaw_coordinator_learning_rate') }),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Gradient norm',
        unit: 'none',
        description: 'Before gradient clipping. A norm that keeps growing precedes a NaN loss.',
      },
      { norm: jobMetric('thaw_trainer_gradient_norm') },
    ),
  )
  .withPanel(
    stat(
      {
        title: 'Test metric',
        unit: 'percentunit',
        width: 12,
        description:
          'Measured on the selected weights at the end of the job. `leaky_test` is an official split that leaks.',
      },
      `max by (set, metric) (last_over_time(${jobMetric('thaw_coordinator_metric', `, set=~"test|leaky_test", metric=~"${mainMetrics}"`)}[$__range]))`,
      { legend: '{{set}} {{metric}}' },
    )
      .height(8)
      .textMode(BigValueTextMode.ValueAndName)
      .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']))
      .overrideByRegexp(`^\\w+ (${errors})$`, [{ id: 'unit', value: 'none' }]),
  )

  .withRow(row('Performance'))
  .withPanel(
    stackedSeries(
      {
        title: 'Wall time by activity',
        unit: 's',
        description:
          'Totals since the job started, as in its report. startup includes compiling and waiting for trainers. ' +
          'checkpoints counts only the time that training waits.',
      },
      { '{{activity}}': `max by (activity) (${jobMetric('thaw_coordinator_activity_seconds')})` },
    ),
  )
  .withPanel(
    stackedSeries(
      {
        title: 'Trainer time by phase',
        unit: 'percentunit',
        description:
          'features: running the frozen layers. exchange: sending gradients or waiting for a slower trainer. ' +
          'idle, loading: not training.',
      },
      { '{{phase}}': `avg by (phase) (${rate('thaw_trainer_phase_seconds_total')})` },
    ).max(1),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Samples per second',
        unit: 'none',
        description:
          'Images, clips or text sequences, summed over all trainers. ' +
          'prepared: read, decoded and run through the frozen layers, once per sample.',
      },
      {
        trained: `sum(${rate('thaw_trainer_samples_total')})`,
        prepared: `sum(${rate('thaw_trainer_samples_prepared_total')})`,
      },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Bucket retries per second',
        unit: 'none',
        description: 'Requests for samples or features that failed with a transient error, summed over all trainers.',
      },
      { retries: `sum(${rate('thaw_trainer_bucket_retries_total')})` },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Busy time per shard',
        unit: 's',
        description: 'Busy seconds per second and data shard. The trainer with the highest value is the straggler.',
      },
      { '{{trainer}}': workPerShard },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Goodput',
        unit: 'percentunit',
        description:
          'Fraction of trainer time spent computing rather than waiting for data, loading or exchanging gradients.',
      },
      { work: `clamp_max(${goodput}, 1)` },
    ).max(1),
  )

  .withRow(row('Gradient exchange'))
  .withPanel(
    timeSeries(
      {
        title: 'Share of the step in the exchange',
        unit: 'percentunit',
        description:
          'The mean includes waiting for slower trainers. The minimum is closest to the transfer time alone.',
      },
      { mean: `avg(${exchangeShare})`, minimum: `min(${exchangeShare})` },
    ).max(1),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Gradient bytes sent per node',
        unit: 'Bps',
        description:
          "direct: to trainers on other nodes. broker: through the job's broker. " +
          'Sustained broker traffic between nodes means that trainers cannot reach each other.',
      },
      { '{{node}}, {{route}}': `sum by (node, route) (${rate('thaw_trainer_network_bytes_total')})` },
    ),
  )

  .withRow(row('GPUs'))
  .withPanel(
    timeSeries(
      {
        title: 'GPU throughput',
        unit: 'flops',
        description:
          "Achieved FLOP/s in matmuls and convolutions. Divide by the GPU's peak for the MFU: an A100 has 312 TFLOP/s in bfloat16. Zero for CPU jobs.",
      },
      { '{{trainer}}': rate('thaw_trainer_gpu_flops_total') },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'GPU utilization',
        unit: 'percentunit',
        description: 'Fraction of time in which a kernel ran. Empty for CPU jobs and MIG instances.',
      },
      { '{{trainer}}': jobMetric('thaw_trainer_gpu_utilization_ratio') },
    ).max(1),
  )
  .withPanel(
    timeSeries(
      {
        title: 'GPU memory',
        unit: 'bytes',
        description:
          'Includes other processes on the GPU. TensorFlow keeps memory once it has allocated it. Empty for CPU jobs.',
      },
      {
        '{{trainer}}': jobMetric('thaw_trainer_gpu_memory_used_bytes'),
        capacity: `min(${jobMetric('thaw_trainer_gpu_memory_total_bytes')})`,
      },
    ),
  )

  .withRow(row('Trainer health'))
  .withPanel(
    timeSeries(
      { title: 'Trainers', unit: 'none' },
      { ready: jobMetric('thaw_coordinator_trainers_ready'), wanted: jobMetric('thaw_coordinator_trainers_wanted') },
    ).decimals(0),
  )
  .withPanel(
    table(
      {
        title: 'Trainer exits',
        unit: 'none',
        description: 'lost: exited without notice. left: shut down gracefully on request.',
      },
      `max by (trainer, how, reason) (max_over_time(${jobMetric('thaw_coordinator_trainers_gone_total')}[$__range]))`,
      { trainer: 'Trainer', how: 'Exit type', reason: 'Reason', Value: 'Count' },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Memory', unit: 'bytes' },
      { '{{trainer}}': jobMetric('process_resident_memory_bytes', ', trainer!=""') },
    ),
  )
  .withPanel(
    table(
      { title: 'Engine and device', unit: 'none' },
      `last_over_time(${jobMetric('thaw_coordinator_engine_info')}[$__range])`,
      {
        device: 'Device',
        engine: 'Engine',
        version: 'Version',
      },
    ),
  )

  .withRow(row('Data loading'))
  .withPanel(
    timeSeries(
      {
        title: 'Skipped samples',
        unit: 'none',
        description: 'Unreadable samples per split. missing: listed in the dataset, but not found.',
      },
      { '{{set}}': jobMetric('thaw_coordinator_bad_samples'), missing: jobMetric('thaw_coordinator_missing_samples') },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Feature cache misses',
        unit: 'none',
        description:
          'Samples per second whose features did not fit in the cache and were recomputed. ' +
          'Updated at the end of each epoch. Add memory or trainers to avoid misses.',
      },
      { '{{trainer}}': rate('thaw_trainer_feature_cache_misses_total') },
    ),
  )
  .withPanel(featureExtraction)
  .build();
