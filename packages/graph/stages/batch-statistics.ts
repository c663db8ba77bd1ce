// Selects the BatchNorm layers whose statistics a stage updates, and lays the statistics out in one vector. `train`
// updates unfrozen layers at every step; `adapt` re-estimates frozen layers once at the start of the stage (AdaBN).

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { compareNames } from '@thaw/common/text/compare-names.ts';
import type { ResolvedStage } from '@thaw/schedule/resolved-stage.ts';
import type { Graph } from '../graph.ts';
import type { Layer } from '../layers/layer.ts';
import { numberOf } from '../layers/layer-config.ts';
import { selectTrainable } from './select.ts';

export interface StatisticsEntry {
  readonly path: string;
  /** Name of the weight with the layer's moving mean; `variance` is that of its moving variance. */
  readonly mean: string;
  readonly variance: string;
  readonly channels: number;
  /** Index of the layer's first mean; its variances follow its means. */
  readonly offset: number;
  /** The number of values per sample and channel: height x width. */
  readonly valuesPerSample: number;
  readonly momentum: number;
  readonly epsilon: number;
}

/** The layout of the statistics vector: layers in byte order of their paths, with a mean and variance per channel. */
export interface StatisticsLayout {
  readonly entries: readonly StatisticsEntry[];
  readonly length: number;
}

export interface StageStatistics {
  /** Moving statistics that every step updates from its micro-batches (`batchNorm: train`). */
  readonly moved: StatisticsLayout;
  /** Statistics that are re-estimated once, over the training set (`batchNorm: adapt`). */
  readonly adapted: StatisticsLayout;
}

type StageRule = Pick<ResolvedStage, 'select' | 'batchNorm'>;

/** Returns the statistics that a stage updates. Throws JobInvalid if `batchNorm` applies to no layer. */
export function stageStatistics(graph: Graph, stage: StageRule): StageStatistics {
  const { batchNorm } = stage;
  const all = graph.layers.filter(({ kind }) => kind === 'BatchNormalization');
  const unfrozen = new Set(selectTrainable(graph, stage.select).normalizations);
  const moved = batchNorm === 'train' ? all.filter(({ path }) => unfrozen.has(path)) : [];
  const adapted = batchNorm === 'adapt' ? all.filter(({ path }) => !unfrozen.has(path)) : [];
  if (batchNorm !== 'frozen' && moved.length + adapted.length === 0) {
    const which = batchNorm === 'train' ? 'unfrozen layer' : 'frozen layer';
    throw new ThawError(
      'JobInvalid',
      `batchNorm: found ${batchNorm}, but no ${which} is a BatchNorm layer; expected frozen`,
      { data: { field: 'batchNorm' } },
    );
  }
  return { moved: statisticsLayout(moved), adapted: statisticsLayout(adapted) };
}

export function statisticsLayout(layers: readonly Layer[]): StatisticsLayout {
  const entries: StatisticsEntry[] = [];
  let offset = 0;
  for (const layer of [...layers].sort((a, b) => compareNames(a.path, b.path))) {
    const { path, outputShape } = layer;
    const channels = outputShape.at(-1) as number;
    entries.push({
      path,
      mean: `${path}/moving_mean`,
      variance: `${path}/moving_variance`,
      channels,
      offset,
      valuesPerSample: elementsOf(outputShape.slice(0, -1)),
      momentum: numberOf(layer, 'momentum', 0.99),
      epsilon: numberOf(layer, 'epsilon', 1e-3),
    });
    offset += 2 * channels;
  }
  return { entries, length: offset };
}

export const noStatistics: StatisticsLayout = { entries: [], length: 0 };

/** Names of the weights that hold a layout's statistics. */
export function statisticsNames({ entries }: StatisticsLayout): string[] {
  return entries.flatMap(({ mean, variance }) => [mean, variance]);
}
