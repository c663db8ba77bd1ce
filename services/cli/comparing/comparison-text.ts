// Shows a comparison of networks: a table with the best one first, what may be concluded from it, and the command that
// goes on. Only that command may be wider than the terminal, because it is copied whole.

import { metricText, metricTitle } from '@thaw/common/results/metric-text.ts';
import type { TaskName } from '@thaw/common/task-names.ts';
import { modalityOf } from '@thaw/common/tasks.ts';
import { bytesText, plural, shortText } from '@thaw/common/text/number-text.ts';
import { table } from '../inference/text-columns.ts';
import { plainText, wrapText } from '../view/display-width.ts';
import type { ComparedMetric } from './fold-figures.ts';
import type { RankedNetwork, Ranking } from './ranking.ts';

export interface Comparison extends Ranking {
  /** The name of the job. */
  readonly name: string;
  readonly task: TaskName;
  readonly metric: ComparedMetric;
  readonly folds: number;
  /** How many samples the networks were compared on, and how many there are outside of the test set. */
  readonly samples: number;
  readonly available: number;
  /** How many groups stayed whole; null where each sample is by itself. */
  readonly groups: number | null;
  /** The command that trains the job on the recommended network. */
  readonly command: string;
}

const floatBytes = 4;

export function comparisonText(comparison: Comparison, columns: number): string {
  const { task, metric, networks, command } = comparison;
  const rows = networks.map(({ source, mean, deviation, sampleSeconds, parameters, isLikeBest }, place) => [
    place === 0 ? '*' : isLikeBest ? '=' : '',
    plainText(source),
    metricText(metric, mean),
    metricText(metric, deviation),
    sampleSeconds < 1 ? sampleSeconds.toFixed(4) : shortText(sampleSeconds),
    bytesText(floatBytes * parameters),
  ]);
  const headings = ['', 'network', metricTitle(metric), '±', `s/${modalityOf(task).noun}`, 'size'];
  const sections = [
    samplesWords(comparison).flatMap((text) => wrapText(text, columns)),
    table([headings, ...rows], { columns, elided: [1] }),
    [legend(networks), caveat].flatMap((text) => wrapText(text, columns)),
    [...wrapText(adviceWords(comparison), columns), `  ${command}`],
  ];
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`;
}

function samplesWords({ name, task, folds, samples, available, groups }: Comparison): string[] {
  const all = plural(available, modalityOf(task).noun);
  const taken = samples < available ? `${samples} of the ${all}` : `the ${all}`;
  const whole = groups === null ? '' : `, which keep ${groups} groups whole`;
  const more = samples < available ? '; --samples takes more' : '';
  return [`${plainText(name)}: ${taken} outside of the test set${more}`, `${folds} folds${whole}`];
}

function legend(networks: readonly RankedNetwork[]): string {
  const spread = '± deviation over the folds';
  if (networks.length === 1) return spread;
  const hasAlike = networks.slice(1).some(({ isLikeBest }) => isLikeBest);
  return hasAlike
    ? `* best; = cannot be told from the best; ${spread}`
    : `* best, by more than chance explains; ${spread}`;
}

const caveat = 'The networks were frozen, under a linear head; thawing may change the order.';

function adviceWords({ networks, recommended }: Comparison): string {
  const best = networks[0] as RankedNetwork;
  const chosen = networks.find(({ source }) => source === recommended) ?? best;
  if (chosen === best) return networks.length === 1 ? 'Go on with it:' : 'Go on with the best:';
  const times = Number((best.sampleSeconds / chosen.sampleSeconds).toPrecision(2));
  return `Go on with ${plainText(recommended)}, which is about as good as the best and ${times} times as quick:`;
}
