// Report section on calibration: whether the model's confidence matches its accuracy.

import { countText, groupedText, metricValueText, shareText } from '@thaw/common/text/number-text.ts';
import { type ClassifierTest, classifierTest } from '@thaw/results/report.ts';
import type { CalibrationBin } from '@thaw/tasks/evaluation/test-details.ts';
import { calibrationMetrics } from '@thaw/tasks/objectives/classification/calibration-and-mistakes.ts';
import { legend } from '../../../chart/legend.ts';
import { reliabilityChart } from '../../../chart/reliability-chart.ts';
import { type Markup, markup } from '../../../markup.ts';
import { collapsible, note, numberColumn, type Section, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

/** Calibration errors below this are within the noise of a typical test set. */
const smallError = 0.02;

/** The section, which only classifiers have. */
export function calibrationSection({ report }: Pick<PageData, 'report'>): readonly Section[] {
  const test = classifierTest(report.test);
  return test ? [sectionOf(test)] : [];
}

function sectionOf(test: ClassifierTest): Section {
  const cells = test.calibrated?.calibration ?? test.calibration;
  const frame = { id: 'calibration', title: 'Calibration' };
  if (cells.every(({ count }) => count === 0)) {
    return { ...frame, body: note('The trainers reported no confidence values.') };
  }
  const { meanConfidence, accuracy, error } = calibrationMetrics(cells);
  const about = `The mean confidence is ${shareText(meanConfidence)} and the accuracy is ${shareText(accuracy)}.`;
  const title = 'Reliability diagram';
  const chart = reliabilityChart({ id: 'chart-calibration', title, description: about, cells });
  const body = markup`<div class="halves"><figure><figcaption>${title}</figcaption>${chart}${legend([
    { name: 'accuracy', swatch: { kind: 'soft', style: 1 } },
    { name: 'accuracy at mean confidence', swatch: { kind: 'best', style: 2 } },
    { name: 'perfect calibration', swatch: { kind: 'mark' } },
    { name: 'samples', swatch: { kind: 'fill', style: 6 } },
  ])}</figure><div>
<p class="stat"><b>${metricValueText(error)}</b> <span>expected calibration error</span></p><p>${about} ${verdict(meanConfidence, accuracy, error)}</p>
${temperatureMarkup(test)}
${note('The expected calibration error is the gap between confidence and accuracy in ten bins, weighted by bin size (Guo et al. 2017). 0 is perfect.')}
${collapsible('Calibration as a table', calibrationTable(cells))}</div></div>`;
  return { ...frame, body };
}

/** Describes the effect of temperature scaling. The chart shows the scaled model, as `thaw predict` uses it. */
function temperatureMarkup({ calibrated }: PageData['report']['test']): Markup | null {
  if (calibrated === undefined) return null;
  const { temperature, samples, errorBefore, errorAfter, crossEntropyBefore, crossEntropyAfter } = calibrated;
  return markup`<p>These probabilities use a temperature of <b>${String(temperature)}</b>, fitted on ${countText(samples, 'validation sample')}. The logits are divided by it before the softmax, which changes no predicted class. Before scaling, the calibration error is ${metricValueText(errorBefore)} and the cross-entropy ${metricValueText(crossEntropyBefore)}; after scaling they are ${metricValueText(errorAfter)} and ${metricValueText(crossEntropyAfter)}.</p>`;
}

function verdict(meanConfidence: number, accuracy: number, error: number): string {
  if (error < smallError) return 'The model is well calibrated.';
  if (meanConfidence > accuracy + smallError)
    return 'The model is overconfident: treat its probabilities with caution.';
  if (accuracy > meanConfidence + smallError)
    return 'The model is underconfident: its accuracy exceeds its confidence.';
  return 'They match on average, but not in every confidence bin.';
}

interface CellRow extends CalibrationBin {
  readonly range: string;
}

function calibrationTable(cells: readonly CalibrationBin[]) {
  const percent = (cell: number): number => Math.round((cell / cells.length) * 100);
  const rows = cells.map((cell, i): CellRow => ({ ...cell, range: `${percent(i)}–${percent(i + 1)} %` }));
  return tableMarkup<CellRow>({
    caption: 'Confidence and accuracy per bin',
    rows,
    columns: [
      { title: 'confidence', isNumber: true, cell: ({ range }) => range },
      numberColumn('samples', ({ count }) => count, groupedText),
      numberColumn('correct', ({ correct }) => correct, groupedText),
      numberColumn('mean confidence', ({ count, confidence }) => (count > 0 ? confidence : undefined), shareText),
      numberColumn('accuracy', ({ count, correct }) => (count > 0 ? correct / count : undefined), shareText),
    ],
  });
}
