// Embedding and output layers of language models. The input is a sequence of token IDs stored as floats; a negative ID
// is padding.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { softCap } from './activation.ts';
import { badConfig, type ConfiguredLayer, countOf, layerError, numberOf, sequencesOf } from './layer-config.ts';
import { first, type LayerKind, onlyInput, type Shape } from './layer-kind.ts';
import { standardizeLastAxis } from './normalization.ts';
import { sequenceMatmul } from './sequence-matmul.ts';

/** Token embedding: maps IDs of shape [positions] to [positions, width]. */
export const embedding: LayerKind = {
  outputShape: (layer, inputs) => [...requireSequence(layer, inputs), countOf(layer, 'output_dim')],
  weights: (layer) => [
    { name: 'embeddings', shape: [countOf(layer, 'input_dim'), countOf(layer, 'output_dim')], role: 'kernel' },
  ],
  run(ops, { inputs: [ids], weight, layer }) {
    const indices = ops.cast(ops.relu(ops.reshape(ids as tf.Tensor, [-1])), 'int32') as tf.Tensor1D;
    return ops.reshape(ops.gather(weight('embeddings'), indices), [-1, ...layer.outputShape]);
  },
  keras: (layer) => ({ input_dim: countOf(layer, 'input_dim'), output_dim: countOf(layer, 'output_dim') }),
};

/** Adds learned absolute position embeddings, starting at row `offset` of the table (2 for RoBERTa), to each sequence. */
export const positions: LayerKind = {
  isCustom: true,
  outputShape(layer, inputs) {
    const input = matrixOf(layer, inputs);
    const sequenceLength = (input[0] as number) / sequencesOf(layer);
    if (!Number.isInteger(sequenceLength)) throw badConfig(layer, 'sequences', `a divisor of ${input[0]}`);
    const maxLength = countOf(layer, 'input_dim') - numberOf(layer, 'offset', 0);
    requireLength(layer, sequenceLength, maxLength);
    return input;
  },
  weights: (layer, inputs) => [
    { name: 'embeddings', shape: [countOf(layer, 'input_dim'), matrixOf(layer, inputs)[1] as number], role: 'kernel' },
  ],
  run(ops, call) {
    const [x, sequences] = [first(call), sequencesOf(call.layer)];
    const [length = 0, width = 0] = call.layer.outputShape;
    const table = call.weight('embeddings') as tf.Tensor2D;
    const rows = ops.slice(table, [numberOf(call.layer, 'offset', 0), 0], [length / sequences, width]);
    if (sequences === 1) return ops.add(x, rows);
    const separated = ops.reshape(x, [(x.shape[0] as number) * sequences, length / sequences, width]);
    return ops.reshape(ops.add(separated, rows), x.shape);
  },
  keras: (layer) => ({
    input_dim: countOf(layer, 'input_dim'),
    offset: numberOf(layer, 'offset', 0),
    ...(sequencesOf(layer) > 1 && { sequences: sequencesOf(layer) }),
  }),
};

/**
 * Adds BERT's token type (segment) embeddings: type 0 through the first separator, and type 1 after it. The model thus
 * derives the types of a question and its context itself, and a single text is all type 0. The inputs are the token
 * embeddings and the token IDs.
 */
export const tokenTypes: LayerKind = {
  isCustom: true,
  outputShape(layer, [embeddings, ...texts]) {
    const shape = matrixOf(layer, embeddings ? [embeddings] : []);
    if (texts.length === 1 && texts[0]?.join() === String(shape[0])) return shape;
    const found = `found [${texts.join('] and [')}] for embeddings of shape [${shape}]`;
    throw new ThawError('ModelInvalid', `${layer.path}: ${found}; expected token IDs of the same sequence length`);
  },
  weights: (layer, inputs) => [
    { name: 'embeddings', shape: [countOf(layer, 'input_dim'), inputs[0]?.[1] as number], role: 'kernel' },
  ],
  run(ops, { inputs, weight, layer }) {
    const [embeddings, text] = inputs as [tf.Tensor3D, tf.Tensor2D];
    const [, sequenceLength] = text.shape;
    const ids = ops.cast(ops.cast(ops.relu(text), 'int32'), 'float32');
    const isNotSeparator = ops.minimum(ops.square(ops.sub(ids, numberOf(layer, 'separator', 0))), 1);
    const earlier = Float32Array.from({ length: sequenceLength * sequenceLength }, (_, i) =>
      Number(i % sequenceLength > Math.floor(i / sequenceLength)),
    );
    const separatorsBefore = ops.matMul(
      ops.sub(1, isNotSeparator) as tf.Tensor2D,
      ops.tensor2d(earlier, [sequenceLength, sequenceLength]),
    );
    const types = ops.cast(ops.reshape(ops.minimum(separatorsBefore, 1), [-1]), 'int32') as tf.Tensor1D;
    return ops.add(embeddings, ops.reshape(ops.gather(weight('embeddings'), types), [-1, ...layer.outputShape]));
  },
  keras: (layer) => ({ input_dim: countOf(layer, 'input_dim'), separator: numberOf(layer, 'separator', 0) }),
};

/** LM head tied to the Embedding layer at the path `of`. Returns logits, soft-capped if `cap` is set. */
export const tiedDense: LayerKind = {
  isCustom: true,
  outputShape: (layer, inputs) => [...matrixOf(layer, inputs).slice(0, -1), countOf(layer, 'units')],
  run(ops, call) {
    const table = call.value(`${call.layer.config.of}/embeddings`) as tf.Tensor2D;
    return softCap(ops, call.layer, sequenceMatmul(ops, first(call), table, true));
  },
  keras: (layer) => ({ units: countOf(layer, 'units'), of: layer.config.of, cap: numberOf(layer, 'cap', 0) }),
};

/** Selects one row of a multi-row sample, such as its token IDs or its per-token targets. */
export const takeRow = rowSelection('row');

/** Selects the hidden state at the position `place`, such as BERT's [CLS] token. */
export const takeToken = rowSelection('place');

/**
 * Mean pooling over the tokens that are not padding, followed by layer normalization without parameters. `residual`
 * times the first token is added to the mean. The inputs are the hidden states and the token IDs.
 */
export const meanTokens: LayerKind = {
  isCustom: true,
  outputShape: (layer, inputs) => tokenTypes.outputShape(layer, inputs).slice(1),
  run(ops, { inputs, layer }) {
    const [states, text] = inputs as [tf.Tensor3D, tf.Tensor2D];
    const [samples, sequenceLength, width] = states.shape;
    const isToken = ops.reshape(ops.sub(1, ops.minimum(ops.relu(ops.neg(text)), 1)), [samples, sequenceLength, 1]);
    const tokenShare = ops.maximum(ops.mean(isToken, 1), 2 ** -20);
    const mean = ops.div(ops.mean(ops.mul(states, isToken), 1), tokenShare);
    const firstToken = ops.reshape(ops.slice(states, [0, 0, 0], [samples, 1, width]), [samples, width]);
    return standardizeLastAxis(ops, ops.add(mean, ops.mul(firstToken, numberOf(layer, 'residual', 0))), 1e-12);
  },
  keras: (layer) => ({ residual: numberOf(layer, 'residual', 0) }),
};

function requireSequence(layer: ConfiguredLayer, inputs: readonly Shape[]): Shape {
  const input = onlyInput(layer, inputs);
  if (input.length === 1) return input;
  throw layerError(layer, `found an input of shape [${input}]; expected [positions]`);
}

function matrixOf(layer: ConfiguredLayer, inputs: readonly Shape[]): Shape {
  const input = onlyInput(layer, inputs);
  if (input.length === 2) return input;
  throw layerError(layer, `found an input of shape [${input}]; expected [positions, width]`);
}

/** Takes the row of a matrix whose index is the setting `key`. */
function rowSelection(key: string): LayerKind {
  return {
    isCustom: true,
    outputShape: (layer, inputs) => matrixOf(layer, inputs).slice(1),
    run(ops, call) {
      const x = first(call) as tf.Tensor3D;
      const [samples = 0, , width = 0] = x.shape;
      return ops.reshape(ops.slice(x, [0, numberOf(call.layer, key, 0), 0], [samples, 1, width]), [samples, width]);
    },
    keras: (layer) => ({ [key]: numberOf(layer, key, 0) }),
  };
}

export function requireLength({ path }: ConfiguredLayer, length: number, maxLength: number): void {
  if (length <= maxLength) return;
  throw new ThawError('ModelInvalid', `${path}: found a sequence length of ${length}; expected at most ${maxLength}`);
}
