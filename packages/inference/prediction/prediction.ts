// Formats per-file predictions as a table.

import type { FormattedPrediction, PredictionFormat } from '@thaw/tasks/objectives/objective.ts';
import { padToWidth, plainText } from '@thaw/terminal/display-width.ts';
import { elideEnd, elideStart, widest } from '@thaw/terminal/text-columns.ts';

export interface FilePrediction extends Omit<FormattedPrediction, 'fields'> {
  readonly name: string;
}

const fileWidthMin = 20;
const labelWidthMin = 8;
const percentWidth = '100.0 %'.length;
const gap = '  ';
const unknownMark = `${gap}unknown`;

/** The placeholder for a sample without detections or labels. */
export const nothing = '(nothing)';

/** Names the best score below the confidence threshold, or is empty. */
export function bestScoreText({ bestScore }: FilePrediction): string {
  return bestScore === undefined ? '' : `best score ${roundedDown(bestScore)}`;
}

/** Rounds down, so that the value shows the detection when it is passed to `--score`. */
function roundedDown(score: number): number {
  const scale = score > 0.99 || score < 0.01 ? 10_000 : 100;
  return Math.floor(score * scale) / scale;
}

/** Suggests a lower confidence threshold if nothing was detected, and a lower one would help. Empty otherwise. */
export function lowConfidenceHint(predictions: readonly FilePrediction[], scoreMin: number): string {
  const best = predictions.reduce((most, { bestScore = 0 }) => Math.max(most, bestScore), 0);
  return best > 0 && predictions.every(({ shown }) => shown.length === 0)
    ? `no detection has a confidence of ${scoreMin} or more; see the best one with --score ${roundedDown(best)}\n`
    : '';
}

type Headed = Pick<PredictionFormat, 'headings' | 'showsAll'>;

/**
 * Formats one line per file: its name, the `top` labels with their probabilities, and whether it is unknown. Fits
 * `columns` as long as the labels stay readable.
 */
export function predictionTable(
  predictions: readonly FilePrediction[],
  { headings, showsAll, top, columns }: Headed & { readonly top: number; readonly columns: number },
): string {
  const shown = predictions.map((one) => ({
    name: plainText(one.name),
    mark: one.isUnknown ? unknownMark : '',
    ranked:
      one.shown.length > 0 ? one.shown.slice(0, showsAll ? undefined : top) : [[nothing, bestScoreText(one)] as const],
  }));
  const pairs = shown.reduce((most, { ranked }) => Math.max(most, ranked.length), 0);
  const names = ['file', ...shown.map(({ name }) => name)];
  const labels = [headings[0]?.[0] ?? '', ...shown.flatMap(({ ranked }) => ranked.map(([label]) => plainText(label)))];
  const fixedWidth = pairs * (2 * gap.length + percentWidth) + widest(shown.map(({ mark }) => mark));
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
    ...shown.map(
      ({ name, ranked, mark }) =>
        line(
          name,
          ranked.map(([label, score]) => [plainText(label), score] as const),
        ) + mark,
    ),
    '',
  ].join('\n');
}
