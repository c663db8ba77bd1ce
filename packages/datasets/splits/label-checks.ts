// Plausibility checks that reveal a wrong label column or task: labels that are all alike, all different, or
// measurements instead of classes.

import type { LabelKind } from '@thaw/common/labels/label-kinds.ts';
import type { SampleReadOptions } from '../formats/sample-format.ts';
import { noVideoRegression } from '../formats/tables/reject-videos.ts';
import type { SampleList } from '../sample-list.ts';

/** Fewer samples say nothing about their labels. */
const samplesMin = 10;
/** From this number of numeric classes, fractional ones suggest measurements. */
const measurementsMin = 10;

/** `source` says where the labels come from. */
export function labelWarnings(
  listed: SampleList,
  { labels = 'classes', of }: Pick<SampleReadOptions, 'labels' | 'of'>,
  source = 'the dataset',
): string[] {
  if (listed.length < samplesMin) return [];
  const problem = problems[labels]?.(
    listed,
    of.hasTimeRanges ? noVideoRegression : 'use a regression task to predict numbers',
  );
  return problem ? [`the labels from ${source} ${problem}`] : [];
}

const otherColumn = 'if these are not the labels, set data.columns: {label: NAME}';

const problems: Partial<Record<LabelKind, (listed: SampleList, numbersRemedy: string) => string | false>> = {
  classes: ({ labels, length }, remedy) => measurementProblem(labels, remedy) || classProblem(labels, length),
  numbers: ({ labels }) => labels.length === 1 && `are all ${labels[0]}; ${otherColumn}`,
  tags(listed, remedy) {
    const first = String(listed.at(0)?.regions);
    for (const { regions } of listed)
      if (String(regions) !== first) return measurementProblem(listed.annotationClasses, remedy);
    return `are the same for all ${listed.length} samples; ${otherColumn}`;
  },
};

function classProblem(classes: readonly string[], samples: number): string | false {
  const found = `${classes.length} classes for ${samples} samples, such as ${JSON.stringify(classes[0]?.slice(0, 40))}`;
  return 2 * classes.length > samples && `are nearly all different (${found}); ${otherColumn}`;
}

function measurementProblem(classes: readonly string[], remedy: string): string | false {
  if (!areMeasurements(classes)) return false;
  return `are read as ${classes.length} classes, but look like measurements; ${remedy}`;
}

/** Whether distinct labels are many numbers, most of them fractional. */
export function areMeasurements(labels: readonly string[]): boolean {
  const fractions = labels.filter((label) => /^-?\d*[.,]\d*[1-9]\d*$/.test(label));
  return labels.length >= measurementsMin && 2 * fractions.length >= labels.length;
}
