// Encodes the predicted annotations of a sample that evaluation retains for the report. The message holds only named
// numbers, so each number carries six bytes.

import { type Annotations, packAnnotations, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { formOf } from '@thaw/common/labels/packed-objects.ts';

type SampleDetails = Readonly<Record<string, number>>;

const bytesOfNumber = 6;
const bytesName = 'bytes';
/**
 * Maximum bytes per sample, which bounds the message size for a large test set. Objects that exceed it are reduced to
 * their boxes; other annotations are dropped.
 */
const retainedBytesMax = 3000;

export function encodeRetainedAnnotations(regions: Annotations): SampleDetails {
  const packed = packAnnotations(regions);
  if (packed.length > retainedBytesMax) {
    if (regions.kind !== 'boxes' || formOf(regions.boxes) === 'boxes') return {};
    const boxes = regions.boxes.map(({ pose: _pose, instanceMask: _instanceMask, ...box }) => box);
    return encodeRetainedAnnotations({ ...regions, boxes });
  }
  const bytes = Buffer.alloc(Math.ceil(packed.length / bytesOfNumber) * bytesOfNumber);
  bytes.set(packed);
  const numbers = Array.from({ length: bytes.length / bytesOfNumber }, (_, i) => {
    return [String(i), bytes.readUIntLE(i * bytesOfNumber, bytesOfNumber)] as const;
  });
  const boxes = regions.kind === 'boxes' ? regions.boxes : [];
  const scores = boxes.flatMap(({ score }, i) => (score === undefined ? [] : [[`score ${i}`, score] as const]));
  return { ...Object.fromEntries([...numbers, ...scores]), [bytesName]: packed.length };
}

/** Decodes a retained sample's annotations. Returns null if it has none. */
export function decodeRetainedAnnotations(about: SampleDetails): Annotations | null {
  const length = about[bytesName];
  if (length === undefined || !(length <= retainedBytesMax)) return null;
  const bytes = Buffer.alloc(Math.ceil(length / bytesOfNumber) * bytesOfNumber);
  for (let i = 0; i * bytesOfNumber < length; i++) {
    bytes.writeUIntLE(about[String(i)] ?? 0, i * bytesOfNumber, bytesOfNumber);
  }
  const regions = unpackAnnotations(bytes.subarray(0, length));
  if (regions.kind !== 'boxes') return regions;
  const boxes = regions.boxes.map((box, i) => {
    const score = about[`score ${i}`];
    return score === undefined ? box : { ...box, score };
  });
  return { ...regions, boxes };
}
