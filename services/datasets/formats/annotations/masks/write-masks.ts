// Writes segmentation masks as color PNGs with a labelmap.txt, which is CVAT's "Segmentation mask" format.

import { invariant, ThawError } from '@thaw/common/errors/thaw-error.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { background } from '@thaw/common/labels/label.ts';
import { type LabelWriter, labelOf, type SuggestedSample, stemOf } from '../../label-writer.ts';
import { normalizeClassName } from '../classes/reserved-classes.ts';
import { vocColor, voidColor } from './voc-colors.ts';

export const maskWriter: LabelWriter = {
  name: 'masks',
  of: 'masks',
  copyTo: ({ name }) => `JPEGImages/${name}`,
  *write(samples, { classes }) {
    // The background is always black, whatever its class index in the model.
    const objects = classes.filter((name) => normalizeClassName(name) !== background);
    const colors = classes.map((name) => vocColor(objects.indexOf(name) + 1));
    const lines = [background, ...objects].map((name, i) => `${checkedName(name)}:${rgbOf(vocColor(i)).join(',')}::\n`);
    yield { path: 'labelmap.txt', content: lines.join('') };
    const stems = samples.map(({ name }) => `${stemOf(name)}\n`);
    yield { path: 'ImageSets/Segmentation/default.txt', content: stems.join('') };
    for (const sample of samples) {
      yield { path: `SegmentationClass/${stemOf(sample.name)}.png`, content: pngOf(sample, colors) };
    }
  },
};

/** Throws NotSupported for a class name that labelmap.txt cannot represent. */
function checkedName(name: string): string {
  if (!/[:\n]|^#/.test(name)) return name;
  const expected = 'expected names that contain no colon and do not start with #';
  throw new ThawError('NotSupported', `--as masks: found the class "${name}"; ${expected}`);
}

async function pngOf(sample: SuggestedSample, colors: readonly number[]): Promise<Uint8Array> {
  const regions = unpackAnnotations(labelOf(sample, 'masks').packed);
  invariant(regions.kind === 'mask', 'a semantic segmentation label is a mask');
  const { width, height, classes } = regions.mask;
  const pixels = new Uint8Array(3 * classes.length);
  for (const [index, label] of classes.entries()) pixels.set(rgbOf(colors[label] ?? voidColor), 3 * index);
  const { default: sharp } = await import('sharp');
  return sharp(pixels, { raw: { width, height, channels: 3 } })
    .png()
    .toBuffer();
}

function rgbOf(color: number): readonly [red: number, green: number, blue: number] {
  return [color >> 16, (color >> 8) & 255, color & 255];
}
