// Semantic segmentation: each place of a picture is of one class. The network answers for a grid of places; its target
// has the shares that the classes have of each, so a loss costs no more than the grid. People get, and evaluations
// judge, every pixel.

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

/**
 * How many times as fine as the network's own grid the one is that losses look at: that brings 2 points of mean IoU.
 */
const finer = 4;

export const classPerPlace: Objective<Mask> = {
  labels: 'masks',
  losses: { crossEntropy: classLosses.crossEntropy },
  metrics: {
    meanIou: { title: 'mean IoU', better: 'more', shown: 'percent' },
    pixelAccuracy: { title: 'accuracy by pixel', better: 'more', shown: 'percent' },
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
    output: 'the probability of each class at each place of a grid over the picture, [height, width, classes]',
    headings: [['class', 'share']],
    answer(sample, outputs, names) {
      const shares = names.map((_, label) => {
        let sum = 0;
        for (let i = label; i < outputs.length; i += names.length) sum += outputs[i] as number;
        return (sum * names.length) / outputs.length;
      });
      if (shares.some(Number.isNaN)) throw new ThawError('NonFinite', `${sample}: the answer is NaN`);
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
 * Adds a mask's shares to a target. Places that nobody labelled have no share, so that a place counts by its labelled
 * part.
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

/** The mean over all places: wide regions that may be of another class count more than the edges between two. */
function doubtOfPlaces(outputs: Float32Array, classes: number): number {
  let sum = 0;
  for (let at = 0; at < outputs.length; at += classes) sum += doubtOfClasses(outputs.subarray(at, at + classes));
  return (sum * classes) / outputs.length;
}
