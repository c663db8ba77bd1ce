// Puts the windows of one sample after each other. A network that sees a long video in windows computes each of them
// as a sample of its own; from this layer on, the windows of one video are one sample. Each time is normalised: a frozen
// network's features differ in size, and without that a head finds half as many actions.

import { type ConfiguredLayer, countOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape } from './layer-kind.ts';
import { overLastAxis } from './normalization.ts';

const epsilon = 1e-5;

/** How many windows such a layer joins. */
export const windowsJoined = (layer: ConfiguredLayer): number => countOf(layer, 'windows');

/**
 * [samples x windows, frames, 1, 1, channels] become [samples, 1, windows x frames, channels], which is a picture of
 * one row, as long as the video. A vector for each window is one frame.
 */
export const joinWindows: LayerKind = {
  isOwn: true,
  outputShape(layer, inputs) {
    const { frames, channels } = framesOf(onlyInput(layer, inputs));
    return [1, windowsJoined(layer) * frames, channels];
  },
  joinsSamples: true,
  run(ops, call) {
    const x = overLastAxis(ops, first(call), epsilon);
    return ops.reshape(x, [(x.shape[0] as number) / windowsJoined(call.layer), ...call.layer.outputShape]);
  },
  keras: (layer) => ({ windows: windowsJoined(layer) }),
};

function framesOf(shape: Shape): { readonly frames: number; readonly channels: number } {
  const channels = shape.at(-1) as number;
  return { frames: shape.reduce((product, size) => product * size, 1) / channels, channels };
}
