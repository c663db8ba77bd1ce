// Concatenates the windows of a long video along time. The backbone processes each window as a separate sample; from
// this layer on, the whole video is one sample. Each time step is layer-normalized, because a frozen backbone's
// features vary in magnitude and the head otherwise detects half as many actions.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { type ConfiguredLayer, countOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape } from './layer-kind.ts';
import { standardizeLastAxis } from './normalization.ts';

const epsilon = 1e-5;

/** Returns the number of windows that the layer concatenates. */
export const windowsJoined = (layer: ConfiguredLayer): number => countOf(layer, 'windows');

/**
 * Reshapes [samples x windows, frames, 1, 1, channels] to [samples, 1, windows x frames, channels]: a feature map of
 * height 1 that spans the video. A window with a single feature vector counts as one frame.
 */
export const joinWindows: LayerKind = {
  isCustom: true,
  outputShape(layer, inputs) {
    const { frames, channels } = framesOf(onlyInput(layer, inputs));
    return [1, windowsJoined(layer) * frames, channels];
  },
  joinsSamples: true,
  run(ops, call) {
    const x = standardizeLastAxis(ops, first(call), epsilon);
    return ops.reshape(x, [(x.shape[0] as number) / windowsJoined(call.layer), ...call.layer.outputShape]);
  },
  keras: (layer) => ({ windows: windowsJoined(layer) }),
};

function framesOf(shape: Shape): { readonly frames: number; readonly channels: number } {
  const channels = shape.at(-1) as number;
  return { frames: elementsOf(shape) / channels, channels };
}
