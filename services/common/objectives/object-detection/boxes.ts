// Object detection: predicts a class and a bounding box for each object in an image.

import { gridOf } from '../grid-of.ts';
import type { Boxes } from '../label.ts';
import type { GridSize, Objective, Seen } from '../objective.ts';
import { placeLayers, threeConvolutions } from '../place-head.ts';
import { boxFigures } from './average-precision.ts';
import { boxCode } from './box-code.ts';
import { byBoxes } from './detection.ts';
import { detectionEvaluation } from './evaluation.ts';
import { foundBoxes, objectAnswers, shownMin } from './found-boxes.ts';
import { focalBoxes, lossesOfBoxes } from './losses.ts';
import { overlaps } from './match-boxes.ts';
import { addPlaces, objectsIn, targetNumbers } from './places.ts';
import { suggestBoxes } from './suggest-boxes.ts';

export const boxes: Objective<Boxes> = {
  labels: 'boxes',
  losses: { focalBoxes },
  metrics: {
    map50: { title: 'mAP50', better: 'more', shown: 'percent' },
    map: { title: 'mAP', better: 'more', shown: 'percent' },
  },
  output: ({ names }) => [{ kind: 'convolution', filters: names.length + 4, size: 1, activation: 'linear' }],
  grid: { stride: 16, microBatch: 2, layers: placeLayers, head: () => threeConvolutions },
  learning: {
    ending: () => 'linear',
    targetSize: ({ outputs, grid }) => targetNumbers(outputs - 4) * gridOf(grid).height * gridOf(grid).width,
    addTarget: (row, label, { grid }) => void addPlaces(row, label, grid as GridSize),
    losses: (ops, batch, { gamma = 2 }) => lossesOfBoxes(ops, batch, Number(gamma)),
  },
  evaluation: detectionEvaluation({
    noun: 'object',
    ...byBoxes({ edges: 4, objectsIn, overlaps }),
    shownMin,
    figures: boxFigures,
  }),
  answers: {
    output: 'a grid over the image. Each cell has the class logits and the distances to the four box edges',
    code: boxCode,
    ...objectAnswers(foundBoxes),
    suggest: (outputs, names, seen) => suggestBoxes(outputs, names, seen as Seen),
  },
};
