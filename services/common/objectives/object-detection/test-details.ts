// Details of a tested detector for the report, beside its metrics: how well each class is found, and what another
// lowest score would bring.

import type { EvaluationSums } from '../../evaluation/evaluation-sums.ts';
import type { FigureTable, TestDetails } from '../../results/report.ts';
import { none, plural } from '../../text/number-text.ts';
import type { TestedSamples } from '../objective.ts';
import { averagePrecisions, foundByScore, meanPrecision, objectsOf } from './average-precision.ts';
import type { Detection } from './detection.ts';

const scores = [0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9];

export function detectionDetails(
  detection: Detection,
  sums: EvaluationSums,
  { names, ids }: TestedSamples,
): TestDetails {
  return {
    worstMistakes: (sums.kept.mistakes?.samples ?? []).map(({ sample, rank }) => ({
      id: ids.at(sample) ?? `sample ${sample}`,
      prediction: `${plural(rank, detection.noun)} missed, or found where there is none`,
    })),
    tables: [classTable(detection, sums, names), scoreTable(detection, sums, names.length)],
  };
}

function classTable({ noun, half, shownMin }: Detection, sums: EvaluationSums, names: readonly string[]): FigureTable {
  const objects = objectsOf(sums, names.length);
  const precisions = averagePrecisions(sums.counts, names.length);
  const found = foundByScore(sums.counts, shownMin, half);
  const rows = names.map((name, label) => {
    const all = precisions[label] ?? [];
    const mean = all.length === 0 ? undefined : meanPrecision(all);
    const { right = 0, all: told = 0 } = found.get(label) ?? {};
    const shares = [right / told, right / (objects[label] ?? 0)];
    return [name, objects[label] ?? 0, ...[all[half], mean, ...shares].map(text)];
  });
  const columns = ['class', `${noun}s`, 'AP50', 'AP', 'precision', 'recall'];
  return { title: `How well ${noun}s are found; precision and recall from a score of ${shownMin}`, columns, rows };
}

/** A table over all classes together that helps to choose the lowest score. */
function scoreTable({ half }: Detection, sums: EvaluationSums, classes: number): FigureTable {
  const objects = objectsOf(sums, classes).reduce((sum, one) => sum + one, 0);
  const rows = scores.map((score) => {
    const found = [...foundByScore(sums.counts, score, half).values()];
    const right = found.reduce((sum, one) => sum + one.right, 0);
    const all = found.reduce((sum, one) => sum + one.all, 0);
    return [`from ${score.toFixed(1)}`, text(right / all), text(right / objects)];
  });
  return { title: 'Precision and recall by the lowest score', columns: ['score', 'precision', 'recall'], rows };
}

function text(value: number | undefined): string | number {
  return value === undefined || Number.isNaN(value) ? none : Number(value.toFixed(3));
}
