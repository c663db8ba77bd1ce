// Writes bounding boxes as COCO JSON, at the path that CVAT, FiftyOne and other tools expect. Confidences go into
// `score`, as in COCO's results format.

import { hundredths } from '@thaw/tasks/objectives/object-detection/predictions.ts';
import { type LabelWriter, labelOf } from '../../label-writer.ts';

export const cocoWriter: LabelWriter = {
  name: 'coco',
  of: 'boxes',
  copyTo: ({ name }) => `images/${name}`,
  write(samples, { classes }) {
    const images = samples.map(({ name, size }, i) => ({ id: i + 1, file_name: name, ...size }));
    const annotations = samples.flatMap((sample, i) =>
      labelOf(sample, 'boxes').boxes.map(({ name, score, edges: [left, top, right, bottom] }) => {
        const [width, height] = [right - left, bottom - top];
        return {
          ...{ image_id: i + 1, category_id: classes.indexOf(name) + 1, score },
          ...{ bbox: [left, top, width, height].map(hundredths), area: hundredths(width * height), iscrowd: 0 },
        };
      }),
    );
    const categories = classes.map((name, i) => ({ id: i + 1, name, supercategory: '' }));
    const numbered = annotations.map((one, i) => ({ id: i + 1, ...one, segmentation: [] }));
    const content = `${JSON.stringify({ images, categories, annotations: numbered })}\n`;
    return [{ path: 'annotations/instances_default.json', content }];
  },
};
