// Thaw's side of detr_model.py: the same images, objects and SGD steps, through the trainers' stage program.

import assert from 'node:assert/strict';
import type { Boxes } from '@thaw/common/labels/label.ts';
import type { Tensor } from '@thaw/common/tensors/tensor.ts';
import { createEngine } from '@thaw/engine/create-engine.ts';
import { selectTrainable } from '@thaw/graph/stages/select.ts';
import { openModelSource } from '@thaw/models/sources/open-model-source.ts';
import type { ToInput } from '@thaw/tasks/modalities/modality.ts';
import { setPrediction } from '@thaw/tasks/objectives/object-detection/set-prediction/set-loss.ts';
import { uniform } from './synthetic-weights.ts';

export const tinyCase = {
  height: 64,
  width: 96,
  steps: 20,
  learningRate: 3e-4,
  /** Each image's objects: class, center x, center y, width and height. */
  objects: [
    [[1, 0.3, 0.4, 0.2, 0.5], [2, 0.7, 0.6, 0.4, 0.3], [1, 0.5, 0.2, 0.7, 0.25]],
    [[0, 0.55, 0.5, 0.6, 0.8]],
  ], // biome-ignore format: a table
};
export type DetrCase = typeof tinyCase;

export interface DetrResult {
  /** The logits and boxes before training. */
  readonly outputs: readonly number[];
  readonly losses: readonly number[];
}

export async function trainDetr(folder: string, given: DetrCase): Promise<DetrResult> {
  const { height, width, steps, learningRate } = given;
  const { graph, weights } = await openModelSource('file:.', { baseDirectory: folder, inputShape: [height, width, 3] });
  const pixels = Float32Array.from(uniform('pictures', 6 * height * width), (value) => 4 * value - 2);
  const toInput: ToInput = (ops) => ops.transpose(ops.tensor(pixels, [2, 3, height, width]), [0, 2, 3, 1]);
  const model = (await createEngine({ kind: 'tensorflow', threads: 1, gpus: 0 })).loadModel(graph, weights, toInput);
  // In transformers, the batch normalization of DETR has no parameters.
  const trainable = selectTrainable(graph, ['**'])
    .tensors.map(({ name }) => name)
    .filter((name) => !name.includes('_bn/'));
  const loss = { kind: 'setPrediction', ...setPrediction.parse({}) };
  const program = model.stageProgram({
    trainable,
    loss,
    task: 'objectDetection',
    seed: 1,
    blockSize: 2,
    microBatch: 2,
  });
  const features = program.features(new Uint8Array(2));
  const batch = {
    features,
    labels: given.objects.map(labelOf),
    weights: Float32Array.of(1, 1),
    sampleIds: [],
    epoch: 0,
  };
  const outputs = [...program.outputs(features)];
  const trained = model.readWeights(trainable);
  const losses = Array.from({ length: steps }, () => {
    const { gradient, loss: sum } = program.gradients(batch);
    for (const { name, offset } of program.layout.entries) {
      const { data } = trained.get(name) as Tensor;
      for (let i = 0; i < data.length; i++)
        data[i] = (data[i] as number) - (learningRate * (gradient[offset + i] as number)) / 2;
    }
    model.writeWeights(trained);
    return sum / 2;
  });
  model.dispose();
  return { outputs, losses };
}

function labelOf(objects: readonly number[][]): Boxes {
  const boxes = objects.map(([label = 0, x = 0, y = 0, width = 0, height = 0]) => {
    return { label, edges: [x - width / 2, y - height / 2, x + width / 2, y + height / 2] as const, isIgnored: false };
  });
  return { kind: 'boxes', width: 1, height: 1, boxes };
}

/** Asserts that all values agree within 0.1%, or within 1e-4 near zero. Returns the largest relative errors. */
export function assertSameDetr(found: DetrResult, expected: DetrResult): number[] {
  return (['outputs', 'losses'] as const).map((key) => {
    assert.equal(found[key].length, expected[key].length);
    const errors = expected[key].map(
      (value, i) => Math.abs(value - (found[key][i] as number)) / Math.max(0.1, Math.abs(value)),
    );
    const largest = Math.max(...errors);
    assert.ok(largest < 1e-3, `${key}: relative error ${largest} at ${errors.indexOf(largest)}`);
    return largest;
  });
}
