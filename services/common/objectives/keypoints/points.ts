// Keypoint detection (pose estimation): detects objects and a fixed set of keypoints for each, such as body joints.

import { gridOf } from '../grid-of.ts';
import type { Boxes, Pose } from '../label.ts';
import { boxFigures } from '../object-detection/average-precision.ts';
import { judgeInPicture, splitBatch, wholeTargetSize } from '../object-detection/beside-boxes.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import { objectAnswers, shownMin } from '../object-detection/found-boxes.ts';
import { focalBoxes } from '../object-detection/losses.ts';
import type { Objective } from '../objective.ts';
import { placeLayers, threeConvolutions } from '../place-head.ts';
import { foundPoints } from './found-points.ts';
import { pointCode } from './point-code.ts';
import { addPoints, lossesOfPoints, pointNumbers, skeletonOf } from './point-places.ts';
import { bySimilarity, countPoints, pointTable } from './similarity.ts';

const ofObjects = detectionEvaluation({
  noun: 'object',
  edges: 4,
  half: 0,
  shownMin,
  judge(answered, network, part) {
    const skeleton = skeletonOf(network.skeleton);
    const judgement = judgeInPicture(answered, network, { find: foundPoints, measure: bySimilarity(skeleton) });
    countPoints(part, judgement, skeleton);
    return judgement;
  },
  figures(precisions) {
    const { map, map50 } = boxFigures(precisions);
    return { keypointMap50: map50, keypointMap: map };
  },
});

export const points: Objective<Boxes> = {
  labels: 'points',
  losses: { focalBoxes },
  metrics: {
    keypointMap50: { title: 'keypoint mAP50', about: 'at OKS 0.5', better: 'more', shown: 'percent' },
    keypointMap: { title: 'keypoint mAP', about: 'mean over OKS 0.5 to 0.95', better: 'more', shown: 'percent' },
  },
  output({ names, skeleton }) {
    const filters = names.length + 4 + pointNumbers(skeleton).outputs;
    return [{ kind: 'convolution', filters, size: 1, activation: 'linear', skeleton: skeletonOf(skeleton) }];
  },
  grid: { stride: 16, microBatch: 2, layers: placeLayers, head: () => threeConvolutions },
  learning: {
    ending: () => 'linear',
    targetSize: (network) => wholeTargetSize(network, pointNumbers(network.skeleton)),
    addTarget: (row, label, { grid, skeleton }) => addPoints(row, label, gridOf(grid), skeletonOf(skeleton)),
    losses(ops, batch, { gamma = 2 }) {
      const split = splitBatch(ops, batch, pointNumbers(batch.skeleton), Number(gamma));
      return ops.add(split.ofBoxes, lossesOfPoints(ops, split, Number(gamma)));
    },
  },
  evaluation: {
    ...ofObjects,
    details(sums, tested) {
      const { tables = [], ...others } = ofObjects.details(sums, tested);
      return { ...others, tables: tested.skeleton ? [...tables, pointTable(sums, tested.skeleton)] : tables };
    },
  },
  answers: {
    output:
      'a grid over the image. Each cell has the class logits, the distances to the four box edges, and for each ' +
      'keypoint a regressed position, a heatmap logit and an offset',
    code: pointCode,
    ...objectAnswers(foundPoints, ({ pose }, { skeleton }) => {
      const { names } = skeletonOf(skeleton);
      return { points: (pose as Pose).points.map(([x, y, score], point) => ({ name: names[point], x, y, score })) };
    }),
  },
};
