// One small model for every supported 3D layer and option, like layer-cases.ts for images. Case names seed the test
// data.

import { addLayer } from '@thaw/graph/infer.ts';
import { chain, graphOf, type LayerCase, type Step, startOf } from './layer-cases.ts';

const clip = [5, 7, 6, 3];
const clips = (name: string, ...steps: readonly Step[]): LayerCase => chain(`${name} of clips`, steps, clip);

const conv = { filters: 5, kernel_size: [3, 3, 3] };
const byChannel = { filters: 6, groups: 3, kernel_size: [3, 3, 3] };

const sliding: readonly LayerCase[] = ['same', 'valid'].flatMap((padding) =>
  [1, 2].flatMap((stride) => {
    const how = { padding, strides: [stride, stride, stride] };
    const name = `3x3x3 ${padding}, stride ${stride}`;
    return [
      clips(`Conv3D ${name}`, ['Conv3D', { ...conv, ...how }]),
      clips(`Conv3D by channel ${name}`, ['Conv3D', { ...byChannel, ...how }]),
      clips(`MaxPooling3D ${name}`, ['MaxPooling3D', { pool_size: [3, 3, 3], ...how }]),
      clips(`AveragePooling3D ${name}`, ['AveragePooling3D', { pool_size: [3, 3, 3], ...how }]),
    ];
  }),
);

export const clipCases: readonly LayerCase[] = [
  ...sliding,
  clips('Conv3D 1x1x1, strides 2', ['Conv3D', { filters: 5, kernel_size: 1, strides: 2, use_bias: false }]),
  clips('Conv3D 2x3x1, strides 3 x 1 x 2', ['Conv3D', { filters: 4, kernel_size: [2, 3, 1], strides: [3, 1, 2] }]),
  clips('Conv3D 4x1x1 same, stride 3', [
    'Conv3D',
    { filters: 4, kernel_size: [4, 1, 1], strides: [3, 1, 1], padding: 'same' },
  ]),
  clips(
    'Conv3D, folded BatchNormalization, ReLU',
    ['Conv3D', { ...conv, use_bias: false }],
    ['BatchNormalization', { axis: 4 }],
    ['ReLU'],
  ),
  clips('Conv3D by channel, folded BatchNormalization', ['Conv3D', byChannel], ['BatchNormalization']),
  clips('BatchNormalization', ['BatchNormalization']),
  clips('Normalization, Rescaling and swish', ['Normalization'], ['Rescaling', { scale: 2 }], ['Activation', { activation: 'swish' }]), // biome-ignore format: one chain
  clips('MaxPooling3D by default', ['MaxPooling3D']),
  clips('MaxPooling3D along time', ['MaxPooling3D', { pool_size: [2, 1, 1], padding: 'same' }]),
  clips('AveragePooling3D of frames', ['AveragePooling3D', { pool_size: [1, 2, 3], padding: 'same' }]),
  clips('ZeroPadding3D', ['ZeroPadding3D', { padding: [[1, 2], [0, 1], [2, 1]] }]), // biome-ignore format: three pairs
  clips('ZeroPadding3D of frames', ['ZeroPadding3D', { padding: [0, 1, 1] }]),
  clips('Cropping3D', ['Cropping3D', { cropping: [[1, 2], [0, 1], [2, 1]] }]), // biome-ignore format: three pairs
  joinFrames(),
  clips('GlobalAveragePooling3D', ['GlobalAveragePooling3D']),
  clips('GlobalAveragePooling3D keeping dimensions', ['GlobalAveragePooling3D', { keepdims: true }]),
  clips('GlobalMaxPooling3D', ['GlobalMaxPooling3D']),
  clips('Flatten', ['Flatten'], ['Dense', { units: 4 }]),
  clips('JoinWindows', ['JoinWindows', { windows: 1 }], ['Conv2D', { filters: 4, kernel_size: [1, 3] }]),
  excite(),
];

/** Frozen only: dilated convolutions have no gradient. */
export const frozenClipCases: readonly LayerCase[] = [
  clips('Conv3D, dilation 2', ['Conv3D', { ...conv, dilation_rate: 2, padding: 'same' }]),
  clips('Conv3D, dilation 2 in time', ['Conv3D', { ...conv, dilation_rate: [2, 1, 1] }]),
];

function joinFrames(): LayerCase {
  const layers = startOf(clip);
  const first = { path: 'x/first', kind: 'Cropping3D', config: { cropping: [[0, 4], [0, 0], [0, 0]] } }; // biome-ignore format: three pairs
  addLayer(layers, { ...first, inputs: ['x/input'] });
  const joined = { path: 'x/joined', kind: 'Concatenate', config: { axis: 1 } };
  addLayer(layers, { ...joined, inputs: ['x/first', 'x/first', 'x/input'] });
  return { name: 'Concatenate of frames', kinds: ['Concatenate'], graph: graphOf(layers, 'x/joined') };
}

/** Squeeze-and-excitation: scales the channels of all frames by a function of their pooled values. */
function excite(): LayerCase {
  const layers = startOf(clip);
  const pooling = { path: 'x/pooled', kind: 'GlobalAveragePooling3D', config: { keepdims: true } };
  addLayer(layers, { ...pooling, inputs: ['x/input'] });
  addLayer(layers, { path: 'x/excited', kind: 'Multiply', config: {}, inputs: ['x/input', 'x/pooled'] });
  return { name: 'Multiply of a clip and a pixel', kinds: ['Multiply'], graph: graphOf(layers, 'x/excited') };
}
