// Runs an imported ONNX model on two images, and trains a head and the last block on them.

import * as tf from '@tensorflow/tfjs-core';
import type { Tensor, Weights } from '@thaw/common/tensors/tensor.ts';
import type { Engine } from '@thaw/engine/engine.ts';
import { compile, execute } from '@thaw/engine/model/execute.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { inputShapeOf } from '@thaw/graph/grid.ts';
import { initialHeadWeights, replaceHead } from '@thaw/graph/head.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import type { TensorLayout } from '@thaw/graph/weights/tensor-layout.ts';
import type { Model } from '@thaw/models/program/model-program.ts';
import type { ModelSource } from '@thaw/models/sources/model-source.ts';
import { startingWeights } from '@thaw/models/sources/pretrained-head.ts';
import { pixelPresets } from '@thaw/tasks/modalities/images/settings.ts';
import { plainCrossEntropy } from '@thaw/tasks/objectives/classification/losses.ts';

const imageCount = 2;
const steps = 3;
/** Fraction by which a step should reduce the loss if the gradient is correct. */
const stepShare = 0.01;

const imagesOf = (graph: Graph, bytes: Uint8Array): tf.Tensor =>
  tf.tensor(new Float32Array(bytes.buffer), [imageCount, ...inputShapeOf(graph)]);

export function logitsOf({ graph, weights }: ModelSource, images: Uint8Array): Float32Array {
  const paths = graph.layers.map(({ path }) => path);
  const value = (name: string): tf.Tensor => {
    const { data, shape } = weights.get(name) as Tensor;
    return tf.tensor(data, [...shape]);
  };
  return tf.tidy(() => {
    const inputs = new Map([[graph.input, imagesOf(graph, images)]]);
    const outputs = execute(compile(graph, paths, [graph.output]), inputs, { value, mask: null, inference: true });
    return outputs.get(graph.output)?.dataSync() as Float32Array;
  });
}

export interface Trained {
  readonly network: Model;
  /** The loss before and after. */
  readonly losses: readonly number[];
  readonly probabilities: readonly number[];
}

/**
 * Takes small steps on the last block, then also on the head. Throws unless each step lowers the loss by about the
 * amount that the gradient predicts.
 */
export function trained(engine: Engine, source: ModelSource, images: Uint8Array): Trained {
  const graph = withHead(source);
  const weights = new Map(startingWeights(graph, source, initialHeadWeights(graph, 1)));
  const model = engine.loadModel(graph, weights, (_, rows) => imagesOf(graph, rows));
  const trainable = selectTrainable(graph, ['head/**', 'last(1)']).tensors.map(({ name }) => name);
  const task = 'imageClassification';
  const sizes = { blockSize: imageCount, microBatch: imageCount };
  const program = model.stageProgram({ trainable, seed: 1, ...sizes, task, loss: plainCrossEntropy });
  try {
    const features = program.features(images);
    const batch = {
      features,
      labels: Int32Array.of(0, 1),
      weights: Float32Array.of(1, 1),
      sampleIds: ['a', 'b'],
      epoch: 0,
    };
    let { loss, gradient } = program.gradients(batch);
    const first = loss;
    for (let step = 0; step < steps; step++) {
      const entries = program.layout.entries.filter(({ name }) => step > 0 || name.startsWith('backbone/'));
      const [before, promised] = [loss, loss * stepShare];
      const changed = stepped(weights, { entries, gradient, promised });
      for (const [name, tensor] of changed) weights.set(name, tensor);
      model.writeWeights(changed);
      ({ loss, gradient } = program.gradients(batch));
      const share = (before - loss) / promised;
      if (!(share > 0.5 && share < 1.5))
        throw new Error(`step ${step} achieved ${share.toFixed(2)} of the predicted loss reduction`);
    }
    const network = { graph, weights, task, preprocessing: pixelPresets.torch, temperature: 1 } as const;
    return { network, losses: [first, loss], probabilities: Array.from(program.outputs(features)) };
  } finally {
    program.dispose();
    model.dispose();
  }
}

function withHead({ graph, defaultCut: cut }: ModelSource): Graph {
  const isMap = graph.layers.find(({ path }) => path === `backbone/${cut}`)?.outputShape.length === 3;
  const output = { kind: 'dense', units: 3, activation: 'softmax', useBias: true } as const;
  const head = [...(isMap ? [{ kind: 'globalAveragePooling' } as const] : []), output];
  return replaceHead(graph, { cut, head, inputShape: inputShapeOf(graph) });
}

interface Step {
  readonly entries: TensorLayout['entries'];
  readonly gradient: Float32Array;
  /** The intended loss reduction. */
  readonly promised: number;
}

function stepped(weights: Weights, { entries, gradient, promised }: Step): Weights {
  const parts = entries.map(({ name, offset, length }) => [name, gradient.subarray(offset, offset + length)] as const);
  const squares = parts.reduce((sum, [, slopes]) => slopes.reduce((own, slope) => own + slope ** 2, sum), 0);
  return new Map(
    parts.map(([name, slopes]) => {
      const { shape, data } = weights.get(name) as Tensor;
      return [name, { shape, data: data.map((value, i) => value - ((slopes[i] as number) * promised) / squares) }];
    }),
  );
}
