// Reads and writes the "CVAT for images" export: one XML file that lists all images with their shapes. See
// https://docs.cvat.ai/docs/other/xml_format.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { escaped } from '@thaw/common/text/escaped.ts';
import { parseXml, type XmlElement } from '@thaw/common/text/xml.ts';
import type { InputLedger } from '../accounting/input-ledger.ts';
import { type LabelWriter, labelOf } from '../label-writer.ts';
import { headText } from '../records/read-text.ts';
import { FileFinder } from '../shared/find-file.ts';
import { splitNamed } from '../shared/split-names.ts';
import { annotationFormat } from './annotation-format.ts';
import {
  type AnnotationSource,
  type ListedImage,
  type ListedObject,
  type ListedObjects,
  openedMax,
} from './listed-image.ts';
import { addShape, rotatedBoxBounds } from './object-bounds.ts';
import { commonSplitOfPath, pairFiles, splitOfPath } from './pair-files.ts';
import { readXml, requireClosed } from './read-xml.ts';
import { haveSplits, predefinedSplitWarnings } from './splits/predefined-splits.ts';

/** Writes bounding boxes as "CVAT for images" XML. The source "auto" marks a shape as a model prediction. */
const cvatWriter: LabelWriter = {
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

export const cvat = annotationFormat('CVAT', [cvatWriter], async (source) => {
  const lists = await openCvatFiles(source);
  if (lists.length === 0) return null;
  const images = new Map<string, ListedImage>();
  /** The raw XML of each image's shapes. Two files may list the same image. */
  const shapes = new Map<string, string>();
  const missing: string[] = [];
  const { ledger } = source;
  let searched: string | undefined;
  for (const list of lists) {
    const { location } = list;
    requireImageExport(list);
    const finder = finderOf(list, source);
    accountForFile(list, ledger);
    // Datumaro writes one file per split, such as train.xml.
    const fileSplit = splitNamed(path.basename(location, '.xml'));
    for (const { attributes, innerXml } of list.images) {
      const { name = '', subset = '' } = attributes;
      const written = path.posix.join(subset, name);
      ledger.useFields(attributes, imageFields, location);
      // Frames of a video are exported as PNG, and listed without an extension.
      const file = finder.find(written) ?? finder.find(`${written}.PNG`);
      if (file === null) {
        missing.push(written);
        searched ??= finder.searched;
        continue;
      }
      const id = path.relative(source.root, file).replaceAll(path.sep, '/');
      const size = { width: Number(attributes.width), height: Number(attributes.height) };
      shapes.set(file, (shapes.get(file) ?? '') + innerXml);
      const read = async (): Promise<ListedObjects> => {
        const objects = objectsIn(shapes.get(file) ?? '', `${location}: ${name}`, ledger);
        return { kind: 'objects', objects, ...(size.width > 0 && size.height > 0 && { size }) };
      };
      const set = splitNamed(subset) ?? commonSplitOfPath(id) ?? fileSplit ?? splitOfPath(id);
      images.set(file, { id, file, location, set, read });
    }
  }
  const listed = [...images.values()];
  const labels = lists.map(({ location }) => path.relative(source.root, location)).join(', ');
  ledger.describe({ labels, ...(haveSplits(listed) && { splits: 'CVAT subsets' }) });
  return {
    images: listed,
    names: [],
    missing,
    searched,
    warnings: predefinedSplitWarnings(listed),
    whyEmpty: 'expected boxes, polygons, ellipses or masks, not only image-level tags',
  };
});

interface CvatFile {
  /** Absolute path. */
  readonly location: string;
  readonly root: XmlElement;
  readonly images: readonly XmlElement[];
}

const knownElements = ['version', 'meta', 'image'];
const imageFields = { parent: 'image', used: ['id', 'name', 'subset', 'width', 'height'] };
const shapeFields = {
  used: 'label group_id rotation points xtl ytl xbr ybr cx cy rx ry left top width height rle'.split(' '),
  metadata: ['occluded', 'z_order', 'score'],
};

/** Accounts for the file and for its elements other than images, such as tracks. */
function accountForFile({ location, root }: CvatFile, ledger: InputLedger): void {
  ledger.useFile(location);
  for (const { tag } of root.children)
    if (!knownElements.includes(tag)) ledger.skip({ kind: 'annotation', name: tag, location });
}

async function openCvatFiles(source: AnnotationSource): Promise<CvatFile[]> {
  const opened: CvatFile[] = [];
  for (const name of candidateFiles(source)) {
    const location = path.join(source.root, name);
    // The folder may also contain XML from other programs, in any encoding. Shapes are parsed image by image, later.
    if (!/<annotations[\s>]/.test(await headText(location, source).catch(() => ''))) continue;
    const document = parseXml(await readXml(location, source), 2);
    const root = document.children.find(({ tag }) => tag === 'annotations');
    if (!root || !knownElements.includes(root.children[0]?.tag ?? '')) continue;
    opened.push({ location, root, images: root.children.filter(({ tag, isClosed }) => tag === 'image' && isClosed) });
  }
  return opened;
}

/** Returns the base names of all images that CVAT files list. */
export async function namesInCvat(source: AnnotationSource): Promise<ReadonlySet<string>> {
  const images = (await openCvatFiles(source)).flatMap((file) => file.images);
  return new Set(images.map(({ attributes }) => path.posix.basename(attributes.name ?? '')));
}

/** Returns the candidate CVAT files. An XML file that is paired with an image belongs to Pascal VOC. */
function candidateFiles({ only, files, images }: AnnotationSource): readonly string[] {
  const all = (only === undefined ? files : [only]).filter((file) => /\.xml$/i.test(file));
  const known = all.filter((file) => path.posix.basename(file) === 'annotations.xml');
  return known.length > 0 ? known : pairFiles(images, all).lost.slice(0, openedMax);
}

/** Throws DataInvalid for a truncated file, or for "CVAT for video". */
function requireImageExport({ location, root, images }: CvatFile): void {
  for (const element of [root, ...root.children]) requireClosed(element, location);
  if (images.length > 0 || !root.children.some(({ tag }) => tag === 'track')) return;
  const expected = 'expected the "CVAT for images" export, which lists the same objects frame by frame';
  throw new ThawError('DataInvalid', `${location}: found "CVAT for video"; ${expected}`);
}

/** Exports store their images in `images`; project exports have one subfolder per subset there. */
function finderOf(list: CvatFile, { root, images }: AnnotationSource): FileFinder {
  const folder = path.dirname(list.location);
  const others = images.map((image) => path.join(root, image));
  const listed = () => list.images.map(({ attributes: { subset = '', name = '' } }) => path.posix.join(subset, name));
  return new FileFinder({ folders: [path.join(folder, 'images'), folder], others, listed });
}

function objectsIn(xml: string, location: string, ledger: InputLedger): ListedObject[] {
  const objects: ListedObject[] = [];
  const groups = new Map<string, number>();
  let number = 0;
  for (const element of parseXml(xml).children) {
    const { tag, attributes, children } = element;
    number += 1;
    requireClosed(element, location);
    const { label: name = '', group_id: group } = attributes;
    const shape = ledger.ignore.hasName(tag) ? null : shapeIn(tag, attributes, `${location}: ${tag} ${number}`);
    if (!shape) {
      ledger.skip({ kind: 'annotation', name: tag, value: name, location });
      continue;
    }
    ledger.useFields(attributes, { parent: tag, ...shapeFields }, location);
    for (const child of children)
      ledger.useFields(
        { [child.attributes.name ?? child.tag]: child.innerXml },
        { parent: 'attributes', used: [] },
        location,
      );
    // A partly occluded object consists of several shapes with one group id.
    addShape(objects, groups, { name, ...shape }, group);
  }
  return objects;
}

type Shape = Pick<ListedObject, 'edges' | 'polygons'>;

/** Parses one shape; null for an unsupported type. Throws DataInvalid. */
function shapeIn(tag: string, attributes: XmlElement['attributes'], location: string): Shape | null {
  const numbersOf = (...keys: readonly string[]): number[] => {
    const numbers = keys.flatMap((key) => (attributes[key] ?? '').split(/[,;]/)).map(Number.parseFloat);
    if (!numbers.some(Number.isNaN)) return numbers;
    const found = keys.map((key) => `${key}="${attributes[key] ?? ''}"`).join(' ');
    throw new ThawError('DataInvalid', `${location}: found ${found}; expected numbers`);
  };
  if (tag === 'polygon') return { polygons: [numbersOf('points')] };
  if (tag === 'mask')
    return { polygons: rleToRectangles(numbersOf('left', 'top', 'width', 'height', 'rle'), location) };
  const degrees = Number(attributes.rotation ?? 0);
  if (tag === 'ellipse') {
    const [cos, sin] = [Math.cos((degrees * Math.PI) / 180), Math.sin((degrees * Math.PI) / 180)];
    const [x = 0, y = 0, radiusX = 0, radiusY = 0] = numbersOf('cx', 'cy', 'rx', 'ry');
    const corners = Array.from({ length: ellipseCorners }, (_, i) => {
      const angle = (2 * Math.PI * i) / ellipseCorners;
      const [right, below] = [radiusX * Math.cos(angle), radiusY * Math.sin(angle)];
      return [x + right * cos - below * sin, y + right * sin + below * cos];
    });
    return { polygons: [corners.flat()] };
  }
  if (tag !== 'box') return null;
  const [left = 0, top = 0, right = 0, bottom = 0] = numbersOf('xtl', 'ytl', 'xbr', 'ybr');
  return { edges: rotatedBoxBounds([left, top, right, bottom], degrees) };
}

/** Number of vertices of the polygon that approximates an ellipse. */
const ellipseCorners = 64;

/**
 * Converts an RLE mask to polygons that cover the same pixels: one rectangle per horizontal run. The runs are row-major
 * within the mask's box and start with background. Throws DataInvalid.
 */
function rleToRectangles(
  [left = 0, top = 0, width = 0, height = 0, ...runs]: readonly number[],
  location: string,
): number[][] {
  const pixels = runs.reduce((sum, run) => sum + run, 0);
  if (pixels !== width * height) {
    const found = `the rle has ${pixels} pixels, but the mask is ${width} x ${height}`;
    throw new ThawError('DataInvalid', `${location}: ${found}; expected an rle that covers the whole mask`);
  }
  const rows: number[][] = [];
  let end = 0;
  for (const [i, run] of runs.entries()) {
    let start = end;
    end += run;
    while (i % 2 === 1 && start < end) {
      const [column, row] = [start % width, Math.floor(start / width)];
      const length = Math.min(end - start, width - column);
      const [from, to, above] = [left + column, left + column + length, top + row];
      rows.push([from, above, to, above, to, above + 1, from, above + 1]);
      start += length;
    }
  }
  return rows;
}
