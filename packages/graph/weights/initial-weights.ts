// Weight initialization with Keras' distributions, seeded per tensor by (seed, name). Kernels use Glorot uniform (2010)
// unless the config specifies variance scaling (He et al., 2015) or a truncated normal. Biases and means start at 0,
// gammas and variances at 1.

import { keyedStream, type RandomStream } from '@thaw/common/random/stream.ts';
import { elementsOf, type Tensor, type Weights } from '@thaw/common/tensors/tensor.ts';
import type { Layer, WeightSpec } from '../layers/layer.ts';
import { badConfig } from '../layers/layer-config.ts';

export function initialWeights(layers: readonly Layer[], seed: number): Weights {
  return new Map(
    layers.flatMap((layer) => layer.weights.map((spec) => [spec.name, initialTensor(layer, spec, seed)] as const)),
  );
}

function initialTensor(layer: Layer, { name, shape, role }: WeightSpec, seed: number): Tensor {
  const data = new Float32Array(elementsOf(shape));
  if (role === 'gamma' || role === 'movingVariance') data.fill(1);
  if (role === 'kernel') {
    const sample = samplerOf(layer, name, shape);
    const stream = keyedStream(seed, 'initialise', name);
    for (let i = 0; i < data.length; i++) data[i] = sample(stream);
  }
  return { shape, data };
}

interface Scaling {
  readonly scale: number;
  readonly mode: 'fan_in' | 'fan_out' | 'fan_avg';
  readonly distribution: 'uniform' | 'truncated_normal';
}

const glorotUniform: Scaling = { scale: 1, mode: 'fan_avg', distribution: 'uniform' };

type Sampler = (from: RandomStream) => number;

/**
 * Reads a weight's initializer from the layer's config. Keras names it after the weight: kernel_initializer,
 * depthwise_initializer, pointwise_initializer.
 */
function samplerOf(layer: Layer, name: string, shape: readonly number[]): Sampler {
  const weight = name.slice(layer.path.length + 1);
  const key = `${weight.replace(/_kernel$/, '')}_initializer`;
  const { class_name: kind = 'GlorotUniform', config } = (layer.config[key] ?? {}) as Initializer;
  if (kind === 'GlorotUniform') return distribution(glorotUniform, shape);
  if (kind === 'VarianceScaling' && config) return distribution(config as Scaling, shape);
  const { stddev } = config ?? {};
  if (kind === 'TruncatedNormal' && stddev !== undefined) return (stream) => truncatedNormal(stream) * stddev;
  throw badConfig(layer, key, 'GlorotUniform, VarianceScaling or TruncatedNormal');
}

interface Initializer {
  readonly class_name?: string;
  readonly config?: Partial<Scaling> & { readonly stddev?: number };
}

/** The standard deviation of a unit normal truncated at ±2. Keras divides by it. */
const truncatedDeviation = 0.87962566103423978;

function distribution({ scale, mode, distribution }: Scaling, shape: readonly number[]): Sampler {
  const [fanIn, fanOut] = fansOf(shape);
  const fan = Math.max(1, { fan_in: fanIn, fan_out: fanOut, fan_avg: (fanIn + fanOut) / 2 }[mode]);
  if (distribution === 'uniform') {
    const limit = Math.sqrt((3 * scale) / fan);
    return (stream) => (2 * stream.uniform() - 1) * limit;
  }
  const deviation = Math.sqrt(scale / fan) / truncatedDeviation;
  return (stream) => truncatedNormal(stream) * deviation;
}

/** Returns fan-in and fan-out, like Keras' compute_fans. A convolution's kernel size multiplies both. */
function fansOf(shape: readonly number[]): readonly [fanIn: number, fanOut: number] {
  const [inputs = 1, outputs = 1] = shape.slice(-2);
  const window = elementsOf(shape.slice(0, -2));
  return [inputs * window, outputs * window];
}

/** Samples a normal value (Box and Muller, 1958), and resamples if it is beyond two standard deviations. */
function truncatedNormal(stream: RandomStream): number {
  for (;;) {
    const radius = Math.sqrt(-2 * Math.log(1 - stream.uniform()));
    const value = radius * Math.cos(2 * Math.PI * stream.uniform());
    if (Math.abs(value) < 2) return value;
  }
}
