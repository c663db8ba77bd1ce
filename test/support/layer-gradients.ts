// Runs one layer case on the backend that is set: its output, and the gradients of input and trainable weights of a
// fixed linear function of the output.

import * as tf from '@tensorflow/tfjs-core';
import { keyedStream } from '@thaw/common/random/stream.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { batchMoments } from '@thaw/engine/measured-moments.ts';
import { dropoutMask } from '@thaw/engine/model/dropout-mask.ts';
import { compile, execute, type Operation } from '@thaw/engine/model/execute.ts';
import { type Feed, runEagerly } from '@thaw/engine/tensor-function.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import type { WeightSpec } from '@thaw/graph/layers/layer.ts';
import type { LayerCase } from './layer-cases.ts';

const batch = 3;

interface CaseCall {
  readonly values: ReturnType<typeof caseValues>;
  readonly sampleIds: readonly string[];
}

/**
 * Returns the output, and the gradients of a linear function of it with respect to the input and trainable weights. The
 * case first runs with other values, to expose a `compile` that retains state.
 */
export function layerGradients(layerCase: LayerCase, compile = runEagerly): Map<string, Float32Array> {
  const specs = layerCase.graph.layers.flatMap(({ weights }) => weights);
  const trained = specs.filter(({ role }) => role !== 'movingMean' && role !== 'movingVariance');
  const differentiated = compile<CaseCall>((feed) => gradientsOf(layerCase, trained, feed));
  const before = { ...layerCase, name: `${layerCase.name} before` };
  differentiated.run({ values: caseValues(before), sampleIds: ['x', 'y', 'z'] });
  const results = differentiated.run({ values: caseValues(layerCase), sampleIds: ['a', 'b', 'c'] });
  differentiated.dispose();
  const names = ['output', ...(layerCase.isText ? [] : ['input']), ...trained.map((spec) => spec.name)];
  return new Map(names.map((name, i) => [name, results[i] as Float32Array]));
}

function gradientsOf(layerCase: LayerCase, trained: readonly WeightSpec[], feed: Feed<CaseCall>): tf.Tensor[] {
  const { graph, name } = layerCase;
  const input = feed(({ values }) => toTensor(values.input));
  const specs = graph.layers.flatMap(({ weights }) => weights);
  const held = new Map(
    specs.map((spec) => [spec.name, feed(({ values }) => toTensor(values.weights.get(spec.name) as Tensor))]),
  );
  const presence = feed(() => tf.tensor2d([[1, 1, 0]])) as tf.Tensor2D;
  const present = feed(() => tf.scalar(2));
  let kept: tf.Tensor | undefined;
  const run = (...[x, ...weights]: tf.Tensor[]): tf.Scalar => {
    const current = new Map([...held, ...trained.map((spec, i) => [spec.name, weights[i] as tf.Tensor] as const)]);
    const output = execute(operationsOf(layerCase), new Map([[graph.input, x as tf.Tensor]]), {
      value: (wanted) => current.get(wanted) as tf.Tensor,
      moments: layerCase.byBatch ? (_, seen) => batchMoments(seen, presence, present) : null,
      mask: ({ path, config }, shape) =>
        feed(({ sampleIds }) => {
          const mask = { seed: 1, layer: path, rate: Number(config.rate), epoch: 0, sampleIds, shape };
          return tf.tensor(dropoutMask(mask), [...shape]);
        }),
    }).get(graph.output) as tf.Tensor;
    kept = tf.keep(tf.clone(output));
    return tf.sum(tf.mul(output, toTensor(outputFactors(name, output.shape))));
  };
  const at = trained.map((spec) => held.get(spec.name) as tf.Tensor);
  const { grads } = layerCase.isText
    ? tf.valueAndGrads((...weights) => run(input, ...weights))(at)
    : tf.valueAndGrads(run)([input, ...at]);
  return [kept as tf.Tensor, ...grads];
}

/** The output alone, in inference, of the same input and weights. */
export function layerOutput(layerCase: LayerCase, values = caseValues(layerCase)): Map<string, Float32Array> {
  const { graph } = layerCase;
  const output = tf.tidy(() => {
    const held = new Map([...values.weights].map(([weight, value]) => [weight, toTensor(value)]));
    const input = toTensor(values.input);
    const run = { value: (wanted: string) => held.get(wanted) as tf.Tensor, mask: null, inference: true };
    return execute(operationsOf(layerCase), new Map([[graph.input, input]]), run).get(graph.output) as tf.Tensor;
  });
  const read = output.dataSync() as Float32Array;
  output.dispose();
  return new Map([['output', read]]);
}

/** Input and weights that a case is run with. */
export function caseValues({ graph, name }: LayerCase): {
  readonly input: Tensor;
  readonly weights: Map<string, Tensor>;
} {
  const specs = graph.layers.flatMap(({ weights }) => weights);
  return {
    input: randomTensor(`${name} input`, inputShape(graph)),
    weights: new Map(specs.map((spec) => [spec.name, weightValue(name, spec)])),
  };
}

/** Coefficients of the linear function of a case's output that is differentiated. */
export function outputFactors(name: string, shape: readonly number[]): Tensor {
  return randomTensor(`${name} output`, shape);
}

function inputShape({ layers }: Graph): number[] {
  return [batch, ...(layers[0]?.outputShape ?? [])];
}

function operationsOf({ graph, byBatch }: LayerCase): Operation[] {
  const paths = graph.layers.map(({ path }) => path);
  return compile(graph, paths, [graph.output], new Set(byBatch ? paths : []));
}

function toTensor({ data, shape }: Tensor): tf.Tensor {
  return tf.tensor(data, [...shape]);
}

/** Statistics and scales away from 0 and 1, so that no factor is forgotten unseen. */
function weightValue(name: string, { name: weight, shape, role }: WeightSpec): Tensor {
  const { data } = randomTensor(`${name} ${weight}`, shape);
  if (role === 'movingVariance') return { shape, data: data.map((value) => 0.5 + value * value) };
  if (role === 'gamma') return { shape, data: data.map((value) => 1 + value / 2) };
  return { shape, data };
}

/** Uniform in -1..1. */
function randomTensor(key: string, shape: readonly number[]): Tensor {
  const stream = keyedStream(3, 'initialise', key);
  const length = shape.reduce((product, size) => product * size, 1);
  return { shape, data: Float32Array.from({ length }, () => 2 * stream.uniform() - 1) };
}
