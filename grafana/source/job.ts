// The dashboard of one job, on a cluster or a laptop: each row is a question that its user has.

import { BigValueTextMode, ReduceDataOptionsBuilder } from '@grafana/grafana-foundation-sdk/common';
import { metricRules } from '@thaw/common/results/metric-text.ts';
import { phases } from '@thaw/common/results/phase.ts';
import { taskNames } from '@thaw/common/task-names.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import { dashboardOfJob, inState, of, rate } from './one-job.ts';
import { curves, marks, parts, question, quotient, stat, table, words } from './panels.ts';

const working = ', phase=~"features|compute|apply|evaluate"';
/** Seconds of work for a second and a shard: of equal trainers all have the same. */
const workPerShard = quotient(
  `sum by (trainer) (${rate('thaw_trainer_phase_seconds_total', working)})`,
  `max by (trainer) (${of('thaw_coordinator_trainer_shards')})`,
);
const secondsPerStep = quotient(
  `sum(${rate('thaw_trainer_step_seconds_sum')})`,
  `sum(${rate('thaw_trainer_step_seconds_count', ', part="compute"')})`,
);
const unsavedSteps = `max(${of('thaw_coordinator_step')} - ${of('thaw_coordinator_restore_point_step')})`;

const waiting = `sum(${rate('thaw_trainer_sample_wait_seconds_total')})`;
const preparing = `sum(${rate('thaw_trainer_phase_seconds_total', ', phase="features"')})`;
/** A wait is counted when it is over, so that it may seem longer than the time in which it fell. */
const waitingShare = `clamp_max(${quotient(waiting, preparing)}, 1)`;

/** States in which a job has no pods, or soon has none. */
const ended = ['Complete', 'Failed', 'Cancelled'];
const stopped = [...ended, 'Suspended', 'Paused', 'Queued'];
/** States in which no coordinator speaks for the job, and the words of the panel, which begin with its phases. */
const unheard = [...stopped, 'Pending', 'Preparing', 'Unreachable'];
const wordOf = (state: string): string => (state === 'Complete' ? 'Succeeded' : state);
const stateWords = [...new Set([...phases, ...unheard.map(wordOf)])];
const state = [
  ...unheard.map((one) => `${stateWords.indexOf(wordOf(one))} * ${inState(one)}`),
  `max(${of('thaw_coordinator_phase')})`,
].join(' or ');

/** The first generation is the beginning, and no change. */
const generation = of('thaw_coordinator_generation');

/** Metrics without an upper end. */
const errors = [...metricRules]
  .flatMap(([name, { better }]) => (better === 'less' && name !== 'loss' ? [name] : []))
  .join('|');

/** The one that people look at, of each task. */
const mainMetrics = [...new Set(taskNames.flatMap((task) => Object.keys(objectiveOf(task).metrics).slice(0, 1)))].join(
  '|',
);

const colours: Readonly<Record<string, string>> = {
  Training: 'blue',
  Succeeded: 'green',
  Failed: 'red',
  Cancelled: 'orange',
  Suspended: 'yellow',
  Unreachable: 'red',
};

export const jobDashboard = dashboardOfJob(
  'thaw-job',
  'Thaw: a job',
  'One FineTuneJob: how far it is, whether it learns, what is slow.',
)
  .annotation(marks('Stage', 'rgba(120, 120, 220, 0.5)', of('thaw_coordinator_stage_info'), '{{stage}}'))
  .annotation(
    marks('Trainers changed', 'orange', `changes(${generation}[30s]) > 0 and ${generation} > 1`, 'others train now'),
  )

  .withRow(question('How far is it, and did it end well?'))
  .withPanel(
    stat({ title: 'State', unit: 'none' }, state, {
      mappings: [words(stateWords, colours)],
    }),
  )
  .withPanel(
    stat(
      { title: 'Done, at least', unit: 'percentunit', description: 'A stage that ends early brings more at once.' },
      `max(${of('thaw_coordinator_progress_ratio')})`,
    ),
  )
  .withPanel(
    stat(
      {
        title: 'Pass of the frozen layers',
        unit: 'percentunit',
        description: 'Samples that are through. Steps begin after it.',
      },
      `max(${of('thaw_coordinator_features_ratio')})`,
    ),
  )
  .withPanel(
    stat(
      { title: 'Left, at most', unit: 's' },
      `0 * ${inState(...ended)} or max(${of('thaw_coordinator_remaining_seconds')})`,
    ),
  )
  .withPanel(
    stat(
      { title: 'Trainers ready', unit: 'none' },
      `0 * ${inState(...stopped)} or max(${of('thaw_coordinator_trainers_ready')})`,
    ),
  )
  .withPanel(
    stat(
      { title: 'On the test set', unit: 'percentunit', description: 'Of the weights that were chosen, at the end.' },
      `max by (metric) (${of('thaw_coordinator_metric', `, set="test", metric=~"${mainMetrics}"`)})`,
      { legend: '{{metric}}' },
    )
      .textMode(BigValueTextMode.ValueAndName)
      .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']))
      .overrideByRegexp(`^(${errors})$`, [{ id: 'unit', value: 'none' }]),
  )
  .withPanel(
    stat(
      {
        title: 'A crash now would cost',
        unit: 's',
        description: 'Steps since the last snapshot, at the speed of today.',
      },
      `0 * ${inState(...stopped)} or ${unsavedSteps} == 0 or ${unsavedSteps} * ${secondsPerStep}`,
      {
        limits: [
          [null, 'text'],
          [600, 'yellow'],
          [1800, 'red'],
        ],
      },
    ),
  )

  .withRow(question('Is it learning?'))
  .withPanel(
    curves(
      {
        title: 'Loss',
        unit: 'none',
        description: 'Validation that rises while training falls: it learns the samples by heart.',
      },
      { '{{set}}': of('thaw_coordinator_metric', ', metric="loss"') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Metrics', unit: 'percentunit', description: 'retention: how well the old task is still done.' },
      { '{{set}} {{metric}}': of('thaw_coordinator_metric', `, metric!~"${errors}|loss"`) },
    ).max(1),
  )
  .withPanel(
    curves(
      { title: 'Errors', unit: 'none', description: 'Perplexity of texts, the mean error of numbers: less is better.' },
      { '{{set}} {{metric}}': of('thaw_coordinator_metric', `, metric=~"${errors}"`) },
    ),
  )
  .withPanel(curves({ title: 'Learning rate', unit: 'none' }, { rate: of('thaw_coordinator_learning_rate') }))
  .withPanel(
    curves(
      {
        title: 'Gradient norm',
        unit: 'none',
        description: 'Before clipping. One that grows without end comes before NaN.',
      },
      { norm: of('thaw_trainer_gradient_norm') },
    ),
  )

  .withRow(question('What is slow?'))
  .withPanel(
    parts(
      {
        title: "Where the trainers' time goes",
        unit: 'percentunit',
        description:
          'features: frozen layers run. exchange: gradients travel, or somebody slower is waited for. idle, loading: nobody trains.',
      },
      { '{{phase}}': `avg by (phase) (${rate('thaw_trainer_phase_seconds_total')})` },
    ).max(1),
  )
  .withPanel(
    curves(
      {
        title: 'Samples a second',
        unit: 'none',
        description:
          'Pictures, clips or pieces of texts of all trainers. prepared: read, decoded and taken through the frozen layers, once each.',
      },
      {
        trained: `sum(${rate('thaw_trainer_samples_total')})`,
        prepared: `sum(${rate('thaw_trainer_samples_prepared_total')})`,
      },
    ),
  )
  .withPanel(
    parts(
      {
        title: 'What the frozen layers wait for',
        unit: 'percentunit',
        description:
          'Of the time in which samples are prepared. Mostly decoding: more trainers, or smaller videos, help.',
      },
      {
        decoding: waitingShare,
        'nothing: they compute': `1 - ${waitingShare}`,
      },
    ).max(1),
  )
  .withPanel(
    curves(
      {
        title: 'Work of each trainer',
        unit: 's',
        description: 'For a shard of the data, each second. The others wait for the one that stands above them.',
      },
      { '{{trainer}}': workPerShard },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Goodput',
        unit: 'percentunit',
        description: 'Part of the trainers’ time that went into work, not into waiting, loading or exchange.',
      },
      {
        work: quotient(
          `sum(${rate('thaw_trainer_phase_seconds_total', working)})`,
          `sum(${rate('thaw_trainer_phase_seconds_total')})`,
        ),
      },
    ).max(1),
  )

  .withRow(question('How busy are the GPUs?'))
  .withPanel(
    curves(
      {
        title: 'GPU utilization',
        unit: 'percentunit',
        description: 'Fraction of time in which a kernel ran. Empty for CPU jobs and MIG instances.',
      },
      { '{{trainer}}': of('thaw_trainer_gpu_utilization_ratio') },
    ).max(1),
  )
  .withPanel(
    curves(
      {
        title: 'GPU memory',
        unit: 'bytes',
        description:
          'Includes other processes on the GPU. TensorFlow keeps memory once it has allocated it. Empty for CPU jobs.',
      },
      {
        '{{trainer}}': of('thaw_trainer_gpu_memory_used_bytes'),
        capacity: `min(${of('thaw_trainer_gpu_memory_total_bytes')})`,
      },
    ),
  )

  .withRow(question('Did a trainer die, and why?'))
  .withPanel(
    curves(
      { title: 'Trainers', unit: 'none' },
      { ready: of('thaw_coordinator_trainers_ready'), wanted: of('thaw_coordinator_trainers_wanted') },
    ).decimals(0),
  )
  .withPanel(
    table(
      { title: 'Who is gone', unit: 'none', description: 'lost: without a word. left: when asked.' },
      `max by (trainer, how, reason) (max_over_time(${of('thaw_coordinator_trainers_gone_total')}[$__range]))`,
      { trainer: 'Trainer', how: 'How', reason: 'Reason', Value: 'Times' },
    ),
  )
  .withPanel(
    curves({ title: 'Memory', unit: 'bytes' }, { '{{trainer}}': of('process_resident_memory_bytes', ', trainer!=""') }),
  )
  .withPanel(
    table({ title: 'What computes', unit: 'none' }, `last_over_time(${of('thaw_coordinator_engine_info')}[$__range])`, {
      device: 'Device',
      engine: 'Engine',
      version: 'Version',
    }),
  )

  .withRow(question('Can it read the data?'))
  .withPanel(
    curves(
      {
        title: 'Samples passed over',
        unit: 'none',
        description: 'By set: cannot be read. missing: listed, and not there.',
      },
      { '{{set}}': of('thaw_coordinator_bad_samples'), missing: of('thaw_coordinator_missing_samples') },
    ),
  )
  .withPanel(
    curves(
      {
        title: 'Frozen layers that run again',
        unit: 'none',
        description:
          'Samples a second whose features found no room in the cache, counted when an epoch ends. More memory or more trainers end that.',
      },
      { '{{trainer}}': rate('thaw_trainer_feature_cache_misses_total') },
    ),
  )
  .build();
