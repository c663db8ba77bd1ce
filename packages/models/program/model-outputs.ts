// The named outputs of an exported model. Names follow transformers where it has one, such as `logits`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { Graph } from '@thaw/graph/graph.ts';
import { activationOf } from '@thaw/graph/layers/layer-config.ts';
import { modelOutput, outputLayer } from '@thaw/graph/model-output.ts';
import { maskChannels } from '@thaw/tasks/objectives/instance-segmentation/mask-targets.ts';
import { keypointChannels } from '@thaw/tasks/objectives/keypoints/targets.ts';
import { baseDistance, priorBias } from '@thaw/tasks/objectives/object-detection/fcos.ts';
import { objectiveOf } from '@thaw/tasks/tasks.ts';
import type { ExportableModel } from '../exportable-model.ts';
import type { Program, Value } from './program.ts';
import type { Recorded } from './record-model.ts';
import type { RecordingOps } from './recording-ops.ts';

export function modelOutputs(
  ops: RecordingOps,
  { preActivation, output }: Recorded,
  { graph, task, temperature }: Pick<ExportableModel, 'graph' | 'task' | 'temperature'>,
): Program['outputs'] {
  const { labels } = objectiveOf(task);
  switch (labels) {
    case 'numbers':
      return { value: output };
    case 'replies':
    case 'none':
      return { logits: preActivation };
    case 'answers': {
      const logitsAt = (end: 0 | 1): Value => {
        const size = output.shape.with(2, 1);
        return ops.reshape(ops.slice(output, [0, 0, end], size), output.shape.slice(0, 2));
      };
      return { start_logits: logitsAt(0), end_logits: logitsAt(1) };
    }
    case 'boxes':
      return modelOutput(graph).grid?.decoding === 'queries' ? decodeQueries(ops, output) : decodeBoxes(ops, output);
    case 'points':
      return { ...decodeBoxes(ops, output, keypointChannels(modelOutput(graph).skeleton).outputs), output };
    case 'outlines':
      return { ...decodeBoxes(ops, output, maskChannels.outputs), output };
    case 'moments':
      throw new ThawError('NotSupported', 'a model that processes videos in sliding windows');
    case 'classes':
    case 'tags':
    case 'entities':
    case 'masks': {
      const logits = temperature === 1 ? preActivation : ops.div(preActivation, temperature);
      return { logits, probabilities: endsInSigmoid(graph) ? ops.sigmoid(logits) : ops.softmax(logits) };
    }
  }
}

/** Whether the model scores each class independently, so that probabilities need not sum to 1. */
export function endsInSigmoid(graph: Graph): boolean {
  const last = outputLayer(graph);
  return last !== undefined && last.kind !== 'Softmax' && activationOf(last) === 'sigmoid';
}

/**
 * Decodes the detection grid into `scores` [samples, cells, classes] and `boxes` [samples, cells, 4], as left, top,
 * right and bottom in fractions of the image size. No NMS is applied, so several cells detect the same object.
 * `extraChannels` is the number of extra channels after each cell's box.
 */
function decodeBoxes(ops: RecordingOps, output: Value, extraChannels = 0): Program['outputs'] {
  const [samples = 0, height = 0, width = 0, channels = 0] = output.shape;
  const [cells, classes] = [height * width, channels - extraChannels - 4];
  const flat = ops.reshape(output, [samples, cells, channels]);
  const part = (first: number, count: number): Value => ops.slice(flat, [0, 0, first], [samples, cells, count]);
  const centers = Array.from({ length: cells }, (_, cell) => {
    const [x, y] = [((cell % width) + 0.5) / width, (Math.floor(cell / width) + 0.5) / height];
    return [x, y, x, y];
  });
  const distanceScales = [-1 / width, -1 / height, 1 / width, 1 / height].map((share) => share * baseDistance);
  const distances = ops.mul(ops.exp(ops.minimum(part(classes, 4), 6)), ops.tensor1d(distanceScales));
  return {
    scores: ops.sigmoid(ops.sub(part(0, classes), priorBias)),
    boxes: ops.clipByValue(ops.add(distances, ops.tensor2d(centers.flat(), [cells, 4])), 0, 1),
  };
}

/** Returns `scores` and `boxes` per object query, and the raw `logits` and `pred_boxes` that transformers outputs. */
function decodeQueries(ops: RecordingOps, output: Value): Program['outputs'] {
  const part = (of: Value, first: number, count: number): Value =>
    ops.slice(of, [0, 0, first], of.shape.with(2, count));
  const classes = (output.shape[2] as number) - 5;
  const [logits, boxes] = [part(output, 0, classes + 1), part(output, classes + 1, 4)];
  const [center, half] = [part(boxes, 0, 2), ops.mul(part(boxes, 2, 2), 0.5)];
  return {
    scores: part(ops.softmax(logits), 0, classes),
    boxes: ops.clipByValue(ops.concat([ops.sub(center, half), ops.add(center, half)], 2), 0, 1),
    logits,
    pred_boxes: boxes,
  };
}
