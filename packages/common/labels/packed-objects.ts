// Serializes bounding boxes with their optional keypoints or instance masks. Coordinates are float32.

import { type InstanceMask, maskFromRleCounts, rleCountsOf } from './instance-mask.ts';
import type { Keypoint, LabeledBox } from './label.ts';
import { PackedReader, pushVarint } from './varint.ts';

/** The kind of annotation that all objects of a sample have: boxes only, keypoints or instance masks. */
export type ObjectForm = 'boxes' | 'points' | 'outlines';

export function formOf([first]: readonly LabeledBox[]): ObjectForm {
  return first?.pose ? 'points' : first?.instanceMask ? 'outlines' : 'boxes';
}

/** `width`: the image width. */
export function packObjects(boxes: readonly LabeledBox[], width: number): Uint8Array {
  const bytes: number[] = [];
  for (const { label, isIgnored, edges, pose, instanceMask } of boxes) {
    bytes.push(label & 255, (label >> 8) & 255, Number(isIgnored));
    pushFloats(bytes, edges);
    if (pose) {
      pushVarint(bytes, pose.points.length);
      pushFloats(bytes, [pose.area, ...pose.points.flat()]);
    } else if (instanceMask) {
      const counts = rleCountsOf(instanceMask, width);
      pushVarint(bytes, counts.length);
      for (const count of counts) pushVarint(bytes, count);
    }
  }
  return Uint8Array.from(bytes);
}

/** `height`: the image height. */
export function unpackObjects(bytes: Uint8Array, form: ObjectForm, height: number): LabeledBox[] {
  const reader = new PackedReader(bytes);
  const boxes: LabeledBox[] = [];
  while (!reader.isAtEnd) {
    const label = reader.byte() + 256 * reader.byte();
    const isIgnored = reader.byte() === 1;
    const box = { label, isIgnored, edges: readFloats(reader, 4) as [number, number, number, number] };
    if (form === 'points') boxes.push({ ...box, pose: readPose(reader) });
    else if (form === 'outlines') boxes.push({ ...box, instanceMask: readInstanceMask(reader, height) });
    else boxes.push(box);
  }
  return boxes;
}

function readPose(reader: PackedReader): NonNullable<LabeledBox['pose']> {
  const count = reader.number();
  const [area = 0] = readFloats(reader, 1);
  return {
    area,
    points: Array.from({ length: count }, (): Keypoint => readFloats(reader, 3) as [number, number, number]),
  };
}

function readInstanceMask(reader: PackedReader, height: number): InstanceMask {
  const counts = Array.from({ length: reader.number() }, () => reader.number());
  return maskFromRleCounts(counts, height);
}

const float = new DataView(new ArrayBuffer(4));

function pushFloats(bytes: number[], values: readonly number[]): void {
  for (const value of values) {
    float.setFloat32(0, value, true);
    for (let i = 0; i < 4; i++) bytes.push(float.getUint8(i));
  }
}

function readFloats(reader: PackedReader, count: number): number[] {
  const values: number[] = [];
  while (values.length < count) {
    for (let i = 0; i < 4; i++) float.setUint8(i, reader.byte());
    values.push(float.getFloat32(0, true));
  }
  return values;
}
