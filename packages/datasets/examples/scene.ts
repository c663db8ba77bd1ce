// Composes a synthetic image with pixel-exact annotations by pasting cut-out objects onto a crop of a photograph.
// Deterministic: the same random stream and images give the same bytes on every machine.

import { type Affine, inverse, type SampleSize } from '@thaw/common/labels/affine.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import type { RandomStream } from '@thaw/common/random/stream.ts';
import { uniformBetween } from '@thaw/tasks/modalities/images/augmentation/sample-view.ts';

export interface RgbaImage extends SampleSize {
  /** RGBA pixels of shape [height, width, 4]. */
  readonly pixels: Uint8Array;
  /** The keypoints of the depicted object, if it has any. */
  readonly points?: readonly Keypoint[];
}

export interface SceneParts {
  /** Square object images with a transparent background, by class. */
  readonly objects: ReadonlyMap<string, readonly RgbaImage[]>;
  readonly photographs: readonly RgbaImage[];
  readonly size: SampleSize;
  /** Range of an object's side length, as a fraction of the scene's height. */
  readonly side?: readonly [number, number];
}

export interface Scene {
  readonly image: RgbaImage;
  /** Classes of the objects in the scene, from back to front. */
  readonly labels: readonly string[];
  /** The object that is visible at each pixel: its index in `labels`, or -1 for the photograph. */
  readonly owners: Int8Array;
  /** The source image of each object, and its transform into the scene. */
  readonly sources: readonly { readonly image: RgbaImage; readonly map: Affine }[];
}

/** Minimum and maximum number of attempts to add an object to a scene. */
const triesPerScene = [2, 6] as const;
const defaultSide = [0.2, 0.6] as const;
/** Maximum rotation of an object in either direction, in degrees. */
const rotationDegreesMax = 20;
/** Maximum fraction of an object that may extend beyond each edge of the scene. */
const outsideMax = 1 / 6;
/** Minimum visible fraction of every object. A new object that would violate this limit is not added. */
const visibleMin = 0.5;
/** Range of the background crop's size, as a fraction of the largest crop with the scene's aspect ratio. */
const cropScale = [0.65, 1] as const;
/** Range of the per-channel gain that simulates different lighting. */
const channelGain = [0.75, 1.25] as const;
/** Minimum alpha for a pixel to belong to the object. */
const solidMin = 128;

export function drawScene({ objects, photographs, size, side = defaultSide }: SceneParts, stream: RandomStream): Scene {
  const image = backgroundOf(oneOf(photographs, stream), size, stream);
  const labels: string[] = [];
  const areas: number[] = [];
  const sources: Scene['sources'][number][] = [];
  let owners = new Int8Array(size.width * size.height).fill(-1);
  const tries = triesPerScene[0] + stream.below(triesPerScene[1] - triesPerScene[0] + 1);
  for (let i = 0; i < tries; i++) {
    const label = oneOf([...objects.keys()], stream);
    const source = oneOf(objects.get(label) ?? [], stream);
    const object = positionObject(source, { size, side }, stream);
    const after = owners.slice();
    forEachOverlap(object, size, (from, to) => {
      if ((object.image.pixels[from * 4 + 3] as number) >= solidMin) after[to] = labels.length;
    });
    const fullArea = solidPixels(object.image);
    const visibleAreas = visiblePixels(after, labels.length + 1);
    if ([...areas, fullArea].some((area, one) => (visibleAreas[one] as number) < visibleMin * area)) continue;
    paste(object, image);
    owners = after;
    labels.push(label);
    areas.push(fullArea);
    sources.push({ image: source, map: object.map });
  }
  return { image, labels, owners, sources };
}

/** Number of visible pixels of each object. */
export function visiblePixels(owners: Int8Array, objects: number): number[] {
  const visibleAreas = new Array<number>(objects).fill(0);
  for (const owner of owners) if (owner >= 0) visibleAreas[owner] = (visibleAreas[owner] as number) + 1;
  return visibleAreas;
}

function oneOf<T>(values: readonly T[], stream: RandomStream): T {
  return values[stream.below(values.length)] as T;
}

/** Returns a random crop of the photograph, with a random horizontal flip and color jitter. */
function backgroundOf(photograph: RgbaImage, size: SampleSize, stream: RandomStream): RgbaImage {
  const largest = Math.min(photograph.width / size.width, photograph.height / size.height);
  const scale = largest * uniformBetween(stream, cropScale);
  const left = (photograph.width - scale * size.width) * stream.uniform();
  const top = (photograph.height - scale * size.height) * stream.uniform();
  const isMirrored = stream.uniform() < 0.5;
  const from: Affine = isMirrored
    ? { xx: -scale, xy: 0, yx: 0, yy: scale, left: left + scale * size.width, top }
    : { xx: scale, xy: 0, yx: 0, yy: scale, left, top };
  const { pixels } = resampled(photograph, from, size);
  const factors = [
    uniformBetween(stream, channelGain),
    uniformBetween(stream, channelGain),
    uniformBetween(stream, channelGain),
    1,
  ];
  return { ...size, pixels: pixels.map((value, i) => Math.min(255, Math.round(value * (factors[i % 4] as number)))) };
}

interface PositionedObject {
  readonly image: RgbaImage;
  readonly left: number;
  readonly top: number;
  /** Maps source image coordinates to scene coordinates. */
  readonly map: Affine;
}

/** Randomly scales, rotates, flips and positions an object. */
function positionObject(
  object: RgbaImage,
  { size, side }: Required<Pick<SceneParts, 'size' | 'side'>>,
  stream: RandomStream,
): PositionedObject {
  const scale = (size.height * uniformBetween(stream, side)) / object.height;
  const mirror = stream.uniform() < 0.5 ? -1 : 1;
  const angle = (uniformBetween(stream, [-rotationDegreesMax, rotationDegreesMax]) * Math.PI) / 180;
  const [cos, sin] = [Math.cos(angle) * scale, Math.sin(angle) * scale];
  const width = Math.ceil(object.width * (Math.abs(cos) + Math.abs(sin)));
  const to = { xx: cos * mirror, xy: -sin, yx: sin * mirror, yy: cos, left: 0, top: 0 };
  const middle = object.width / 2;
  const positioned = {
    ...to,
    left: width / 2 - (to.xx + to.xy) * middle,
    top: width / 2 - (to.yx + to.yy) * middle,
  };
  const randomOffset = (sceneLength: number): number =>
    Math.round(uniformBetween(stream, [-outsideMax * width, sceneLength - (1 - outsideMax) * width]));
  const [left, top] = [randomOffset(size.width), randomOffset(size.height)];
  const map = { ...positioned, left: positioned.left + left, top: positioned.top + top };
  return { image: resampled(object, inverse(positioned), { width, height: width }), left, top, map };
}

/**
 * Resamples an image bilinearly, with transparent padding. The transform maps output coordinates to input coordinates.
 */
function resampled(image: RgbaImage, { xx, xy, yx, yy, left, top }: Affine, size: SampleSize): RgbaImage {
  const pixels = new Uint8Array(size.width * size.height * 4);
  const sums = new Float64Array(4);
  for (let row = 0; row < size.height; row++) {
    for (let column = 0; column < size.width; column++) {
      const x = xx * (column + 0.5) + xy * (row + 0.5) + left - 0.5;
      const y = yx * (column + 0.5) + yy * (row + 0.5) + top - 0.5;
      bilinearSum(image, x, y, sums);
      const opacity = sums[3] as number;
      if (opacity === 0) continue;
      const at = (row * size.width + column) * 4;
      for (let c = 0; c < 3; c++) pixels[at + c] = Math.round((sums[c] as number) / opacity);
      pixels[at + 3] = Math.round(opacity);
    }
  }
  return { ...size, pixels };
}

/** Sums the four pixels around (x, y) with bilinear weights. Colors are premultiplied by alpha. */
function bilinearSum({ width, height, pixels }: RgbaImage, x: number, y: number, sums: Float64Array): void {
  sums.fill(0);
  const left = Math.floor(x);
  const top = Math.floor(y);
  for (let row = Math.max(0, top); row <= Math.min(height - 1, top + 1); row++) {
    for (let column = Math.max(0, left); column <= Math.min(width - 1, left + 1); column++) {
      const source = (row * width + column) * 4;
      const weight = (1 - Math.abs(x - column)) * (1 - Math.abs(y - row)) * (pixels[source + 3] as number);
      for (let c = 0; c < 3; c++) sums[c] = (sums[c] as number) + weight * (pixels[source + c] as number);
      sums[3] = (sums[3] as number) + weight;
    }
  }
}

function solidPixels({ pixels }: RgbaImage): number {
  let count = 0;
  for (let i = 3; i < pixels.length; i += 4) if ((pixels[i] as number) >= solidMin) count += 1;
  return count;
}

/** Calls `use` with the index of each object pixel and of the scene pixel that it covers. */
function forEachOverlap(object: PositionedObject, size: SampleSize, use: (from: number, to: number) => void): void {
  const { left, top, image } = object;
  for (let y = Math.max(0, -top); y < Math.min(image.height, size.height - top); y++) {
    for (let x = Math.max(0, -left); x < Math.min(image.width, size.width - left); x++) {
      use(y * image.width + x, (y + top) * size.width + x + left);
    }
  }
}

/** Alpha-blends the object onto the background, in place. */
function paste(object: PositionedObject, background: RgbaImage): void {
  const { pixels } = object.image;
  forEachOverlap(object, background, (from, to) => {
    const opacity = (pixels[from * 4 + 3] as number) / 255;
    for (let c = 0; c < 3; c++) {
      const below = background.pixels[to * 4 + c] as number;
      background.pixels[to * 4 + c] = Math.round(below + opacity * ((pixels[from * 4 + c] as number) - below));
    }
  });
}
