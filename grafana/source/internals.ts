// Dashboard of a job's internals, for debugging slow or unexpected behavior.

import { dashboardOfJob, jobMetric, rate } from './job-queries.ts';
import { quotient, row, timeSeries } from './panels.ts';

/**
 * A trainer's counter total, even after the trainer has exited. A rate would be 0 during an epoch and spike at its end.
 */
const runningTotal = (metric: string): string => `max_over_time(${jobMetric(metric)}[$__range])`;

export const internalsDashboard = dashboardOfJob(
  'thaw-internals',
  'Thaw: internals',
  'Broker, coordinator and caches of one job.',
)

  .withRow(row('Broker'))
  .withPanel(
    timeSeries(
      {
        title: 'Job state write latency',
        unit: 's',
        description: "Usually a few milliseconds. Higher values mean that the broker's disk is slow.",
      },
      {
        'mean per write': quotient(
          rate('thaw_coordinator_state_write_seconds_total'),
          rate('thaw_coordinator_state_writes_total'),
        ),
      },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Gradient network traffic', unit: 'Bps' },
      { 'sent and received, {{trainer}}': rate('thaw_trainer_reduced_bytes_total') },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Dropped gradient messages',
        unit: 'none',
        description: 'A few drops are normal when trainers join or leave. Continuous drops are not.',
      },
      {
        'all trainers': `sum(${rate('thaw_trainer_frames_refused_total')}) or 0 * max(${jobMetric('thaw_coordinator_stages')})`,
      },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Events waiting to be published', unit: 'none' },
      { events: jobMetric('thaw_coordinator_outbox_depth') },
    ),
  )

  .withRow(row('Coordinator'))
  .withPanel(
    timeSeries(
      { title: 'Events waiting to be processed', unit: 'none' },
      { events: jobMetric('thaw_coordinator_inbox_depth') },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Coordinator event loop lag', unit: 's' },
      { p99: jobMetric('nodejs_eventloop_lag_p99_seconds', ', trainer=""') },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Directives resent to trainers', unit: 'none' },
      { 'per second': rate('thaw_coordinator_directives_resent_total') },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Weight, checkpoint and sample traffic', unit: 'Bps' },
      {
        'blobs sent': rate('thaw_coordinator_blob_served_bytes_total'),
        'blobs received': rate('thaw_coordinator_blob_stored_bytes_total'),
        'samples sent': rate('thaw_coordinator_sample_served_bytes_total'),
      },
    ),
  )

  .withRow(row('Caches'))
  .withPanel(
    timeSeries(
      { title: 'Feature cache totals', unit: 'none', description: 'Updated at the end of each epoch.' },
      {
        'from {{level}}': `sum by (level) (${runningTotal('thaw_trainer_feature_cache_hits_total')})`,
        'computed from {{from}}': `sum by (from) (${runningTotal('thaw_trainer_features_computed_total')})`,
        decoded: `sum(${runningTotal('thaw_trainer_images_decoded_total')})`,
        'did not fit in the cache': `sum(${runningTotal('thaw_trainer_feature_cache_misses_total')})`,
      },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Cache and engine memory', unit: 'bytes' },
      {
        'features in memory, {{trainer}}': jobMetric('thaw_trainer_feature_cache_bytes'),
        'tensors, {{trainer}}': jobMetric('thaw_trainer_engine_bytes'),
      },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Time paused for checkpoints', unit: 'percentunit' },
      { '{{trainer}}': rate('thaw_trainer_snapshot_pause_seconds_total') },
    ),
  )
  .withPanel(
    timeSeries(
      {
        title: 'Samples prepared per second',
        unit: 'none',
        description: 'Samples that were read, decoded and run through the frozen layers, or found in the cache.',
      },
      { '{{trainer}}': rate('thaw_trainer_samples_prepared_total') },
    ),
  )
  .build();
