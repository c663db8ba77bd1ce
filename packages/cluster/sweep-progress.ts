// Summarizes a sweep's progress for the CLI and the cluster status.

import { metricText, metricTitle } from '@thaw/results/metric-text.ts';
import type { SweepPlan, SweepState } from '@thaw/sweep/advance.ts';
import { ranked, type Trial } from '@thaw/sweep/compare-trials.ts';
import { trialName } from '@thaw/sweep/parse-sweep.ts';
import { settingsText } from '@thaw/sweep/settings-text.ts';
import { testedSummary } from '@thaw/sweep/tested-metrics.ts';
import type { FineTuneSweepStatus } from './fine-tune-sweep.ts';

/**
 * Returns the number of scored or failed trials (`tried`, such as "3/20"), the winner or else the best trial so far,
 * and a summary of the test metrics.
 */
export function sweepProgress(
  { parsed, rules, shape: { metric } }: SweepPlan,
  { trials, winner }: Pick<SweepState, 'trials' | 'winner'>,
): { readonly tried: string } & Pick<FineTuneSweepStatus, 'best' | 'tested'> {
  const isTried = ({ standings, failure }: Trial): boolean => standings.length > 0 || failure !== undefined;
  const tried = `${trials.filter(isTried).length}/${rules.trials}`;
  const best = trials.find(({ number }) => number === winner) ?? ranked(trials, rules)[0];
  const standing = best?.standings.at(-1);
  if (!best || !standing) return { tried };
  const bestMetric = `${metricTitle(metric)} ${metricText(metric, standing.value)}`;
  const tested = testedSummary(trials);
  return {
    tried,
    best: { job: trialName(parsed.sweep, best.number), figure: bestMetric, settings: settingsText(best.settings) },
    ...(tested !== null && { tested }),
  };
}
