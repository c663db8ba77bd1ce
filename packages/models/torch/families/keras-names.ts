// timm's MobileNetV2 and EfficientNet-B0. They share their builders and layer names with the Keras versions, and job
// files select layers by those names. This file maps each layer to its timm module (`blocks.2.0.conv_pw`).

import type { Graph } from '@thaw/graph/graph.ts';
import { efficientnetDepths, timmEfficientnetB0 } from '../../builtin/efficientnet-b0.ts';
import type { BuildOptions } from '../../builtin/layer-builder.ts';
import { mobilenetDepths, timmMobilenets, timmMobilenetV2 } from '../../builtin/mobilenet-v2.ts';
import { lastName } from '../../keras/stored-layer.ts';
import { classifierCut } from '../../sources/classifier-cut.ts';
import type { TorchArchitecture } from '../torch-architecture.ts';
import { plainWeight } from '../torch-weights.ts';

/** timm module names by layer name. */
type Modules = ReadonlyMap<string, string>;

/** timm's names for the parts of a block, with expansion (three convolutions) and without (two). */
interface BlockParts {
  readonly expanding: Readonly<Record<string, string>>;
  readonly plain: Readonly<Record<string, string>>;
}

const mobilenetParts: BlockParts = {
  expanding: {
    conv_pw: 'expand',
    bn1: 'expand_BN',
    conv_dw: 'depthwise',
    bn2: 'depthwise_BN',
    conv_pwl: 'project',
    bn3: 'project_BN',
  },
  plain: { conv_dw: 'depthwise', bn1: 'depthwise_BN', conv_pw: 'project', bn2: 'project_BN' },
};

const squeeze = { 'se.conv_reduce': 'se_reduce', 'se.conv_expand': 'se_expand' };
const efficientnetParts: BlockParts = {
  expanding: {
    conv_pw: 'expand_conv',
    bn1: 'expand_bn',
    conv_dw: 'dwconv',
    bn2: 'bn',
    ...squeeze,
    conv_pwl: 'project_conv',
    bn3: 'project_bn',
  },
  plain: { conv_dw: 'dwconv', bn1: 'bn', ...squeeze, conv_pw: 'project_conv', bn2: 'project_bn' },
};

export const efficientnetB0 = withModules(timmEfficientnetB0, efficientnetNames(efficientnetDepths));

export const mobilenetsV2: Readonly<Record<string, TorchArchitecture>> = Object.fromEntries(
  Object.entries(timmMobilenets).map(([name, variant]) => [
    name,
    withModules((options) => timmMobilenetV2(variant, options), mobilenetNames(mobilenetDepths(variant))),
  ]),
);

function withModules(build: (options: BuildOptions) => Graph, modules: Modules): TorchArchitecture {
  return (options) => {
    const graph = build(options);
    const stored = graph.layers.flatMap(({ path, weights }) =>
      weights.map(({ name }) => [name, plainWeight(name, { name: modules.get(lastName(path)) ?? '' })] as const),
    );
    return { graph, cut: classifierCut(graph), stored: new Map(stored) };
  };
}

/** Names for MobileNetV2. `depths`: how many blocks each stage has. */
function mobilenetNames(depths: readonly number[]): Modules {
  const before = (stage: number): number => depths.slice(0, stage).reduce((sum, count) => sum + count, 0);
  const ends = {
    conv_stem: 'Conv1',
    bn1: 'bn_Conv1',
    conv_head: 'Conv_1',
    bn2: 'Conv_1_bn',
    classifier: 'predictions',
  };
  return namesOf({ ends, parts: mobilenetParts, depths }, (stage, block) => {
    const index = before(stage) + block;
    return index === 0 ? 'expanded_conv' : `block_${index}`;
  });
}

/** Names for EfficientNet. `depths`: how many blocks each stage has. */
function efficientnetNames(depths: readonly number[]): Modules {
  const ends = {
    conv_stem: 'stem_conv',
    bn1: 'stem_bn',
    conv_head: 'top_conv',
    bn2: 'top_bn',
    classifier: 'predictions',
  };
  return namesOf(
    { ends, parts: efficientnetParts, depths },
    (stage, block) => `block${stage + 1}${String.fromCharCode(97 + block)}`,
  );
}

interface Naming {
  /** Layer names of the stem and the head, keyed by timm module. */
  readonly ends: Readonly<Record<string, string>>;
  readonly parts: BlockParts;
  readonly depths: readonly number[];
}

function namesOf({ ends, parts, depths }: Naming, blockName: (stage: number, block: number) => string): Modules {
  const blocks = depths.flatMap((count, stage) =>
    Array.from({ length: count }, (_, block) => {
      const blockParts = Object.entries(stage === 0 ? parts.plain : parts.expanding);
      return blockParts.map(
        ([part, name]) => [`${blockName(stage, block)}_${name}`, `blocks.${stage}.${block}.${part}`] as const,
      );
    }).flat(),
  );
  return new Map([...Object.entries(ends).map(([module, name]) => [name, module] as const), ...blocks]);
}
