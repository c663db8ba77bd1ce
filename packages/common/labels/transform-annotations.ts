// Transforms annotations into model input coordinates, and predictions back into original coordinates.

import { assertNever } from '../errors/thaw-error.ts';
import { composeAffine, type InputTransform, inverse, transformPoint } from './affine.ts';
import type { SpatialAnnotations } from './annotations.ts';
import { type InstanceMask, isInMask, maskWithinBox } from './instance-mask.ts';
import { type Boxes, ignoreIndex, type Keypoint, type Label, type LabeledBox, type Mask, type Pose } from './label.ts';
import type { Skeleton } from './skeleton.ts';

/** Minimum fraction of a box's area that must remain visible. A box with less is dropped. */
const visibleFractionMin = 0.25;

/** Applies the geometric transform of a sample's view to its annotations. */
export function transformAnnotations(
  annotations: SpatialAnnotations,
  placement: InputTransform,
  skeleton?: Skeleton,
): Exclude<Label, number> {
  const { width, height } = annotations;
  switch (annotations.kind) {
    case 'boxes': {
      const { boxes } = annotations;
      return { ...transformBoxes(boxes, placement, skeleton), original: { width, height, boxes, placement } };
    }
    case 'mask': {
      const { mask } = annotations;
      const maskToImage = { xx: width / mask.width, xy: 0, yx: 0, yy: height / mask.height, left: 0, top: 0 };
      return transformMask(mask, { ...placement, map: composeAffine(maskToImage, placement.map) });
    }
    default:
      return assertNever(annotations, 'annotation kind');
  }
}

/**
 * Transforms boxes with their keypoints or instance masks. Each new box is the axis-aligned hull of the transformed
 * corners, clipped to the input.
 */
export function transformBoxes(boxes: readonly LabeledBox[], placement: InputTransform, skeleton?: Skeleton): Boxes {
  const { map, width, height } = placement;
  const moved = boxes.flatMap(({ edges: [left, top, right, bottom], pose, instanceMask, ...box }): LabeledBox[] => {
    const corners = [left, right].flatMap((x) => [top, bottom].map((y) => transformPoint(map, x, y)));
    const [xs, ys] = [corners.map(([x]) => x), corners.map(([, y]) => y)];
    const whole = [Math.min(...xs), Math.min(...ys), Math.max(...xs), Math.max(...ys)] as const;
    const clamp = (value: number, size: number): number => Math.min(size, Math.max(0, value));
    const edges = [
      clamp(whole[0], width),
      clamp(whole[1], height),
      clamp(whole[2], width),
      clamp(whole[3], height),
    ] as const;
    if (!(areaOf(edges) >= visibleFractionMin * areaOf(whole) && areaOf(edges) > 0)) return [];
    if (pose) return [{ ...box, edges, pose: transformPose(pose, placement, skeleton) }];
    return [
      { ...box, edges, ...(instanceMask && { instanceMask: transformInstanceMask(instanceMask, edges, placement) }) },
    ];
  });
  return { kind: 'boxes', width, height, boxes: moved };
}

function areaOf([left, top, right, bottom]: readonly [number, number, number, number]): number {
  return Math.max(0, right - left) * Math.max(0, bottom - top);
}

/** Keypoints outside the input become unlabeled. A flip swaps left and right keypoints. */
export function transformPose(
  { points, area }: Pose,
  { map, width, height }: InputTransform,
  skeleton?: Skeleton,
): Pose {
  const scale = map.xx * map.yy - map.xy * map.yx;
  const ordered = scale < 0 && skeleton ? skeleton.mirrored.map((other) => points[other] as Keypoint) : points;
  return {
    area: area * Math.abs(scale),
    points: ordered.map(([fromX, fromY, visibility]) => {
      const [x, y] = transformPoint(map, fromX, fromY);
      return [x, y, x >= 0 && y >= 0 && x <= width && y <= height ? visibility : 0];
    }),
  };
}

/** Resamples an instance mask within the transformed box, by nearest neighbor at pixel centers. */
function transformInstanceMask(
  instanceMask: InstanceMask,
  edges: LabeledBox['edges'],
  { map, height }: InputTransform,
): InstanceMask {
  const { xx, xy, yx, yy, left, top } = inverse(map);
  return maskWithinBox(edges, height, (x, y) =>
    isInMask(instanceMask, xx * (x + 0.5) + xy * (y + 0.5) + left, yx * (x + 0.5) + yy * (y + 0.5) + top),
  );
}

/** Maps a box from model input coordinates back to the original image. */
export function boxToOriginal(edges: LabeledBox['edges'], { map }: InputTransform): LabeledBox['edges'] {
  const inverseMap = inverse(map);
  const [one, other] = [transformPoint(inverseMap, edges[0], edges[1]), transformPoint(inverseMap, edges[2], edges[3])];
  return [
    Math.min(one[0], other[0]),
    Math.min(one[1], other[1]),
    Math.max(one[0], other[0]),
    Math.max(one[1], other[1]),
  ];
}

/** Transforms a mask by nearest neighbor at pixel centers. Pixels outside the original image get `fill`. */
export function transformMask(
  { classes, ...from }: Mask,
  { map, width, height }: InputTransform,
  fill = ignoreIndex,
): Mask {
  const inverseMap = inverse(map);
  const moved = new Uint8Array(width * height).fill(fill);
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const [sourceX, sourceY] = transformPoint(inverseMap, x + 0.5, y + 0.5);
      const [column, row] = [Math.floor(sourceX), Math.floor(sourceY)];
      if (column < 0 || row < 0 || column >= from.width || row >= from.height) continue;
      moved[y * width + x] = classes[row * from.width + column] as number;
    }
  }
  return { kind: 'mask', width, height, classes: moved };
}
