// Opening sections of a sweep page when every trial is tested: mean and standard deviation of the metrics and, for
// cross-validation, the metrics of the pooled out-of-fold predictions. Pure.

import { metricText, metricTitle, namedMetricsIn } from '@thaw/common/results/metric-text.ts';
import type { PooledTest } from '@thaw/common/results/tested-fold.ts';
import { spreadText, type TestedMetric } from '@thaw/common/sweep/tested-metrics.ts';
import { none } from '@thaw/common/text/number-text.ts';
import { note, type Section, tableMarkup } from '@thaw/pages/parts.ts';
import { testTables } from '@thaw/pages/report/page/section/test-results.ts';

export interface TestedRuns {
  readonly figures: readonly TestedMetric[];
  /** Metrics of the pooled out-of-fold predictions; only for cross-validation. */
  readonly together?: PooledTest | undefined;
}

export function testedSections({ figures, together }: TestedRuns): Section[] {
  const pooledMetrics = new Map(
    namedMetricsIn(together ?? {}).map(({ name, value }) => [name, metricText(name, value)]),
  );
  const table = tableMarkup<TestedMetric>({
    caption: 'Test metrics',
    rows: figures,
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
