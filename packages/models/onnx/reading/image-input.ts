// Finds the input of an ONNX model, which must be an image, and its declared size.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { OnnxInput, OnnxModel } from './onnx-model.ts';
import { isFloat, typeName } from './stored-tensors.ts';

export interface ImageInput {
  readonly name: string;
  readonly areChannelsLast: boolean;
  /** Declared height and width; null if they are dynamic. */
  readonly size: readonly [number, number] | null;
}

/** Throws NotSupported if the input is not an image or has a fixed batch size above 1. */
export function imageInput({ inputs }: OnnxModel, what: string): ImageInput {
  const [input, ...others] = inputs;
  const [batch, ...sizes] = input?.shape ?? [];
  const areChannelsLast = sizes[2] === 3 && sizes[0] !== 3;
  const [channels, height, width] = areChannelsLast ? [sizes[2], sizes[0], sizes[1]] : sizes;
  if (!input || others.length > 0 || sizes.length !== 3 || (channels ?? 3) !== 3 || !isFloat(input.dataType)) {
    const found =
      inputs.length === 0 ? 'no input' : `the input${others.length > 0 ? 's' : ''} ${inputs.map(described).join(', ')}`;
    const expected = 'an image model with one float32 input [batch, 3, height, width]';
    throw new ThawError('NotSupported', `${what}: found ${found}; expected ${expected}`);
  }
  if ((batch ?? 1) !== 1) {
    const expected = 'a batch size of 1 or a dynamic one: export the model with a single image';
    throw new ThawError('NotSupported', `${what}: found the input ${described(input)}; expected ${expected}`);
  }
  return { name: input.name, areChannelsLast, size: height && width ? [height, width] : null };
}

function described({ name, dataType, shape }: OnnxInput): string {
  return `${name} (${typeName(dataType)} [${shape.map((size) => size ?? '?').join(', ')}])`;
}
