// Report section on where the job's wall time went.

import { durationWithUnits, shareText } from '@thaw/common/text/number-text.ts';
import { type Activity, activities, activityTitles } from '@thaw/results/activities.ts';
import { note, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

const descriptions: Readonly<Record<Activity, string>> = {
  startup: 'Reading the model and the dataset, compiling, and waiting for trainers',
  features: 'Decoding samples, running the frozen layers, and reading cached features',
  steps: 'Forward pass, backward pass and optimizer',
  exchange: 'The all-reduce, including waits for slower trainers',
  evaluation: 'Validation and test',
  checkpoints: 'Waiting for checkpoints; uploads in the background do not count',
  export: 'Writing the model',
};

export function timeSection({ report: { secondsByActivity: seconds } }: PageData): Section {
  const frame = { id: 'time', title: 'Time' };
  if (!seconds) return { ...frame, body: note('This run did not record its time by activity.') };
  const total = activities.reduce((sum, activity) => sum + seconds[activity], 0);
  const body = tableMarkup<Activity>({
    caption: `${durationWithUnits(total)} of wall time by activity, as the mean over the trainers`,
    rows: activities,
    columns: [
      { title: 'activity', cell: (activity) => activityTitles[activity] },
      { title: 'time', isNumber: true, cell: (activity) => durationWithUnits(seconds[activity]) },
      { title: 'share', isNumber: true, cell: (activity) => shareText(seconds[activity] / (total || 1)) },
      { title: 'includes', cell: (activity) => descriptions[activity] },
    ],
  });
  return { ...frame, body };
}
