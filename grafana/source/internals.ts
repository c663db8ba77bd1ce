// The dashboard of what is inside: for who looks for the cause of something slow or strange.

import { dashboardOfJob, of, rate } from './one-job.ts';
import { curves, question, quotient } from './panels.ts';

/** What a trainer has counted, also after it is gone. A rate would be 0 all through an epoch, and leap at its end. */
const soFar = (metric: string): string => `max_over_time(${of(metric)}[$__range])`;

export const internalsDashboard = dashboardOfJob(
  'thaw-internals',
  'Thaw: internals',
  'Broker, coordinator and caches of one job.',
)

  .withRow(question('Does the broker keep up?'))
  .withPanel(
    curves(
      {
        title: 'Until the state of the job is written',
        unit: 's',
        description: 'Usually some milliseconds. More: its disk is slow.',
      },
      {
        'a write': quotient(
          rate('thaw_coordinator_state_write_seconds_total'),
          rate('thaw_coordinator_state_writes_total'),
        ),
      },
    ),
  )
  .withPanel(
    curves(
      { title: 'Gradients over the network', unit: 'Bps' },
      { 'sent and received, {{trainer}}': rate('thaw_trainer_reduced_bytes_total') },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Messages with gradients that were dropped',
        unit: 'none',
        description: 'A few when trainers change; not steadily.',
      },
      {
        'all trainers': `sum(${rate('thaw_trainer_frames_refused_total')}) or 0 * max(${of('thaw_coordinator_stages')})`,
      },
    ),
  )
  .withPanel(
    curves({ title: 'Events that wait for the broker', unit: 'none' }, { events: of('thaw_coordinator_outbox_depth') }),
  )

  .withRow(question('Does the coordinator keep up?'))
  .withPanel(
    curves({ title: 'Events that wait for a decision', unit: 'none' }, { events: of('thaw_coordinator_inbox_depth') }),
  )
  .withPanel(
    curves(
      { title: 'Delay of the coordinator', unit: 's' },
      { 'of 99 in 100': of('nodejs_eventloop_lag_p99_seconds', ', trainer=""') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Orders to trainers that were repeated', unit: 'none' },
      { 'each second': rate('thaw_coordinator_directives_resent_total') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Weights, states and samples', unit: 'Bps' },
      {
        'blobs sent': rate('thaw_coordinator_blob_served_bytes_total'),
        'blobs received': rate('thaw_coordinator_blob_stored_bytes_total'),
        'samples sent': rate('thaw_coordinator_sample_served_bytes_total'),
      },
    ),
  )

  .withRow(question('Do the caches help?'))
  .withPanel(
    curves(
      { title: 'Features so far', unit: 'none', description: 'They are counted when an epoch ends.' },
      {
        'from {{level}}': `sum by (level) (${soFar('thaw_trainer_feature_cache_hits_total')})`,
        'computed from {{from}}': `sum by (from) (${soFar('thaw_trainer_features_computed_total')})`,
        decoded: `sum(${soFar('thaw_trainer_images_decoded_total')})`,
        'no room': `sum(${soFar('thaw_trainer_feature_cache_misses_total')})`,
      },
    ),
  )
  .withPanel(
    curves(
      { title: 'Memory of the caches and of the engine', unit: 'bytes' },
      {
        'features in memory, {{trainer}}': of('thaw_trainer_feature_cache_bytes'),
        'tensors, {{trainer}}': of('thaw_trainer_engine_bytes'),
      },
    ),
  )
  .withPanel(
    curves(
      { title: 'Training stands still for snapshots', unit: 'percentunit' },
      { '{{trainer}}': rate('thaw_trainer_snapshot_pause_seconds_total') },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Samples prepared a second',
        unit: 'none',
        description: 'Read, decoded and taken through the frozen layers, or found computed.',
      },
      { '{{trainer}}': rate('thaw_trainer_samples_prepared_total') },
    ),
  )
  .build();
