// Formats a model comparison: a ranked table, a recommendation and the command to run next. Only the command may exceed
// the terminal width, so that it can be copied.

import type { TaskName } from '@thaw/common/task-names.ts';
import { bytesText, plural, shortText } from '@thaw/common/text/number-text.ts';
import { metricText, metricTitle } from '@thaw/results/metric-text.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';
import { plainText, wrapText } from '@thaw/terminal/display-width.ts';
import { table } from '@thaw/terminal/text-columns.ts';
import type { ComparedMetric } from './probe-scores.ts';
import type { RankedModel, Ranking } from './ranking.ts';

export interface Comparison extends Ranking {
  /** The name of the job. */
  readonly name: string;
  readonly task: TaskName;
  readonly metric: ComparedMetric;
  readonly folds: number;
  /** Number of samples used, and number available outside the test set. */
  readonly samples: number;
  readonly available: number;
  /** Number of samples that are left out because a model was trained on them; absent if there are none. */
  readonly seen?: number;
  /** Number of groups kept within one fold each, or null if samples are not grouped. */
  readonly groups: number | null;
  /** The command that trains the job on the recommended model. */
  readonly command: string;
}

const floatBytes = 4;

export function comparisonText(comparison: Comparison, columns: number): string {
  const { task, metric, networks, command } = comparison;
  const rows = networks.map(({ source, mean, deviation, sampleSeconds, parameters, isLikeBest }, rank) => [
    rank === 0 ? '*' : isLikeBest ? '=' : '',
    plainText(source),
    metricText(metric, mean),
    metricText(metric, deviation),
    sampleSeconds < 1 ? sampleSeconds.toFixed(4) : shortText(sampleSeconds),
    bytesText(floatBytes * parameters),
  ]);
  const headings = ['', 'model', metricTitle(metric), '±', `s/${modalityOf(task).noun}`, 'size'];
  const sections = [
    samplesText(comparison).flatMap((text) => wrapText(text, columns)),
    table([headings, ...rows], { columns, elided: [1] }),
    [legend(networks), caveat].flatMap((text) => wrapText(text, columns)),
    [...wrapText(adviceText(comparison), columns), `  ${command}`],
  ];
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function samplesText({ name, task, folds, samples, available, seen, groups }: Comparison): string[] {
  const all = plural(available, modalityOf(task).noun);
  const usedText = samples < available ? `${samples} of the ${all}` : `the ${all}`;
  const groupsText = groups === null ? '' : `, keeping each of ${groups} groups in one fold`;
  const leftOut = seen ? [`left out: ${plural(seen, modalityOf(task).noun)} that a model was trained on`] : [];
  const more = samples < available ? '; --samples uses more' : '';
  return [`${plainText(name)}: ${usedText} outside of the test set${more}`, ...leftOut, `${folds} folds${groupsText}`];
}

function legend(rankedModels: readonly RankedModel[]): string {
  const spread = '± standard deviation over folds';
  if (rankedModels.length === 1) return spread;
  const hasTies = rankedModels.slice(1).some(({ isLikeBest }) => isLikeBest);
  return hasTies ? `* best; = not significantly worse; ${spread}` : `* best by a significant margin; ${spread}`;
}

const caveat = 'These are linear probes on frozen models; fine-tuning may change the ranking.';

function adviceText({ networks, recommended }: Comparison): string {
  const best = networks[0] as RankedModel;
  const chosen = networks.find(({ source }) => source === recommended) ?? best;
  if (chosen === best) return networks.length === 1 ? 'Train this model:' : 'Train the best model:';
  const speedup = Number((best.sampleSeconds / chosen.sampleSeconds).toPrecision(2));
  return `Train ${plainText(recommended)}, which is about as good as the best and ${speedup} times as fast:`;
}
