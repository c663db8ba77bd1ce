// Writes bounding boxes as "CVAT for images" XML. The source "auto" marks a shape as a model prediction.

import { escaped } from '@thaw/common/text/escaped.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';

export const cvatWriter: LabelWriter = {
  name: 'cvat',
  of: 'boxes',
  copyTo: ({ name }) => `images/${name}`,
  write(samples, { classes }) {
    const labels = classes.map((name) => `<label><name>${escaped(name)}</name></label>`);
    const images = samples.map((sample, id) => {
      const { boxes, width, height } = labelOf(sample, 'boxes');
      const shapes = boxes.map(({ name, edges: [left, top, right, bottom] }) => {
        const edges = `xtl="${left}" ytl="${top}" xbr="${right}" ybr="${bottom}"`;
        return `
    <box label="${escaped(name)}" source="auto" occluded="0" ${edges} z_order="0"></box>`;
      });
      return `
  <image id="${id}" name="${escaped(sample.name)}" width="${width}" height="${height}">${shapes.join('')}
  </image>`;
    });
    const text = `<annotations>
  <version>1.1</version>
  <meta><task><labels>${labels.join('')}</labels></task></meta>${images.join('')}
</annotations>
`;
    return [{ path: 'annotations.xml', content: `<?xml version="1.0" encoding="utf-8"?>\n${text}` }];
  },
};
