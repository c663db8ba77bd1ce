// Decodes keypoints in original image coordinates. Every grid cell votes for each keypoint type with a heatmap score
// and an offset. An object takes the most confident vote near its own regressed estimate, averaged with the votes that
// agree.

import { inverse, pointOf } from '../../modalities/placement.ts';
import { gridOf } from '../grid-of.ts';
import type { Point } from '../label.ts';
import { splitAnswer } from '../object-detection/beside-boxes.ts';
import { type FoundBox, hundredths, inPicture } from '../object-detection/found-boxes.ts';
import { type PlacedObject, scoreOf, usualDistance } from '../object-detection/places.ts';
import type { GridSize, Seen } from '../objective.ts';
import { pointNumbers, pointOutputs } from './point-places.ts';

/** The standard deviation of regressed estimates, as a fraction of the object's size. */
export const guessSpread = 0.25;
/** Maximum distance between agreeing votes, in grid cells. */
export const agreeMax = 1;
/** Minimum score of a vote. Without a vote, the regressed estimate is used. */
export const voteMin = 0.05;

/** Returns the detections with their keypoints, in descending confidence. */
export function foundPoints(outputs: Float32Array, seen: Seen, scoreMin: number): FoundBox[] {
  const grid = gridOf(seen.grid);
  const more = pointNumbers(seen.skeleton);
  const { objects, rest } = splitAnswer(outputs, grid, more);
  const ofPoint = (point: number) => (place: number) =>
    rest.subarray(place * more.outputs + point * pointOutputs, place * more.outputs + (point + 1) * pointOutputs);
  const votes = Array.from({ length: more.outputs / pointOutputs }, (_, point) => votesIn(ofPoint(point), grid));
  const { map, width, height } = seen.placement;
  const back = inverse(map);
  return objects
    .filter(({ score }) => score >= scoreMin)
    .map((object) => {
      const points = votes.map((own, point): Point => {
        const [x, y, score] = chosen(own, guessOf(object, ofPoint(point)(object.place), grid));
        const [left, top] = pointOf(back, (x * width) / grid.width, (y * height) / grid.height);
        return [hundredths(left), hundredths(top), hundredths(score)];
      });
      const box = inPicture(object, seen);
      const [left, top, right, bottom] = box.edges;
      return { ...box, pose: { points, area: (right - left) * (bottom - top) } };
    });
}

/** Returns all votes for one keypoint type, in grid coordinates. */
function votesIn(outputsAt: (place: number) => Float32Array, { width, height }: GridSize): Point[] {
  const votes: Point[] = [];
  for (let place = 0; place < height * width; place++) {
    const [, , logit = 0, x = 0, y = 0] = outputsAt(place);
    const score = scoreOf(logit);
    if (score >= voteMin) votes.push([(place % width) + 0.5 + x, Math.floor(place / width) + 0.5 + y, score]);
  }
  return votes;
}

/** An object's regressed estimate of a keypoint and its standard deviation, in grid units. */
interface Guess {
  readonly x: number;
  readonly y: number;
  readonly spread: number;
}

function guessOf({ place, box }: PlacedObject, [x = 0, y = 0]: Float32Array, { width, height }: GridSize): Guess {
  return {
    x: (place % width) + 0.5 + usualDistance * x,
    y: Math.floor(place / width) + 0.5 + usualDistance * y,
    spread: guessSpread * Math.max(1, Math.sqrt(box[2] * width * box[3] * height)),
  };
}

function chosen(votes: readonly Point[], guess: Guess): Point {
  let [best, most]: [Point | null, number] = [null, voteMin];
  for (const vote of votes) {
    const [x, y, score] = vote;
    const worth = score * Math.exp(-((x - guess.x) ** 2 + (y - guess.y) ** 2) / (2 * guess.spread ** 2));
    if (worth > most) [best, most] = [vote, worth];
  }
  if (!best) return [guess.x, guess.y, 0];
  let [sumX, sumY, sum] = [0, 0, 0];
  for (const [x, y, score] of votes) {
    if (Math.hypot(x - best[0], y - best[1]) > agreeMax) continue;
    [sumX, sumY, sum] = [sumX + score ** 2 * x, sumY + score ** 2 * y, sum + score ** 2];
  }
  return [sumX / sum, sumY / sum, best[2]];
}
