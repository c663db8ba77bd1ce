// Renders the comparison page for runs or sweep trials: the best run, hyperparameter importance and learning curves.
// Pure.

import { none, plural, secondsText, shareText } from '@thaw/common/text/number-text.ts';
import { type DotChart, dotChart } from '@thaw/pages/chart/dot-chart.ts';
import { legend } from '@thaw/pages/chart/legend.ts';
import { lineChart } from '@thaw/pages/chart/line-chart.ts';
import { type Markup, markup } from '@thaw/pages/markup.ts';
import { type Column, factList, note, type Section, sectionMarkup, tableMarkup } from '@thaw/pages/parts.ts';
import { testTables } from '@thaw/pages/report/page/section/test-results.ts';
import { sortScript } from '@thaw/pages/sort-script.ts';
import { standalonePage } from '@thaw/pages/standalone-page.ts';
import { leakLabel, lossSummary, metricText, metricTitle, namedMetricsIn } from '@thaw/results/metric-text.ts';
import type { PooledTest } from '@thaw/results/tested-fold.ts';
import { settingText, shortNames } from '@thaw/sweep/settings-text.ts';
import { spreadText, type TestedMetric } from '@thaw/sweep/tested-metrics.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import { type ComparedRun, influences } from './compared-run.ts';

export interface Comparison {
  readonly title: string;
  /** One-sentence summary of the comparison. */
  readonly lead: string;
  readonly metric: string;
  /** The runs, the best first. */
  readonly runs: readonly ComparedRun[];
  /** False if the runs' metrics are from different data, so that their order has no meaning. Default: true. */
  readonly isRanked?: boolean;
  /** Test results, if every run is tested. */
  readonly tested?: TestedRuns;
  /** The job file of the best run, or null if none was written. */
  readonly bestJob: string | null;
}

/** Maximum number of per-setting charts. */
const chartsMax = 12;
const bestShown = 3;

export function comparePage(comparison: Comparison): string {
  const { title, lead, runs, tested, isRanked = true } = comparison;
  const ranking = () => (isRanked ? [bestSection(comparison), ...settingsSection(comparison)] : []);
  const sections = [
    ...(tested ? testedSections(tested) : ranking()),
    curvesSection(comparison),
    allSection(comparison),
  ];
  return standalonePage({
    title: `${title}: ${plural(runs.length, 'run')} compared`,
    body: markup`<header><p class="kind">Thaw, ${plural(runs.length, 'run')} compared</p><h1>${title}</h1><p class="lead">${lead}</p></header>
<nav aria-label="Contents"><ul>${sections.map(({ id, title: name }) => markup`<li><a href="#${id}">${name}</a></li>`)}</ul></nav>
<main>${sections.map(sectionMarkup)}</main>`,
    script: sortScript,
  });
}

function bestSection({ runs: [best], metric, bestJob }: Comparison): Section {
  if (!best) return { id: 'best', title: 'Best run', body: note('No run has been evaluated yet.') };
  const names = shortNames(Object.keys(best.settings));
  const body = factList([
    ['run', nameMarkup(best)],
    [metricTitle(metric), valueText(best.value, metric)],
    ...Object.entries(best.settings).map(([field, value]) => [names.get(field) ?? field, settingText(value)] as const),
    ...(bestJob === null ? [] : [['job file', markup`<code>${bestJob}</code>`] as const]),
  ]);
  return { id: 'best', title: 'Best run', body };
}

function settingsSection({ runs, metric }: Comparison): Section[] {
  const shares = influences(runs).slice(0, chartsMax);
  if (shares.length === 0) return [];
  const names = shortNames(Object.keys(runs[0]?.settings ?? {}));
  const charts = shares.map(({ field, share }, index) => {
    const name = names.get(field) ?? field;
    const chart = settingChart({ runs, metric, field, name, id: `setting-${index}` });
    return markup`<figure><figcaption>${name}: ${shareText(share)} of the variance</figcaption>${chart}</figure>`;
  });
  const isEarly = runs.some(({ early }) => early !== null);
  const when = isEarly ? 'at the first comparison of all runs' : 'at its best epoch';
  const about = `Each dot is a run, ${when}; the circled run was best in the end. Percentages give the variance between runs explained by each setting alone.`;
  return [
    {
      id: 'settings',
      title: 'Hyperparameter importance',
      body: [markup`<div class="charts">${charts}</div>`, note(about)],
    },
  ];
}

interface SettingChart extends Pick<Comparison, 'runs' | 'metric'> {
  readonly field: string;
  readonly name: string;
  readonly id: string;
}

function settingChart({ runs, metric, field, name, id }: SettingChart): Markup {
  const values = runs.map(({ settings }) => settings[field]);
  const isRange = values.every((value) => typeof value === 'number') && new Set(values).size > 8;
  const numbers = values.filter((value) => typeof value === 'number');
  const columns = isRange ? null : [...new Set(values.map(settingText))].toSorted(byNumber);
  const dots = runs.flatMap(({ settings, early, value, name: run }, index): DotChart['dots'][number][] => {
    const y = early ?? value;
    if (y === null) return [];
    const text = settingText(settings[field]);
    const title = `${run}: ${name} ${text}, ${valueText(y, metric)}`;
    return [{ x: columns ? columns.indexOf(text) : Number(settings[field]), y, title, isBest: index === 0 }];
  });
  const isLogarithmic = isRange && Math.min(...numbers) > 0 && Math.max(...numbers) / Math.min(...numbers) > 30;
  const description = `${metricTitle(metric)} of ${plural(dots.length, 'run')} by ${name}.`;
  return dotChart({ id, title: name, description, dots, columns, isLogarithmic, yText: (y) => metricText(metric, y) });
}

function byNumber(a: string, b: string): number {
  return (
    a.localeCompare(b, undefined, { numeric: true }) * (Number.isNaN(Number(a) - Number(b)) ? 1 : 0) ||
    Number(a) - Number(b)
  );
}

function curvesSection({ runs, metric }: Comparison): Section {
  const drawn = runs.filter(({ curve }) => curve.length > 0);
  const best = drawn.slice(0, bestShown);
  const series = drawn.map((run, index) => ({
    name: run.name,
    style: (Math.min(index, bestShown - 1) + 1) as 1 | 2 | 3,
    points: run.curve,
    highlights: [],
    isFaint: index >= bestShown,
  }));
  const chart = lineChart({
    id: 'curves-chart',
    title: metricTitle(metric),
    description: `${metricTitle(metric)} on the validation set by epoch, for ${plural(drawn.length, 'run')}.`,
    series: series.toReversed(),
    bands: [],
    mark: null,
    yText: (y) => metricText(metric, y),
  });
  const names = best.map(({ name }, index) => ({ name, swatch: { kind: 'line', style: index + 1 } as const }));
  const body = [markup`<figure class="curves">${chart}</figure>`, legend(names)];
  return {
    id: 'curves',
    title: `${metricTitle(metric)} by epoch`,
    body: drawn.length > 0 ? body : note('No epoch was evaluated yet.'),
  };
}

function allSection({ runs, metric, isRanked = true }: Comparison): Section {
  const fields = Object.keys(runs[0]?.settings ?? {});
  const names = shortNames(fields);
  const worst = isLowerBetter(metric) ? Number.MAX_VALUE : -Number.MAX_VALUE;
  const columns: Column<ComparedRun>[] = [
    { title: 'run', cell: nameMarkup },
    {
      title: metricTitle(metric),
      isNumber: true,
      cell: ({ value }) => valueText(value, metric),
      value: ({ value }) => value ?? worst,
    },
    ...(runs.some(({ test }) => test) ? [testColumn] : []),
    { title: 'epochs', isNumber: true, cell: ({ epochs }) => epochs },
    { title: 'time', isNumber: true, cell: ({ seconds }) => secondsText(seconds), value: ({ seconds }) => seconds },
    ...fields.map((field): Column<ComparedRun> => {
      const isNumber = runs.every(({ settings }) => typeof settings[field] === 'number');
      return { title: names.get(field) ?? field, isNumber, cell: ({ settings }) => settingText(settings[field]) };
    }),
    { title: 'state', cell: ({ state }) => state },
  ];
  const caption = `${plural(runs.length, 'run')}${isRanked ? ', best first' : ''}`;
  return { id: 'all', title: 'All runs', body: tableMarkup({ caption, columns, rows: runs, isSortable: true }) };
}

const testColumn: Column<ComparedRun> = {
  title: 'test',
  isNumber: true,
  cell: ({ test }) => (test ? lossSummary(test) + leakLabel(test) : '–'),
  value: ({ test }) => test?.loss ?? Number.MAX_VALUE,
};

function nameMarkup({ name, report }: ComparedRun): Markup {
  return report === null ? markup`${name}` : markup`<a href="${report}">${name}</a>`;
}

function valueText(value: number | null, metric: string): string {
  return value === null ? '–' : metricText(metric, value);
}

interface TestedRuns {
  readonly metrics: readonly TestedMetric[];
  /** Metrics of the pooled out-of-fold predictions; only for cross-validation. */
  readonly together?: PooledTest | undefined;
}

/**
 * Opening sections of a sweep page when every trial is tested: mean and standard deviation of the metrics and, for
 * cross-validation, the metrics of the pooled out-of-fold predictions. Pure.
 */
function testedSections({ metrics, together }: TestedRuns): Section[] {
  const pooledMetrics = new Map(
    namedMetricsIn(together ?? {}).map(({ name, value }) => [name, metricText(name, value)]),
  );
  const table = tableMarkup<TestedMetric>({
    caption: 'Test metrics',
    rows: metrics,
    columns: [
      { title: 'metric', cell: ({ name }) => metricTitle(name) },
      { title: 'mean ± standard deviation', isNumber: true, cell: spreadText },
      ...(together
        ? [{ title: 'pooled folds', isNumber: true, cell: ({ name }: TestedMetric) => pooledMetrics.get(name) ?? none }]
        : []),
    ],
  });
  const tested: Section = { id: 'tested', title: 'Mean and standard deviation', body: table };
  if (!together) return [tested];
  const about = note(`${together.count} samples, each tested once by a model that has not seen it.`);
  return [tested, { id: 'together', title: 'Out-of-fold predictions', body: [about, ...testTables(together)] }];
}
