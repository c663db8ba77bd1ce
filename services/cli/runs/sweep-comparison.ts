// Builds the data for a sweep's comparison page.

import path from 'node:path';
import { plural, secondsText } from '@thaw/common/text/number-text.ts';
import { metricTitle } from '@thaw/results/metric-text.ts';
import { sweepFiles } from '@thaw/results/sweep-files.ts';
import { parseSweep } from '@thaw/sweep/parse-sweep.ts';
import { testedMetrics } from '@thaw/sweep/tested-metrics.ts';
import { isLowerBetter } from '@thaw/tasks/tasks.ts';
import type { SweepRecord } from '../sweep/sweep-folder.ts';
import type { Comparison } from './compare-page.ts';
import { comparedTrials } from './read-runs.ts';

/** `page` is the folder that the page will be written to. */
export async function sweepComparison(out: string, record: SweepRecord, page: string): Promise<Comparison> {
  const { sweep } = parseSweep(record);
  const { shape, trials, seconds, winner, together } = record;
  const metrics = testedMetrics(trials);
  const better = isLowerBetter(shape.metric) ? 'lower is better' : 'higher is better';
  const lead = `${plural(trials.length, 'trial')} in ${secondsText(seconds)}, ranked by ${metricTitle(shape.metric)} on the validation set (${better}).`;
  return {
    title: sweep.metadata.name,
    lead,
    metric: shape.metric,
    ...(metrics.length > 0 && { tested: { metrics, together } }),
    runs: await comparedTrials({ out, page, record }),
    bestJob: winner === null ? null : path.relative(page, sweepFiles(out).bestJob),
  };
}
