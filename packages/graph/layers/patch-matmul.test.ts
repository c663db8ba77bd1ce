import assert from 'node:assert/strict';
import { it } from 'node:test';
import '@tensorflow/tfjs-backend-cpu';
import * as tf from '@tensorflow/tfjs-core';
import { convolution } from './convolution.ts';
import type { AffineOperands } from './layer-kind.ts';
import { tilesInput } from './patch-matmul.ts';

function operandsOf(input: number[], config: { kernel_size: number[] } & Record<string, unknown>): AffineOperands {
  const kind = input.length === 4 ? 'Conv3D' : 'Conv2D';
  const filled = (shape: number[]) => tf.reshape(tf.sin(tf.square(tf.range(0, tf.util.sizeFromShape(shape)))), shape);
  return {
    layer: { path: 'patches', kind, config: { filters: 5, strides: config.kernel_size, ...config } },
    x: filled([2, ...input]),
    kernel: filled([...config.kernel_size, input.at(-1) as number, 5]),
    isTaped: false,
  };
}

for (const [what, input, config, tiles] of [
  ['patches of an image', [6, 8, 3], { kernel_size: [3, 2] }, true],
  ['tubelets of a clip', [4, 6, 8, 3], { kernel_size: [2, 3, 4] }, true],
  ['a pointwise convolution', [4, 2, 3, 7], { kernel_size: [1, 1, 1] }, true],
  ['overlapping windows', [6, 8, 3], { kernel_size: [3, 2], strides: [1, 2] }, false],
  ['a remainder', [7, 8, 3], { kernel_size: [3, 2], padding: 'same' }, false],
] as const) {
  it(`a compiled convolution equals the plain one for ${what}`, async () => {
    await tf.setBackend('cpu');
    tf.tidy(() => {
      const operands = operandsOf([...input], { ...config, kernel_size: [...config.kernel_size] });
      const [plain, compiled] = [false, true].map(
        (isCompiled) => convolution.affine?.multiply(tf, { ...operands, isCompiled }) as tf.Tensor,
      ) as [tf.Tensor, tf.Tensor];
      assert.deepEqual([tilesInput(operands), compiled.shape], [tiles, plain.shape]);
      assert.ok((tf.max(tf.abs(tf.sub(plain, compiled))).arraySync() as number) < 1e-5);
    });
  });
}
