// The named outputs of an exported model. Names follow transformers where it has one, such as `logits`.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { activationOf } from '@thaw/common/layers/layer-config.ts';
import type { Graph } from '@thaw/common/model/graph.ts';
import { networkOutput, outputLayer } from '@thaw/common/model/network-output.ts';
import { cellNumbers } from '@thaw/common/objectives/instance-segmentation/cells.ts';
import { pointNumbers } from '@thaw/common/objectives/keypoints/point-places.ts';
import { scoreShift, usualDistance } from '@thaw/common/objectives/object-detection/places.ts';
import { objectiveOf } from '@thaw/common/tasks.ts';
import type { FinishedNetwork } from '../finished-network.ts';
import type { Program, Value } from './program.ts';
import type { Recorded } from './record-network.ts';
import type { RecordingOps } from './recording-ops.ts';

export function modelAnswers(
  ops: RecordingOps,
  { entering, output }: Recorded,
  { graph, task, temperature }: Pick<FinishedNetwork, 'graph' | 'task' | 'temperature'>,
): Program['outputs'] {
  const { labels } = objectiveOf(task);
  switch (labels) {
    case 'numbers':
      return { value: output };
    case 'replies':
    case 'none':
      return { logits: entering };
    case 'answers': {
      const of = (end: 0 | 1): Value => {
        const size = output.shape.with(2, 1);
        return ops.reshape(ops.slice(output, [0, 0, end], size), output.shape.slice(0, 2));
      };
      return { start_logits: of(0), end_logits: of(1) };
    }
    case 'boxes':
      return foundBoxes(ops, output);
    case 'points':
      return { ...foundBoxes(ops, output, pointNumbers(networkOutput(graph).skeleton).outputs), output };
    case 'outlines':
      return { ...foundBoxes(ops, output, cellNumbers.outputs), output };
    case 'moments':
      throw new ThawError('NotSupported', 'a model that processes videos in sliding windows');
    case 'classes':
    case 'tags':
    case 'entities':
    case 'masks': {
      const logits = temperature === 1 ? entering : ops.div(entering, temperature);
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
 * right and bottom in fractions of the image size. No NMS is applied, so several cells detect the same object. `more`
 * is the number of extra channels after each cell's box.
 */
function foundBoxes(ops: RecordingOps, output: Value, more = 0): Program['outputs'] {
  const [samples = 0, height = 0, width = 0, numbers = 0] = output.shape;
  const [places, classes] = [height * width, numbers - more - 4];
  const flat = ops.reshape(output, [samples, places, numbers]);
  const part = (first: number, count: number): Value => ops.slice(flat, [0, 0, first], [samples, places, count]);
  const middles = Array.from({ length: places }, (_, place) => {
    const [x, y] = [((place % width) + 0.5) / width, (Math.floor(place / width) + 0.5) / height];
    return [x, y, x, y];
  });
  const reach = [-1 / width, -1 / height, 1 / width, 1 / height].map((share) => share * usualDistance);
  const distances = ops.mul(ops.exp(ops.minimum(part(classes, 4), 6)), ops.tensor1d(reach));
  return {
    scores: ops.sigmoid(ops.sub(part(0, classes), scoreShift)),
    boxes: ops.clipByValue(ops.add(distances, ops.tensor2d(middles.flat(), [places, 4])), 0, 1),
  };
}
