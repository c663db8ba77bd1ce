// What it takes a trainer to see a clip, and what it would take with more frames or pixels. Pure.

import type { ClipSettings } from '@thaw/common/modalities/clips/settings.ts';
import type { Layer } from '@thaw/common/model/graph.ts';
import { productsOf } from '@thaw/models/products.ts';
import type { PreparedJob } from './prepared-job.ts';
import { isPaceUsual, perSecond } from './usual-times.ts';

export interface ClipCost extends Pick<ClipSettings, 'frames' | 'height' | 'width'> {
  /** Time from the clip's pixels to the network's answer. */
  readonly seconds: number;
}

type Network = Pick<PreparedJob, 'job' | 'graph' | 'weights'>;

/**
 * The cost of the job's clips, of such with twice the frames, and of such with twice the height and width. None for
 * other samples, and where the pace is neither usual nor measured. `pace`: how much faster than usual trainers compute.
 */
export function clipCosts({ job, graph, weights }: Network, pace?: number): readonly ClipCost[] {
  const { frames, height, width } = job.model.preprocessing as Partial<ClipSettings>;
  if (!frames || !height || !width || !(pace || isPaceUsual(job))) return [];
  const secondsAt = (growth: number): number => {
    const products = graph.layers.reduce(
      (sum, layer) => sum + grown(layer, growth) * productsOf(graph, layer, weights),
      0,
    );
    return products / perSecond(job) / (pace ?? 1);
  };
  return [
    { frames, height, width, seconds: secondsAt(1) },
    { frames: 2 * frames, height, width, seconds: secondsAt(2) },
    { frames, height: 2 * height, width: 2 * width, seconds: secondsAt(4) },
  ];
}

/**
 * How many times as much a layer multiplies, where a clip has so many times as many places. Attention looks from each
 * one at all others.
 */
function grown({ kind, outputShape }: Layer, growth: number): number {
  if (kind === 'Attention') return growth ** 2;
  return outputShape.length > 1 ? growth : 1;
}
