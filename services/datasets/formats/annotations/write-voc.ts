// Writes bounding boxes as Pascal VOC XML in VOC's folder layout. Coordinates are 0-based, as in most annotation tools.

import path from 'node:path';
import { escaped } from '@thaw/common/text/escaped.ts';
import { type LabelWriter, labelOf, type SuggestedSample, stemOf } from '../label-writer.ts';

export const vocWriter: LabelWriter = {
  name: 'voc',
  of: 'boxes',
  copyTo: ({ name }) => `JPEGImages/${name}`,
  *write(samples) {
    const stems = samples.map(({ name }) => `${stemOf(name)}\n`);
    yield { path: 'ImageSets/Main/default.txt', content: stems.join('') };
    for (const sample of samples) {
      yield { path: `Annotations/${stemOf(sample.name)}.xml`, content: annotationOf(sample) };
    }
  },
};

function annotationOf(sample: SuggestedSample): string {
  const { boxes, width, height } = labelOf(sample, 'boxes');
  const objects = boxes.map(({ name, score, edges: [left, top, right, bottom] }) => {
    const box = `<xmin>${left}</xmin><ymin>${top}</ymin><xmax>${right}</xmax><ymax>${bottom}</ymax>`;
    return `
  <object>
    <name>${escaped(name)}</name>
    <difficult>0</difficult>
    <score>${score}</score>
    <bndbox>${box}</bndbox>
  </object>`;
  });
  return `<annotation>
  <folder>${escaped(path.posix.dirname(sample.name))}</folder>
  <filename>${escaped(sample.name)}</filename>
  <size><width>${width}</width><height>${height}</height><depth>3</depth></size>
  <segmented>0</segmented>${objects.join('')}
</annotation>
`;
}
