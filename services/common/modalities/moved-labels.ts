// Transforms annotations into model input coordinates, and predictions back into original coordinates.

import { isInOutline, type Outline, outlineWithin } from '../data/outline.ts';
import type { Skeleton } from '../data/skeleton.ts';
import { type Boxes, type LabelledBox, type Mask, type Point, type Pose, unlabelled } from '../objectives/label.ts';
import { inverse, type Placement, pointOf } from './placement.ts';

/** Minimum fraction of a box's area that must remain visible. A box with less is dropped. */
const keptMin = 0.25;

/**
 * Transforms boxes with their keypoints or instance masks. Each new box is the axis-aligned hull of the transformed
 * corners, clipped to the input.
 */
export function movedBoxes(boxes: readonly LabelledBox[], placement: Placement, skeleton?: Skeleton): Boxes {
  const { map, width, height } = placement;
  const moved = boxes.flatMap(({ edges: [left, top, right, bottom], pose, outline, ...box }): LabelledBox[] => {
    const corners = [left, right].flatMap((x) => [top, bottom].map((y) => pointOf(map, x, y)));
    const [xs, ys] = [corners.map(([x]) => x), corners.map(([, y]) => y)];
    const whole = [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)] as const;
    const within = (value: number, size: number): number => Math.min(size, Math.max(0, value));
    const edges = [
      within(whole[0], width),
      within(whole[1], height),
      within(whole[2], width),
      within(whole[3], height),
    ] as const;
    if (!(areaOf(edges) >= keptMin * areaOf(whole) && areaOf(edges) > 0)) return [];
    if (pose) return [{ ...box, edges, pose: movedPose(pose, placement, skeleton) }];
    return [{ ...box, edges, ...(outline && { outline: movedOutline(outline, edges, placement) }) }];
  });
  return { kind: 'boxes', width, height, boxes: moved };
}

function areaOf([left, top, right, bottom]: readonly [number, number, number, number]): number {
  return Math.max(0, right - left) * Math.max(0, bottom - top);
}

/** Keypoints outside the input become unlabeled. A flip swaps left and right keypoints. */
export function movedPose({ points, area }: Pose, { map, width, height }: Placement, skeleton?: Skeleton): Pose {
  const scale = map.xx * map.yy - map.xy * map.yx;
  const ordered = scale < 0 && skeleton ? skeleton.mirrored.map((other) => points[other] as Point) : points;
  return {
    area: area * Math.abs(scale),
    points: ordered.map(([fromX, fromY, sureness]) => {
      const [x, y] = pointOf(map, fromX, fromY);
      return [x, y, x >= 0 && y >= 0 && x <= width && y <= height ? sureness : 0];
    }),
  };
}

/** Resamples an instance mask within the transformed box, by nearest neighbor at pixel centers. */
function movedOutline(outline: Outline, edges: LabelledBox['edges'], { map, height }: Placement): Outline {
  const { xx, xy, yx, yy, left, top } = inverse(map);
  return outlineWithin(edges, height, (x, y) =>
    isInOutline(outline, xx * (x + 0.5) + xy * (y + 0.5) + left, yx * (x + 0.5) + yy * (y + 0.5) + top),
  );
}

/** Maps a box from model input coordinates back to the original image. */
export function edgesBack(edges: LabelledBox['edges'], { map }: Placement): LabelledBox['edges'] {
  const back = inverse(map);
  const [one, other] = [pointOf(back, edges[0], edges[1]), pointOf(back, edges[2], edges[3])];
  return [
    Math.min(one[0], other[0]),
    Math.min(one[1], other[1]),
    Math.max(one[0], other[0]),
    Math.max(one[1], other[1]),
  ];
}

/** Transforms a mask by nearest neighbor at pixel centers. Pixels outside the original image get `fill`. */
export function movedMask({ classes, ...from }: Mask, { map, width, height }: Placement, fill = unlabelled): Mask {
  const back = inverse(map);
  const moved = new Uint8Array(width * height).fill(fill);
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const [sourceX, sourceY] = pointOf(back, x + 0.5, y + 0.5);
      const [column, row] = [Math.floor(sourceX), Math.floor(sourceY)];
      if (column < 0 || row < 0 || column >= from.width || row >= from.height) continue;
      moved[y * width + x] = classes[row * from.width + column] as number;
    }
  }
  return { kind: 'mask', width, height, classes: moved };
}
