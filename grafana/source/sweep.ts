// The dashboard of one sweep: which trials do well, with which values, and how each of them learns.

import { choice, curves, dashboard, parts, question, stat, table } from './panels.ts';

const chosen = 'finetunesweep_namespace="$sweep_namespace", finetunesweep="$sweep"';
/** Coordinators of the sweep's trials, which are named after it. */
const trials = 'namespace="$sweep_namespace", finetunejob=~"$sweep-[0-9]+"';
/** 1 once no trial goes on to another comparison. Those that were stopped stay paused in the sweep's record. */
const decided = `max(thaw_operator_sweep_info{${chosen}, state=~"Testing|Complete|Failed"})`;

export const sweepDashboard = dashboard(
  'thaw-sweep',
  'Thaw: a sweep',
  'One FineTuneSweep: how far it is, and which values do best.',
)
  .withVariable(
    choice('sweep_namespace', 'Namespace', 'label_values(thaw_operator_sweep_info, finetunesweep_namespace)'),
  )
  .withVariable(
    choice(
      'sweep',
      'Sweep',
      'label_values(thaw_operator_sweep_info{finetunesweep_namespace="$sweep_namespace"}, finetunesweep)',
    ),
  )

  .withRow(question('How far is it?'))
  .withPanel(stat({ title: 'Trials that train', unit: 'none' }, count('running')))
  .withPanel(stat({ title: 'Wait to go on', unit: 'none' }, `0 * ${decided} or ${count('paused')}`))
  .withPanel(
    stat({ title: 'Stopped early', unit: 'none' }, `${count('paused')} * ${decided} or 0 * ${count('paused')}`),
  )
  .withPanel(stat({ title: 'Trained to their end', unit: 'none' }, count('trained')))
  .withPanel(
    stat({ title: 'Failed', unit: 'none' }, count('failed'), {
      limits: [
        [null, 'text'],
        [1, 'red'],
      ],
    }),
  )
  .withPanel(
    parts({ title: 'Trials', unit: 'none', width: 24 }, { '{{state}}': `thaw_operator_sweep_trials{${chosen}}` }),
  )

  .withRow(question('Which values do best?'))
  .withPanel(
    table(
      {
        title: 'Trials by their last comparison',
        unit: 'none',
        width: 24,
        description: 'On the validation set. Trials that were trained for longer have been compared more often.',
      },
      `sort_desc(thaw_operator_trial_result{${chosen}})`,
      { finetunejob: 'Trial', settings: 'Values', Value: 'Figure' },
    ),
  )

  .withRow(question('How do they learn?'))
  .withPanel(
    curves(
      {
        title: 'Validation loss',
        unit: 'none',
        description: 'A trial that is stopped takes the figures of its last seconds with it.',
      },
      { '{{finetunejob}}': validation('="loss"') },
    ),
  )
  .withPanel(
    curves(
      { title: 'Other validation figures', unit: 'none' },
      { '{{finetunejob}} {{metric}}': validation('!="loss"') },
    ),
  )
  .build();

function count(state: string): string {
  return `sum(thaw_operator_sweep_trials{${chosen}, state="${state}"})`;
}

function validation(metric: string): string {
  return `thaw_coordinator_metric{${trials}, set="validation", metric${metric}}`;
}
