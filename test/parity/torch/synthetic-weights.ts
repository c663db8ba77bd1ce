// Synthetic weights and images that the tests and synthetic_weights.py generate identically, so that only PyTorch's outputs
// need to be stored.

import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import * as tf from '@tensorflow/tfjs-core';
import type { NamedTensor } from '@thaw/common/tensors/safetensors.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import type { Graph } from '@thaw/graph/graph.ts';

/** Tensor shapes by PyTorch name. */
export type TorchShapes = Readonly<Record<string, readonly [dtype: string, ...shape: number[]]>>;

/** Sampled values of one output, and the standard deviation of all its values. */
export interface Sampled {
  readonly deviation: number;
  readonly values: readonly number[];
}

/** Tolerance in standard deviations of an output: float32 through fifty layers, against PyTorch in float64. */
const tolerance = 1e-4;
const images = 2;
/** Stride of the sampled indices, which wrap around the output's length. */
const step = 7919;

/** uniform() of synthetic_weights.py. */
export function uniform(name: string, count: number): Float64Array {
  const seed = crc32(name);
  const drawn = new Float64Array(count);
  for (let i = 0; i < count; i++) {
    let x = (Math.imul(i, 2654435761) + seed) | 0;
    x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
    x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
    drawn[i] = ((x ^ (x >>> 16)) >>> 0) / 2 ** 32;
  }
  return drawn;
}

/** value() of synthetic_weights.py for every tensor, the classifier and the counters too. */
export function torchState(shapes: TorchShapes): Map<string, NamedTensor> {
  return new Map(
    Object.entries(shapes).map(([name, [dtype, ...shape]]): [string, NamedTensor] => {
      if (dtype === 'int64') return [name, { shape, data: new BigInt64Array(1) }];
      let [low, high] = [-0.3, 0.3];
      if (shape.length === 4) {
        high = Math.sqrt(6 / shape.slice(1).reduce((product, size) => product * size, 1));
        low = -high;
      } else if (/(running_var|weight)$/.test(name)) [low, high] = [0.5, 1.5];
      const drawn = uniform(name, shape.reduce((product, size) => product * size, 1)); // biome-ignore format: one draw
      return [name, { shape, data: new Float32Array(drawn.map((value) => low + (high - low) * value)) }];
    }),
  );
}

export interface Output {
  readonly shape: readonly number[];
  readonly data: Float32Array;
}

/** Computes layer outputs by path, for the synthetic images or another input. */
export function run(
  { graph, weights }: { readonly graph: Graph; readonly weights: Weights },
  wanted: readonly string[],
  given: () => tf.Tensor = () => input(graph),
): Map<string, Output> {
  const paths = graph.layers.map((layer) => layer.path);
  const operations = compile(graph, paths, wanted);
  const outputs = tf.tidy(() => {
    const value = (name: string): tf.Tensor => {
      const { data, shape } = weights.get(name) as Output;
      return tf.tensor(data, [...shape]);
    };
    const computed = execute(operations, new Map([[graph.input, given()]]), { value, mask: null });
    return wanted.map((path) => tf.clone(computed.get(path) as tf.Tensor));
  });
  const read = outputs.map((output, i) => {
    return [wanted[i] as string, { shape: output.shape, data: output.dataSync() as Float32Array }] as const;
  });
  tf.dispose(outputs);
  return new Map(read);
}

/** The images of synthetic_weights.py, channels last. */
function input(graph: Graph): tf.Tensor {
  const [height = 0, width = 0, channels = 0] =
    graph.layers.find(({ path }) => path === graph.input)?.outputShape ?? [];
  const shape = [images, channels, height, width];
  const drawn = uniform('pictures', images * channels * height * width);
  return tf.transpose(tf.tensor(Float32Array.from(drawn, (value) => 4 * value - 2), shape), [0, 2, 3, 1]); // biome-ignore format: one picture
}

/** Asserts that an output matches PyTorch's within `maxError` standard deviations. `name` labels the failure. */
export function assertSame(
  name: string,
  output: Output,
  { deviation, values }: Sampled,
  maxError: number = tolerance,
): void {
  assert.ok(deviation > 0.1, `${name}: nearly equal outputs show little`);
  for (const [i, value] of values.entries()) {
    const apart = Math.abs(atTorchPlace(output, (i * step) % output.data.length) - value);
    assert.ok(apart <= maxError * deviation, `${name}, value ${i}: ${apart} apart at a deviation of ${deviation}`);
  }
}

/** `flatIndex` is a flat NCHW index. The output is NHWC, or has no spatial axes. */
function atTorchPlace({ shape, data }: Output, flatIndex: number): number {
  if (shape.length < 4) return data[flatIndex] as number;
  const [, height = 0, width = 0, channels = 0] = shape;
  const area = height * width;
  const image = Math.floor(flatIndex / (area * channels));
  const channel = Math.floor(flatIndex / area) % channels;
  return data[(image * area + (flatIndex % area)) * channels + channel] as number;
}
