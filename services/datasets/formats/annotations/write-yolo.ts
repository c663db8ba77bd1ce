// Writes bounding boxes as YOLO label files in the layout of Ultralytics and CVAT. Confidences are omitted, because
// some readers would interpret a fifth number as part of a polygon.

import path from 'node:path';
import { stringify } from 'yaml';
import { type LabelWriter, labelOf, stemOf } from '../label-writer.ts';

/** Decimals of a normalized coordinate. Six resolve a hundredth of a pixel in the largest images. */
const decimals = 6;

export const yoloWriter: LabelWriter = {
  name: 'yolo',
  of: 'boxes',
  copyTo: ({ name }) => `images/train/${name}`,
  *write(samples, { classes }) {
    const names = new Map(classes.entries());
    yield { path: 'data.yaml', content: stringify({ path: '.', train: 'train.txt', names }) };
    yield { path: 'train.txt', content: linesOf(samples.map(({ name }) => path.posix.join('images/train', name))) };
    for (const sample of samples) {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      const lines = boxes.map(({ name, edges: [left, top, right, bottom] }) => {
        const [x, y] = [(left + right) / 2 / width, (top + bottom) / 2 / height];
        const normalized = [x, y, (right - left) / width, (bottom - top) / height];
        return [classes.indexOf(name), ...normalized.map((coordinate) => coordinate.toFixed(decimals))].join(' ');
      });
      yield { path: `labels/train/${stemOf(sample.name)}.txt`, content: linesOf(lines) };
    }
  },
};

function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
