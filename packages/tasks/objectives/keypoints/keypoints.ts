// Keypoint detection (pose estimation): detects objects and a fixed set of keypoints for each, such as body joints.

import type { Boxes, Pose } from '@thaw/common/labels/label.ts';
import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import { boxMetrics } from '../object-detection/average-precision.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import { matchInOriginalImage, splitBatch, wholeTargetSize } from '../object-detection/extra-channels.ts';
import { focalBoxes } from '../object-detection/losses.ts';
import { defaultConfidenceThreshold, objectPredictions } from '../object-detection/predictions.ts';
import { detectorPythonCode } from '../object-detection/python-code.ts';
import type { Objective } from '../objective.ts';
import { agreeMax, decodeKeypoints, estimateSpread, voteMin } from './decode-keypoints.ts';
import { countKeypoints, keypointTable, oksMeasure } from './oks.ts';
import { addKeypointTargets, keypointChannels, keypointLosses, skeletonOf } from './targets.ts';

/** Python postprocessing code for the model card, which decodes keypoints exactly as Thaw does. */
export const keypointPythonCode = `${detectorPythonCode}

def refine(votes, scores, guess, spread):
    weighted = scores * np.exp(-((votes - guess) ** 2).sum(-1) / (2 * spread**2))
    best = weighted.argmax()
    if weighted[best] <= ${voteMin}:
        return (*guess, 0)
    agree = (scores >= ${voteMin}) & (np.linalg.norm(votes - votes[best], axis=-1) <= ${agreeMax})
    return (*np.average(votes[agree], 0, scores[agree] ** 2), scores[best])


def objects(output, names, score_min=0.4):
    """Returns (class, score, box, keypoints as x, y, score) for one image, best first. Coordinates are normalized."""
    height, width, _ = output.shape
    points = output[..., len(names) + 4 :].reshape(height, width, -1, 5)
    centers = np.stack(np.mgrid[0:height, 0:width][::-1], -1)[:, :, None] + 0.5
    votes = (centers + points[..., 3:]).reshape(height * width, -1, 2)
    scores = 1 / (1 + np.exp(4 - points[..., 2].reshape(height * width, -1)))
    found = []
    for name, score, box, cell in detected(output, names, score_min):
        spread = ${estimateSpread} * max(1, np.sqrt((box[2:] - box[:2]).prod() * width * height))
        guesses = centers[cell] + 4 * points[cell][:, :2]
        own = [refine(votes[:, i], scores[:, i], guess, spread) for i, guess in enumerate(guesses)]
        found.append((name, score, box, np.array(own) / (width, height, 1)))
    return found
`;

const objectEvaluation = detectionEvaluation({
  noun: 'object',
  edges: 4,
  iou50Index: 0,
  defaultConfidenceThreshold,
  match(evaluated, model, part) {
    const skeleton = skeletonOf(model.skeleton);
    const matches = matchInOriginalImage(evaluated, model, { find: decodeKeypoints, measure: oksMeasure(skeleton) });
    countKeypoints(part, matches, skeleton, model.confidenceThreshold);
    return matches;
  },
  metrics(precisions) {
    const { map, map50 } = boxMetrics(precisions);
    return { keypointMap50: map50, keypointMap: map };
  },
});

export const keypoints: Objective<Boxes> = {
  labels: 'points',
  losses: { focalBoxes },
  metrics: {
    keypointMap50: { title: 'keypoint mAP50', about: 'at OKS 0.5', better: 'more', shown: 'percent' },
    keypointMap: { title: 'keypoint mAP', about: 'mean over OKS 0.5 to 0.95', better: 'more', shown: 'percent' },
  },
  output({ names, skeleton }) {
    const filters = names.length + 4 + keypointChannels(skeleton).outputs;
    return [{ kind: 'convolution', filters, size: 1, activation: 'linear', skeleton: skeletonOf(skeleton) }];
  },
  grid: { stride: 16, microBatch: 2, layers: spatialHeadLayers, head: () => threeConvolutions },
  learning: {
    outputActivation: () => 'linear',
    targetSize: (model) => wholeTargetSize(model, keypointChannels(model.skeleton)),
    addTarget: (row, label, { grid, skeleton }) => addKeypointTargets(row, label, gridOf(grid), skeletonOf(skeleton)),
    losses(ops, batch, { gamma = 2 }) {
      const split = splitBatch(ops, batch, keypointChannels(batch.skeleton), Number(gamma));
      return ops.add(split.ofBoxes, keypointLosses(ops, split, Number(gamma)));
    },
  },
  evaluation: {
    ...objectEvaluation,
    details(sums, tested) {
      const { tables = [], ...others } = objectEvaluation.details(sums, tested);
      return { ...others, tables: tested.skeleton ? [...tables, keypointTable(sums, tested.skeleton)] : tables };
    },
  },
  predictions: {
    output:
      'a grid over the image. Each cell has the class logits, the distances to the four box edges, and for each ' +
      'keypoint a regressed position, a heatmap logit and an offset',
    code: keypointPythonCode,
    ...objectPredictions(decodeKeypoints, ({ pose }, { skeleton }) => {
      const { names } = skeletonOf(skeleton);
      return { points: (pose as Pose).points.map(([x, y, score], point) => ({ name: names[point], x, y, score })) };
    }),
  },
};
