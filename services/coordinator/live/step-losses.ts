// Training loss per step, downsampled to at most pointsMax points. At the limit, adjacent pairs are averaged and the
// number of steps per point doubles.

import type { Point } from '@thaw/pages/chart/thin-points.ts';

export const pointsMax = 400;

export interface StepLosses {
  /** Records the loss of a step. Nothing changes if the step was noted before or the loss is unknown. */
  note(step: number, loss: number): void;
  points(): readonly Point[];
}

export function createStepLosses(): StepLosses {
  let points: Point[] = [];
  let waiting: Point[] = [];
  let perPoint = 1;
  let lastStep = 0;
  return {
    note(step, loss) {
      if (step <= lastStep || !Number.isFinite(loss) || loss <= 0) return;
      lastStep = step;
      waiting.push({ x: step, y: loss });
      if (waiting.length < perPoint) return;
      points.push(meanOf(waiting));
      waiting = [];
      if (points.length < pointsMax) return;
      points = Array.from({ length: pointsMax / 2 }, (_, i) => meanOf(points.slice(2 * i, 2 * i + 2)));
      perPoint *= 2;
    },
    points: () => points,
  };
}

/** The mean loss of the points, at the step of the last one. */
function meanOf(points: readonly Point[]): Point {
  return { x: points.at(-1)?.x ?? 0, y: points.reduce((sum, { y }) => sum + y, 0) / points.length };
}
