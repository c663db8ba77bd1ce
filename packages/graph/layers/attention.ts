// Multi-head scaled dot-product attention over tokens, or over the patches of an image or clip. The layer has no
// weights: earlier layers project the queries, keys and values.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { softCap } from './activation.ts';
import type { Layer } from './layer.ts';
import { badConfig, type ConfiguredLayer, countOf, numberOf, sequencesOf } from './layer-config.ts';
import type { LayerKind, Ops, Shape, SharedConstant } from './layer-kind.ts';
import { patchGridOf, rope3d } from './rope-3d.ts';

/**
 * Scaled dot-product attention (Vaswani et al., 2017). The inputs are queries, keys, values and optionally the token
 * IDs, whose negative entries are masked as padding. Options:
 * - `apart`: padding separates packed sequences, which cannot attend to each other.
 * - `key_heads`: grouped-query attention (GQA). Adjacent query heads share a key/value head (Ainslie et al., 2023).
 * - `grid`: the positions are patches of a clip, with full attention and 3D RoPE.
 * - `sequences`: a sample consists of this many sequences of equal length, which cannot attend to each other.
 * - `causal`: causal mask. `window` restricts it to a sliding window of that many positions.
 * - `scale`: factor on the scores; the default is 1 / sqrt(head dimension). `cap` soft-caps the scores.
 * During generation, the fourth input may have the shape [samples, queries, keys]. It then defines the whole mask.
 */
export const attention: LayerKind = {
  isCustom: true,
  outputShape(layer, inputs) {
    const [queries, keys, values] = inputs;
    if (!queries || !keys || !values || inputs.length > 4)
      throw new ThawError('ModelInvalid', `${layer.path}: found ${plural(inputs.length, 'input')}; expected 3 or 4`);
    if ((queries[1] as number) % countOf(layer, 'heads') !== 0)
      throw new ThawError(
        'ModelInvalid',
        `${layer.path}: hidden size ${queries[1]} is not divisible by ${layer.config.heads} heads`,
      );
    if ((queries[0] as number) % sequencesOf(layer) !== 0 || (sequencesOf(layer) > 1 && inputs.length > 3))
      throw badConfig(layer, 'sequences', `a divisor of ${queries[0]}, and no padding mask`);
    checkGridOptions(layer, inputs);
    windowOf(layer);
    return [queries[0] as number, (values[1] as number) * queryGroupSize(layer)];
  },
  dropsItself: true,
  run(ops, { layer, inputs, mask, compiled, shared = (_key, make) => make() }) {
    const separated = (x: tf.Tensor): tf.Tensor => {
      const [batch = 0, length = 0, size = 0] = x.shape;
      return ops.reshape(x, [batch * sequences, length / sequences, size]);
    };
    const sequences = sequencesOf(layer);
    const outputShape = [inputs[0]?.shape[0] as number, inputs[0]?.shape[1] as number];
    const [queries, keys, values, tokenIds] = (sequences === 1 ? inputs : inputs.map(separated)) as [
      tf.Tensor3D,
      tf.Tensor3D,
      tf.Tensor3D,
      tf.Tensor?,
    ];
    const heads = countOf(layer, 'heads');
    const keyHeads = heads / queryGroupSize(layer);
    const [samples, positions, width] = queries.shape;
    const splitHeads = (x: tf.Tensor3D, heads = keyHeads): tf.Tensor =>
      ops.transpose(ops.reshape(x, [samples, x.shape[1], heads, x.shape[2] / heads]), [0, 2, 1, 3]);
    // Query heads that share a key head are folded into the sequence axis for the matmul.
    const foldGroups = (x: tf.Tensor): tf.Tensor =>
      heads === keyHeads
        ? x
        : ops.reshape(x, [samples, keyHeads, queryGroupSize(layer) * positions, x.shape[3] as number]);
    const unfoldGroups = (x: tf.Tensor): tf.Tensor =>
      heads === keyHeads ? x : ops.reshape(x, [samples, heads, positions, x.shape[3] as number]);
    const grid = patchGridOf(layer, positions);
    const rotate = grid ? rope3d(ops, grid, width / heads, compiled !== undefined) : (x: tf.Tensor) => x;
    const joinHeads = (x: tf.Tensor): tf.Tensor =>
      ops.reshape(ops.transpose(x, [0, 2, 1, 3]), [...outputShape, values.shape[2] * queryGroupSize(layer)]);
    const tokenMask = (ids: tf.Tensor): tf.Tensor => {
      const build = () => (layer.config.apart === true ? packedSequenceMask(ops, ids, shared) : paddingMask(ops, ids));
      return compiled?.inFloat32(build) ?? build();
    };
    const scale = numberOf(layer, 'scale', 1 / Math.sqrt(width / heads));
    const drops = mask !== null && layer.dropout;
    const isSelfAttention = keys.shape[1] === positions && keys.shape[2] === values.shape[2];
    if (compiled?.attention && isFusableAttention(layer) && isSelfAttention && !drops) {
      const attended = compiled.attention({
        queries: rotate(splitHeads(queries, heads)),
        keys: rotate(splitHeads(keys)),
        values: splitHeads(values),
        bias: tokenIds ? ops.sub(ops.zeros([positions, 1]), tokenMask(tokenIds)) : null,
        scale,
        isCausal: layer.config.causal === true,
      });
      return joinHeads(attended);
    }
    const scaled = ops.mul(rotate(splitHeads(queries, heads)), scale);
    if (grid && !drops)
      return joinHeads(chunkedAttention(ops, { scaled, keys: rotate(splitHeads(keys)), values: splitHeads(values) }));
    let scores = softCap(
      ops,
      layer,
      unfoldGroups(ops.matMul(foldGroups(scaled), rotate(splitHeads(keys)), false, true)),
    );
    // Masks are subtracted, never added: TensorFlow fuses a rank-4 matmul and an addition into one operation that takes
    // 200 times as long.
    if (layer.config.causal === true && tokenIds?.rank !== 3) {
      const sizes = [positions, keys.shape[1], windowOf(layer)] as const;
      scores = ops.sub(
        scores,
        shared(`causal mask ${sizes}`, () => causalMask(ops, ...sizes)),
      );
    }
    if (tokenIds) scores = ops.sub(scores, tokenMask(tokenIds));
    const probabilities = ops.softmax(scores);
    const afterDropout = drops ? ops.mul(probabilities, mask(layer, probabilities.shape)) : probabilities;
    return joinHeads(unfoldGroups(ops.matMul(foldGroups(afterDropout), splitHeads(values))));
  },
  keras: ({ config, ...layer }) => ({
    heads: countOf({ ...layer, config }, 'heads'),
    causal: config.causal === true,
    ...(config.key_heads !== undefined && { key_heads: config.key_heads }),
    ...(config.grid !== undefined && { grid: config.grid }),
    ...(config.sequences !== undefined && { sequences: config.sequences }),
    ...(config.window !== undefined && { window: config.window }),
    ...(config.scale !== undefined && { scale: config.scale }),
    ...(config.cap !== undefined && { cap: config.cap }),
  }),
};

/** Returns the number of attention scores of one sample: one per head and pair of positions in a sequence. */
export function attentionScores(layer: Layer): number {
  return (countOf(layer, 'heads') * (layer.outputShape[0] as number) ** 2) / sequencesOf(layer);
}

/** The limits of cuDNN's attention on every GPU that has it. Shorter sequences would not fill half of one of its tiles. */
const fusedLimits = { headSizeStep: 8, headSizeMax: 128, positionsMin: 32 };

/** Whether cuDNN's attention supports a layer's options and shapes. With a mask, it needs an even number of positions. */
export function isFusableAttention(layer: Layer): boolean {
  if (layer.kind !== 'Attention') return false;
  const [length = 0, width = 0] = layer.outputShape;
  const [positions, headSize] = [length / sequencesOf(layer), width / countOf(layer, 'heads')];
  const fitsHeads = headSize % fusedLimits.headSizeStep === 0 && headSize <= fusedLimits.headSizeMax;
  const fitsLength = positions >= fusedLimits.positionsMin && (layer.inputs.length === 3 || positions % 2 === 0);
  return fitsHeads && fitsLength && numberOf(layer, 'cap', 0) === 0 && windowOf(layer) >= positions;
}

/** Bytes per sample of the workspace of cuDNN's deterministic backward pass: 16-bit scores, padded to tiles of 64. */
export function fusedWorkspaceBytes(layer: Layer): number {
  const positions = (layer.outputShape[0] as number) / sequencesOf(layer);
  return 2 * sequencesOf(layer) * countOf(layer, 'heads') * (64 * Math.ceil(positions / 64)) ** 2;
}

/** Returns the sliding-window size, including the query's own position, or infinity if there is no window. */
export function windowOf(layer: ConfiguredLayer): number {
  if (layer.config.window === undefined) return Number.POSITIVE_INFINITY;
  if (layer.config.causal === true) return countOf(layer, 'window');
  throw badConfig(layer, 'window', 'no window unless causal is set');
}

/** Returns the number of query heads per key/value head. */
function queryGroupSize(layer: ConfiguredLayer): number {
  const heads = countOf(layer, 'heads');
  const groupSize = heads / countOf(layer, 'key_heads', heads);
  if (Number.isInteger(groupSize)) return groupSize;
  throw badConfig(layer, 'key_heads', `a divisor of ${heads}`);
}

/** Rejects text-only options on a patch grid, which supports only unmasked multi-head attention. */
function checkGridOptions(layer: ConfiguredLayer, inputs: readonly Shape[]): void {
  const [[positions = 0] = []] = inputs;
  if (patchGridOf(layer, positions / sequencesOf(layer)) === null) return;
  if (numberOf(layer, 'cap', 0) !== 0) throw badConfig(layer, 'cap', 'no cap when grid is set');
  if (queryGroupSize(layer) === 1 && layer.config.causal !== true && inputs.length === 3) return;
  throw badConfig(layer, 'grid', 'no grid together with key_heads, causal or a padding mask');
}

/**
 * Maximum number of attention scores held at once per clip (128 MB). A clip of 64 frames at 256 x 256 has 32 times as
 * many. The limit does not depend on the batch size, which is dynamic in exported models.
 */
export const scoresMax = 2 ** 25;

interface SplitHeads {
  /** Queries divided by sqrt(head dimension). All three tensors are [samples, heads, positions, width]. */
  readonly scaled: tf.Tensor;
  readonly keys: tf.Tensor;
  readonly values: tf.Tensor;
}

/** Computes attention in chunks of queries, so that at most `maxScores` scores per clip are in memory at once. */
export function chunkedAttention(ops: Ops, { scaled, keys, values }: SplitHeads, maxScores = scoresMax): tf.Tensor {
  const [samples = 0, heads = 0, positions = 0, width = 0] = scaled.shape;
  const attend = (queries: tf.Tensor): tf.Tensor =>
    ops.matMul(ops.softmax(ops.matMul(queries, keys, false, true)), values);
  const chunkSize = Math.max(1, Math.floor(maxScores / (heads * positions)));
  if (chunkSize >= positions) return attend(scaled);
  const parts = Array.from({ length: Math.ceil(positions / chunkSize) }, (_, part) => {
    const rows = Math.min(chunkSize, positions - part * chunkSize);
    return attend(ops.slice(scaled, [0, 0, part * chunkSize, 0], [samples, heads, rows, width]));
  });
  return ops.concat(parts, 2);
}

/** Subtracted from the score of a masked position, so that its softmax weight is zero. */
const maskPenalty = 1e9;

/**
 * Builds the causal and sliding-window mask. The queries are the last positions of the key sequence, because during
 * generation the earlier positions come from the KV cache.
 */
function causalMask(ops: Ops, queries: number, keys: number, window: number): tf.Tensor {
  const values = new Float32Array(queries * keys);
  for (let i = 0; i < queries; i++) {
    const next = keys - queries + i + 1;
    values.fill(maskPenalty, i * keys, i * keys + Math.max(0, next - window));
    values.fill(maskPenalty, i * keys + next, (i + 1) * keys);
  }
  return ops.tensor(values, [1, 1, queries, keys]);
}

/** Builds the padding mask: relu(-id) is 0 for a token and at least 1 for padding. */
function paddingMask(ops: Ops, tokenIds: tf.Tensor): tf.Tensor {
  const [samples = 0, ...positions] = tokenIds.shape;
  const shape = [samples, 1, ...[1, ...positions].slice(-2)];
  return ops.reshape(ops.mul(ops.minimum(ops.relu(ops.neg(tokenIds)), 1), maskPenalty), shape);
}

/**
 * Builds the block-diagonal mask for packed sequences, which are separated by a padding position. A cumulative sum of
 * the padding gives each sequence an even ID and each padding position an odd ID, so no token attends to padding.
 */
function packedSequenceMask(ops: Ops, tokenIds: tf.Tensor, shared: SharedConstant): tf.Tensor {
  const [samples = 0, positions = 0] = tokenIds.shape;
  const upperTriangle = shared(`upper triangle ${positions}`, () => {
    const isUpper = (_: unknown, i: number): number => Number(Math.floor(i / positions) <= i % positions);
    return ops.tensor2d(Float32Array.from({ length: positions * positions }, isUpper), [positions, positions]);
  });
  const isPadding = ops.minimum(ops.relu(ops.neg(tokenIds)), 1) as tf.Tensor2D;
  const sequenceIds = ops.sub(ops.mul(ops.matMul(isPadding, upperTriangle), 2), isPadding);
  const idDifferences = ops.sub(
    ops.reshape(sequenceIds, [samples, 1, positions, 1]),
    ops.reshape(sequenceIds, [samples, 1, 1, positions]),
  );
  return ops.mul(ops.minimum(ops.square(idDifferences), 1), maskPenalty);
}
