// Max and average pooling of images and clips, windowed or global. Clips do not use tfjs' avgPool3d, whose gradient is
// wrong with padding.

import type * as tf from '@tensorflow/tfjs-core';
import { alongTime, eachFrame } from './frames.ts';
import { axesOf, booleanOf, type ConfiguredLayer, type Padding, paddingOf, sizesOf } from './layer-config.ts';
import { dataFormat, first, type LayerKind, type Ops, spatialInput } from './layer-kind.ts';
import { sameSliding, slidingOutputShape } from './window.ts';

interface Pool {
  readonly window: [number, number];
  readonly strides: [number, number];
  readonly padding: Padding;
}
type PoolImages = (ops: Ops, x: tf.Tensor4D, how: Pool) => tf.Tensor;

interface Windows {
  readonly window: readonly number[];
  readonly strides: readonly number[];
  readonly padding: Padding;
}

function windowsOf(layer: ConfiguredLayer): Windows {
  const window = sizesOf(layer, 'pool_size', 2);
  return { window, strides: sizesOf(layer, 'strides', window), padding: paddingOf(layer) };
}

function pooling(pool: PoolImages): LayerKind {
  return {
    outputShape: (layer, inputs) => [
      ...slidingOutputShape(layer, inputs, 'pool_size'),
      spatialInput(layer, inputs).channels,
    ],
    run: (ops, call) => poolWindows(ops, { x: first(call), pool }, windowsOf(call.layer)),
    keras(layer) {
      const { window, strides, padding } = windowsOf(layer);
      return { pool_size: window, strides, padding, ...dataFormat };
    },
  };
}

/** Pools an image, or a clip separably: first each frame, then along time. */
function poolWindows(
  ops: Ops,
  { x, pool }: { readonly x: tf.Tensor; readonly pool: PoolImages },
  { window, strides, padding }: Windows,
): tf.Tensor {
  const [window2, strides2] = [window, strides].map((sizes) => sizes.slice(-2)) as [Pool['window'], Pool['strides']];
  const poolImages = (images: tf.Tensor4D) => pool(ops, images, { window: window2, strides: strides2, padding });
  if (window.length === 2) return poolImages(x as tf.Tensor4D);
  const [frames, stride] = [window[0] as number, strides[0] as number];
  const isSpatialIdentity = Math.max(...window2, ...strides2) === 1;
  const pooled = isSpatialIdentity ? x : eachFrame(ops, x, poolImages);
  if (frames === 1 && stride === 1) return pooled;
  return alongTime(ops, pooled, (columns) =>
    pool(ops, columns, { window: [frames, 1], strides: [stride, 1], padding }),
  );
}

function globalPooling(reduction: 'mean' | 'max'): LayerKind {
  const keepsAxes = (layer: ConfiguredLayer): boolean => booleanOf(layer, 'keepdims', false);
  return {
    outputShape(layer, inputs) {
      const { sizes, channels } = spatialInput(layer, inputs);
      return keepsAxes(layer) ? [...sizes.map(() => 1), channels] : [channels];
    },
    run(ops, call) {
      const axes = axesOf(call.layer) === 2 ? [1, 2] : [1, 2, 3];
      return ops[reduction](first(call), axes, keepsAxes(call.layer));
    },
    keras: (layer) => ({ ...dataFormat, keepdims: keepsAxes(layer) }),
  };
}

export const maxPooling = pooling((ops, x, { window, strides, padding }) => ops.maxPool(x, window, strides, padding));
export const averagePooling = pooling(averagePool);
export const globalAveragePooling = globalPooling('mean');
export const globalMaxPooling = globalPooling('max');

/**
 * Average pooling that excludes padding from the count. The plain tfjs backend differentiates `same` padding as if it
 * were counted, so this function pads explicitly and always pools with `valid`.
 */
function averagePool(ops: Ops, x: tf.Tensor4D, { window, strides, padding }: Pool): tf.Tensor4D {
  if (padding === 'valid') return ops.avgPool(x, window, strides, 'valid');
  const rows = sameSliding(x.shape[1], window[0], strides[0]);
  const columns = sameSliding(x.shape[2], window[1], strides[1]);
  const pads = [[0, 0], [...rows.pad], [...columns.pad], [0, 0]] as Parameters<Ops['pad4d']>[1];
  const pooled = ops.avgPool(ops.pad4d(x, pads), window, strides, 'valid');
  const windowArea = window[0] * window[1];
  const factors = rows.inside.flatMap((r) => columns.inside.map((c) => windowArea / (r * c)));
  return ops.mul(pooled, ops.tensor4d(factors, [1, rows.inside.length, columns.inside.length, 1]));
}
