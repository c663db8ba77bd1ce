// VGG (Simonyan and Zisserman, 2015) as in timm, with and without batch normalization. timm implements the two fully
// connected layers as convolutions, the first 7x7, so for images under 224 pixels the model ends before them.

import { normalized } from '../convolutions.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { torchBuilder } from '../torch-builder.ts';

/** How many convolutions each stage has, by the number in the model's name. */
const depths = { 11: [1, 1, 2, 2, 2], 13: [2, 2, 2, 2, 2], 16: [2, 2, 3, 3, 3], 19: [2, 2, 4, 4, 4] } as const;
const widths = [64, 128, 256, 512, 512] as const;

function vggOf(stages: readonly number[], isNormalized: boolean): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    // timm numbers all modules consecutively, including activations and pooling.
    let modules = 0;
    let x = net.input;
    for (const [stage, filters] of widths.entries()) {
      for (let step = 1; step <= (stages[stage] as number); step++) {
        const name = `block${stage + 1}_conv${step}`;
        const settings = {
          filters,
          kernel_size: [3, 3],
          padding: 'same',
          activation: isNormalized ? 'linear' : 'relu',
        };
        x = net.add('Conv2D', x, { ...settings, name, module: `features.${modules}` });
        if (isNormalized) x = normalized(net, x, { name, norm: `features.${modules + 1}`, activation: 'relu' });
        modules += isNormalized ? 3 : 2;
      }
      x = net.add('MaxPooling2D', x, { pool_size: [2, 2], name: `block${stage + 1}_pool` });
      modules++;
    }
    if (Math.min(...net.shapeOf(x)) < 7) return { ...net.end(x, null), unused: /^(pre_logits|head)\./ };
    for (const [index, size] of [7, 1].entries()) {
      const name = `fc${index + 1}`;
      const settings = { filters: 4096, kernel_size: [size, size], activation: 'relu' };
      x = net.add('Conv2D', x, { ...settings, name, module: `pre_logits.${name}` });
    }
    return net.end(x, 'head.fc');
  };
}

export const vgg: TorchFamily = {
  title: 'VGG',
  timm: Object.fromEntries(
    Object.entries(depths).flatMap(([layers, stages]) => [
      [`vgg${layers}`, vggOf(stages, false)],
      [`vgg${layers}_bn`, vggOf(stages, true)],
    ]),
  ),
};
