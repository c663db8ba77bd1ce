// Traces a model in inference mode: no dropout, and batch normalization uses its running statistics.

import type * as tf from '@tensorflow/tfjs-core';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Weights } from '@thaw/common/tensors/tensor.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { activate } from '@thaw/graph/layers/activation.ts';
import type { Layer } from '@thaw/graph/layers/layer.ts';
import { activationOf, booleanOf } from '@thaw/graph/layers/layer-config.ts';
import type { Ops } from '@thaw/graph/layers/layer-kind.ts';
import { kindOf } from '@thaw/graph/layers/layers.ts';
import type { Value } from './program.ts';
import { constantValue } from './values.ts';

export interface Recorded {
  /** Input of the final activation, such as logits; the output itself if there is no final activation. */
  readonly preActivation: Value;
  readonly output: Value;
}

export interface ModelToRecord {
  readonly graph: Graph;
  /** Values are read lazily during writing, so an export check needs no weights. */
  readonly weights: Weights;
  readonly input: Value;
  readonly ops: Ops;
  /** Called before each layer is traced. */
  begin(layer: string): void;
  /** Overrides the name of a weight in the exported file. */
  readonly weightName?: ((layer: Layer, name: string) => string | undefined) | undefined;
  /** Overrides how a layer is traced. It can call `run` to trace the layer normally on any inputs. */
  readonly around?: ((layer: Layer, inputs: readonly Value[], defaultLayer: DefaultLayer) => Value) | undefined;
}

export interface DefaultLayer {
  run(inputs: readonly Value[]): Value;
  /** Looks up a weight by its full name. */
  value(name: string): Value;
}

/** Traces the model. Throws NotSupported, naming the layer that cannot be exported. */
export function recordModel(model: ModelToRecord): Recorded {
  const { graph, weights, input, ops, begin, weightName, around } = model;
  const constants = new Map(
    graph.layers.flatMap((layer) =>
      layer.weights.map(({ name, shape }) => {
        const described = { name: weightName?.(layer, name) ?? name, shape };
        return [name, constantValue(described, () => weights.get(name)?.data ?? new Float32Array())] as const;
      }),
    ),
  );
  const value = (name: string): tf.Tensor => asTensor(constants.get(name) as Value);
  const outputs = new Map([[graph.input, input]]);
  let preActivation = input;
  for (const layer of graph.layers.filter(({ path }) => path !== graph.input)) {
    begin(layer.path);
    const run = (given: readonly Value[]): Value => {
      const computed = withLayerContext(layer, () => compute(ops, layer, { inputs: given.map(asTensor), value }));
      if (layer.path === graph.output) preActivation = asValue(computed.preActivation);
      return asValue(computed.output);
    };
    const inputs = layer.inputs.map((path) => outputs.get(path) as Value);
    outputs.set(layer.path, around?.(layer, inputs, { run, value: (name) => asValue(value(name)) }) ?? run(inputs));
  }
  return { preActivation, output: outputs.get(graph.output) as Value };
}

interface Given {
  readonly inputs: readonly tf.Tensor[];
  readonly value: (name: string) => tf.Tensor;
}

function compute(ops: Ops, layer: Layer, { inputs, value }: Given): { preActivation: tf.Tensor; output: tf.Tensor } {
  const weight = (name: string): tf.Tensor => value(`${layer.path}/${name}`);
  const { affine, run } = kindOf(layer);
  const x = inputs[0] as tf.Tensor;
  if (affine) {
    const product = affine.multiply(ops, { layer, x, kernel: weight(affine.kernel), isTaped: false, hasGroups: true });
    const preActivation = booleanOf(layer, 'use_bias', true) ? ops.add(product, weight('bias')) : product;
    return { preActivation, output: activate(ops, preActivation, activationOf(layer)) };
  }
  const output = run?.(ops, { layer, inputs, weight, value, mask: null, moments: null }) ?? x;
  return { preActivation: layer.kind === 'Activation' || layer.kind === 'Softmax' ? x : output, output };
}

/** Prefixes tracing errors with the layer. */
function withLayerContext<T>(layer: Layer, work: () => T): T {
  try {
    return work();
  } catch (thrown) {
    if (!(thrown instanceof ThawError) || thrown.code !== 'NotSupported') throw thrown;
    throw new ThawError('NotSupported', `the layer ${layer.path} (${layer.kind}): ${thrown.message}`, {
      cause: thrown,
    });
  }
}

// Layers only read a tensor's shape and pass it on, so a traced value can substitute for a tensor.
export const asTensor = (value: Value): tf.Tensor => value as unknown as tf.Tensor;
export const asValue = (tensor: tf.Tensor): Value => tensor as unknown as Value;
