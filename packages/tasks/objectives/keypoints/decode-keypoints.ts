// Decodes keypoints in original image coordinates. Every grid cell votes for each keypoint type with a heatmap score
// and an offset. An object takes the most confident vote near its own regressed estimate, averaged with the votes that
// agree.

import { inverse, transformPoint } from '@thaw/common/labels/affine.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import type { GridSize } from '@thaw/graph/output-spec.ts';
import { gridOf } from '../grid-of.ts';
import { splitOutput } from '../object-detection/extra-channels.ts';
import { baseDistance, type CellDetection, scoreOf } from '../object-detection/fcos.ts';
import { hundredths, type PredictedBox, toOriginalImage } from '../object-detection/predictions.ts';
import type { PredictionContext } from '../objective.ts';
import { keypointChannels, keypointOutputs } from './targets.ts';

/** The standard deviation of regressed estimates, as a fraction of the object's size. */
export const estimateSpread = 0.25;
/** Maximum distance between agreeing votes, in grid cells. */
export const agreeMax = 1;
/** Minimum score of a vote. Without a vote, the regressed estimate is used. */
export const voteMin = 0.05;

/** Returns the detections with their keypoints, in descending confidence. */
export function decodeKeypoints(outputs: Float32Array, context: PredictionContext, scoreMin: number): PredictedBox[] {
  const grid = gridOf(context.grid);
  const extra = keypointChannels(context.skeleton);
  const { objects, rest } = splitOutput(outputs, grid, extra);
  const keypointValue = (point: number) => (cell: number) =>
    rest.subarray(cell * extra.outputs + point * keypointOutputs, cell * extra.outputs + (point + 1) * keypointOutputs);
  const votes = Array.from({ length: extra.outputs / keypointOutputs }, (_, point) =>
    votesIn(keypointValue(point), grid),
  );
  const { map, width, height } = context.placement;
  const inverseMap = inverse(map);
  return objects
    .filter(({ score }) => score >= scoreMin)
    .map((object) => {
      const points = votes.map((pointVotes, point): Keypoint => {
        const [x, y, score] = refineByVotes(pointVotes, estimateOf(object, keypointValue(point)(object.cell), grid));
        const [left, top] = transformPoint(inverseMap, (x * width) / grid.width, (y * height) / grid.height);
        return [hundredths(left), hundredths(top), hundredths(score)];
      });
      const box = toOriginalImage(object, context);
      const [left, top, right, bottom] = box.edges;
      return { ...box, pose: { points, area: (right - left) * (bottom - top) } };
    });
}

/** Returns all votes for one keypoint type, in grid coordinates. */
function votesIn(outputsAt: (cell: number) => Float32Array, { width, height }: GridSize): Keypoint[] {
  const votes: Keypoint[] = [];
  for (let cell = 0; cell < height * width; cell++) {
    const [, , logit = 0, x = 0, y = 0] = outputsAt(cell);
    const score = scoreOf(logit);
    if (score >= voteMin) votes.push([(cell % width) + 0.5 + x, Math.floor(cell / width) + 0.5 + y, score]);
  }
  return votes;
}

/** An object's regressed estimate of a keypoint and its standard deviation, in grid units. */
interface Estimate {
  readonly x: number;
  readonly y: number;
  readonly spread: number;
}

function estimateOf({ cell, box }: CellDetection, [x = 0, y = 0]: Float32Array, { width, height }: GridSize): Estimate {
  return {
    x: (cell % width) + 0.5 + baseDistance * x,
    y: Math.floor(cell / width) + 0.5 + baseDistance * y,
    spread: estimateSpread * Math.max(1, Math.sqrt(box[2] * width * box[3] * height)),
  };
}

function refineByVotes(votes: readonly Keypoint[], estimate: Estimate): Keypoint {
  let [best, most]: [Keypoint | null, number] = [null, voteMin];
  for (const vote of votes) {
    const [x, y, score] = vote;
    const weightedScore =
      score * Math.exp(-((x - estimate.x) ** 2 + (y - estimate.y) ** 2) / (2 * estimate.spread ** 2));
    if (weightedScore > most) [best, most] = [vote, weightedScore];
  }
  if (!best) return [estimate.x, estimate.y, 0];
  let [sumX, sumY, sum] = [0, 0, 0];
  for (const [x, y, score] of votes) {
    if (Math.hypot(x - best[0], y - best[1]) > agreeMax) continue;
    [sumX, sumY, sum] = [sumX + score ** 2 * x, sumY + score ** 2 * y, sum + score ** 2];
  }
  return [sumX / sum, sumY / sum, best[2]];
}
