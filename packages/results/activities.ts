// The activities into which the report and the dashboard divide a job's wall time.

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
