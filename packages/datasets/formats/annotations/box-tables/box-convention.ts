// Decides what the four numbers of a table's boxes mean, by checking each possible layout against the image sizes.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { AnnotationSource, Edges, ListedImage } from '../listed-image.ts';
import { areaOf, isWithin } from '../object-bounds.ts';
import type { BoxLayout } from './box-columns.ts';
import type { BoxRow, TableBox } from './box-rows.ts';

export interface BoxConvention {
  edgesOf(box: TableBox, size: SampleSize): Edges;
  /** The convention in words, for the summary. */
  readonly text: string;
}

const titles = {
  xyxy: 'xmin, ymin, xmax, ymax',
  xywh: 'xmin, ymin, width, height',
  cxcywh: 'xcenter, ycenter, width, height',
};
const measuredImagesMax = 200;
/** Largest normalized coordinate; boxes may overshoot the image. */
const normalizedMax = 1.5;
/** Number of boxes from which it is no coincidence that the last two numbers always exceed the first two. */
const conclusiveBoxesMin = 20;

/** Throws DataInvalid if most boxes fit their images in no layout, or if two layouts fit equally. */
export async function boxConvention(
  images: readonly (BoxRow & Pick<ListedImage, 'file' | 'embedded'>)[],
  { of }: AnnotationSource,
): Promise<BoxConvention> {
  const labeled = images.filter(({ boxes }) => boxes.length > 0);
  const step = Math.ceil(labeled.length / measuredImagesMax);
  const measured: { readonly box: TableBox; readonly size: SampleSize }[] = [];
  for (const image of labeled.filter((_, i) => i % step === 0)) {
    const size = image.size ?? (await of.sizeOf?.((await image.embedded?.()) ?? image.file));
    if (size) for (const box of image.boxes) measured.push({ box, size });
  }
  const isNormalized =
    measured.filter(({ box }) => Math.max(...box.numbers) <= normalizedMax).length > measured.length / 2;
  const edgesAs =
    (layout: BoxLayout) =>
    (box: TableBox, size: SampleSize): Edges => {
      const numbers = isNormalized
        ? box.numbers.map((one, i) => one * (i % 2 ? size.height : size.width))
        : box.numbers;
      return edgesIn(numbers, box.layouts.includes(layout) ? layout : box.layouts[0]);
    };
  const misfitsOf = (layout: BoxLayout): number =>
    measured.filter(({ box, size }) => {
      const edges = edgesAs(layout)(box, size);
      return areaOf(edges) === 0 || !isWithin({ edges }, size);
    }).length;
  // Among layouts that fit equally, pixels usually follow COCO, and fractions follow YOLO.
  const order: BoxLayout[] = isNormalized ? ['cxcywh', 'xywh'] : ['xywh', 'cxcywh'];
  const isConclusive = new Set(measured.map(({ box }) => box.numbers.join())).size >= conclusiveBoxesMin;
  order.splice(isConclusive ? 0 : 1, 0, 'xyxy');
  const [best = { layout: 'xyxy', misfits: 0 } as const, next] = order
    .filter((layout) => measured.some(({ box }) => box.layouts.includes(layout)))
    .map((layout) => ({ layout, misfits: misfitsOf(layout) }))
    .sort((one, other) => one.misfits - other.misfits);
  const text = `${titles[best.layout]} in ${isNormalized ? 'fractions of the image' : 'pixels'}`;
  if (best.misfits > measured.length / 2) {
    const found = `${best.misfits} of ${measured.length} boxes are empty or exceed their image when read as ${text}`;
    throw new ThawError(
      'DataInvalid',
      `${labeled[0]?.location}: ${found}; expected column names that match the numbers, and the images that were annotated`,
    );
  }
  const isDecided = (isConclusive && best.layout === 'xyxy') || (!isNormalized && next?.layout === 'cxcywh');
  if (next?.misfits === best.misfits && !isDecided) {
    const found = `the boxes fit their images both as ${text} and as ${titles[next.layout]}`;
    const remedy = 'name four columns accordingly, or one column bbox_xyxy, bbox_xywh or bbox_cxcywh';
    throw new ThawError('DataInvalid', `${labeled[0]?.location}: ${found}; ${remedy}`);
  }
  return { edgesOf: edgesAs(best.layout), text: next ? `${text} (inferred from the image sizes)` : text };
}

function edgesIn([x = 0, y = 0, third = 0, fourth = 0]: readonly number[], layout: BoxLayout | undefined): Edges {
  if (layout === 'xywh') return [x, y, x + third, y + fourth];
  return layout === 'cxcywh' ? [x - third / 2, y - fourth / 2, x + third / 2, y + fourth / 2] : [x, y, third, fourth];
}
