// Reads and writes Pascal VOC XML: one file per image with a bounding box per object, and tags in any order. Two
// LabelMe variants and Roboflow's variant also contain polygons.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { escaped } from '@thaw/common/text/escaped.ts';
import { findElement, findElements, findText, parseXml, type XmlElement } from '@thaw/common/text/xml.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { type LabelWriter, labelOf, type SuggestedSample } from '../label-writer.ts';
import { booleanIn, numberIn } from '../shared/cell-values.ts';
import { withoutExtension } from '../shared/path-parts.ts';
import { annotationFormat } from './annotation-format.ts';
import { cvatAttributes } from './coco/coco-fields.ts';
import { imageList } from './image-list.ts';
import { type AnnotationSource, type ListedObject, type ListedObjects, openedMax } from './listed-image.ts';
import { rotatedBoxBounds } from './object-bounds.ts';
import { type Pairs, pairFiles } from './pair-files.ts';
import { readXml, requireClosed } from './read-xml.ts';
import { readImageSets } from './splits/image-sets.ts';

/** Folders of masks and visualizations, whose files have the same names as the photographs. */
const drawnFolder = /(^|\/)(Segmentation(Class|Object)\w*|\w+Visualization)\//i;

/**
 * Writes bounding boxes as Pascal VOC XML in VOC's folder layout. Coordinates are 0-based, as in most annotation tools.
 */
const vocWriter: LabelWriter = {
  name: 'voc',
  of: 'boxes',
  copyTo: ({ name }) => `JPEGImages/${name}`,
  *write(samples) {
    const stems = samples.map(({ name }) => `${withoutExtension(name)}\n`);
    yield { path: 'ImageSets/Main/default.txt', content: stems.join('') };
    for (const sample of samples) {
      yield { path: `Annotations/${withoutExtension(sample.name)}.xml`, content: annotationOf(sample) };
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

export const voc = annotationFormat('Pascal VOC', [vocWriter], async (source) => {
  const { files } = source;
  const images = source.images.filter((file) => !drawnFolder.test(file));
  const pairs = pairFiles(
    images,
    files.filter((file) => /\.xml$/i.test(file)),
  );
  if (!(await areVocFiles(pairs, source))) return null;
  return imageList(source, {
    pairs,
    read: async (file) => objectsIn(parseXml(await readXml(file, source)), file, source),
    ...(await readImageSets(source, { images })),
    whyEmpty: 'expected objects with bounding boxes; Label Studio omits polygons from VOC exports, so export as COCO',
  });
});

/** The first file that is not empty decides. Empty files count if they are paired with images. */
async function areVocFiles({ labelled, lost }: Pairs, source: AnnotationSource): Promise<boolean> {
  for (const file of [...labelled.map(({ labels }) => labels), ...lost].slice(0, openedMax)) {
    const text = await readXml(path.join(source.root, file), source);
    if (text.trim() !== '') return findElements(parseXml(text), 'annotation').length > 0;
  }
  return labelled.length > 0;
}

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

/** Returns an element's attributes and the contents of its children, by name. */
function fieldsOf({ attributes, children }: XmlElement): Record<string, string> {
  const fields = { ...attributes };
  for (const child of children) fields[child.tag] ||= child.innerXml || Object.values(child.attributes).join(' ');
  return fields;
}

function accountForObject(object: XmlElement, file: string, ledger: InputLedger): void {
  ledger.useFields(fieldsOf(object), objectFields, file);
  const [box, ...others] = findElements(withoutParts(object), 'bndbox');
  if (box) ledger.useFields(fieldsOf(box), boxFields, file);
  if (others.length > 0) {
    const remedy = 'each box needs its own <object>';
    ledger.skip({ kind: 'annotation', name: 'additional bndbox', count: others.length, location: file, remedy });
  }
  const attributes = findElement(object, 'attributes');
  // LabelMe's XML has plain text here.
  ledger.useFields({ attributes: attributes?.text }, { parent: 'object', used: [] }, file);
  for (const one of attributes?.children ?? [])
    ledger.useFields(
      { [findText(one, 'name') ?? one.tag]: findText(one, 'value') ?? one.innerXml },
      cvatAttributes,
      file,
    );
}

/** Parts, such as a person's head, have names and boxes of their own. */
function withoutParts(element: XmlElement): XmlElement {
  if (element.children.length === 0) return element;
  return { ...element, children: element.children.filter(({ tag }) => tag !== 'part').map(withoutParts) };
}

function objectsIn(document: XmlElement, file: string, { ledger }: AnnotationSource): ListedObjects {
  const root = findElement(document, 'annotation');
  if (root) ledger.useFields(fieldsOf(root), fileFields, file);
  else if (document.children.length > 0 || document.text !== '')
    throw new ThawError('DataInvalid', `${file}: found no complete <annotation> element; expected Pascal VOC XML`);
  else ledger.skip({ kind: 'annotation', name: 'empty', location: file, remedy: 'its image counts as background' });
  const size = sizeIn(findElement(document, 'size') ?? findElement(document, 'imagesize'));
  const first = firstPixel(document);
  const objects = findElements(document, 'object').flatMap((element, i) => {
    if (Object.keys(element.attributes).length === 0 && element.innerXml === '') return [];
    const location = `${file}: object ${i + 1}`;
    requireClosed(element, location);
    accountForObject(element, file, ledger);
    const object = withoutParts(element);
    return findText(object, 'deleted') === '1' ? [] : [objectIn(object, { first, location, ledger })];
  });
  return { kind: 'objects', objects, ...(size && { size }) };
}

/**
 * Returns the coordinate of the first pixel. The original VOC and Roboflow use 1-based inclusive coordinates; other
 * tools use 0-based ones.
 */
function firstPixel(document: XmlElement): 0 | 1 {
  return /^(The VOC\d+ Database|roboflow\.)/i.test(findText(document, 'database') ?? '') ? 1 : 0;
}

/** Returns the image size; undefined if the fields are missing or 0. */
function sizeIn(size: XmlElement | undefined): SampleSize | undefined {
  const [width, height] = [
    Number(findText(size, 'width') ?? findText(size, 'ncols')),
    Number(findText(size, 'height') ?? findText(size, 'nrows')),
  ];
  return width > 0 && height > 0 ? { width, height } : undefined;
}

interface ObjectContext {
  /** Coordinate of the first pixel. */
  readonly first: 0 | 1;
  readonly location: string;
  readonly ledger: InputLedger;
}

function objectIn(object: XmlElement, { first, location, ledger }: ObjectContext): ListedObject {
  const difficult = ledger.ignore.hasName('object.difficult') ? '0' : findText(object, 'difficult');
  const name = findText(object, 'name') ?? '';
  const polygons = polygonsIn(object).map((points) => points.map((value) => value - first));
  const written = findElement(object, 'bndbox');
  const edges = ['xmin', 'ymin', 'xmax', 'ymax'].map((edge) => Number.parseFloat(findText(written, edge) ?? ''));
  const hasBox = !edges.some(Number.isNaN);
  if (name === '' || (!hasBox && polygons.length === 0)) {
    const found = name === '' ? 'found no name' : `found "${name}" without the four numbers of a bndbox`;
    const expected = findElement(object, 'mask')
      ? 'expected the "Segmentation mask" export of CVAT; this export has a separate file per object mask'
      : 'expected a name and a bndbox, as in Pascal VOC';
    throw new ThawError('DataInvalid', `${location}: ${found}; ${expected}`);
  }
  const [x0, y0, x1, y1] = edges as [number, number, number, number];
  const box = [Math.min(x0, x1) - first, Math.min(y0, y1) - first, Math.max(x0, x1), Math.max(y0, y1)] as const;
  return {
    name,
    isIgnored: booleanIn(difficult) === true,
    ...(hasBox && { edges: rotatedBoxBounds(box, rotationIn(object)) }),
    ...(polygons.length > 0 && { polygons }),
  };
}

/** Returns CVAT's rotation attribute in degrees. CVAT exports the box itself unrotated. */
function rotationIn(object: XmlElement): number {
  const rotation = findElements(object, 'attribute').find((one) => findText(one, 'name') === 'rotation');
  return numberIn(findText(rotation, 'value')) ?? 0;
}

/** Returns an object's polygons. A partly occluded object has several. */
function polygonsIn(object: XmlElement): number[][] {
  const byTag = ['polygon', 'segm'].map((tag) =>
    findElements(object, tag)
      .map(pointsIn)
      .filter((points) => points.length >= 6),
  );
  return byTag.find((found) => found.length > 0) ?? [];
}

/** Points written as `<pt><x>1</x><y>2</y></pt>` or as `<x1>1</x1><y1>2</y1>`. */
function pointsIn(polygon: XmlElement): number[] {
  const coordinates = (tag: RegExp): number[] => findElements(polygon, tag).flatMap(({ text }) => numberIn(text) ?? []);
  const [xs, ys] = [coordinates(/^x\d*$/), coordinates(/^y\d*$/)];
  return xs.length === ys.length ? xs.flatMap((x, i) => [x, ys[i] as number]) : [];
}
