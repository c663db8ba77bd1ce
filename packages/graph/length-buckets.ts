// Length buckets: a text is padded to a length that depends only on its own token count, so it costs about that length
// and has bitwise identical features in any batch.

import { elementsOf } from '@thaw/common/tensors/tensor.ts';
import { blockSizeOf } from './block-size.ts';
import type { Graph, Partition } from './graph.ts';
import { inputShapeOf } from './grid.ts';
import type { Layer } from './layers/layer.ts';
import { withSequenceLength } from './sequence-length.ts';

/** Returns the bucket of a text: multiples of 4 from 8 to 32, and then four lengths per doubling, up to `lengthMax`. */
export function bucketLength(tokens: number, lengthMax: number): number {
  const step = Math.max(4, 2 ** (Math.ceil(Math.log2(tokens)) - 3));
  return Math.min(lengthMax, Math.max(8, Math.ceil(tokens / step) * step));
}

/** Number of texts that inference sorts into buckets at once. The last block of each bucket is padded. */
export const textsPerBatch = 1024;

/** A model for the texts of one bucket. */
export interface Bucket {
  readonly length: number;
  readonly graph: Graph;
  readonly blockSize: number;
}

/** Tokens in a block. Fewer would slow down the matmuls, and more would add padding to the last block of a bucket. */
const blockTokens = 1024;
const knownBuckets = new WeakMap<Graph, Map<number, Bucket>>();

/** Returns the model at a bucket's length. The result is memoized, because engines cache programs by graph. */
export function bucketOf(graph: Graph, length: number): Bucket {
  if (length === inputShapeOf(graph)[0]) return { length, graph, blockSize: blockSizeOf(graph) };
  const known = knownBuckets.get(graph) ?? new Map<number, Bucket>();
  const bucket = known.get(length) ?? {
    length,
    graph: withSequenceLength(graph, length) as Graph,
    blockSize: textsPerBlock(length, graph),
  };
  knownBuckets.set(graph, known.set(length, bucket));
  return bucket;
}

/** A GPU's block of short texts has at most this many, because each bucket ends with a padded one. */
const gpuTextsMax = 256;

/** The block's tokens are a multiple of the SIMD width, as with blockSizeOf(). */
function textsPerBlock(length: number, graph: Graph): number {
  const multiple = length % 8 === 0 ? 2 : 4;
  const [fullLength = 0] = inputShapeOf(graph);
  const gpuTokens = Math.min((graph.blockSize ?? 0) * fullLength, gpuTextsMax * length);
  return multiple * Math.ceil(Math.max(blockTokens, gpuTokens) / length / multiple);
}

/** Returns a partition of the full-length model for a bucket's model. */
export function partitionIn({ graph }: Bucket, partition: Partition): Partition {
  const boundaryFloats = boundarySizes(graph, partition).reduce((sum, floats) => sum + floats, 0);
  return { ...partition, boundaryFloats };
}

/** Returns the floats per sample of each boundary tensor. */
export function boundarySizes({ layers }: Graph, { boundary }: Partition): number[] {
  return boundary.map((path) => elementsOf(layers.find((layer) => layer.path === path)?.outputShape ?? []));
}

/** Layers whose output for a token does not depend on the padding after the text. */
const paddingFree = new Set(
  (
    'Embedding Positions TokenTypes Rotary Dense Dropout Activation ReLU Softmax Add Multiply Scale Rescaling Pointwise ' +
    'LayerNormalization RMSNormalization Standardization MeanTokens'
  ).split(' '),
);

function ignoresPadding({ kind, inputs, config }: Layer): boolean {
  if (kind === 'Attention') return inputs.length > 3 || config.causal === true;
  return kind === 'TakeToken' ? !config.place : paddingFree.has(kind);
}

const knownSupport = new WeakMap<Graph, boolean>();

/** Whether a model computes the same function at every length. A head that flattens the positions does not. */
export function supportsBuckets(graph: Graph): boolean {
  const known = knownSupport.get(graph);
  if (known !== undefined) return known;
  const shorter = withSequenceLength(graph, 1)?.layers;
  const hasPositions = new Set(
    graph.layers
      .filter(({ outputShape }, i) => `${outputShape}` !== `${shorter?.[i]?.outputShape}`)
      .map(({ path }) => path),
  );
  const readers = graph.layers.filter(({ inputs }) => inputs.some((input) => hasPositions.has(input)));
  const isSupported = shorter !== undefined && readers.every(ignoresPadding);
  knownSupport.set(graph, isSupported);
  return isSupported;
}
