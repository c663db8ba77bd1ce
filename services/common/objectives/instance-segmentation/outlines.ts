// Instance segmentation: detects objects and predicts a mask for each.

import { runsText } from '../../data/coco-runs.ts';
import { commonPixels, countsOf, type Outline, pixelsOf } from '../../data/outline.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes } from '../label.ts';
import { boxFigures } from '../object-detection/average-precision.ts';
import {
  judgeInPicture,
  type Measure,
  splitBatch,
  splitTarget,
  wholeTargetSize,
} from '../object-detection/beside-boxes.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import { objectAnswers, shownMin } from '../object-detection/found-boxes.ts';
import { focalBoxes } from '../object-detection/losses.ts';
import { foundMax } from '../object-detection/match-boxes.ts';
import { addPlaces } from '../object-detection/places.ts';
import type { Objective } from '../objective.ts';
import { placeLayers, threeConvolutions } from '../place-head.ts';
import { addCells, cellNumbers, lossesOfCells } from './cells.ts';
import { foundOutlines } from './found-outlines.ts';
import { outlineCode } from './outline-code.ts';

/** Mask IoU, as in pycocotools. For a crowd annotation, the denominator is the predicted mask's area. */
export const byPixels: Measure = {
  foundMax,
  truthOf: ({ isIgnored }) => ({ isIgnored }),
  overlapOf(found, truth) {
    const [one, other] = [found.outline as Outline, truth.outline as Outline];
    const common = commonPixels(one, other);
    return common === 0 ? 0 : common / (truth.isIgnored ? pixelsOf(one) : pixelsOf(one) + pixelsOf(other) - common);
  },
};

export const outlines: Objective<Boxes> = {
  labels: 'outlines',
  losses: { focalBoxes },
  metrics: {
    maskMap50: { title: 'mask mAP50', better: 'more', shown: 'percent' },
    maskMap: { title: 'mask mAP', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [
    { kind: 'convolution', filters: names.length + 4 + cellNumbers.outputs, size: 1, activation: 'linear' },
  ],
  grid: { stride: 16, microBatch: 2, layers: placeLayers, head: () => threeConvolutions },
  learning: {
    ending: () => 'linear',
    targetSize: (network) => wholeTargetSize(network, cellNumbers),
    addTarget(row, label, { grid }) {
      const [ofBoxes, ofCells] = splitTarget(row, gridOf(grid), cellNumbers);
      addPlaces(ofBoxes, label, gridOf(grid));
      addCells(ofCells, label, gridOf(grid));
    },
    losses(ops, batch, { gamma = 2 }) {
      const split = splitBatch(ops, batch, cellNumbers, Number(gamma));
      return ops.add(split.ofBoxes, lossesOfCells(ops, split));
    },
  },
  evaluation: detectionEvaluation({
    noun: 'object',
    edges: 4 + cellNumbers.outputs,
    half: 0,
    shownMin,
    judge: (answered, network) => judgeInPicture(answered, network, { find: foundOutlines, measure: byPixels }),
    figures(precisions) {
      const { map, map50 } = boxFigures(precisions);
      return { maskMap50: map50, maskMap: map };
    },
  }),
  answers: {
    output:
      'a grid over the image. Each cell has the class logits and the distances to the four box edges, and for each ' +
      "of its subcells a foreground logit and the distances to the edges of that subcell's object",
    code: outlineCode,
    ...objectAnswers(foundOutlines, (object, { size: { width, height } }) => {
      const outline = object.outline as Outline;
      const counts = runsText(countsOf(outline, width));
      return { area: pixelsOf(outline), segmentation: { size: [height, width], counts } };
    }),
  },
};
