// Builds the data for a sweep's comparison page.

import path from 'node:path';
import { plural, secondsText } from '@thaw/common/text/number-text.ts';
import { leakLabel, metricTitle } from '@thaw/results/metric-text.ts';
import { readSavedJob } from '@thaw/results/output-folder/saved-job.ts';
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
  const leakNote = trials.some(({ test }) => leakLabel(test))
    ? ' The test metrics are from a leaky official split.'
    : '';
  return {
    title: sweep.metadata.name,
    lead: lead + leakNote + (await releaseNote(out, record)),
    metric: shape.metric,
    ...(metrics.length > 0 && { tested: { metrics, together } }),
    runs: await comparedTrials({ out, page, record }),
    bestJob: winner === null ? null : path.relative(page, sweepFiles(out).bestJob),
  };
}

/** Names the trials that last ran under another release than the newest trial. Empty if there are none. */
async function releaseNote(out: string, { trials }: SweepRecord): Promise<string> {
  const started: { readonly number: number; readonly release: string }[] = [];
  for (const { number } of trials) {
    const saved = await readSavedJob(sweepFiles(out).trial(number)).catch(() => null);
    if (saved) started.push({ number, release: saved.release });
  }
  const others = started.filter(({ release }) => release !== started.at(-1)?.release).map(({ number }) => number);
  if (others.length === 0) return '';
  const names = `${others.length === 1 ? 'Trial' : 'Trials'} ${others.join(', ')}`;
  return ` ${names} ran under another release of Thaw, whose defaults may differ.`;
}
