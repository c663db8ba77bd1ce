// RegNetX and RegNetY (Radosavovic et al., 2020): residual blocks with grouped convolutions, plus
// squeeze-and-excitation in RegNetY. The number in a name is the cost per image in units of 100 million MACs.

import { normalizedConvolution, squeezeExcite } from '../convolutions.ts';
import type { TorchArchitecture, TorchFamily } from '../torch-architecture.ts';
import { type TorchBuilder, torchBuilder } from '../torch-builder.ts';

/** Group width, and the depth and width of each stage. */
type Design = readonly [group: number, depths: readonly number[], widths: readonly number[]];

// biome-ignore format: a table
const designs: Readonly<Record<string, Design>> = {
  regnetx_002: [8, [1, 1, 4, 7], [24, 56, 152, 368]],
  regnetx_004: [16, [1, 2, 7, 12], [32, 64, 160, 384]],
  regnetx_006: [24, [1, 3, 5, 7], [48, 96, 240, 528]],
  regnetx_008: [16, [1, 3, 7, 5], [64, 128, 288, 672]],
  regnetx_016: [24, [2, 4, 10, 2], [72, 168, 408, 912]],
  regnetx_032: [48, [2, 6, 15, 2], [96, 192, 432, 1008]],
  regnetx_040: [40, [2, 5, 14, 2], [80, 240, 560, 1360]],
  regnetx_064: [56, [2, 4, 10, 1], [168, 392, 784, 1624]],
  regnetx_080: [120, [2, 5, 15, 1], [80, 240, 720, 1920]],
  regnetx_160: [128, [2, 6, 13, 1], [256, 512, 896, 2048]],
  regnety_002: [8, [1, 1, 4, 7], [24, 56, 152, 368]],
  regnety_004: [8, [1, 3, 6, 6], [48, 104, 208, 440]],
  regnety_006: [16, [1, 3, 7, 4], [48, 112, 256, 608]],
  regnety_008: [16, [1, 3, 8, 2], [64, 128, 320, 768]],
  regnety_016: [24, [2, 6, 17, 2], [48, 120, 336, 888]],
  regnety_032: [24, [2, 5, 13, 1], [72, 216, 576, 1512]],
  regnety_040: [64, [2, 6, 12, 2], [128, 192, 512, 1088]],
  regnety_064: [72, [2, 7, 14, 2], [144, 288, 576, 1296]],
  regnety_080: [56, [2, 4, 10, 1], [168, 448, 896, 2016]],
  regnety_120: [112, [2, 5, 11, 1], [224, 448, 896, 2240]],
  regnety_160: [112, [2, 4, 11, 1], [224, 448, 1232, 3024]],
  regnety_320: [232, [2, 5, 12, 1], [232, 696, 1392, 3712]],
};

function regnetOf([group, depths, widths]: Design, excites: boolean): TorchArchitecture {
  return (options) => {
    const net = torchBuilder(options);
    const stem = { name: 'stem', module: 'stem.conv', norm: 'stem.bn', filters: 32, size: 3, stride: 2 };
    let x = normalizedConvolution(net, net.input, { ...stem, activation: 'relu' });
    for (const [stage, filters] of widths.entries()) {
      for (let index = 0; index < (depths[stage] as number); index++) {
        const names = { name: `stage${stage + 1}_block${index + 1}`, within: `s${stage + 1}.b${index + 1}` };
        x = addBlock(net, x, {
          ...names,
          filters,
          groups: Math.ceil(filters / group),
          stride: index === 0 ? 2 : 1,
          excites,
        });
      }
    }
    return net.end(x, 'head.fc');
  };
}

interface Block {
  readonly name: string;
  /** The block's timm module path, such as `s1.b2`. */
  readonly within: string;
  readonly filters: number;
  readonly groups: number;
  readonly stride: number;
  /** Whether the block has squeeze-and-excitation. */
  readonly excites: boolean;
}

function addBlock(net: TorchBuilder, input: string, { name, within, filters, groups, stride, excites }: Block): string {
  const step = (x: string, n: number, how: object): string => {
    const module = `${within}.${n === 0 ? 'downsample' : `conv${n}`}`;
    return normalizedConvolution(net, x, {
      name: `${name}_${n}`,
      module: `${module}.conv`,
      norm: `${module}.bn`,
      filters,
      ...how,
    });
  };
  const shortcut = stride === 1 ? input : step(input, 0, { stride });
  let x = step(step(input, 1, { activation: 'relu' }), 2, { size: 3, stride, groups, activation: 'relu' });
  if (excites) {
    const modules = [`${within}.se.fc1`, `${within}.se.fc2`] as const;
    x = squeezeExcite(net, x, { name, modules, filters: net.channelsOf(input) / 4 });
  }
  const sum = net.add('Add', [shortcut, step(x, 3, {})], { name: `${name}_add` });
  return net.add('Activation', sum, { activation: 'relu', name: `${name}_out` });
}

export const regnet: TorchFamily = {
  title: 'RegNet',
  timm: Object.fromEntries(
    Object.entries(designs).map(([name, one]) => [name, regnetOf(one, name.startsWith('regnety'))]),
  ),
};
