// Action detection: the network tells which actions a long video shows, and from when to when.

import { z } from 'zod';
import { ThawError } from '../../errors/thaw-error.ts';
import { notNegative } from '../../job/schema/fields.ts';
import type { HeadChoice } from '../../job/schema/head-layer.ts';
import { timeText } from '../../text/number-text.ts';
import { gridOf } from '../grid-of.ts';
import type { Boxes } from '../label.ts';
import { meanPrecision } from '../object-detection/average-precision.ts';
import { byBoxes } from '../object-detection/detection.ts';
import { detectionEvaluation } from '../object-detection/evaluation.ts';
import type { GridSize, Objective, Seen } from '../objective.ts';
import { placeLayers } from '../place-head.ts';
import { lossesOfMoments } from './losses.ts';
import { addMoments, momentsIn, targetNumbers } from './places.ts';

/** The lowest score that people are shown. */
const shownMin = 0.3;
/** Overlaps from 0.3 to 0.75. Published figures are at 0.3, 0.4 … 0.7, which is every second one. */
const overlaps: readonly number[] = Array.from({ length: 10 }, (_, i) => (30 + 5 * i) / 100);

export const moments: Objective<Boxes> = {
  labels: 'moments',
  losses: {
    focalMoments: z
      .strictObject({ gamma: notNegative('Focus on places that are told wrongly.').default(2) })
      .describe('Focal loss of the class at each time, and overlap of the times of an action.'),
  },
  metrics: {
    momentMap: { title: 'mAP', about: 'mean over overlaps of 0.3 to 0.7', better: 'more', shown: 'percent' },
    map50: { title: 'mAP50', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length + 2, size: 1, activation: 'linear' }],
  grid: {
    stride: 1,
    microBatch: 2,
    layers: placeLayers,
    // Few videos are labelled so finely: a larger head learns them by heart.
    head: () =>
      [1, 5, 5].flatMap((size): HeadChoice[] => [
        { convolution: { filters: 64, size, activation: 'relu' } },
        { dropout: { rate: 0.3 } },
      ]),
  },
  // The loss rises with moments that are told surely and a little too early, long before fewer of them are found.
  plateau: { metric: 'momentMap', patience: 15 },
  learning: {
    ending: () => 'linear',
    targetSize: ({ outputs, grid }) => targetNumbers(outputs - 2) * gridOf(grid).width,
    addTarget: (row, label, { grid }) => addMoments(row, label, grid as GridSize),
    losses: (ops, batch, { gamma = 2 }) => lossesOfMoments(ops, batch, Number(gamma)),
  },
  evaluation: detectionEvaluation({
    noun: 'action',
    ...byBoxes({ edges: 2, objectsIn: momentsIn, overlaps }),
    shownMin,
    figures: (precisions) => ({
      momentMap: meanPrecision(precisions.flatMap((one) => one.filter((_, place) => place % 2 === 0))),
      map50: meanPrecision(precisions.map((one) => one[overlaps.indexOf(0.5)] as number)),
    }),
  }),
  answers: {
    output: 'for each time the logits of the classes, and the distances to the start and the end of the action',
    headings: [
      ['action', ''],
      ['score', ''],
    ],
    answer(sample, outputs, names, seen) {
      if (!outputs.every(Number.isFinite)) throw new ThawError('NonFinite', `${sample}: the answer is no number`);
      const found = foundIn(outputs, seen as Seen).map(({ label, score, start, end }) => {
        return { class: names[label] as string, score, start, end };
      });
      return {
        fields: { moments: found },
        moments: found,
        shown: found.map((one) => {
          const when = `${timeText(one.start)} to ${timeText(one.end)}`;
          return [`${when} ${one.class}`, one.score.toFixed(2)] as const;
        }),
      };
    },
  },
};

/**
 * The moments that people are shown, in the order of their start, in seconds of the video. The last window that the
 * network sees may reach beyond the video's end.
 */
function foundIn(outputs: Float32Array, { grid, size, placement, scoreMin = shownMin }: Seen) {
  const seconds = (share: number): number => Math.round(100 * Math.min(size.width, share * placement.width)) / 100;
  return momentsIn(outputs, gridOf(grid), true)
    .filter(({ score }) => score >= scoreMin)
    .map(({ label, score, box: [start, , length] }) => {
      return { label, score, start: seconds(start), end: seconds(start + length) };
    })
    .filter(({ start, end }) => start < end)
    .sort((a, b) => a.start - b.start || b.score - a.score);
}
