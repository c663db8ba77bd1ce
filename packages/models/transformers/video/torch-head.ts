// Translates the pooling and head of a video classifier to PyTorch source, one statement per layer. As in Thaw, channels
// are last. Pure.

import { transposed } from '@thaw/common/tensors/layouts.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import { kerasName } from '@thaw/graph/keras-name.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { activationOf, booleanOf, countOf, numberOf, sizesOf } from '@thaw/graph/layers/layer-config.ts';

export interface TorchHead {
  /** The class `Head`, after the definitions that it uses. It maps the patch grid to logits. */
  readonly source: string;
  /** Returns its state dict. */
  tensors(weights: Weights): Weights;
}

interface TorchLayer {
  /** The layer's output, before any activation. */
  readonly value: string;
  /** The constructor of its module, if it has weights. */
  readonly module?: string;
  /** A function or class that it needs. */
  readonly definition?: string;
}

interface Call {
  readonly layer: Layer;
  /** The name of its module. */
  readonly self: string;
  /** The variables of its inputs. `x` is the first. */
  readonly inputs: readonly string[];
  readonly x: string;
  /** The number of channels of `x`. */
  readonly channels: number;
}

const averagePool = `def average_pool(x, window):
    """Averages cells of [batch, time, height, width, channels]. Cells at the borders may be smaller."""
    missing = [-size % cell for size, cell in zip(x.shape[1:4], window)]
    padding = [side for count in reversed(missing) for side in (count // 2, count - count // 2)]
    x = x.movedim(-1, 1)
    sums, counts = (F.avg_pool3d(F.pad(one, padding), window) for one in (x, torch.ones_like(x[:1, :1])))
    return (sums / counts).movedim(1, -1)`;

const attentivePooling = `class AttentivePooling(nn.Module):
    """Each head attends over all positions with a learned query, and projects its weighted mean."""

    def __init__(self, channels, heads):
        super().__init__()
        self.query = nn.Parameter(torch.zeros(heads, channels))
        self.weight = nn.Parameter(torch.zeros(channels, channels))
        self.bias = nn.Parameter(torch.zeros(channels))

    def forward(self, x):
        x = x.flatten(1, -2)
        means = (self.query @ x.mT).softmax(-1) @ x
        projections = self.weight.unflatten(0, (len(self.query), -1))
        return torch.einsum("bhc,hoc->bho", means, projections).flatten(1) + self.bias`;

const translations: Readonly<Record<string, (call: Call) => TorchLayer>> = {
  // Every head pools cells that do not overlap.
  AveragePooling3D: ({ layer, x }) => ({
    value: `average_pool(${x}, (${sizesOf(layer, 'pool_size', 2).join(', ')}))`,
    definition: averagePool,
  }),
  GlobalAveragePooling3D: ({ x }) => ({ value: `${x}.mean((1, 2, 3))` }),
  GlobalMaxPooling3D: ({ x }) => ({ value: `${x}.amax((1, 2, 3))` }),
  AttentivePooling: ({ layer, self, x, channels }) => ({
    value: `${self}(${x})`,
    module: `AttentivePooling(${channels}, heads=${countOf(layer, 'heads')})`,
    definition: attentivePooling,
  }),
  Dense: ({ layer, self, x, channels }) => ({
    value: `${self}(${x})`,
    module: `nn.Linear(${channels}, ${countOf(layer, 'units')}${booleanOf(layer, 'use_bias', true) ? '' : ', bias=False'})`,
  }),
  BatchNormalization: ({ layer, self, x, channels }) => ({
    value: `${self}(${x}.movedim(-1, 1)).movedim(1, -1)`,
    module: `nn.BatchNorm${layer.outputShape.length > 2 ? 3 : 1}d(${channels}, eps=${numberOf(layer, 'epsilon', 1e-3)})`,
  }),
  Cropping2D({ layer, x }) {
    const ranges = (layer.config.cropping as readonly (readonly number[])[]).map(
      ([before, after]) => `${before || ''}:${after ? -after : ''}`,
    );
    return { value: `${x}[:, ${ranges.join(', ')}]` };
  },
  Rescaling({ layer, x }) {
    const offset = numberOf(layer, 'offset', 0);
    return { value: `${numberOf(layer, 'scale')} * ${x}${offset === 0 ? '' : ` + ${offset}`}` };
  },
  Reshape: ({ layer, x }) => ({ value: `${x}.reshape(-1, ${layer.outputShape.join(', ')})` }),
  Flatten: ({ x }) => ({ value: `${x}.flatten(1)` }),
  Add: ({ inputs }) => ({ value: inputs.join(' + ') }),
  Concatenate: ({ inputs }) => ({ value: `torch.cat([${inputs.join(', ')}], -1)` }),
  Dropout: ({ layer, x }) => ({ value: `F.dropout(${x}, ${numberOf(layer, 'rate')}, self.training)` }),
  Activation: ({ x }) => ({ value: x }),
};

const parameterNames: Readonly<Record<string, string>> = {
  kernel: 'weight',
  gamma: 'weight',
  beta: 'bias',
  moving_mean: 'running_mean',
  moving_variance: 'running_var',
};

/** `head` has the layers after `features`. Returns null if one has no translation, or the last is not a Dense layer. */
export function torchHead(features: Layer, head: readonly Layer[]): TorchHead | null {
  const last = head.at(-1);
  if (last?.kind !== 'Dense') return null;
  const known = new Map([features, ...head].map((layer) => [layer.path, layer]));
  const nameOf = (path: string): string => (path === features.path ? 'grid' : kerasName(path).replace(/^head_/, ''));
  const [definitions, modules, statements] = [new Set<string>(), [] as string[], [] as string[]];
  for (const layer of head) {
    const translate = translations[layer.kind];
    if (!translate || !layer.inputs.every((input) => known.has(input))) return null;
    const [name, inputs] = [nameOf(layer.path), layer.inputs.map(nameOf)];
    const channels = known.get(layer.inputs[0] as string)?.outputShape.at(-1) as number;
    const call = { layer, self: `self.${name}`, inputs, x: inputs[0] as string, channels };
    const { value, module, definition } = translate(call);
    if (definition) definitions.add(definition);
    if (module) modules.push(`self.${name} = ${module}`);
    statements.push(layer === last ? `return ${value}` : `${name} = ${activated(value, layer)}`);
  }
  const source = `class Head(nn.Module):
    """Maps the encoder's features, [batch, time, height, width, channels], to logits."""

    def __init__(self):
        super().__init__()
        ${modules.join('\n        ')}

    def forward(self, grid):
        ${statements.join('\n        ')}`;
  const stateOf = (layer: Layer, weights: Weights) =>
    layer.weights.map(({ name }) => {
      const [parameter, tensor] = [name.slice(layer.path.length + 1), weights.get(name) as Tensor];
      const key = `${nameOf(layer.path)}.${parameterNames[parameter] ?? parameter}`;
      return [key, tensor.shape.length === 2 ? transposed(tensor) : tensor] as const;
    });
  return {
    source: [...definitions, source].join('\n\n\n'),
    tensors: (weights) => new Map(head.flatMap((layer) => stateOf(layer, weights))),
  };
}

/** torch.nn.functional has every activation of a job file's head under the same name. */
function activated(value: string, layer: Layer): string {
  const activation = activationOf(layer);
  return activation === 'linear' ? value : `F.${activation}(${value}${activation === 'softmax' ? ', -1' : ''})`;
}
