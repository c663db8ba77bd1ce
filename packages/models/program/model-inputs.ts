// The inputs of an exported model: pixels, or token IDs with an attention mask.

import type { PixelNormalization } from '@thaw/tasks/modalities/images/settings.ts';
import { samples } from './dynamic-axes.ts';
import type { Value } from './program.ts';
import type { RecordingOps } from './recording-ops.ts';
import { inputValue, integers } from './values.ts';

/**
 * Whether pixels arrive as raw values from 0 to 255, or already normalized according to preprocessor_config.json, as
 * transformers pipelines provide them.
 */
export type PixelForm = 'bytes' | 'prepared';

const defaultNames: Readonly<Record<PixelForm, string>> = { bytes: 'pixels', prepared: 'pixel_values' };

/** The exported file's inputs, and their conversion to the model's input tensor. */
export interface ModelInputs {
  readonly inputs: readonly [Value, ...Value[]];
  /** Adds the operations that convert the inputs to the model's input tensor. */
  enter(ops: RecordingOps): Value;
}

/** Images [samples, height, width, 3], or clips with a frame axis before the height. */
export function pixelInputs(
  shape: readonly number[],
  settings: PixelNormalization,
  form: PixelForm,
  name = defaultNames[form],
): ModelInputs {
  const pixels = inputValue({ name, shape: [samples, ...shape] });
  return {
    inputs: [pixels],
    enter(ops) {
      const { channelOrder, scale, mean, std } = settings;
      const ordered = channelOrder === 'rgb' ? pixels : ops.gather(pixels, integers([2, 1, 0]), shape.length);
      if (form === 'prepared') return ordered;
      const scaled = ops.mul(ordered, ops.tensor1d(std.map((one) => scale / one)));
      return ops.sub(scaled, ops.tensor1d(mean.map((one, channel) => one / (std[channel] as number))));
    },
  };
}

/** `input_ids` and `attention_mask`, both [samples, tokens], as transformers tokenizers return them. */
export function textInputs(tokens: number): ModelInputs {
  const [ids, mask] = ['input_ids', 'attention_mask'].map((name) =>
    inputValue({ name, shape: [samples, tokens], type: 'int64' }),
  ) as [Value, Value];
  return {
    inputs: [ids, mask],
    enter(ops) {
      // The model represents padding as token ID -1.
      const isToken = ops.cast(mask, 'float32');
      return ops.sub(ops.add(ops.mul(ops.cast(ids, 'float32'), isToken), isToken), 1);
    },
  };
}
