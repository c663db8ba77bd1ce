// Formats per-file predictions as a table.

import { defaultConfidenceThreshold } from '@thaw/common/objectives/object-detection/predictions.ts';
import type { FormattedPrediction, PredictionFormat } from '@thaw/common/objectives/objective.ts';
import { padToWidth, plainText } from '../view/display-width.ts';
import { elideEnd, elideStart, widest } from './text-columns.ts';

export interface FilePrediction extends Omit<FormattedPrediction, 'fields'> {
  readonly name: string;
}

const fileWidthMin = 20;
const labelWidthMin = 8;
const percentWidth = '100.0 %'.length;
const gap = '  ';
const lowScore = 0.1;
/** Placeholder for an image without detections or a sample without labels. */
const nothing: FormattedPrediction['shown'] = [['(nothing)', '']];

/**
 * Suggests a lower confidence threshold if nothing was detected, as is common after short training. Empty otherwise.
 */
export function lowConfidenceHint(
  predictions: readonly FilePrediction[],
  scoreMin = defaultConfidenceThreshold,
): string {
  const isUseful = predictions.every(({ shown }) => shown.length === 0) && scoreMin > lowScore;
  return isUseful
    ? `no detection has a confidence of ${scoreMin} or more; lower the threshold with --score ${lowScore}\n`
    : '';
}

type Headed = Pick<PredictionFormat, 'headings' | 'showsAll'>;

/**
 * Formats one line per file: its name and the `top` labels with their probabilities. Fits `columns` as long as the
 * labels stay readable.
 */
export function predictionTable(
  predictions: readonly FilePrediction[],
  { headings, showsAll, top, columns }: Headed & { readonly top: number; readonly columns: number },
): string {
  const shown = predictions.map(({ name, shown }) => ({
    name: plainText(name),
    ranked: shown.length > 0 ? shown.slice(0, showsAll ? undefined : top) : nothing,
  }));
  const pairs = shown.reduce((most, { ranked }) => Math.max(most, ranked.length), 0);
  const names = ['file', ...shown.map(({ name }) => name)];
  const labels = [headings[0]?.[0] ?? '', ...shown.flatMap(({ ranked }) => ranked.map(([label]) => plainText(label)))];
  const fixedWidth = pairs * (2 * gap.length + percentWidth);
  const forLabels = columns - Math.min(widest(names), fileWidthMin) - fixedWidth;
  const labelWidth = Math.min(widest(labels), Math.max(labelWidthMin, Math.floor(forLabels / Math.max(1, pairs))));
  const nameWidth = Math.min(widest(names), Math.max(fileWidthMin, columns - fixedWidth - pairs * labelWidth));
  const line = (name: string, cells: readonly (readonly [string, string])[]): string =>
    [
      padToWidth(elideStart(name, nameWidth), nameWidth),
      ...cells.flatMap(([label, value]) => [
        padToWidth(elideEnd(label, labelWidth), labelWidth),
        value.padStart(percentWidth),
      ]),
    ]
      .join(gap)
      .trimEnd();
  const header = Array.from(
    { length: pairs },
    (_, i) => headings[Math.min(i, headings.length - 1)] ?? (['', ''] as const),
  );
  return [
    line('file', header),
    ...shown.map(({ name, ranked }) =>
      line(
        name,
        ranked.map(([label, score]) => [plainText(label), score] as const),
      ),
    ),
    '',
  ].join('\n');
}
