// Draws annotations on an image: bounding boxes with class names, keypoints, and colored masks. Each instance mask has
// its own color, to distinguish objects of one class. Captions use the system's fonts; without fonts, the colors and
// the table next to the image identify the classes.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { isSpatial } from '@thaw/common/labels/annotations.ts';
import { ignoreIndex, type Mask, type Pose } from '@thaw/common/labels/label.ts';
import { formOf } from '@thaw/common/labels/packed-objects.ts';
import type { Sharp } from 'sharp';
import { instanceId, instanceIdMap } from '../../objectives/instance-segmentation/instance-id-map.ts';
import type { Overlay } from '../modality.ts';
import { openImage } from './decoding/open-image.ts';

/** Mask opacity, from 0 to 1. */
const opacity = 0.55;
/** Maximum caption length. A longer caption would cover the image. */
const captionCharactersMax = 40;
/** The approximate width of a character, relative to the font size. */
const characterWidth = 0.58;

/** Returns the annotated image as an upright PNG at its original size. Throws BadSample. */
export async function drawAnnotations(
  bytes: Uint8Array,
  overlay: readonly Overlay[],
  names: readonly string[],
): Promise<Uint8Array> {
  const { data, info } = await (await openImage(bytes)).png().toBuffer({ resolveWithObject: true });
  const { default: sharp } = await import('sharp');
  const layers = overlay.flatMap((one) => layersOf(one, { size: info, names, open: sharp }));
  return sharp(data)
    .composite((await Promise.all(layers)).map((input) => ({ input })))
    .png()
    .toBuffer();
}

interface Canvas {
  readonly size: SampleSize;
  readonly names: readonly string[];
  readonly open: (pixels: Uint8Array, options: object) => Sharp;
}

function layersOf(overlay: Overlay, { size, names, open }: Canvas): (Buffer | Promise<Buffer>)[] {
  const { regions, isTruth = false } = overlay;
  if (!isSpatial(regions)) return [];
  switch (regions.kind) {
    case 'mask':
      return [maskLayer({ mask: regions.mask, isTruth }, size, open)];
    case 'boxes': {
      const boxes = boxLayer(overlay, size, names);
      if (formOf(regions.boxes) !== 'outlines') return [boxes];
      return [maskLayer({ mask: instanceIdMap(regions), isTruth }, size, open), boxes];
    }
    default:
      return assertNever(regions, 'annotation kind');
  }
}

function boxLayer(overlay: Overlay, { width, height }: SampleSize, names: readonly string[]): Buffer {
  const { regions, isTruth } = overlay;
  const lineWidth = Math.max(1, Math.round(Math.max(width, height) / 250));
  const boxes = regions.kind === 'boxes' ? regions.boxes : [];
  const shapes = boxes.map(({ label, edges, instanceMask, score }, i) => {
    const [left, top, right, bottom] = edges;
    const position = `x="${left}" y="${top}" width="${right - left}" height="${bottom - top}"`;
    if (isTruth)
      return `<rect ${position} fill="none" stroke="#fff" stroke-width="${lineWidth}" stroke-dasharray="${3 * lineWidth}"/>`;
    const color = colorOf(instanceMask ? instanceId(i) : label);
    const size = 6 * lineWidth + 6;
    const name = escaped((names[label] ?? '').slice(0, captionCharactersMax));
    const caption = score === undefined ? name : `${name} ${score.toFixed(2)}`;
    // A score ends the caption, so the caption must not run past the right edge.
    const leftMax = score === undefined ? width : Math.max(0, width - characterWidth * size * caption.length);
    const text = `x="${Math.min(leftMax, left + 2 * lineWidth)}" y="${Math.max(size, top - 2 * lineWidth)}" font-family="sans-serif" font-size="${size}"`;
    return (
      `<rect ${position} fill="none" stroke="${color}" stroke-width="${lineWidth}"/>` +
      `<text ${text} fill="${color}" stroke="#000" stroke-width="${lineWidth / 2}" paint-order="stroke">${caption}</text>`
    );
  });
  const poses = boxes.map(({ pose }) => (pose ? poseShapes(pose, overlay, lineWidth) : ''));
  const size = `width="${width}" height="${height}"`;
  return Buffer.from(`<svg xmlns="http://www.w3.org/2000/svg" ${size}>${[...shapes, ...poses].join('')}</svg>`);
}

/** Minimum score for drawing a keypoint. A keypoint below it is occluded or outside the image. */
const keypointScoreMin = 0.2;
/** Colors for an unpaired keypoint, and for the first and second keypoint of a left/right pair. */
const sideColors = ['#fff', '#ff8c00', '#00bfff'];

function poseShapes({ points }: Pose, { skeleton, isTruth }: Overlay, lineWidth: number): string {
  const shown = points.map(([x, y, score]) => (score >= keypointScoreMin ? { x, y } : null));
  const stroke = isTruth
    ? `stroke="#fff" stroke-width="${lineWidth / 2}"`
    : `stroke="#7cfc00" stroke-width="${lineWidth}"`;
  const lines = (skeleton?.links ?? []).map(([first, second]) => {
    const [from, to] = [shown[first], shown[second]];
    return from && to ? `<path d="M${from.x} ${from.y}L${to.x} ${to.y}" ${stroke}/>` : '';
  });
  const dots = shown.map((at, point) => {
    const partner = skeleton?.mirrored[point] ?? point;
    const fill = sideColors[partner === point ? 0 : partner > point ? 1 : 2];
    const style = isTruth ? `fill="none" ${stroke}` : `fill="${fill}" stroke="#000" stroke-width="${lineWidth / 2}"`;
    return at ? `<circle cx="${at.x}" cy="${at.y}" r="${1.5 * lineWidth}" ${style}/>` : '';
  });
  return [...lines, ...dots].join('');
}

function maskLayer(
  { mask, isTruth }: { readonly mask: Mask; readonly isTruth: boolean },
  { width, height }: SampleSize,
  open: Canvas['open'],
): Promise<Buffer> {
  const pixels = isTruth ? contours(mask) : colorMask(mask);
  return open(pixels, { raw: { width: mask.width, height: mask.height, channels: 4 } })
    .resize(width, height, { fit: 'fill', kernel: 'nearest' })
    .png()
    .toBuffer();
}

/** Colors a mask by class. Background and unlabeled pixels stay transparent. */
function colorMask({ classes }: Mask): Uint8Array {
  const pixels = new Uint8Array(4 * classes.length);
  for (const [position, label] of classes.entries()) {
    if (label !== 0 && label !== ignoreIndex) pixels.set([...rgbOf(label), Math.round(255 * opacity)], 4 * position);
  }
  return pixels;
}

/** Draws the contours of a mask, thick enough to be visible in a thumbnail. */
function contours({ classes, width, height }: Mask): Uint8Array {
  const pixels = new Uint8Array(4 * classes.length);
  const lineWidth = Math.ceil(width / 160);
  for (const [position, label] of classes.entries()) {
    const [x, y] = [position % width, Math.floor(position / width)];
    const right = x + lineWidth < width ? classes[position + lineWidth] : label;
    const below = y + lineWidth < height ? classes[position + lineWidth * width] : label;
    if (right !== label || below !== label) pixels.fill(255, 4 * position, 4 * position + 4);
  }
  return pixels;
}

export function colorOf(label: number): string {
  return `#${rgbOf(label)
    .map((part) => part.toString(16).padStart(2, '0'))
    .join('')}`;
}

/** Returns a class's color. The hue advances by the golden angle, so consecutive classes look different. */
function rgbOf(label: number): readonly [number, number, number] {
  const hue = (label * 137.508) % 360;
  const part = (offset: number): number => {
    const at = (offset + hue / 30) % 12;
    return Math.round(255 * (0.55 - 0.45 * Math.max(-1, Math.min(at - 3, 9 - at, 1))));
  };
  return [part(0), part(8), part(4)];
}

function escaped(text: string): string {
  const clean = text.replace(/[^\P{C} ]/gu, ' ');
  return clean.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
