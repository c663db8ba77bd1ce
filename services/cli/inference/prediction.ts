// Writes what a model says about one file, for people and programs.

import { shownMin } from '@thaw/common/objectives/object-detection/found-boxes.ts';
import type { Answer, Answers } from '@thaw/common/objectives/objective.ts';
import { padToWidth, plainText } from '../view/display-width.ts';
import { elideEnd, elideStart, widest } from './text-columns.ts';

export interface FilePrediction extends Omit<Answer, 'fields'> {
  readonly name: string;
}

const fileWidthMin = 20;
const labelWidthMin = 8;
const percentWidth = '100.0 %'.length;
const gap = '  ';
const lowScore = 0.1;
/** The answer that is shown for a picture without objects, and for a sample without labels. */
const nothing: Answer['shown'] = [['(nothing)', '']];

/** A hint where a model that scores objects has reported none, after little training for example; empty otherwise. */
export function lessSureHint(predictions: readonly FilePrediction[], scoreMin = shownMin): string {
  const isUseful = predictions.every(({ shown }) => shown.length === 0) && scoreMin > lowScore;
  return isUseful ? `nothing has a score of ${scoreMin} or more; --score ${lowScore} shows what is less sure\n` : '';
}

type Headed = Pick<Answers, 'headings' | 'namesAll'>;

/**
 * A table with a line for each file: its name, then the `top` labels, each with its probability. It fits `columns`
 * while labels can be read.
 */
export function predictionTable(
  predictions: readonly FilePrediction[],
  { headings, namesAll, top, columns }: Headed & { readonly top: number; readonly columns: number },
): string {
  const shown = predictions.map(({ name, shown }) => ({
    name: plainText(name),
    ranked: shown.length > 0 ? shown.slice(0, namesAll ? undefined : top) : nothing,
  }));
  const pairs = Math.max(0, ...shown.map(({ ranked }) => ranked.length));
  const names = ['file', ...shown.map(({ name }) => name)];
  const labels = [headings[0]?.[0] ?? '', ...shown.flatMap(({ ranked }) => ranked.map(([label]) => plainText(label)))];
  const around = pairs * (2 * gap.length + percentWidth);
  const forLabels = columns - Math.min(widest(names), fileWidthMin) - around;
  const labelWidth = Math.min(widest(labels), Math.max(labelWidthMin, Math.floor(forLabels / Math.max(1, pairs))));
  const nameWidth = Math.min(widest(names), Math.max(fileWidthMin, columns - around - pairs * labelWidth));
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
        ranked.map(([label, figure]) => [plainText(label), figure] as const),
      ),
    ),
    '',
  ].join('\n');
}
