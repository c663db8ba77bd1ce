// DenseNet (Huang et al., 2017), in which each block concatenates new channels to its input. Layers are named as in
// Keras' DenseNet.

import { convolution, normalized, normalizedConvolution, stemPooling } from '../convolutions.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { torchBuilder } from '../torch-builder.ts';

/** `growth`: how many channels a block adds. `depths`: how many blocks each stage has. */
function densenetOf(growth: number, depths: readonly number[]): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    const activation = 'relu';
    /** Normalizes, activates and convolves, in this order. `module` has a `*` for `norm` and `conv`. */
    const step = (x: string, name: string, module: string, how: { filters: number; size?: number }): string => {
      const [norm = '', conv = ''] = ['norm', 'conv'].map((part) => `features.${module.replace('*', part)}`);
      return convolution(net, normalized(net, x, { name, norm, activation }), { name, module: conv, ...how });
    };
    const stem = { name: 'conv1', module: 'features.conv0', norm: 'features.norm0', filters: 2 * growth };
    let x = stemPooling(net, normalizedConvolution(net, net.input, { ...stem, size: 7, stride: 2, activation }));
    for (const [stage, depth] of depths.entries()) {
      if (stage > 0) {
        x = step(x, `pool${stage + 1}`, `transition${stage}.*`, { filters: net.channelsOf(x) / 2 });
        x = net.add('AveragePooling2D', x, { pool_size: [2, 2], name: `pool${stage + 1}_pool` });
      }
      for (let block = 1; block <= depth; block++) {
        const [name, within] = [`conv${stage + 2}_block${block}`, `denseblock${stage + 1}.denselayer${block}`];
        const narrow = step(x, `${name}_1`, `${within}.*1`, { filters: 4 * growth });
        const added = step(narrow, `${name}_2`, `${within}.*2`, { filters: growth, size: 3 });
        x = net.add('Concatenate', [x, added], { name: `${name}_concat` });
      }
    }
    return net.end(normalized(net, x, { name: 'top', norm: 'features.norm5', activation }), 'classifier');
  };
}

export const densenet: TorchFamily = {
  title: 'DenseNet',
  timm: {
    densenet121: densenetOf(32, [6, 12, 24, 16]),
    densenet161: densenetOf(48, [6, 12, 36, 24]),
    densenet169: densenetOf(32, [6, 12, 32, 32]),
    densenet201: densenetOf(32, [6, 12, 48, 32]),
  },
};
