// The registry of all layer types that Thaw imports, trains and exports, by Keras class name.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { activationLayer, leakyRelu, reluLayer, softmax } from './activation.ts';
import { attention } from './attention.ts';
import { attentivePooling } from './attentive-pooling.ts';
import { batchedMatmul } from './batched-matmul.ts';
import { convolution, convolution3d, depthwiseConv2d, separableConv2d } from './convolution.ts';
import { dense } from './dense.ts';
import { dropout } from './dropout.ts';
import { clip, pointwise } from './elementwise.ts';
import { joinWindows } from './join-windows.ts';
import type { ConfiguredLayer } from './layer-config.ts';
import type { LayerKind } from './layer-kind.ts';
import { add, concatenate, multiply } from './merging.ts';
import {
  batchNormalization,
  layerNormalization,
  normalization,
  rescaling,
  rmsNormalization,
  standardization,
} from './normalization.ts';
import { averagePooling, globalAveragePooling, globalMaxPooling, maxPooling } from './pooling.ts';
import { permute, roll } from './rearranging.ts';
import { reduction } from './reduction.ts';
import { rotary } from './rope.ts';
import { responseNormalization, scale } from './scaling.ts';
import { cropping, flatten, inputLayer, reshape, zeroPadding } from './shape.ts';
import { arithmetic, table } from './tables.ts';
import { take } from './take.ts';
import { embedding, meanTokens, positions, takeRow, takeToken, tiedDense, tokenTypes } from './tokens.ts';
import { windowAttention } from './window-attention.ts';

export const layerKinds: Readonly<Record<string, LayerKind>> = {
  InputLayer: inputLayer,
  ZeroPadding2D: zeroPadding,
  ZeroPadding3D: zeroPadding,
  Cropping2D: cropping,
  Cropping3D: cropping,
  Conv2D: convolution,
  Conv3D: convolution3d,
  DepthwiseConv2D: depthwiseConv2d,
  SeparableConv2D: separableConv2d,
  BatchNormalization: batchNormalization,
  Normalization: normalization,
  Dense: dense,
  ReLU: reluLayer,
  LeakyReLU: leakyRelu,
  Softmax: softmax,
  Activation: activationLayer,
  Rescaling: rescaling,
  Dropout: dropout,
  Add: add,
  Multiply: multiply,
  Concatenate: concatenate,
  MaxPooling2D: maxPooling,
  MaxPooling3D: maxPooling,
  AveragePooling2D: averagePooling,
  AveragePooling3D: averagePooling,
  GlobalAveragePooling2D: globalAveragePooling,
  GlobalAveragePooling3D: globalAveragePooling,
  GlobalMaxPooling2D: globalMaxPooling,
  GlobalMaxPooling3D: globalMaxPooling,
  Flatten: flatten,
  Reshape: reshape,
  LayerNormalization: layerNormalization,
  Standardization: standardization,
  RMSNormalization: rmsNormalization,
  Embedding: embedding,
  Positions: positions,
  TokenTypes: tokenTypes,
  Rotary: rotary,
  Attention: attention,
  AttentivePooling: attentivePooling,
  TakeRow: takeRow,
  MeanTokens: meanTokens,
  TakeToken: takeToken,
  TiedDense: tiedDense,
  JoinWindows: joinWindows,
  WindowAttention: windowAttention,
  Scale: scale,
  ResponseNormalization: responseNormalization,
  Permute: permute,
  Roll: roll,
  Take: take,
  Table: table,
  Arithmetic: arithmetic,
  Pointwise: pointwise,
  Clip: clip,
  Reduction: reduction,
  MatrixProduct: batchedMatmul,
};

/** Returns a layer's implementation. Throws ModelInvalid for an unsupported class. */
export function kindOf(layer: ConfiguredLayer): LayerKind {
  const kind = Object.hasOwn(layerKinds, layer.kind) ? layerKinds[layer.kind] : undefined;
  if (kind) return kind;
  throw new ThawError(
    'ModelInvalid',
    `${layer.path}: layer class "${layer.kind}" is not supported; known classes: ${Object.keys(layerKinds).join(', ')}`,
  );
}
