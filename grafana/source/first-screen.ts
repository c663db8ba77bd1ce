// The first screen of the job dashboard: what the job is doing, how far it is, when it will end, what limits it, and
// whether it learns. No query may be empty: a number's ends in a negative value that a mapping shows as text.

import {
  BigValueTextMode,
  ReduceDataOptionsBuilder,
  ScaleDistribution,
  ScaleDistributionConfigBuilder,
} from '@grafana/grafana-foundation-sdk/common';
import type { DashboardBuilder } from '@grafana/grafana-foundation-sdk/dashboard';
import { taskNames } from '@thaw/common/task-names.ts';
import { type Bottleneck, operations, type Resource, workingOperations } from '@thaw/results/outlook.ts';
import { isTerminalPhase } from '@thaw/results/phase.ts';
import { metricRules, objectiveOf } from '@thaw/tasks/tasks.ts';
import { inState, jobMetric, lastScraped, latest, rate } from './job-queries.ts';
import {
  type Limits,
  type PanelOptions,
  quotient,
  row,
  stackedSeries,
  stat,
  target,
  textMapping,
  timeSeries,
  valueMapping,
} from './panels.ts';

export const runningOperations = operations.filter((one) => one !== 'Suspended' && !isTerminalPhase(one));

const operation = (...names: readonly string[]): string =>
  `max(${jobMetric('thaw_coordinator_operation_info', `, operation=~"${names.join('|')}"`)})`;
const current = (metric: string): string => `max(${jobMetric(metric)})`;

/** The operator's states in which a job has no pods, or soon has none. */
const ended = ['Complete', 'Failed', 'Cancelled'];
const stopped = [...ended, 'Suspended', 'Paused', 'Queued'];
/** The operator's states that apply only while the coordinator reports nothing. */
const unreported = ['Pending', 'Preparing', 'Unreachable'];

const hasEnded = `(${inState(...ended)} or ${operation('Succeeded', 'Failed', 'Cancelled')})`;
const isRunning = `(${operation(...runningOperations)} or ${inState(...unreported)})`;

export const stateLabel = (state: string): string =>
  state === 'Complete' ? 'Succeeded' : state.replace(/For([A-Z])/, (_, first) => ` for ${first.toLowerCase()}`);
const stateLabels = [...new Set([...operations, ...stopped, ...unreported, 'Not reporting'].map(stateLabel))];
const coded = (state: string, query: string): string => `${stateLabels.indexOf(stateLabel(state))} * ${query}`;
const state = [
  ...stopped.map((one) => coded(one, inState(one))),
  ...operations.map((one) => coded(one, operation(one))),
  ...unreported.map((one) => coded(one, inState(one))),
  coded('Not reporting', 'vector(1)'),
].join(' or ');

const stateColors: Readonly<Record<string, string>> = {
  ...Object.fromEntries(workingOperations.map((one) => [one, 'blue'])),
  'Waiting for trainers': 'yellow',
  'Waiting for bucket': 'red',
  Succeeded: 'green',
  Failed: 'red',
  Cancelled: 'orange',
  Suspended: 'yellow',
  Unreachable: 'red',
};

/** The values of `thaw_coordinator_bottleneck_info`, and their labels. */
export const bottlenecks: Readonly<Record<Bottleneck, string>> = {
  none: 'None',
  bucket: 'Bucket',
  decoding: 'Decoding',
  cache: 'Feature cache',
  gpu: 'GPU',
  cpu: 'CPU',
  exchange: 'Gradient exchange',
  disk: 'Disk',
  startup: 'Startup',
  trainers: 'Too few trainers',
  recomputation: 'Cache misses',
  host: 'Host CPU',
  compute: 'GPU or host CPU',
};
const bottleneck = Object.keys(bottlenecks)
  .map((one, i) => `${i} * max(${jobMetric('thaw_coordinator_bottleneck_info', `, resource="${one}"`)})`)
  .join(' or ');

const progress = `${inState('Complete')} or max(${latest('thaw_coordinator_progress_ratio')})`;
const remaining = current('thaw_coordinator_remaining_seconds');
const speed = current('thaw_coordinator_samples_per_second');

const secondsPerStepIn = (window: string): string =>
  quotient(
    `sum(rate(${jobMetric('thaw_trainer_step_seconds_sum')}[${window}]))`,
    `sum(rate(${jobMetric('thaw_trainer_step_seconds_count', ', part="compute"')}[${window}]))`,
  );
/** Step times are observed once per round, and a round of local steps on videos takes minutes. */
const secondsPerStep = `(${['$__rate_interval', '5m', '30m'].map(secondsPerStepIn).join(' or ')})`;
const unsavedSteps = `max(${jobMetric('thaw_coordinator_step')} - ${jobMetric('thaw_coordinator_restore_point_step')})`;

const unknown = textMapping({ [-1]: 'Unknown' });

/** A value that is unknown at times. */
function fact(options: PanelOptions, query: string, limits?: Limits) {
  return stat(options, `${query} or vector(-1)`, { mappings: [unknown], ...(limits && { limits }) });
}

/** A value that only a running job has, and only once the coordinator has measured enough. */
function estimate(options: PanelOptions, query: string, texts: Readonly<Record<number, string>> = {}) {
  const mapping = textMapping({ ...texts, [-1]: 'Estimating', [-2]: 'Not running' });
  return stat(options, `${query} or -${isRunning} or vector(-2)`, { mappings: [mapping] });
}

const whileRunning = (query: string): string => `(${query} and ${isRunning})`;

const answers = [
  stat(
    {
      title: 'State',
      unit: 'none',
      description: 'Not reporting: the job has been deleted, its local run has exited, or Prometheus cannot scrape it.',
    },
    state,
    { mappings: [valueMapping(stateLabels, stateColors)] },
  ),
  fact(
    {
      title: 'Progress',
      unit: 'percentunit',
      description: 'Covers the whole job. Progress jumps when a stage stops early.',
    },
    progress,
  ).decimals(1),
  stat(
    { title: 'Samples', unit: 'locale', description: 'Samples done and planned in the current operation.' },
    `max by (action) (${latest('thaw_coordinator_samples_done')}) or on () label_replace(vector(-1), "action", "done", "", "")`,
    { legend: '{{action}}', mappings: [unknown] },
  )
    .withTarget(
      target(
        `max(${latest('thaw_coordinator_samples_planned')}) unless on () ${jobMetric('thaw_coordinator_samples_done', ', action="listed"')} or vector(-1)`,
        1,
      )
        .instant()
        .legendFormat('planned'),
    )
    .textMode(BigValueTextMode.ValueAndName)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull'])),
  estimate(
    {
      title: 'Estimated time left',
      unit: 's',
      description: 'Includes an estimate of when each stage will stop early.',
    },
    `0 * ${hasEnded} or ${whileRunning(remaining)}`,
  ),
  estimate(
    {
      title: 'Bottleneck',
      unit: 'none',
      description:
        'The resource that limits the job now. It is the GPU only while that is at least 80% busy. "Trainer time by resource" shows the shares.',
    },
    bottleneck,
    { ...Object.values(bottlenecks) },
  ),
  estimate(
    {
      title: 'Saved with 2× replicas',
      unit: 's',
      description: 'How much sooner the job would end with twice as many trainers.',
    },
    whileRunning(current('thaw_coordinator_doubling_saved_seconds')),
    { 0: 'No gain' },
  ),
];

/** Shown further down, because the samples repeat it while it changes. */
export const featureExtraction = fact(
  {
    title: 'Feature extraction',
    unit: 'percentunit',
    width: 12,
    description: 'Fraction of samples that the frozen layers have processed. Training steps start afterward.',
  },
  `max(${latest('thaw_coordinator_features_ratio')}) or 0 * ${operation('Indexing')}`,
).height(8);

const details = [
  fact(
    {
      title: 'Unsaved training time',
      unit: 's',
      description: 'Time that a crash would cost: the steps since the last checkpoint, at the current speed.',
    },
    `0 * ${inState(...stopped)} or ${unsavedSteps} == 0 or ${unsavedSteps} * ${secondsPerStep} or 0 * ${operation('Indexing')}`,
    [
      [null, 'text'],
      [600, 'yellow'],
      [1800, 'red'],
    ],
  ),
  fact(
    { title: 'Trainers ready', unit: 'none', width: 3 },
    `0 * ${inState(...stopped)} or ${current('thaw_coordinator_trainers_ready')} or 0 * ${operation('Indexing')}`,
  ),
  estimate(
    {
      title: 'Trainers advised',
      unit: 'none',
      width: 3,
      description: 'Change the number with `kubectl scale` or `thaw scale`.',
    },
    whileRunning(current('thaw_coordinator_trainers_advised')),
  ),
];

const plainMetrics = [...metricRules].flatMap(([name, { shown }]) => (shown === 'percent' ? [] : [name]));

/** One value per stage, named like "2 lora: accuracy (rolled back)". */
function byStage(title: string, description: string, metric: string) {
  const outcomes = `label_replace(${lastScraped(metric)}, "outcome", "so far", "outcome", "training")`;
  const joined = `label_join(${outcomes}, "name", ";", "number", "stage", "metric", "outcome")`;
  const named = `label_replace(${joined}, "name", "$1 $2: $3 ($4)", "name", "(.*?);(.*);(.*);(.*)")`;
  return stat(
    { title, unit: 'percentunit', width: 7, description },
    `max by (name) (${named}) or on () label_replace(vector(-1), "name", "stages", "", "")`,
    { legend: '{{name}}', mappings: [textMapping({ [-1]: 'None' })] },
  )
    .withOverride({
      matcher: { id: 'byRegexp', options: `/: (${plainMetrics.join('|')}) \\(/` },
      properties: [{ id: 'unit', value: 'none' }],
    })
    .textMode(BigValueTextMode.ValueAndName)
    .reduceOptions(new ReduceDataOptionsBuilder().calcs(['lastNotNull']));
}

const stages = [
  byStage(
    'Best validation by stage',
    "The main validation metric at each stage's best epoch.",
    'thaw_coordinator_stage_metric',
  ),
  byStage(
    'Gain by stage',
    'The difference from the model before the stage, in percentage points for metrics such as accuracy. The first stage has none.',
    'thaw_coordinator_stage_metric_change',
  ),
];

/** The primary metric of each task. */
export const mainMetrics = [
  ...new Set(taskNames.flatMap((task) => Object.keys(objectiveOf(task).metrics).slice(0, 1))),
].join('|');

/** A curve that starts with training. Until then, its query returns a hidden series. */
function curve(options: PanelOptions, label: string, query: string) {
  const orNone = `${query} or on () label_replace(vector(0), "${label}", "no data", "", "")`;
  return timeSeries(options, { [`{{${label}}}`]: orNone }).overrideByName('no data', [
    { id: 'custom.hideFrom', value: { legend: true, tooltip: true, viz: true } },
  ]);
}

const lossOf = (set: string): string => `max(${jobMetric('thaw_coordinator_metric', `, set="${set}", metric="loss"`)})`;
const trainingLoss = lossOf('smoothed');
const validated = jobMetric('thaw_coordinator_metric', `, set=~"validation|subset", metric=~"${mainMetrics}"`);

const curves = [
  curve(
    { title: 'Training loss by stage', unit: 'none', description: 'A moving average over about 512 samples.' },
    'stage',
    `max by (stage) (${jobMetric('thaw_coordinator_stage_info')}) * on () group_left () ${trainingLoss}`,
  ),
  curve(
    {
      title: 'Validation metric',
      unit: 'percentunit',
      description:
        'validation: the whole validation set, after each epoch. ' +
        "subset: a fixed part of it, within long epochs. Its first value is the previous stage's.",
    },
    'name',
    `label_join(${validated}, "name", " ", "set", "metric")`,
  ).overrideByRegexp(`/ (${plainMetrics.join('|')})$/`, [{ id: 'unit', value: 'none' }]),
];

const resourceColors: Readonly<Record<Resource, string>> = {
  compute: 'green',
  bucket: 'red',
  decoding: 'orange',
  cache: 'yellow',
  recomputation: 'purple',
  exchange: 'blue',
  idle: 'gray',
};

const resourceSeconds = rate('thaw_trainer_resource_seconds_total');

const charts = [
  timeSeries(
    {
      title: 'Speed',
      unit: 'none',
      width: 8,
      description:
        'Samples per second in the current operation, over all trainers. 0 until it is measured. ' +
        'The axis is logarithmic, because a head on cached features is hundreds of times as fast as other stages.',
    },
    { 'samples per second': `${speed} or vector(0)` },
  )
    .min(0)
    .scaleDistribution(new ScaleDistributionConfigBuilder().type(ScaleDistribution.Symlog).log(10)),
  stackedSeries(
    {
      title: 'Trainer time by resource',
      unit: 'percentunit',
      width: 16,
      description:
        'compute: running the model. bucket, decoding, cache: waiting for downloads, decoders or the feature cache. ' +
        'recomputation: running the frozen layers for samples that the cache lacks. ' +
        'exchange: sending gradients or waiting for a slower trainer.',
    },
    {
      '{{resource}}': `sum by (resource) (${resourceSeconds}) / on () group_left () (sum(${resourceSeconds}) > 0) or on () label_replace(vector(0), "resource", "idle", "", "")`,
    },
  )
    .max(1)
    .overrides(
      Object.entries(resourceColors).map(([options, fixedColor]) => ({
        matcher: { id: 'byName', options },
        properties: [{ id: 'color', value: { mode: 'fixed', fixedColor } }],
      })),
    ),
];

export function withFirstScreen(board: DashboardBuilder): DashboardBuilder {
  board.withRow(row('Status and progress'));
  // Both rows of charts must fit on the screen.
  for (const chart of [...curves, ...charts]) chart.height(6);
  for (const panel of [...answers, ...curves, ...stages, ...details, ...charts]) board.withPanel(panel);
  return board;
}
