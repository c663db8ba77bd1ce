// Reads Pascal VOC XML: one file per image with a bounding box per object, and tags in any order. Two LabelMe variants
// and Roboflow's variant also contain polygons.

import path from 'node:path';
import { isReadBy } from '@thaw/common/data/earlier-rules.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { booleanIn } from '../shared/cell-values.ts';
import { annotationFormat } from './annotation-format.ts';
import { cvatAttributes } from './coco/coco-fields.ts';
import { imageList } from './image-list.ts';
import type { AnnotationSource, ListedObject, ListedObjects } from './listed-image.ts';
import { rotatedBoxBounds } from './object-bounds.ts';
import { pairFiles } from './pair-files.ts';
import type { XmlElement } from './read-xml.ts';
import { elementsIn, readXml, unescaped, xmlFields } from './read-xml.ts';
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

const fileFields = {
  used: ['object', 'size', 'imagesize'],
  metadata: ['folder', 'filename', 'path', 'source', 'owner', 'segmented', 'verified', 'database', 'metadata'],
};
const objectFields = {
  parent: 'object',
  used: ['name', 'bndbox', 'polygon', 'segm', 'difficult', 'deleted', 'attributes'],
  metadata: ['pose', 'truncated', 'occluded', 'part', 'parts', 'actions', 'point', 'verified', 'type', 'score'],
};
const boxFields = { parent: 'bndbox', used: ['xmin', 'ymin', 'xmax', 'ymax'] };

function accountForObject(object: XmlElement, file: string, ledger: InputLedger): void {
  const fields = xmlFields(object);
  const { bndbox = '', attributes = '' } = fields;
  ledger.useFields(fields, objectFields, file);
  ledger.useFields(xmlFields({ tag: 'bndbox', attributes: {}, content: bndbox }), boxFields, file);
  // LabelMe's XML has plain text here.
  if (!attributes.includes('<')) ledger.useFields({ attributes }, { parent: 'object', used: [] }, file);
  else
    for (const { tag, content } of elementsIn(attributes))
      ledger.useFields(
        { [contentOf(content, 'name') ?? tag]: contentOf(content, 'value') ?? content },
        cvatAttributes,
        file,
      );
}

function objectsIn(text: string, file: string, source: AnnotationSource): ListedObjects {
  const { ledger, dataRules } = source;
  const [root] = elementsIn(text, 'annotation');
  if (root) ledger.useFields(xmlFields(root), fileFields, file);
  else if (!isReadBy(4, dataRules) && text.trim() !== '')
    throw new ThawError('DataInvalid', `${file}: found no complete <annotation> element; expected Pascal VOC XML`);
  const size = sizeIn(contentOf(text, 'size') ?? contentOf(text, 'imagesize') ?? '');
  const first = firstPixel(text);
  const objects = [...elementsIn(text, 'object')].flatMap((element, i) => {
    const { content: object, attributes } = element;
    if (Object.keys(attributes).length > 0 ? isReadBy(4, dataRules) : object === '') return [];
    accountForObject(element, file, ledger);
    // Parts, such as a person's head, have names and boxes of their own.
    const withoutParts = object.replace(/<part>[\s\S]*?<\/part>/g, '');
    const count = withoutParts.split('<bndbox>').length - 2;
    if (count > 0)
      ledger.skip({
        kind: 'annotation',
        name: 'additional bndbox',
        count,
        location: file,
        remedy: 'each box needs its own <object>',
      });
    return contentOf(withoutParts, 'deleted') === '1'
      ? []
      : [objectIn(withoutParts, { first, location: `${file}: object ${i + 1}`, source })];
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
  readonly source: AnnotationSource;
}

function objectIn(text: string, { first, location, source }: ObjectContext): ListedObject {
  const { isAsBefore, dataRules, ledger } = source;
  const difficult = ledger.ignore.hasName('object.difficult') ? '0' : contentOf(text, 'difficult');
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
    isIgnored: isReadBy(4, dataRules) ? difficult === '1' : booleanIn(difficult) === true,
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
  const byTag = ['polygon', 'segm']
    .filter((tag) => text.includes(tag))
    .map((tag) =>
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
  const start = text.indexOf(`<${tag}>`);
  const end = start < 0 ? -1 : text.indexOf(`</${tag}>`, start);
  return end < 0 ? undefined : unescaped(text.slice(start + tag.length + 2, end).trim());
}
