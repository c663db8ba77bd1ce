// What other programs give to an exported model: pixels, or the tokens of texts with their mask.

import type { PixelValues } from '@thaw/common/modalities/images/settings.ts';
import { samples } from './open-sizes.ts';
import type { Value } from './program.ts';
import type { RecordingOps } from './recording-ops.ts';
import { inputValue, integers } from './values.ts';

/**
 * Whether pixels come as their bytes, from 0 to 255, or prepared as preprocessor_config.json says: that is what
 * transformers' programs do before they call a model.
 */
export type PixelForm = 'bytes' | 'prepared';

const usualNames: Readonly<Record<PixelForm, string>> = { bytes: 'pixels', prepared: 'pixel_values' };

/** An input in the form of the file, with the tensor that the network takes. */
export interface ModelInputs {
  readonly inputs: readonly [Value, ...Value[]];
  /** Adds what is between the inputs and the network. */
  enter(ops: RecordingOps): Value;
}

/** Pictures [samples, height, width, 3], or clips with frames before the height. */
export function pixelInputs(
  shape: readonly number[],
  settings: PixelValues,
  form: PixelForm,
  name = usualNames[form],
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

/** Tokens [samples, tokens] as transformers' tokenizers give them, and 1 where a text has one. */
export function textInputs(tokens: number): ModelInputs {
  const [ids, mask] = ['input_ids', 'attention_mask'].map((name) =>
    inputValue({ name, shape: [samples, tokens], type: 'int64' }),
  ) as [Value, Value];
  return {
    inputs: [ids, mask],
    enter(ops) {
      // The network knows the end of a text by the number -1.
      const isThere = ops.cast(mask, 'float32');
      return ops.sub(ops.add(ops.mul(ops.cast(ids, 'float32'), isThere), isThere), 1);
    },
  };
}
