// Report section on catastrophic forgetting: the accuracy of the pretrained classifier on the previous task, before
// training and after each epoch. Only jobs with `retention` have it.

import { countText, shareText } from '@thaw/common/text/number-text.ts';
import { epochInStage, type Staged } from '@thaw/results/epoch-numbers.ts';
import type { EpochMetrics } from '@thaw/results/run-summary.ts';
import { legend } from '../../../chart/legend.ts';
import { chosenLegend, previousTaskChart } from '../../../epoch-charts.ts';
import { markup } from '../../../markup.ts';
import { collapsible, note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';
import { chartedRun } from './curves.ts';

export function forgettingSection({ report, history }: Pick<PageData, 'report' | 'history'>): readonly Section[] {
  const { oldTask } = report;
  if (!oldTask) return [];
  const { before, after, maxDrop, onExceed } = oldTask;
  const epochs = history.epochs.filter(({ retention }) => retention !== null);
  const run = chartedRun(report, history.epochs);
  const chart = previousTaskChart(run, before);
  const afterText = after ? `; with the exported weights it is ${shareText(after.accuracy)}` : '';
  const rule =
    maxDrop === null
      ? 'This accuracy was only monitored and could not end a stage.'
      : `A stage ${onExceed === 'stop' ? 'ends' : 'is rolled back'} when this accuracy drops by more than ${pointsText(maxDrop)} points.`;
  const legendMarkup = legend([
    { name: 'previous task (epoch 0: before training)', swatch: { kind: 'line', style: 2 } },
    ...chosenLegend(run),
  ]);
  const body = markup`<div class="halves"><div>${chart}${legendMarkup}</div><div>
<p>Before training, the pretrained classifier's accuracy was ${shareText(before.accuracy)} on ${countText(before.count, 'sample')} of the previous task${afterText}. ${rule}</p>
${note('The pretrained classifier head is unchanged, so any drop comes from fine-tuning the backbone. The trained model contains only the new head.')}
${collapsible('Forgetting as a table', epochTable(run, epochs))}</div></div>`;
  return [{ id: 'forgetting', title: 'Forgetting', body }];
}

function epochTable(run: Staged, epochs: readonly EpochMetrics[]) {
  return tableMarkup<EpochMetrics>({
    caption: 'Accuracy on the previous task after each epoch',
    rows: epochs,
    columns: [
      { title: 'epoch', isNumber: true, cell: ({ epoch }) => String(epochInStage(run, epoch)) },
      { title: 'stage', cell: ({ stage }) => run.stages[stage]?.name ?? '' },
      numberColumn('previous task', ({ retention }) => retention?.accuracy, shareText),
      numberColumn('points lost', ({ retention }) => retention?.drop, pointsText),
    ],
  });
}

const pointsText = (drop: number): string => (100 * drop).toFixed(1);
