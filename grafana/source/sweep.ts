// Dashboard of one sweep: the ranking, hyperparameters and learning curves of its trials.

import { dashboard, labelVariable, row, stackedSeries, stat, table, timeSeries } from './panels.ts';

const chosen = 'finetunesweep_namespace="$sweep_namespace", finetunesweep="$sweep"';
/** Coordinators of the sweep's trials, which are named after it. */
const trials = 'namespace="$sweep_namespace", finetunejob=~"$sweep-[0-9]+"';
/**
 * Evaluates to 1 once no more trials will be promoted. Trials that were stopped early stay paused in the sweep's
 * status.
 */
const decided = `max(thaw_operator_sweep_info{${chosen}, state=~"Testing|Complete|Failed"})`;

export const sweepDashboard = dashboard(
  'thaw-sweep',
  'Thaw: sweep',
  'Progress and best hyperparameters of one FineTuneSweep.',
)
  .withVariable(
    labelVariable('sweep_namespace', 'Namespace', 'label_values(thaw_operator_sweep_info, finetunesweep_namespace)'),
  )
  .withVariable(
    labelVariable(
      'sweep',
      'Sweep',
      'label_values(thaw_operator_sweep_info{finetunesweep_namespace="$sweep_namespace"}, finetunesweep)',
    ),
  )

  .withRow(row('Progress'))
  .withPanel(stat({ title: 'Running trials', unit: 'none' }, count('running')))
  .withPanel(stat({ title: 'Paused', unit: 'none' }, `0 * ${decided} or ${count('paused')}`))
  .withPanel(
    stat({ title: 'Stopped early', unit: 'none' }, `${count('paused')} * ${decided} or 0 * ${count('paused')}`),
  )
  .withPanel(stat({ title: 'Fully trained', unit: 'none' }, count('trained')))
  .withPanel(
    stat({ title: 'Failed', unit: 'none' }, count('failed'), {
      limits: [
        [null, 'text'],
        [1, 'red'],
      ],
    }),
  )
  .withPanel(
    stackedSeries(
      { title: 'Trials', unit: 'none', width: 24 },
      { '{{state}}': `thaw_operator_sweep_trials{${chosen}}` },
    ),
  )

  .withRow(row('Best hyperparameters'))
  .withPanel(
    table(
      {
        title: 'Trials by latest validation metric',
        unit: 'none',
        width: 24,
        description:
          "Each value is from the trial's last comparison. Trials that trained longer were compared more often.",
      },
      `sort_desc(thaw_operator_trial_result{${chosen}})`,
      { finetunejob: 'Trial', settings: 'Hyperparameters', Value: 'Metric' },
    ),
  )

  .withRow(row('Learning curves'))
  .withPanel(
    timeSeries(
      {
        title: 'Validation loss',
        unit: 'none',
        description: "A stopped trial's final metrics may be missing.",
      },
      { '{{finetunejob}}': validation('="loss"') },
    ),
  )
  .withPanel(
    timeSeries(
      { title: 'Other validation metrics', unit: 'none' },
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
