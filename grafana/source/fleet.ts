// The dashboard of all jobs of a cluster, from what the operator knows of them.

import { choice, curves, dashboard, parts, question, stat, table } from './panels.ts';

const job = { finetunejob_namespace: 'Namespace', finetunejob: 'Job' };
/** This variable has a name of its own: links hand values on, and the other dashboards know one namespace only. */
const chosen = 'finetunejob_namespace=~"$namespaces"';

export const fleetDashboard = dashboard(
  'thaw-fleet',
  'Thaw: all jobs',
  'FineTuneJobs of a cluster: which train, wait or failed.',
)
  .withVariable(
    choice('namespaces', 'Namespaces', 'label_values(thaw_operator_job_info, finetunejob_namespace)')
      .multi(true)
      .includeAll(true),
  )

  .withRow(question('How do the jobs stand?'))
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
      { title: 'Trainers at work', unit: 'none' },
      'sum(thaw_coordinator_trainers_ready{namespace=~"$namespaces"} and thaw_coordinator_phase < 5) or vector(0)',
    ),
  )
  .withPanel(
    parts(
      { title: 'Jobs by state', unit: 'none', width: 24 },
      { '{{state}}': `count by (state) (thaw_operator_job_info{${chosen}})` },
    ),
  )

  .withRow(question('What waits, and for what?'))
  .withPanel(
    table(
      {
        title: 'Jobs that do not train',
        unit: 'none',
        description: '`kubectl describe ftj NAME` says it in a sentence.',
      },
      `thaw_operator_job_info{${chosen}, state=~"Queued|Pending|Preparing|Gathering|Unreachable"}`,
      { ...job, state: 'State', reason: 'Reason' },
    ),
  )
  .withPanel(
    table({ title: 'Jobs that failed', unit: 'none' }, `thaw_operator_job_info{${chosen}, state="Failed"}`, {
      ...job,
      state: 'State',
      reason: 'Reason',
    }),
  )

  .withRow(question('How good are the results?'))
  .withPanel(
    table({ title: 'Results on the test set', unit: 'none', width: 24 }, `thaw_operator_job_result{${chosen}}`, {
      ...job,
      metric: 'Metric',
      Value: 'Value',
    }),
  )

  .withRow(question('Does the operator keep up?'))
  .withPanel(
    curves(
      { title: 'Requests to the API server, a minute', unit: 'none' },
      { requests: 'sum(rate(thaw_operator_requests_total[$__rate_interval])) * 60' },
    ),
  )
  .withPanel(
    curves(
      { title: 'Coordinators that answer', unit: 'none' },
      { '{{finetunejob_namespace}}/{{finetunejob}}': `thaw_operator_coordinator_up{${chosen}}` },
    ),
  )
  .build();

function count(states: string): string {
  return `count(thaw_operator_job_info{${chosen}, state=~"${states}"}) or vector(0)`;
}
