// Dashboard of a job's internals, for debugging slow or unexpected behavior.

import { dashboardOfJob, of, rate } from './one-job.ts';
import { curves, question, quotient } from './panels.ts';

/**
 * A trainer's counter total, even after the trainer has exited. A rate would be 0 during an epoch and spike at its end.
 */
const soFar = (metric: string): string => `max_over_time(${of(metric)}[$__range])`;

export const internalsDashboard = dashboardOfJob(
  'thaw-internals',
  'Thaw: internals',
  'Broker, coordinator and caches of one job.',
)

  .withRow(question('Broker'))
  .withPanel(
    curves(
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
    curves(
      { title: 'Gradient network traffic', unit: 'Bps' },
      { 'sent and received, {{trainer}}': rate('thaw_trainer_reduced_bytes_total') },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Dropped gradient messages',
        unit: 'none',
        description: 'A few drops are normal when trainers join or leave. Continuous drops are not.',
      },
      {
        'all trainers': `sum(${rate('thaw_trainer_frames_refused_total')}) or 0 * max(${of('thaw_coordinator_stages')})`,
      },
    ),
  )
  .withPanel(
    curves({ title: 'Events waiting to be published', unit: 'none' }, { events: of('thaw_coordinator_outbox_depth') }),
  )

  .withRow(question('Coordinator'))
  .withPanel(
    curves({ title: 'Events waiting to be processed', unit: 'none' }, { events: of('thaw_coordinator_inbox_depth') }),
  )
  .withPanel(
    curves(
      { title: 'Coordinator event loop lag', unit: 's' },
      { p99: of('nodejs_eventloop_lag_p99_seconds', ', trainer=""') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Directives resent to trainers', unit: 'none' },
      { 'per second': rate('thaw_coordinator_directives_resent_total') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Weight, checkpoint and sample traffic', unit: 'Bps' },
      {
        'blobs sent': rate('thaw_coordinator_blob_served_bytes_total'),
        'blobs received': rate('thaw_coordinator_blob_stored_bytes_total'),
        'samples sent': rate('thaw_coordinator_sample_served_bytes_total'),
      },
    ),
  )

  .withRow(question('Caches'))
  .withPanel(
    curves(
      { title: 'Feature cache totals', unit: 'none', description: 'Updated at the end of each epoch.' },
      {
        'from {{level}}': `sum by (level) (${soFar('thaw_trainer_feature_cache_hits_total')})`,
        'computed from {{from}}': `sum by (from) (${soFar('thaw_trainer_features_computed_total')})`,
        decoded: `sum(${soFar('thaw_trainer_images_decoded_total')})`,
        'did not fit in the cache': `sum(${soFar('thaw_trainer_feature_cache_misses_total')})`,
      },
    ),
  )
  .withPanel(
    curves(
      { title: 'Cache and engine memory', unit: 'bytes' },
      {
        'features in memory, {{trainer}}': of('thaw_trainer_feature_cache_bytes'),
        'tensors, {{trainer}}': of('thaw_trainer_engine_bytes'),
      },
    ),
  )
  .withPanel(
    curves(
      { title: 'Time paused for checkpoints', unit: 'percentunit' },
      { '{{trainer}}': rate('thaw_trainer_snapshot_pause_seconds_total') },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Samples prepared per second',
        unit: 'none',
        description: 'Samples that were read, decoded and run through the frozen layers, or found in the cache.',
      },
      { '{{trainer}}': rate('thaw_trainer_samples_prepared_total') },
    ),
  )
  .build();
