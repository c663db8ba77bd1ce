// Report section with the test set's confusion matrix and per-class metrics.

import { countText, groupedText, metricValueText, none, shareText } from '@thaw/common/text/number-text.ts';
import { epochText, stagesOfReport } from '@thaw/results/epoch-numbers.ts';
import { type ClassifierTest, classifierTest, type TestReport } from '@thaw/results/report.ts';
import type { ConfusedPair, MetricTable } from '@thaw/tasks/evaluation/test-details.ts';
import { testViewsText } from '@thaw/tasks/modalities/test-views.ts';
import { withUndefinedAsNaN } from '@thaw/tasks/objectives/classification/undefined-metrics.ts';
import { heatTable } from '../../../chart/heat-table.ts';
import { precisionRecallChart } from '../../../chart/precision-recall-chart.ts';
import { type Insert, type Markup, markup } from '../../../markup.ts';
import { collapsible, note, type Section, scrolled, sortableColumn, tableMarkup } from '../../../parts.ts';
import type { PageData } from '../page-data.ts';

export const matrixClassesMax = 20;
const pairsMax = 30;

type Test = Omit<ClassifierTest, 'epoch' | 'badSamples'>;

export function testResultsSection({ report }: Pick<PageData, 'report'>): Section {
  return { id: 'test', title: 'Test', body: [testSummaryNote(report), ...testTables(report.test)] };
}

/** Renders the test's detail tables, including the confusion matrix and per-class metrics of a classifier. */
export function testTables(test: Omit<TestReport, 'epoch' | 'badSamples'>): Markup[] {
  if (test.precisionRecall?.length) {
    const [perClass = null, ...others] = metricTables(test);
    const chart = precisionRecallChart(test.precisionRecall, test.operatingPoint);
    return [
      markup`<div class="halves"><figure><figcaption>Precision-recall curve</figcaption>${chart}</figure><div>${perClass}${thresholdNote(test)}${collapsible('More tables', markup`${others}`)}</div></div>`,
    ];
  }
  const classification = classifierTest(test);
  return [...(classification ? [classTables(classification)] : []), ...metricTables(test)];
}

function thresholdNote({ operatingPoint }: Pick<TestReport, 'operatingPoint'>): Markup | null {
  if (!operatingPoint) return null;
  const { threshold, isTuned } = operatingPoint;
  const origin = isTuned
    ? 'was chosen on the validation set'
    : 'is the fallback, because no validation detection was correct';
  return note(
    `Precision and recall describe the output of thaw predict. Its confidence threshold of ${threshold} ${origin}; --score sets another.`,
  );
}

function classTables(test: Test): Markup {
  const isMatrix = test.classes.length <= matrixClassesMax;
  const confusion = isMatrix ? matrix(test) : pairs(test);
  return markup`<div class="fitted"><div><h3>Confusion matrix</h3>${confusion}</div><div><h3>Per-class metrics</h3>${classTable(test)}</div></div>`;
}

function testSummaryNote(report: PageData['report']): Markup {
  const {
    test: { epoch, count, badSamples },
    testViews,
  } = report;
  const summary = `The weights of ${epochText(stagesOfReport(report), epoch)}, evaluated on ${countText(count, 'held-out test sample')}.`;
  const unreadable = badSamples > 0 ? ` ${countText(badSamples, 'unreadable sample')} skipped.` : '';
  const viewsText = testViews ? ` Predictions are averaged over ${testViewsText(testViews)}.` : '';
  return note(`${summary}${viewsText}${unreadable}`);
}

function metricTables({ tables = [] }: Pick<TestReport, 'tables'>): Markup[] {
  return tables.map(({ title, columns, rows }) =>
    tableMarkup({
      caption: title,
      rows,
      columns: columns.map((name, i) => ({
        title: name,
        isNumber: rows.every((row) => typeof row[i] === 'number' || row[i] === none),
        cell: (row: MetricTable['rows'][number]) => String(row[i] ?? ''),
      })),
    }),
  );
}

function matrix({ classes, confusion }: Test): Insert {
  const caption = 'Confusion matrix: test samples by true and predicted class';
  const table = heatTable({
    caption,
    rowTitle: 'true class',
    columnTitle: 'predicted as',
    names: classes,
    counts: confusion,
  });
  return [
    scrolled(caption, table),
    note('Blue: correct. Orange: errors. Intensity shows the share of the row, on a square-root scale for errors.'),
  ];
}

function pairs({ classes, confusedPairs: all }: Test): Insert {
  if (all.length === 0) return note('No misclassifications.');
  const shown = all.slice(0, pairsMax);
  const about = `The matrix of ${classes.length} classes is too large to show. These are the ${shown.length} most confused pairs of ${groupedText(all.length)}; report.json has the others.`;
  return [
    note(about),
    tableMarkup<ConfusedPair>({
      caption: 'Most confused pairs of classes',
      rows: shown,
      isSortable: true,
      columns: [
        { title: 'true class', cell: ({ truth }) => truth },
        { title: 'predicted as', cell: ({ prediction }) => prediction },
        sortableColumn('samples', ({ count }) => count, groupedText),
        sortableColumn('share of class', ({ share }) => share, shareText),
      ],
    }),
  ];
}

type ClassRow = Test['perClass'][number] & { readonly confusedWith: string };

function classTable({ perClass, confusedPairs }: Test): Markup {
  // The list is reversed, so that the most frequent pair of a class is the one that stays.
  const topConfusionByClass = new Map([...confusedPairs].reverse().map((pair) => [pair.truth, pair]));
  const rows = perClass.map(
    (one): ClassRow => ({
      ...one,
      ...withUndefinedAsNaN(one),
      confusedWith: confusedWith(topConfusionByClass.get(one.class)),
    }),
  );
  return tableMarkup<ClassRow>({
    caption: 'Precision, recall and F1 of each class',
    rows,
    isSortable: true,
    columns: [
      { title: 'class', cell: (row) => row.class },
      sortableColumn('precision', ({ precision }) => precision, shareText),
      sortableColumn('recall', ({ recall }) => recall, shareText),
      sortableColumn('F1', ({ f1 }) => f1, f1Cell),
      sortableColumn('samples', ({ support }) => support, groupedText),
      ...(perClass.some(({ samples }) => samples) ? [trainingSamplesColumn] : []),
      { title: 'most confused with', cell: (row) => row.confusedWith },
    ],
  });
}

const trainingSamplesColumn = sortableColumn<ClassRow>('training samples', (row) => row.samples?.train, groupedText);

/** Renders an F1 score with a proportional bar. */
function f1Cell(f1: number): Insert {
  if (Number.isNaN(f1)) return none;
  return markup`${metricValueText(f1)}<svg class="bar" viewBox="0 0 100 4" preserveAspectRatio="none" aria-hidden="true"><rect class="rail" width="100" height="4"/><rect class="fill-1" width="${(f1 * 100).toFixed(1)}" height="4"/></svg>`;
}

function confusedWith(pair: ConfusedPair | undefined): string {
  return pair === undefined ? none : `${pair.prediction} (${pair.count})`;
}
