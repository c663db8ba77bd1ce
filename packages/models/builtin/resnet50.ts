// ResNet50 (He et al., 2015), as in keras.applications.resnet: the stride of a block is in its first 1x1 convolution
// and in its shortcut, convolutions have biases, epsilon is 1.001e-5. The order of a layer's settings is part of the
// model's digest.

import type { Graph } from '@thaw/graph/graph.ts';
import { type BuildOptions, type LayerBuilder, layerBuilder, symmetricPad } from './layer-builder.ts';

const normalization = { axis: 3, epsilon: 1.001e-5 };

export function resnet50(options: BuildOptions): Graph {
  const net = layerBuilder(options);
  let x = net.add('ZeroPadding2D', net.input, { padding: symmetricPad([], 7), name: 'conv1_pad' });
  x = net.add('Conv2D', x, { filters: 64, kernel_size: [7, 7], strides: [2, 2], name: 'conv1_conv' });
  x = net.add('BatchNormalization', x, { ...normalization, name: 'conv1_bn' });
  x = net.add('Activation', x, { activation: 'relu', name: 'conv1_relu' });
  x = net.add('ZeroPadding2D', x, { padding: symmetricPad([], 3), name: 'pool1_pad' });
  x = net.add('MaxPooling2D', x, { pool_size: [3, 3], strides: [2, 2], name: 'pool1_pool' });
  for (const [stage, depth] of [3, 4, 6, 3].entries()) {
    for (let index = 0; index < depth; index++) x = residualBlock(net, x, stage, index);
  }
  if (options.classes === undefined) return net.graph(x);
  x = net.add('GlobalAveragePooling2D', x, { name: 'avg_pool' });
  return net.graph(net.add('Dense', x, { units: options.classes, activation: 'softmax', name: 'predictions' }));
}

function residualBlock(net: LayerBuilder, input: string, stage: number, index: number): string {
  const name = `conv${stage + 2}_block${index + 1}`;
  const filters = 64 * 2 ** stage;
  const strides = stage > 0 && index === 0 ? [2, 2] : [1, 1];
  const normalized = (x: string, step: number, size: number, settings: object): string => {
    const conv = net.add('Conv2D', x, { kernel_size: [size, size], ...settings, name: `${name}_${step}_conv` });
    return net.add('BatchNormalization', conv, { ...normalization, name: `${name}_${step}_bn` });
  };
  const relu = (x: string, step: string): string =>
    net.add('Activation', x, { activation: 'relu', name: `${name}_${step}` });
  const shortcut = index === 0 ? normalized(input, 0, 1, { filters: 4 * filters, strides }) : input;
  let x = relu(normalized(input, 1, 1, { filters, strides }), '1_relu');
  x = relu(normalized(x, 2, 3, { filters, padding: 'same' }), '2_relu');
  x = normalized(x, 3, 1, { filters: 4 * filters });
  return relu(net.add('Add', [shortcut, x], { name: `${name}_add` }), 'out');
}
