// Recognizes a transformers video encoder in a trained graph, and converts it back. The graph alone decides, because the
// folder of a trained video model has no config.json.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { activationOf, countOf, numberOf, sequencesOf, sizesOf } from '@thaw/graph/layers/layer-config.ts';
import { withSegments } from '@thaw/graph/segments.ts';
import { transformerFamilies } from '../../families.ts';
import { clipFeatures, clipGraph } from '../clip-graph.ts';
import type { ClipFacts, ClipFamily, ClipSize, Tensors, TorchEncoder } from '../family.ts';
import { toOriginLayout } from '../layouts.ts';
import { originName } from '../tensor-names.ts';

export interface VideoEncoder {
  /** The encoder as it was trained, with only the blocks before its cut. */
  readonly facts: ClipFacts;
  readonly torch: TorchEncoder;
  /** The size of one segment. The encoder reads each segment on its own. */
  readonly size: ClipSize;
  readonly segments: number;
  /** The graph's layers up to the patch grid. All others are the head. */
  readonly layers: readonly Layer[];
}

/** Returns null unless the graph starts with the encoder of a family that can be exported, up to its patch grid. */
export function videoEncoderOf(graph: Graph): VideoEncoder | null {
  const layers = graph.layers.slice(0, graph.layers.findIndex(({ path }) => ownName(path) === clipFeatures) + 1);
  const sizes = sizesIn(layers);
  if (!sizes) return null;
  const [frames = 0, height = 0, width = 0] = inputShapeOf(graph);
  // Some attention layers span a whole segment, and none spans more.
  const segments = Math.min(...layers.filter(({ kind }) => kind === 'Attention').map(sequencesOf));
  const size = { frames: frames / segments, height, width };
  for (const family of transformerFamilies.filter((one): one is ClipFamily => 'torch' in one)) {
    const facts = { ...family.config.parse({}), ...sizes, family };
    const encoder = family.torch && { facts, torch: family.torch, size, segments, layers };
    if (encoder && hasOwnLayers(encoder)) return encoder;
  }
  return null;
}

/** Returns the tensors of the encoder's own transformers class. */
export function encoderTensors({ facts, torch, layers }: VideoEncoder, weights: Weights): Weights {
  const tensors: Tensors = new Map();
  for (const { name } of layers.flatMap((layer) => layer.weights)) {
    const stored = originName(facts, `backbone/${ownName(name)}`) as string;
    const tensor = weights.get(name) as Tensor;
    tensors.set(
      stored.slice(facts.family.names.backbone.length),
      name.endsWith('/kernel') ? toOriginLayout(tensor) : tensor,
    );
  }
  torch.complete(tensors, facts);
  return tensors;
}

/** Each job that continues from a trained model adds a prefix to its layers' names. */
function ownName(path: string): string {
  return path.replace(/^backbone\/(backbone_)*/, '');
}

function sizesIn(layers: readonly Layer[]) {
  const [patches, attention, mlp, norm] = ['patches', 'block_0_attention', 'block_0_mlp1', 'norm'].map((name) =>
    layers.find(({ path }) => ownName(path) === name),
  );
  if (patches?.kind !== 'Conv3D' || !attention || !mlp || !norm) return null;
  const [tubelet = 1, patch = 1] = sizesOf(patches, 'kernel_size', 1);
  return {
    blocks: layers.filter(({ path }) => /^block_\d+_add2$/.test(ownName(path))).length,
    heads: countOf(attention, 'heads'),
    width: countOf(patches, 'filters'),
    inner: countOf(mlp, 'units'),
    epsilon: numberOf(norm, 'epsilon'),
    tubelet,
    patch,
  };
}

function hasOwnLayers({ layers, facts, size, segments }: VideoEncoder): boolean {
  try {
    const expected = withSegments(clipGraph(facts, size), { from: 1, to: segments });
    return structureOf(expected.layers) === structureOf(layers);
  } catch (thrown) {
    // The sizes of another family's model may be impossible in this one.
    if (thrown instanceof ThawError && thrown.code === 'ModelInvalid') return false;
    throw thrown;
  }
}

function structureOf(layers: readonly Layer[]): string {
  return JSON.stringify(
    layers.map((layer) => [
      ownName(layer.path),
      layer.kind,
      layer.outputShape,
      activationOf(layer),
      sequencesOf(layer),
      layer.config.grid,
    ]),
  );
}
