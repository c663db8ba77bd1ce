// Writes boxes as YOLO's texts, laid out as Ultralytics and CVAT have them. A line has no place for a score: a fifth
// number would be a part of an outline to some readers.

import path from 'node:path';
import { stringify } from 'yaml';
import { type LabelWriter, labelOf, stemOf } from '../label-writer.ts';

/** Decimals of a share. One of six is a hundredth of a pixel in the largest pictures. */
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
        const shares = [x, y, (right - left) / width, (bottom - top) / height];
        return [classes.indexOf(name), ...shares.map((share) => share.toFixed(decimals))].join(' ');
      });
      yield { path: `labels/train/${stemOf(sample.name)}.txt`, content: linesOf(lines) };
    }
  },
};

function linesOf(lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join('');
}
