// Dashboard of all jobs in a cluster, based on the metrics of the operator and the coordinators.

import { bottlenecks, runningOperations, stateLabel } from './first-screen.ts';
import { dashboard, labelVariable, row, stackedSeries, stat, table, textMapping, timeSeries } from './panels.ts';

const job = { finetunejob_namespace: 'Namespace', finetunejob: 'Job' };
/** This variable needs a distinct name: links pass variables on, and the other dashboards accept only one namespace. */
const chosen = 'finetunejob_namespace=~"$namespaces"';

const byJob = 'namespace, finetunejob';
const running = `thaw_coordinator_operation_info{namespace=~"$namespaces", operation=~"${runningOperations.join('|')}"}`;
/** Every running job gets a value: -1 if it lacks the metric. */
const column = (metric: string): string =>
  `max by (${byJob}) (${metric} and on (${byJob}) ${running}) or -max by (${byJob}) (${running})`;
const labelColumn = (metric: string, label: string): string =>
  `max by (${byJob}, ${label}) (${metric} and on (${byJob}) ${running})`;
const shownAs = (unit: string, texts: Readonly<Record<string, string>>) => [
  { id: 'unit', value: unit },
  { id: 'mappings', value: [textMapping(texts)] },
];

const jobLink = {
  title: 'Open the job dashboard',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: Grafana fills it in
  url: '/d/thaw-job?var-datasource=${datasource}&var-namespace=${__data.fields.Namespace}&var-job=${__data.fields.Job}&${__url_time_range}',
};

/** A table whose job names link to the job dashboard. */
const jobTable: typeof table = (...args) => table(...args).overrideByName('Job', [{ id: 'links', value: [jobLink] }]);

const stateLabels = Object.fromEntries(runningOperations.map((one) => [one, stateLabel(one)]));
const minWidth = (pixels: number) => [{ id: 'custom.minWidth', value: pixels }];

const runningJobs = jobTable(
  { title: 'Running jobs', unit: 'none', width: 24, description: "Click a job's name to open its dashboard." },
  [
    `max by (${byJob}, operation) (${running})`,
    column('thaw_coordinator_progress_ratio'),
    column('thaw_coordinator_samples_done'),
    column('thaw_coordinator_samples_planned'),
    column('thaw_coordinator_remaining_seconds'),
    labelColumn('thaw_coordinator_bottleneck_info', 'resource'),
    column('thaw_coordinator_doubling_saved_seconds'),
    column('thaw_coordinator_trainers_ready'),
  ],
  {
    namespace: 'Namespace',
    finetunejob: 'Job',
    operation: 'State',
    'Value #B': 'Progress',
    'Value #C': 'Samples done',
    'Value #D': 'Samples planned',
    'Value #E': 'Time left',
    resource: 'Bottleneck',
    'Value #G': 'Saved with 2× replicas',
    'Value #H': 'Trainers',
  },
)
  .height(12)
  // With Grafana's default of 150 pixels per column, the last columns would be off a laptop's screen.
  .overrideByRegexp('^(Progress|Time left|Trainers)$', minWidth(90))
  .overrideByRegexp('^(Namespace|Samples done)$', minWidth(115))
  .overrideByName('Samples planned', minWidth(135))
  .overrideByName('Saved with 2× replicas', minWidth(175))
  .overrideByName('State', shownAs('none', stateLabels))
  .overrideByName('Bottleneck', shownAs('none', bottlenecks))
  .overrideByName('Progress', [...shownAs('percentunit', { [-1]: 'Unknown' }), { id: 'decimals', value: 1 }])
  .overrideByRegexp('^(Samples done|Samples planned|Trainers)$', shownAs('locale', { [-1]: 'Unknown' }))
  .overrideByName('Time left', shownAs('s', { [-1]: 'Estimating' }))
  .overrideByName('Saved with 2× replicas', shownAs('s', { [-1]: 'Estimating', 0: 'No gain' }));

export const fleetDashboard = dashboard(
  'thaw-fleet',
  'Thaw: all jobs',
  'Running, waiting and failed FineTuneJobs in a cluster.',
)
  .withVariable(
    labelVariable('namespaces', 'Namespaces', 'label_values(thaw_operator_job_info, finetunejob_namespace)')
      .multi(true)
      .includeAll(true),
  )

  .withRow(row('Job status'))
  .withPanel(stat({ title: 'Training', unit: 'none' }, count('Preprocessing|Training|Evaluating|Storing|Exporting')))
  .withPanel(stat({ title: 'Waiting', unit: 'none' }, count('Queued|Pending|Preparing|Gathering|Unreachable')))
  .withPanel(stat({ title: 'Suspended', unit: 'none' }, count('Suspended|Suspending')))
  .withPanel(stat({ title: 'Complete', unit: 'none' }, count('Complete')))
  .withPanel(
    stat({ title: 'Failed', unit: 'none' }, count('Failed'), {
      limits: [
        [null, 'text'],
        [1, 'red'],
      ],
    }),
  )
  .withPanel(
    stat(
      { title: 'Active trainers', unit: 'none' },
      'sum(thaw_coordinator_trainers_ready{namespace=~"$namespaces"} and thaw_coordinator_phase < 5) or vector(0)',
    ),
  )
  .withPanel(runningJobs)
  .withPanel(
    stackedSeries(
      { title: 'Jobs by state', unit: 'none', width: 24 },
      { '{{state}}': `count by (state) (thaw_operator_job_info{${chosen}})` },
    ),
  )

  .withRow(row('Waiting and failed jobs'))
  .withPanel(
    jobTable(
      {
        title: 'Waiting jobs',
        unit: 'none',
        description: 'Run `kubectl describe ftj NAME` for details.',
      },
      `thaw_operator_job_info{${chosen}, state=~"Queued|Pending|Preparing|Gathering|Unreachable"}`,
      { ...job, state: 'State', reason: 'Reason' },
    ),
  )
  .withPanel(
    jobTable({ title: 'Failed jobs', unit: 'none' }, `thaw_operator_job_info{${chosen}, state="Failed"}`, {
      ...job,
      state: 'State',
      reason: 'Reason',
    }),
  )

  .withRow(row('Model quality'))
  .withPanel(
    jobTable({ title: 'Test metrics', unit: 'none', width: 24 }, `thaw_operator_job_result{${chosen}}`, {
      ...job,
      metric: 'Metric',
      Value: 'Value',
    }),
  )

  .withRow(row('Operator health'))
  .withPanel(
    timeSeries(
      { title: 'API server requests per minute', unit: 'none' },
      { requests: 'sum(rate(thaw_operator_requests_total[$__rate_interval])) * 60' },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Reachable coordinators', unit: 'none' },
      { '{{finetunejob_namespace}}/{{finetunejob}}': `thaw_operator_coordinator_up{${chosen}}` },
    ),
  )
  .build();

function count(states: string): string {
  return `count(thaw_operator_job_info{${chosen}, state=~"${states}"}) or vector(0)`;
}
