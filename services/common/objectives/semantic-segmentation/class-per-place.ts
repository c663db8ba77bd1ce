// Semantic segmentation: predicts a class for every pixel. The model outputs a coarse grid, and the soft target of each
// cell is its class distribution, so the loss does not need the full resolution. Predictions and evaluation are
// upsampled to pixels.

import { packRegions } from '../../data/regions.ts';
import { ThawError } from '../../errors/thaw-error.ts';
import { classLosses, lossesOfClasses, plainCrossEntropy } from '../classification/losses.ts';
import { gridOf } from '../grid-of.ts';
import type { Mask } from '../label.ts';
import { unlabelled } from '../label.ts';
import type { GridSize, Objective, Seen } from '../objective.ts';
import { placeLayers, threeConvolutions } from '../place-head.ts';
import { doubtOfClasses } from '../suggestion.ts';
import { enlargedTensor } from './enlarge.ts';
import { foundMask } from './found-mask.ts';
import { maskCounting, maskDetails, maskMetrics, maskProblem } from './overlap.ts';

/** The loss upsamples the output grid by this factor, which gains 2 points of mean IoU. */
const finer = 4;

export const classPerPlace: Objective<Mask> = {
  labels: 'masks',
  losses: { crossEntropy: classLosses.crossEntropy },
  metrics: {
    meanIou: { title: 'mean IoU', better: 'more', shown: 'percent' },
    pixelAccuracy: { title: 'pixel accuracy', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length, size: 1, activation: 'softmax' }],
  grid: { stride: 16, microBatch: 2, layers: placeLayers, head: (isOfTokens) => (isOfTokens ? [] : threeConvolutions) },
  learning: {
    ending: () => 'softmax',
    targetSize: ({ outputs, grid }) => gridOf(grid).height * gridOf(grid).width * finer ** 2 * outputs,
    addTarget(row, mask, { share, grid }) {
      const { height, width } = gridOf(grid);
      addShares(row, mask, { share, grid: { height: height * finer, width: width * finer } });
    },
    losses(ops, { outputs: coarse, targets }) {
      const outputs = enlargedTensor(ops, coarse, finer);
      const [samples = 0, height = 0, width = 0, classes = 0] = outputs.shape;
      const places = height * width;
      const flat = {
        outputs: ops.reshape(outputs, [samples * places, classes]),
        targets: ops.reshape(targets, [samples * places, classes]),
      };
      return ops.mean(ops.reshape(lossesOfClasses(ops, flat, plainCrossEntropy), [samples, places]), 1);
    },
  },
  evaluation: { counting: maskCounting, problem: maskProblem, metrics: maskMetrics, details: maskDetails },
  answers: {
    output: 'the class probabilities for each cell of a grid over the image, [height, width, classes]',
    headings: [['class', 'share']],
    answer(sample, outputs, names) {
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
    suggest(outputs, names, seen) {
      const label = { kind: 'masks', packed: packRegions(foundMask(outputs, seen as Seen)) } as const;
      return { doubt: doubtOfPlaces(outputs, names.length), label };
    },
    found: foundMask,
  },
};

/**
 * Adds each cell's class fractions to a target. Unlabeled pixels add nothing, so a cell is weighted by its labeled
 * area.
 */
function addShares(
  row: Float32Array,
  mask: Mask,
  { share, grid }: { readonly share: number; readonly grid: GridSize },
): void {
  const classes = row.length / (grid.height * grid.width);
  const part = (share * grid.height * grid.width) / (mask.width * mask.height);
  for (let y = 0; y < mask.height; y++) {
    const line = Math.floor((y * grid.height) / mask.height) * grid.width;
    for (let x = 0; x < mask.width; x++) {
      const label = mask.classes[y * mask.width + x] as number;
      if (label === unlabelled) continue;
      const at = (line + Math.floor((x * grid.width) / mask.width)) * classes + label;
      row[at] = (row[at] as number) + part;
    }
  }
}

/** Returns the mean uncertainty over all cells, so large ambiguous regions count more than thin class boundaries. */
function doubtOfPlaces(outputs: Float32Array, classes: number): number {
  let sum = 0;
  for (let at = 0; at < outputs.length; at += classes) sum += doubtOfClasses(outputs.subarray(at, at + classes));
  return (sum * classes) / outputs.length;
}
