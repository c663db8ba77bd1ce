// Dashboard of all jobs in a cluster, based on the operator's metrics.

import { dashboard, labelVariable, row, stackedSeries, stat, table, timeSeries } from './panels.ts';

const job = { finetunejob_namespace: 'Namespace', finetunejob: 'Job' };
/** This variable needs a distinct name: links pass variables on, and the other dashboards accept only one namespace. */
const chosen = 'finetunejob_namespace=~"$namespaces"';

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
  .withPanel(stat({ title: 'Training', unit: 'none' }, count('Training|Evaluating|Storing|Exporting')))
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
  .withPanel(
    stackedSeries(
      { title: 'Jobs by state', unit: 'none', width: 24 },
      { '{{state}}': `count by (state) (thaw_operator_job_info{${chosen}})` },
    ),
  )

  .withRow(row('Waiting and failed jobs'))
  .withPanel(
    table(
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
    table({ title: 'Failed jobs', unit: 'none' }, `thaw_operator_job_info{${chosen}, state="Failed"}`, {
      ...job,
      state: 'State',
      reason: 'Reason',
    }),
  )

  .withRow(row('Model quality'))
  .withPanel(
    table({ title: 'Test metrics', unit: 'none', width: 24 }, `thaw_operator_job_result{${chosen}}`, {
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
