// Parses one LabelMe shape.

import type { ListedObject } from './listed-image.ts';
import { pngValues } from './masks/png-values.ts';
import { cornersOf, polygonBounds } from './object-bounds.ts';

export interface DrawnShape {
  readonly label: string;
  readonly points: readonly (readonly [x: number, y: number])[];
  readonly shape_type?: string | null | undefined;
  /** A base64-encoded PNG of the rectangle between the two points. */
  readonly mask?: string | null | undefined;
}

/** Number of vertices of the polygon that approximates a circle. */
const circlePoints = 64;

/** Converts a shape; null for one without an area, such as a line. Throws an Error with the reason. */
export async function shapeObject({
  label: name,
  points,
  shape_type: type,
  mask,
}: DrawnShape): Promise<ListedObject | null> {
  const [first, second] = points;
  switch (type ?? 'polygon') {
    case 'polygon':
    case 'oriented_rectangle':
    // X-AnyLabeling's name for a rotated box.
    case 'rotation':
      return points.length < 3 ? null : { name, polygons: [points.flat()] };
    case 'rectangle':
      return { name, polygons: [cornersOf(polygonBounds([points.flat()]))] };
    case 'circle': {
      if (!first || !second) return null;
      const radius = Math.hypot(second[0] - first[0], second[1] - first[1]);
      const angles = Array.from({ length: circlePoints }, (_, i) => (2 * Math.PI * i) / circlePoints);
      const vertices = angles.flatMap((angle) => [
        first[0] + radius * Math.cos(angle),
        first[1] + radius * Math.sin(angle),
      ]);
      return { name, polygons: [vertices] };
    }
    case 'mask':
      return first && mask ? { name, polygons: await maskToRectangles(mask, first) } : null;
    default:
      return null;
  }
}

/** Converts a mask to polygons that cover the same pixels: one rectangle per horizontal run. */
async function maskToRectangles(mask: string, [left, top]: readonly [number, number]): Promise<number[][]> {
  const { width, height, values } = await pngValues(Buffer.from(mask, 'base64')).catch((cause: Error) => {
    throw new Error(`found a mask that is ${cause.message}`, { cause });
  });
  const rectangles: number[][] = [];
  for (let y = 0; y < height; y++) {
    for (let x = 0; x < width; x++) {
      const start = x;
      while (x < width && values[y * width + x]) x += 1;
      const [from, to, above] = [Math.trunc(left) + start, Math.trunc(left) + x, Math.trunc(top) + y];
      if (x > start) rectangles.push([from, above, to, above, to, above + 1, from, above + 1]);
    }
  }
  return rectangles;
}
