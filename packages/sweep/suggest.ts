// Chooses the settings of a sweep's next trial. The same sweep gives the same settings for the same results so far:
// randomness is keyed by the sweep's seed and the trial's number.

import { keyedStream, type RandomStream } from '@thaw/common/random/stream.ts';
import type { Parameter, Settings, SweepSpec } from './schema.ts';
import { combinations, countOf, gridSettings, valueAt } from './search-space.ts';

/** A finished or interrupted trial, as the search sees it. */
export interface Observation {
  /** Each value's relative position in its range, from 0 to 1. */
  readonly places: Readonly<Record<string, number>>;
  /** Rank among the trials that were trained as long: 0 is the best. */
  readonly rank: number;
}

export interface Suggestion {
  readonly settings: Settings;
  readonly places: Readonly<Record<string, number>>;
}

export type SearchKind = 'grid' | 'random' | 'bayesian';

export function searchOf({ search, parameters }: Pick<SweepSpec, 'search' | 'parameters'>): SearchKind {
  const [kind] = Object.keys(search ?? {}) as SearchKind[];
  return kind ?? (Object.values(parameters).every(({ values }) => values) ? 'grid' : 'bayesian');
}

const defaultTrials = 20;

/** Maximum number of trials that a sweep starts. */
export function trialCount(spec: Pick<SweepSpec, 'search' | 'parameters' | 'trials'>): number {
  const all = combinations(spec.parameters);
  return Math.min(spec.trials ?? (searchOf(spec) === 'grid' ? all : defaultTrials), all);
}

/** Trials with random settings before the search learns from results, as in Optuna. */
const startupTrials = 10;

/**
 * Settings for the trial with this 0-based number. `order`: the grid's fields, slowest-varying first. `seen`: earlier
 * trials' settings; a duplicate is resampled.
 */
export function suggest(
  spec: Pick<SweepSpec, 'search' | 'parameters' | 'seed'>,
  trial: { readonly number: number; readonly order: readonly string[]; readonly seen: readonly Settings[] },
  observations: readonly Observation[],
): Suggestion {
  const { parameters, seed } = spec;
  const kind = searchOf(spec);
  if (kind === 'grid') return { settings: gridSettings(parameters, trial.order, trial.number), places: {} };
  const isLearned = kind === 'bayesian' && observations.length >= startupTrials;
  const seen = new Set(trial.seen.map((settings) => JSON.stringify(settings)));
  for (let attempt = 0; ; attempt++) {
    const positions = Object.fromEntries(
      Object.entries(parameters).map(([field, parameter]) => {
        const stream = keyedStream(seed, 'sweep', trial.number, attempt, field);
        return [field, isLearned ? tpePosition(stream, { field, parameter, observations }) : stream.uniform()];
      }),
    );
    const settings = Object.fromEntries(
      Object.entries(parameters).map(([field, parameter]) => [field, valueAt(parameter, positions[field] as number)]),
    );
    if (!seen.has(JSON.stringify(settings)) || attempt === repeatsMax) return { settings, places: positions };
  }
}

/** Maximum attempts to resample a duplicate combination. */
const repeatsMax = 100;
/** Number of candidates that TPE samples and scores for each field (`n_ei_candidates` in Optuna). */
const candidates = 24;

/**
 * The position with the highest density ratio of good trials to other trials: a tree-structured Parzen estimator
 * (Bergstra et al., NeurIPS 2011) for one field.
 */
function tpePosition(
  stream: RandomStream,
  { field, parameter, observations }: { field: string; parameter: Parameter; observations: readonly Observation[] },
): number {
  const ranked = observations
    .toSorted((a, b) => a.rank - b.rank)
    .map(({ places: positions }) => positions[field] ?? 0.5);
  const goodCount = Math.max(1, Math.ceil(ranked.length / 4));
  const bins = parameter.values ? countOf(parameter) : null;
  const good = densityOf(ranked.slice(0, goodCount), bins);
  const others = densityOf(ranked.slice(goodCount), bins);
  const sampled = Array.from({ length: candidates }, () => good.draw(stream));
  const scores = sampled.map((position) => good.at(position) / others.at(position));
  return sampled[scores.indexOf(Math.max(...scores))] as number;
}

interface Density {
  at(position: number): number;
  draw(stream: RandomStream): number;
}

/**
 * Estimates the density of positions: a histogram for a list of `bins` values, otherwise Gaussian kernels of equal
 * width. Both include a uniform prior.
 */
export function densityOf(positions: readonly number[], bins: number | null): Density {
  const total = positions.length + 1;
  if (bins !== null) {
    const binOf = (position: number): number => Math.min(bins - 1, Math.floor(position * bins));
    const at = (position: number) =>
      (1 + bins * positions.filter((one) => binOf(one) === binOf(position)).length) / total;
    return { at, draw: (stream) => sampleComponent(positions, stream) ?? stream.uniform() };
  }
  // Scott's rule, assuming positions spread over the whole range.
  const width = Math.max(0.02, 0.3 * positions.length ** -0.2);
  const kernel = (distance: number): number =>
    Math.exp(-0.5 * (distance / width) ** 2) / (width * Math.sqrt(2 * Math.PI));
  return {
    at: (position) => positions.reduce((sum, one) => sum + kernel(position - one), 1) / total,
    draw(stream) {
      const center = sampleComponent(positions, stream);
      if (center === undefined) return stream.uniform();
      for (;;) {
        const position = center + width * normal(stream);
        if (position >= 0 && position < 1) return position;
      }
    },
  };
}

/** Picks a mixture component uniformly: one of the positions, or undefined for the prior. */
function sampleComponent(positions: readonly number[], stream: RandomStream): number | undefined {
  return positions[stream.below(positions.length + 1)];
}

/** Samples from the standard normal distribution with the Box–Muller transform. */
function normal(stream: RandomStream): number {
  return Math.sqrt(-2 * Math.log(1 - stream.uniform())) * Math.cos(2 * Math.PI * stream.uniform());
}
