// Converts mask images either to class index masks or to one bounding box per connected component.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { background, ignoreIndex, type Mask } from '@thaw/common/labels/label.ts';
import type { ClassIndices } from '../classes/class-indices.ts';
import type { ListedMask, ListedObject } from '../listed-image.ts';

export function classIndexMask({ width, height, values, names }: ListedMask, classes: ClassIndices): Mask {
  // Only values that occur in the mask count as classes.
  const numbered = mapRuns(values, (value) => {
    const name = names[value];
    return name === null || name === undefined ? ignoreIndex : classes.of(name);
  });
  return { kind: 'mask', width, height, classes: numbered };
}

/**
 * Returns the bounding box of each 8-connected component, so touching objects of one class merge. `size` is the image
 * size.
 */
export function connectedComponents({ width, height, values, names }: ListedMask, size: SampleSize): ListedObject[] {
  const [scaleX, scaleY] = [size.width / width, size.height / height];
  const visited = new Uint8Array(values.length);
  const objects: ListedObject[] = [];
  for (let start = 0; start < values.length; start++) {
    const value = values[start] as number;
    const name = names[value];
    if (visited[start] || name === null || name === undefined || name === background) continue;
    const [left, top, right, bottom] = floodFill({ width, height, values }, start, visited);
    objects.push({ name, edges: [left * scaleX, top * scaleY, right * scaleX, bottom * scaleY] });
  }
  return objects;
}

/** Flood-fills from a pixel and returns the bounds of its component. */
function floodFill(
  { width, height, values }: Pick<ListedMask, 'width' | 'height' | 'values'>,
  start: number,
  visited: Uint8Array,
): readonly [number, number, number, number] {
  let [left, top, right, bottom] = [width, height, 0, 0];
  const stack = [start];
  visited[start] = 1;
  for (let at = stack.pop(); at !== undefined; at = stack.pop()) {
    const [x, y] = [at % width, Math.floor(at / width)];
    [left, top, right, bottom] = [Math.min(left, x), Math.min(top, y), Math.max(right, x + 1), Math.max(bottom, y + 1)];
    for (let row = Math.max(0, y - 1); row <= Math.min(height - 1, y + 1); row++) {
      for (let column = Math.max(0, x - 1); column <= Math.min(width - 1, x + 1); column++) {
        const next = row * width + column;
        if (visited[next] || values[next] !== values[start]) continue;
        visited[next] = 1;
        stack.push(next);
      }
    }
  }
  return [left, top, right, bottom];
}

/**
 * Merges two masks of one image, which must have the same size. A class covers the background, and a pixel to which the
 * masks assign different classes is unlabeled.
 */
export function mergeMasks(one: ListedMask, other: ListedMask): ListedMask {
  const names = [...new Set([...one.names, ...other.names, null])];
  const merged = one.names.map((first) =>
    other.names.map((second) => {
      if (first === background || first === second) return names.indexOf(second);
      return names.indexOf(second === background ? first : null);
    }),
  );
  const values = one.values.map((value, i) => merged[value]?.[other.values[i] as number] as number);
  return { ...one, names, values };
}

/** Maps pixel values to bytes. `map` is called once for each run of equal pixels, with the run's first position. */
export function mapRuns(
  values: Uint8Array | Uint16Array | Uint32Array,
  map: (value: number, at: number) => number,
): Uint8Array {
  const { length } = values;
  const mapped = new Uint8Array(length);
  for (let start = 0, end = 1; start < length; start = end++) {
    const value = values[start] as number;
    while (end < length && values[end] === value) end += 1;
    mapped.fill(map(value, start), start, end);
  }
  return mapped;
}
