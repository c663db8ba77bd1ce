// Writes bounding boxes as LabelMe JSON, one file next to each image. A shape's description contains its confidence.

import path from 'node:path';
import { type LabelWriter, labelOf, stemOf } from '../label-writer.ts';

export const labelmeWriter: LabelWriter = {
  name: 'labelme',
  of: 'boxes',
  copyTo: ({ name }) => name,
  *write(samples) {
    for (const sample of samples) {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      const shapes = boxes.map(({ name: label, score, edges: [left, top, right, bottom] }) => ({
        ...{ label, shape_type: 'rectangle', group_id: null, flags: {}, description: `score ${score.toFixed(2)}` },
        points: [
          [left, top],
          [right, bottom],
        ],
      }));
      const image = { imagePath: path.posix.basename(sample.name), imageData: null };
      const written = { version: '5.0.0', flags: {}, shapes, ...image, imageHeight: height, imageWidth: width };
      yield { path: `${stemOf(sample.name)}.json`, content: `${JSON.stringify(written, null, 2)}\n` };
    }
  },
};
