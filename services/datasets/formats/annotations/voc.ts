// Reads Pascal VOC XML: one file per image with a bounding box per object, and tags in any order. Two LabelMe variants
// and Roboflow's variant also contain polygons.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/modalities/affine.ts';
import { annotationFormat } from './annotation-format.ts';
import { imageList } from './image-list.ts';
import type { AnnotationSource, ListedObject, ListedObjects } from './listed-image.ts';
import { rotatedBoxBounds } from './object-bounds.ts';
import { pairFiles } from './pair-files.ts';
import { readXml, unescaped } from './read-xml.ts';
import { readImageSets } from './splits/image-sets.ts';
import { vocWriter } from './write-voc.ts';

/** Folders of masks and visualizations, whose files have the same names as the photographs. */
const drawnFolder = /(^|\/)(Segmentation(Class|Object)\w*|\w+Visualization)\//i;

export const voc = annotationFormat('Pascal VOC', [vocWriter], async (source) => {
  const { root, files } = source;
  const images = source.pictures.filter((file) => !drawnFolder.test(file));
  const pairs = pairFiles(
    images,
    files.filter((file) => /\.xml$/i.test(file)),
  );
  const first = pairs.labelled[0]?.labels ?? pairs.lost[0];
  if (first === undefined) return null;
  const text = await readXml(path.join(root, first));
  if (!/<annotation[\s>]/.test(text)) return null;
  return imageList(source, {
    pairs,
    read: async (file) => objectsIn(await readXml(file), file, source),
    ...(await readImageSets(source, { pictures: images })),
    whyEmpty: 'expected objects with bounding boxes; Label Studio omits polygons from VOC exports, so export as COCO',
  });
});

function objectsIn(text: string, file: string, { isAsBefore }: AnnotationSource): ListedObjects {
  const size = sizeIn(contentOf(text, 'size') ?? contentOf(text, 'imagesize') ?? '');
  const first = firstPixel(text);
  const objects = [...text.matchAll(/<object>([\s\S]*?)<\/object>/g)].flatMap(([, object = ''], i) => {
    // Parts, such as a person's head, have names and boxes of their own.
    const withoutParts = object.replace(/<part>[\s\S]*?<\/part>/g, '');
    return contentOf(withoutParts, 'deleted') === '1'
      ? []
      : [objectIn(withoutParts, { first, location: `${file}: object ${i + 1}`, isAsBefore })];
  });
  return { kind: 'objects', objects, ...(size && { size }) };
}

/**
 * Returns the coordinate of the first pixel. The original VOC and Roboflow use 1-based inclusive coordinates; other
 * tools use 0-based ones.
 */
function firstPixel(text: string): 0 | 1 {
  return /^(The VOC\d+ Database|roboflow\.)/i.test(contentOf(text, 'database') ?? '') ? 1 : 0;
}

/** Returns the image size; undefined if the fields are missing or 0. */
function sizeIn(text: string): SampleSize | undefined {
  const [width, height] = [
    Number(contentOf(text, 'width') ?? contentOf(text, 'ncols')),
    Number(contentOf(text, 'height') ?? contentOf(text, 'nrows')),
  ];
  return width > 0 && height > 0 ? { width, height } : undefined;
}

interface ObjectContext {
  /** Coordinate of the first pixel. */
  readonly first: 0 | 1;
  readonly location: string;
  readonly isAsBefore: boolean;
}

function objectIn(text: string, { first, location, isAsBefore }: ObjectContext): ListedObject {
  const name = contentOf(text, 'name') ?? '';
  const polygons = polygonsIn(text).map((points) => points.map((value) => value - first));
  const written = contentOf(text, 'bndbox') ?? '';
  const edges = ['xmin', 'ymin', 'xmax', 'ymax'].map((edge) => Number.parseFloat(contentOf(written, edge) ?? ''));
  const hasBox = !edges.some(Number.isNaN);
  if (name === '' || (!hasBox && polygons.length === 0)) {
    const found = name === '' ? 'found no name' : `found "${name}" without the four numbers of a bndbox`;
    const expected = text.includes('<mask>')
      ? 'expected the "Segmentation mask" export of CVAT; this export has a separate file per object mask'
      : 'expected a name and a bndbox, as in Pascal VOC';
    throw new ThawError('DataInvalid', `${location}: ${found}; ${expected}`);
  }
  const [x0, y0, x1, y1] = edges as [number, number, number, number];
  const box = [Math.min(x0, x1) - first, Math.min(y0, y1) - first, Math.max(x0, x1), Math.max(y0, y1)] as const;
  return {
    name,
    isIgnored: contentOf(text, 'difficult') === '1',
    ...(hasBox && { edges: isAsBefore ? box : rotatedBoxBounds(box, rotationIn(text)) }),
    ...(polygons.length > 0 && { polygons }),
  };
}

/** Returns CVAT's rotation attribute in degrees. CVAT exports the box itself unrotated. */
function rotationIn(text: string): number {
  const [, degrees] = /<name>rotation<\/name>\s*<value>([-+.\de]+)<\/value>/.exec(text) ?? [];
  return Number(degrees ?? 0);
}

/** Returns an object's polygons. A partly occluded object has several. */
function polygonsIn(text: string): number[][] {
  const byTag = ['polygon', 'segm'].map((tag) =>
    [...text.matchAll(new RegExp(`<${tag}>([\\s\\S]*?)</${tag}>`, 'g'))]
      .map(([, points = '']) => pointsIn(points))
      .filter((points) => points.length >= 6),
  );
  return byTag.find((found) => found.length > 0) ?? [];
}

/** Points written as `<pt><x>1</x><y>2</y></pt>` or as `<x1>1</x1><y1>2</y1>`. */
function pointsIn(text: string): number[] {
  const [xs, ys] = ['x', 'y'].map((axis) =>
    [...text.matchAll(new RegExp(`<${axis}\\d*>\\s*([-+.\\de]+)\\s*</`, 'g'))].map(([, value]) => Number(value)),
  ) as [number[], number[]];
  return xs.length === ys.length ? xs.flatMap((x, i) => [x, ys[i] as number]) : [];
}

function contentOf(text: string, tag: string): string | undefined {
  const found = new RegExp(`<${tag}>([\\s\\S]*?)</${tag}>`).exec(text)?.[1]?.trim();
  return found === undefined ? undefined : unescaped(found);
}
