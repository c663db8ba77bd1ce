// Instance segmentation: detects objects and predicts a mask for each.

import { encodeCocoRle } from '@thaw/common/labels/coco-rle.ts';
import { type InstanceMask, maskArea, maskIntersection, rleCountsOf } from '@thaw/common/labels/instance-mask.ts';
import type { Boxes } from '@thaw/common/labels/label.ts';
import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import { boxMetrics } from '../object-detection/average-precision.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import {
  type MatchMeasure,
  matchInOriginalImage,
  splitBatch,
  splitTarget,
  wholeTargetSize,
} from '../object-detection/extra-channels.ts';
import { addBoxTargets } from '../object-detection/fcos.ts';
import { focalBoxes } from '../object-detection/losses.ts';
import { detectionsMax } from '../object-detection/match-boxes.ts';
import { defaultConfidenceThreshold, objectPredictions } from '../object-detection/predictions.ts';
import { detectorPythonCode } from '../object-detection/python-code.ts';
import type { Objective } from '../objective.ts';
import { cellIouMin, decodeInstanceMasks, iouMarginScale, margin } from './decode-masks.ts';
import { addMaskTargets, maskChannels, maskLosses, maskUpscale } from './mask-targets.ts';

/** Python postprocessing code for the model card, which decodes instance masks exactly as Thaw does. */
export const maskPythonCode = `${detectorPythonCode}

def upsample(field, x, y):
    along = lambda at, line: np.interp(at, (np.arange(len(line)) + 0.5) / len(line), line)
    return np.array([along(y, column) for column in np.array([along(x, row) for row in field]).T]).T


def objects(output, names, size, score_min=0.4):
    """Returns (class, score, normalized box, mask) for one image, best first. size is the mask's (height, width)."""
    height, width, _ = output.shape
    cells = output[..., len(names) + 4 :].reshape(height, width, ${maskUpscale}, ${maskUpscale}, 5)
    cells = cells.swapaxes(1, 2).reshape(${maskUpscale} * height, ${maskUpscale} * width, 5)
    logits, cell_boxes = cells[..., 0], boxes_of(cells[..., 1:], ${maskUpscale})
    y, x = ((np.arange(side) + 0.5) / side for side in size)
    every = detected(output, names, min(score_min, ${defaultConfidenceThreshold}))
    found = []
    for name, score, box, _ in (one for one in every if one[1] >= score_min):
        others = [iou(cell_boxes, other) for _, conf, other, _ in every if conf >= ${defaultConfidenceThreshold} and other is not box]
        lead = iou(cell_boxes, box) - np.max([np.full_like(logits, ${cellIouMin}), *others], 0)
        field = np.where(logits > 0, np.minimum(logits, ${iouMarginScale} * lead), logits)
        (left, top), (right, bottom) = box.reshape(2, 2) + np.outer([-${margin}, ${margin}], box[2:] - box[:2])
        window = np.outer((y >= top) & (y < bottom), (x >= left) & (x < right))
        mask = window & (upsample(field, x, y) > 0)
        inside = np.argwhere(mask)[:, ::-1]
        around = np.concatenate([inside.min(0), inside.max(0) + 1]) / np.tile(size[::-1], 2) if mask.any() else box
        found.append((name, score, around, mask))
    return found
`;

/** Mask IoU, as in pycocotools. For a crowd annotation, the denominator is the predicted mask's area. */
export const maskIouMeasure: MatchMeasure = {
  detectionsMax,
  truthOf: ({ isIgnored }) => ({ isIgnored }),
  similarityOf(found, truth) {
    const [one, other] = [found.instanceMask as InstanceMask, truth.instanceMask as InstanceMask];
    const intersection = maskIntersection(one, other);
    return intersection === 0
      ? 0
      : intersection / (truth.isIgnored ? maskArea(one) : maskArea(one) + maskArea(other) - intersection);
  },
};

export const instanceSegmentation: Objective<Boxes> = {
  labels: 'outlines',
  losses: { focalBoxes },
  metrics: {
    maskMap50: { title: 'mask mAP50', better: 'more', shown: 'percent' },
    maskMap: { title: 'mask mAP', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [
    { kind: 'convolution', filters: names.length + 4 + maskChannels.outputs, size: 1, activation: 'linear' },
  ],
  grid: { stride: 16, microBatch: 2, layers: spatialHeadLayers, head: () => threeConvolutions },
  learning: {
    outputActivation: () => 'linear',
    targetSize: (model) => wholeTargetSize(model, maskChannels),
    addTarget(row, label, { grid }) {
      const [boxTargets, maskTargets] = splitTarget(row, gridOf(grid), maskChannels);
      addBoxTargets(boxTargets, label, gridOf(grid));
      addMaskTargets(maskTargets, label, gridOf(grid));
    },
    losses(ops, batch, { gamma = 2 }) {
      const split = splitBatch(ops, batch, maskChannels, Number(gamma));
      return ops.add(split.ofBoxes, maskLosses(ops, split));
    },
  },
  evaluation: detectionEvaluation({
    noun: 'object',
    edges: 4 + maskChannels.outputs,
    iou50Index: 0,
    defaultConfidenceThreshold,
    match: (evaluated, model) =>
      matchInOriginalImage(evaluated, model, { find: decodeInstanceMasks, measure: maskIouMeasure }),
    metrics(precisions) {
      const { map, map50 } = boxMetrics(precisions);
      return { maskMap50: map50, maskMap: map };
    },
  }),
  predictions: {
    output:
      'a grid over the image. Each cell has the class logits and the distances to the four box edges, and for each ' +
      "of its subcells a foreground logit and the distances to the edges of that subcell's object",
    code: maskPythonCode,
    ...objectPredictions(decodeInstanceMasks, (object, { size: { width, height } }) => {
      const instanceMask = object.instanceMask as InstanceMask;
      const counts = encodeCocoRle(rleCountsOf(instanceMask, width));
      return { area: maskArea(instanceMask), segmentation: { size: [height, width], counts } };
    }),
  },
};
