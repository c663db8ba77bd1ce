// Estimates the forward pass time per clip, for the job's settings and for more frames or pixels. Pure.

import type { Layer } from '@thaw/graph/layers/layer.ts';
import { forwardMacs } from '@thaw/models/mac-count.ts';
import { totalFrames } from '@thaw/tasks/modalities/clips/sampling.ts';
import type { ClipSettings } from '@thaw/tasks/modalities/clips/settings.ts';
import { hasTypicalSpeed, typicalMacsPerSecond } from './device-profile.ts';
import type { PreparedJob } from './prepared-job.ts';

export interface ClipCost extends Pick<ClipSettings, 'height' | 'width'> {
  /** The frames of all segments. */
  readonly frames: number;
  /** Duration of one forward pass. */
  readonly seconds: number;
}

type JobModel = Pick<PreparedJob, 'job' | 'graph' | 'weights'>;

/**
 * The cost of the job's clips, of twice the frames per segment, and of twice the height and width. Empty for other
 * modalities or if the speed is unknown. `pace`: the measured speed relative to a typical trainer.
 */
export function clipCosts({ job, graph, weights }: JobModel, pace?: number): readonly ClipCost[] {
  const settings = job.model.preprocessing as ClipSettings;
  if (!settings.frames || !(pace || hasTypicalSpeed(job))) return [];
  const [frames, { height, width }] = [totalFrames(settings), settings];
  const secondsAt = (growth: number): number => {
    const macs = graph.layers.reduce(
      (sum, layer) => sum + costFactor(layer, growth) * forwardMacs(graph, layer, weights),
      0,
    );
    return macs / typicalMacsPerSecond(job) / (pace ?? 1);
  };
  return [
    { frames, height, width, seconds: secondsAt(1) },
    { frames: 2 * frames, height, width, seconds: secondsAt(2) },
    { frames, height: 2 * height, width: 2 * width, seconds: secondsAt(4) },
  ];
}

/** The factor by which a layer's MACs grow with `growth` times as many positions. Attention is quadratic. */
function costFactor({ kind, outputShape }: Layer, growth: number): number {
  if (kind === 'Attention') return growth ** 2;
  return outputShape.length > 1 ? growth : 1;
}
