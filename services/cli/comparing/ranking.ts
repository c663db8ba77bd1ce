// Orders networks by their figures, says which of them the folds cannot tell from the best, and recommends one. Pure.

import { isLess } from '@thaw/common/results/metric-text.ts';
import { spreadOf } from '@thaw/common/sweep/tested-figures.ts';

export interface MeasuredNetwork {
  readonly source: string;
  /** The figure of each fold. All networks have the same folds. */
  readonly figures: readonly number[];
  /** What the frozen layers take for a sample, without reading it. */
  readonly sampleSeconds: number;
  /** The size of the network without a head. */
  readonly parameters: number;
  /** How many samples were not in the feature cache. */
  readonly computed: number;
  /** How many samples could not be read, and are in no figure. */
  readonly badSamples: number;
}

export interface RankedNetwork extends MeasuredNetwork {
  readonly mean: number;
  /** The standard deviation of the folds' figures. */
  readonly deviation: number;
  /** Whether chance could explain what lies between this network and the best one. */
  readonly isLikeBest: boolean;
}

export interface Ranking {
  /** The networks, the best one first. */
  readonly networks: readonly RankedNetwork[];
  /** The source of the network to go on with. */
  readonly recommended: string;
}

/** How many times as quick as the best network another one has to be before it is preferred. */
const quickerMin = 1.5;

/**
 * Ranks at least one network. A quicker one than the best is recommended if it is like it, and within one standard
 * error of it, because few samples make even poor networks look like the best.
 */
export function ranked(measured: readonly MeasuredNetwork[], metric: string): Ranking {
  const sign = isLess(metric) ? -1 : 1;
  const ordered = measured
    .map((network) => ({ ...network, ...spreadOf(network.figures) }))
    .sort((a, b) => sign * (b.mean - a.mean) || a.parameters - b.parameters);
  const best = ordered[0] as (typeof ordered)[number];
  const networks = ordered.map((network) => ({ ...network, isLikeBest: !differ(network.figures, best.figures) }));
  const standardError = best.deviation / Math.sqrt(best.figures.length);
  const [quickest = best] = networks
    .filter(({ isLikeBest, mean }) => isLikeBest && Math.abs(mean - best.mean) <= standardError)
    .filter(({ sampleSeconds }) => quickerMin * sampleSeconds <= best.sampleSeconds)
    .sort((a, b) => a.sampleSeconds - b.sampleSeconds);
  return { networks, recommended: quickest.source };
}

/** The values that Student's t exceeds in size in 5 % of all cases, from one degree of freedom on. */
const criticalValues = [12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262];

/** Whether a paired t-test over the folds tells two networks apart. */
function differ(figures: readonly number[], others: readonly number[]): boolean {
  const { mean, deviation } = spreadOf(figures.map((figure, fold) => figure - (others[fold] as number)));
  const freedom = figures.length - 1;
  // Beyond the table, this formula is less than 0.01 off.
  const critical = criticalValues[freedom - 1] ?? 1.96 + 2.65 / freedom;
  return Math.abs(mean) > (critical * deviation) / Math.sqrt(figures.length);
}
