// Chooses the settings of a sweep's next trial. The same sweep gives the same settings for the same results so far:
// randomness is keyed by the sweep's seed and the trial's number.

import { keyedStream, type RandomStream } from '../random/stream.ts';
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

const usualTrials = 20;

/** Maximum number of trials that a sweep starts. */
export function trialCount(spec: Pick<SweepSpec, 'search' | 'parameters' | 'trials'>): number {
  const all = combinations(spec.parameters);
  return Math.min(spec.trials ?? (searchOf(spec) === 'grid' ? all : usualTrials), all);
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
    const places = Object.fromEntries(
      Object.entries(parameters).map(([field, parameter]) => {
        const stream = keyedStream(seed, 'sweep', trial.number, attempt, field);
        return [field, isLearned ? promisingPlace(stream, { field, parameter, observations }) : stream.uniform()];
      }),
    );
    const settings = Object.fromEntries(
      Object.entries(parameters).map(([field, parameter]) => [field, valueAt(parameter, places[field] as number)]),
    );
    if (!seen.has(JSON.stringify(settings)) || attempt === repeatsMax) return { settings, places };
  }
}

/** Maximum attempts to resample a duplicate combination. */
const repeatsMax = 100;
const candidates = 24;

/**
 * The position with the highest density ratio of good trials to other trials: a tree-structured Parzen estimator
 * (Bergstra et al., NeurIPS 2011) for one field.
 */
function promisingPlace(
  stream: RandomStream,
  { field, parameter, observations }: { field: string; parameter: Parameter; observations: readonly Observation[] },
): number {
  const ranked = observations.toSorted((a, b) => a.rank - b.rank).map(({ places }) => places[field] ?? 0.5);
  const goodCount = Math.max(1, Math.ceil(ranked.length / 4));
  const bins = parameter.values ? countOf(parameter) : null;
  const good = densityOf(ranked.slice(0, goodCount), bins);
  const others = densityOf(ranked.slice(goodCount), bins);
  const drawn = Array.from({ length: candidates }, () => good.draw(stream));
  const scores = drawn.map((place) => good.at(place) / others.at(place));
  return drawn[scores.indexOf(Math.max(...scores))] as number;
}

interface Density {
  at(place: number): number;
  draw(stream: RandomStream): number;
}

/**
 * Estimates the density of positions: a histogram for a list of `bins` values, otherwise Gaussian kernels of equal
 * width. Both include a uniform prior.
 */
export function densityOf(places: readonly number[], bins: number | null): Density {
  const total = places.length + 1;
  if (bins !== null) {
    const binOf = (place: number): number => Math.min(bins - 1, Math.floor(place * bins));
    const at = (place: number) => (1 + bins * places.filter((one) => binOf(one) === binOf(place)).length) / total;
    return { at, draw: (stream) => drawnPlace(places, stream) ?? stream.uniform() };
  }
  // Scott's rule, assuming positions spread over the whole range.
  const width = Math.max(0.02, 0.3 * places.length ** -0.2);
  const kernel = (distance: number): number =>
    Math.exp(-0.5 * (distance / width) ** 2) / (width * Math.sqrt(2 * Math.PI));
  return {
    at: (place) => places.reduce((sum, one) => sum + kernel(place - one), 1) / total,
    draw(stream) {
      const centre = drawnPlace(places, stream);
      if (centre === undefined) return stream.uniform();
      for (;;) {
        const place = centre + width * normal(stream);
        if (place >= 0 && place < 1) return place;
      }
    },
  };
}

/** Picks a mixture component uniformly: one of the positions, or undefined for the prior. */
function drawnPlace(places: readonly number[], stream: RandomStream): number | undefined {
  return places[stream.below(places.length + 1)];
}

/** Samples from the standard normal distribution with the Box–Muller transform. */
function normal(stream: RandomStream): number {
  return Math.sqrt(-2 * Math.log(1 - stream.uniform())) * Math.cos(2 * Math.PI * stream.uniform());
}
