// Report section on where the job's wall time went.

import { sumOf } from '@thaw/common/data/sum.ts';
import { durationWithUnits, shareText } from '@thaw/common/text/number-text.ts';
import { type Activity, activities, activityTitles, runSeconds } from '@thaw/results/activities.ts';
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

type Row = readonly [title: string, seconds: number, description: string];

/** A smaller remainder would be shown as 0.0 s. */
const shownSecondsMin = 0.05;

export function timeSection({ report }: PageData): Section {
  const frame = { id: 'time', title: 'Time' };
  const recorded = report.secondsByActivity;
  if (!recorded) return { ...frame, body: note('This run did not record its time by activity.') };
  const total = runSeconds(report);
  const rows = activities.map((one): Row => [activityTitles[one], recorded[one], descriptions[one]]);
  const rest = total - sumOf(Object.values(recorded));
  const body = tableMarkup<Row>({
    caption: `${durationWithUnits(total)} of wall time by activity, as the mean over the trainers`,
    rows: rest < shownSecondsMin ? rows : [...rows, ['Other', rest, 'Time whose activity was not recorded']],
    columns: [
      { title: 'activity', cell: ([title]) => title },
      { title: 'time', isNumber: true, cell: ([, seconds]) => durationWithUnits(seconds) },
      { title: 'share', isNumber: true, cell: ([, seconds]) => shareText(seconds / (total || 1)) },
      { title: 'includes', cell: ([, , description]) => description },
    ],
  });
  return { ...frame, body };
}
