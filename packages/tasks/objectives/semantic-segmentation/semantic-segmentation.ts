// Semantic segmentation: predicts a class for every pixel. The model outputs a coarse grid, and the soft target of each
// cell is its class distribution, so the loss does not need the full resolution. Predictions and evaluation are
// upsampled to pixels.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { inverse } from '@thaw/common/labels/affine.ts';
import { type Annotations, packAnnotations } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import { transformMask } from '@thaw/common/labels/transform-annotations.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { classLosses } from '../classification/losses.ts';
import { spatialHeadLayers, threeConvolutions } from '../convolutional-head.ts';
import { gridOf } from '../grid-of.ts';
import type { Objective, PredictionContext } from '../objective.ts';
import { marginUncertainty } from '../suggestion.ts';
import { crossEntropyDice, lossUpscale, maskLosses } from './losses.ts';
import { maskAccumulator, maskDetails, maskMetrics, maskProblem, uniformMaskBaseline } from './mean-iou.ts';
import { upsampledArgmax } from './upsample.ts';

export const semanticSegmentation: Objective<Mask> = {
  labels: 'masks',
  losses: { crossEntropy: classLosses.crossEntropy, crossEntropyDice },
  metrics: {
    meanIou: { title: 'mean IoU', better: 'more', shown: 'percent' },
    pixelAccuracy: { title: 'pixel accuracy', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length, size: 1, activation: 'softmax' }],
  grid: {
    stride: 16,
    microBatch: 2,
    layers: [...spatialHeadLayers, 'featurePyramid'],
    head: (isOfTokens) => (isOfTokens ? [] : threeConvolutions),
  },
  learning: {
    outputActivation: () => 'softmax',
    targetSize: ({ outputs, grid }, loss) =>
      gridOf(grid).height * gridOf(grid).width * lossUpscale(loss) ** 2 * outputs,
    addTarget(row, mask, { share, grid, loss }) {
      const { height, width } = gridOf(grid);
      const upscale = lossUpscale(loss);
      addSoftTargets(row, mask, { share, grid: { height: height * upscale, width: width * upscale } });
    },
    losses: maskLosses,
  },
  evaluation: {
    accumulator: maskAccumulator,
    problem: maskProblem,
    metrics: maskMetrics,
    details: maskDetails,
    trivialBaseline: uniformMaskBaseline,
  },
  predictions: {
    output: 'the class probabilities for each cell of a grid over the image, [height, width, classes]',
    headings: [['class', 'share']],
    format(sample, outputs, names) {
      const shares = names.map((_, label) => {
        let sum = 0;
        for (let i = label; i < outputs.length; i += names.length) sum += outputs[i] as number;
        return (sum * names.length) / outputs.length;
      });
      if (shares.some(Number.isNaN)) throw new ThawError('NonFinite', `${sample}: the model's output is NaN`);
      const shown = names.map((name, i) => [name, shares[i] as number] as const).sort((a, b) => b[1] - a[1]);
      return {
        fields: { shares: Object.fromEntries(shown) },
        shown: shown.map(([name, share]) => [name, share.toFixed(3)]),
      };
    },
    suggest(outputs, names, context) {
      const label = {
        kind: 'masks',
        packed: packAnnotations(decodeMask(outputs, context as PredictionContext)),
      } as const;
      return { doubt: meanUncertainty(outputs, names.length), label };
    },
    found: decodeMask,
  },
};

/**
 * Adds each cell's class fractions to a target. Unlabeled pixels add nothing, so a cell is weighted by its labeled
 * area.
 */
function addSoftTargets(
  row: Float32Array,
  mask: Mask,
  { share, grid }: { readonly share: number; readonly grid: GridSize },
): void {
  const classes = row.length / (grid.height * grid.width);
  const pixelWeight = (share * grid.height * grid.width) / (mask.width * mask.height);
  for (let y = 0; y < mask.height; y++) {
    const line = Math.floor((y * grid.height) / mask.height) * grid.width;
    for (let x = 0; x < mask.width; x++) {
      const label = mask.classes[y * mask.width + x] as number;
      if (label === ignoreIndex) continue;
      const at = (line + Math.floor((x * grid.width) / mask.width)) * classes + label;
      row[at] = (row[at] as number) + pixelWeight;
    }
  }
}

/** Returns the mean uncertainty over all cells, so large ambiguous regions count more than thin class boundaries. */
function meanUncertainty(outputs: Float32Array, classes: number): number {
  let sum = 0;
  for (let at = 0; at < outputs.length; at += classes) sum += marginUncertainty(outputs.subarray(at, at + classes));
  return (sum * classes) / outputs.length;
}

/**
 * Returns the class of each pixel at the original resolution, or the ignore index for pixels that were cropped away.
 */
function decodeMask(
  probabilities: Float32Array,
  { placement, outputs: classes, grid, size }: PredictionContext,
): Annotations {
  const inputSize = { width: placement.width, height: placement.height };
  const found = upsampledArgmax(probabilities, { ...gridOf(grid), classes }, inputSize);
  const mask = transformMask({ kind: 'mask', ...inputSize, classes: found }, { ...size, map: inverse(placement.map) });
  return { kind: 'mask', ...size, mask };
}
