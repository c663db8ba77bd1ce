// The activities into which the report and the dashboard divide a job's wall time.

import { sumOf } from '@thaw/common/data/sum.ts';

export const activities = ['startup', 'features', 'steps', 'exchange', 'evaluation', 'checkpoints', 'export'] as const;
export type Activity = (typeof activities)[number];
export type ActivitySeconds = Readonly<Record<Activity, number>>;

export const activityTitles: Readonly<Record<Activity, string>> = {
  startup: 'Start-up',
  features: 'Features',
  steps: 'Steps',
  exchange: 'Exchange',
  evaluation: 'Evaluation',
  checkpoints: 'Checkpoints',
  export: 'Export',
};

export function activitySecondsOf(seconds: (activity: Activity) => number): ActivitySeconds {
  return Object.fromEntries(activities.map((activity) => [activity, seconds(activity)])) as ActivitySeconds;
}

interface ReportedTimes {
  readonly seconds: { readonly total: number };
  readonly secondsByActivity?: ActivitySeconds;
}

/**
 * The time of a finished run, wherever it is shown. The activities cover more than `seconds.total`, unless the run has not
 * recorded them, or has lost them with its broker.
 */
export function runSeconds({ seconds, secondsByActivity }: ReportedTimes): number {
  return Math.max(seconds.total, sumOf(Object.values(secondsByActivity ?? {})));
}
