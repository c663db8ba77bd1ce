// Serializes a sample's annotations for the manifest, independently of the dataset format. Objects use the sample's own
// pixel coordinates, masks are run-length encoded row by row, and tags apply to the whole sample.

import { assertNever, invariant } from '../errors/thaw-error.ts';
import type { SampleSize } from './affine.ts';
import { type AnswerSpan, ignoreIndex, type Label, type LabeledBox, type Mask, type Tags, tagSet } from './label.ts';
import { packAnswer, unpackAnswer } from './packed-answer.ts';
import { formOf, packObjects, unpackObjects } from './packed-objects.ts';
import { PackedReader, pushVarint } from './varint.ts';

/** The annotations of one sample of size `width` x `height`. */
export type Annotations = SpatialAnnotations | AnswerSpan | Tags;

/** Annotations with coordinates, which follow flips and crops and can be drawn. A mask is scaled to the sample's size. */
export type SpatialAnnotations =
  | (SampleSize & { readonly kind: 'boxes'; readonly boxes: readonly LabeledBox[] })
  | (SampleSize & { readonly kind: 'mask'; readonly mask: Mask });

export function isSpatial(annotations: Annotations): annotations is SpatialAnnotations {
  return annotations.kind !== 'answer' && annotations.kind !== 'tags';
}

/** Converts a label to annotations in the same coordinates. */
export function annotationsOfLabel(label: Exclude<Label, number>): Annotations {
  const { width, height } = label;
  if (label.kind === 'mask') return { kind: 'mask', width, height, mask: label };
  return label.kind === 'boxes' ? { kind: 'boxes', width, height, boxes: label.boxes } : label;
}

/** Maximum side length of a mask. No model predicts at a higher resolution. */
export const maskSideMax = 1024;

const headerBytes = 9;

/** Annotation kinds, indexed by the first byte of the packed form. */
const kinds = ['boxes', 'mask', 'answer', 'tags', 'points', 'outlines'] as const;

export function packAnnotations(annotations: Annotations): Uint8Array {
  const body = packBody(annotations);
  const bytes = new Uint8Array(headerBytes + body.length);
  const view = new DataView(bytes.buffer);
  const { width, height } = annotations.kind === 'mask' ? annotations.mask : { width: 0, height: 0 };
  view.setUint8(0, kinds.indexOf(annotations.kind === 'boxes' ? formOf(annotations.boxes) : annotations.kind));
  for (const [i, side] of [annotations.width, annotations.height, width, height].entries())
    view.setUint16(1 + 2 * i, side, true);
  bytes.set(body, headerBytes);
  return bytes;
}

function packBody(annotations: Annotations): Uint8Array {
  if (annotations.kind === 'answer') return packAnswer(annotations);
  if (annotations.kind === 'tags') return packTags(annotations);
  return annotations.kind === 'boxes' ? packObjects(annotations.boxes, annotations.width) : packRuns(annotations.mask);
}

export function unpackAnnotations(bytes: Uint8Array): Annotations {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const side = (i: number): number => view.getUint16(1 + 2 * i, true);
  const size = annotatedSize(bytes);
  const body = bytes.subarray(headerBytes);
  const kind = kinds[view.getUint8(0)];
  invariant(kind !== undefined, 'packed annotations start with a known kind');
  switch (kind) {
    case 'boxes':
    case 'points':
    case 'outlines':
      return { kind: 'boxes', ...size, boxes: unpackObjects(body, kind, size.height) };
    case 'answer':
      return { kind, ...size, ...unpackAnswer(body) };
    case 'tags':
      return tagSet(tagsIn(body));
    case 'mask':
      return {
        kind,
        ...size,
        mask: { kind, width: side(2), height: side(3), classes: unpackRuns(body, side(2) * side(3)) },
      };
    default:
      return assertNever(kind, 'annotation kind');
  }
}

/** Returns the sample's size without unpacking its annotations. */
export function annotatedSize(bytes: Uint8Array): SampleSize {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  return { width: view.getUint16(1, true), height: view.getUint16(3, true) };
}

/** The distinct classes in a sample's annotations. */
export function classesIn(bytes: Uint8Array): ReadonlySet<number> {
  if (!isPackedMask(bytes)) {
    const annotations = unpackAnnotations(bytes);
    if (annotations.kind === 'boxes') return new Set(annotations.boxes.map(({ label }) => label));
    return new Set(annotations.kind === 'tags' ? annotations.tags : []);
  }
  const found = new Set<number>();
  for (const runs = new PackedReader(bytes.subarray(headerBytes)); !runs.isAtEnd; runs.number()) found.add(runs.byte());
  found.delete(ignoreIndex);
  return found;
}

/** Returns packed annotations with their class indices remapped. */
export function relabeled(bytes: Uint8Array, numberOf: (label: number) => number): Uint8Array {
  if (isPackedMask(bytes)) return relabeledRuns(bytes, numberOf);
  const annotations = unpackAnnotations(bytes);
  if (annotations.kind === 'tags') return packAnnotations(tagSet(annotations.tags.map(numberOf)));
  if (annotations.kind !== 'boxes') return packAnnotations(annotations);
  const boxes = annotations.boxes.map((box) => ({ ...box, label: numberOf(box.label) }));
  return packAnnotations({ ...annotations, boxes });
}

/** A mask has far fewer runs than pixels, so it is faster to process while packed. */
function isPackedMask(bytes: Uint8Array): boolean {
  return kinds[bytes[0] as number] === 'mask';
}

/** Remaps the runs of a packed mask, and joins neighbors that get the same class. */
function relabeledRuns(bytes: Uint8Array, numberOf: (label: number) => number): Uint8Array {
  const numbers = new Map([[ignoreIndex, ignoreIndex]]);
  const packed = Array.from(bytes.subarray(0, headerBytes));
  let [previous, length] = [-1, 0];
  for (const runs = new PackedReader(bytes.subarray(headerBytes)); !runs.isAtEnd; length += runs.number()) {
    const label = runs.byte();
    if (!numbers.has(label)) numbers.set(label, numberOf(label));
    if (numbers.get(label) === previous) continue;
    if (length > 0) pushVarint(packed, length);
    previous = numbers.get(label) as number;
    packed.push(previous);
    length = 0;
  }
  if (length > 0) pushVarint(packed, length);
  return Uint8Array.from(packed);
}

function packTags({ tags }: Tags): Uint8Array {
  const bytes: number[] = [];
  for (const tag of tags) pushVarint(bytes, tag);
  return Uint8Array.from(bytes);
}

function* tagsIn(bytes: Uint8Array): Generator<number> {
  const reader = new PackedReader(bytes);
  while (!reader.isAtEnd) yield reader.number();
}

/** Run-length encodes a mask as pairs of class and length. */
function packRuns({ classes }: Mask): Uint8Array {
  const bytes: number[] = [];
  for (let start = 0; start < classes.length; ) {
    const label = classes[start] as number;
    let end = start + 1;
    while (end < classes.length && classes[end] === label) end += 1;
    bytes.push(label);
    pushVarint(bytes, end - start);
    start = end;
  }
  return Uint8Array.from(bytes);
}

function unpackRuns(bytes: Uint8Array, pixels: number): Uint8Array {
  const classes = new Uint8Array(pixels);
  const reader = new PackedReader(bytes);
  let filled = 0;
  while (!reader.isAtEnd) {
    const label = reader.byte();
    const length = reader.number();
    classes.fill(label, filled, filled + length);
    filled += length;
  }
  invariant(filled === pixels, `the runs cover ${filled} of the mask's ${pixels} pixels`);
  return classes;
}
