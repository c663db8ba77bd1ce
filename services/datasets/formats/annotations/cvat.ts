// Reads CVAT's own XML, its export "CVAT for images": one file that lists all pictures with their shapes. Its
// documentation is https://docs.cvat.ai/docs/other/xml_format.

import path from 'node:path';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { FileFinder } from '../find-file.ts';
import { setNamed } from '../folders/set-words.ts';
import type { ListedObject, ListedObjects, ListedPicture, RegionSource } from './listed-picture.ts';
import { pairFiles, setOfPath } from './pair-files.ts';
import { turnedBox } from './place-objects.ts';
import { readXml, unescaped } from './read-xml.ts';
import { regionFormat } from './region-format.ts';
import { setWarnings } from './splits/own-sets.ts';
import { cvatWriter } from './write-cvat.ts';

const openedMax = 16;

export const cvat = regionFormat('CVAT', [cvatWriter], async (source) => {
  const lists = await openLists(source);
  if (lists.length === 0) return null;
  const pictures = new Map<string, ListedPicture>();
  /** Shapes of each picture, as they are written; two lists may have the same picture. */
  const shapes = new Map<string, string>();
  const missing: string[] = [];
  const leftOut = new Map<string, number>();
  for (const { place, text } of lists) {
    const finder = finderOf(place, source);
    // Datumaro writes a list for each set, such as train.xml.
    const ofList = source.isAsBefore ? undefined : setNamed(path.basename(place, '.xml'));
    for (const { attributes, content } of elementsIn(text, 'image')) {
      const { name = '', subset = '' } = attributes;
      const written = path.posix.join(subset, name);
      // Frames of a video are exported as PNG, and listed without an extension.
      const file = finder.find(written) ?? finder.find(`${written}.PNG`);
      if (file === null) {
        missing.push(written);
        continue;
      }
      const id = path.relative(source.root, file).replaceAll(path.sep, '/');
      const size = { width: Number(attributes.width), height: Number(attributes.height) };
      shapes.set(file, (shapes.get(file) ?? '') + content);
      const read = async (): Promise<ListedObjects> => {
        const objects = objectsIn(shapes.get(file) ?? '', `${place}: ${name}`, leftOut);
        return { kind: 'objects', objects, ...(size.width > 0 && size.height > 0 && { size }) };
      };
      pictures.set(file, { id, file, place, set: setNamed(subset) ?? setOfPath(id) ?? ofList, read });
    }
  }
  const listed = [...pictures.values()];
  return {
    pictures: listed,
    names: [],
    missing,
    get warnings() {
      const count = [...leftOut.values()].reduce((sum, one) => sum + one, 0);
      const left = `${plural(count, 'shape')} left out, which are neither boxes nor outlines`;
      return [...setWarnings(listed), ...(count === 0 ? [] : [`${left}: ${[...leftOut.keys()].join(', ')}`])];
    },
    whyEmpty: 'expected boxes, polygons, ellipses or masks: tags of whole pictures have no place',
  };
});

interface CvatList {
  /** Absolute path. */
  readonly place: string;
  readonly text: string;
}

async function openLists(source: RegionSource): Promise<CvatList[]> {
  const opened: CvatList[] = [];
  for (const name of listsIn(source)) {
    const place = path.join(source.root, name);
    // XML of other programs may lie there, in any encoding.
    const text = await readXml(place).catch(() => '');
    if (listsPictures(text, place)) opened.push({ place, text });
  }
  return opened;
}

/** Names of all pictures that lists of CVAT have, without their folders. */
export async function namesInCvat(source: RegionSource): Promise<ReadonlySet<string>> {
  const names = new Set<string>();
  for (const list of listsIn(source)) {
    const text = await readXml(path.join(source.root, list)).catch(() => '');
    if (!isOfCvat.test(text)) continue;
    for (const { attributes } of elementsIn(text, 'image')) names.add(path.posix.basename(attributes.name ?? ''));
  }
  return names;
}

/** Files that may be such lists. An XML beside each picture is Pascal VOC's. */
function listsIn({ only, files, pictures }: RegionSource): readonly string[] {
  const all = (only === undefined ? files : [only]).filter((file) => /\.xml$/i.test(file));
  const known = all.filter((file) => path.posix.basename(file) === 'annotations.xml');
  return known.length > 0 ? known : pairFiles(pictures, all).lost.slice(0, openedMax);
}

const isOfCvat = /<annotations>\s*(<version>|<meta>|<image\s)/;

/** Whether a text lists pictures as CVAT does. Throws DataInvalid for its list of a video. */
function listsPictures(text: string, place: string): boolean {
  if (!isOfCvat.test(text)) return false;
  if (/<image\s/.test(text) || !/<track\s/.test(text)) return true;
  const expected = 'expected the export "CVAT for images", which has the same objects picture by picture';
  throw new ThawError('DataInvalid', `${place}: found "CVAT for video"; ${expected}`);
}

/** Exports have their pictures in `images`; those of projects are in a folder for each subset there. */
function finderOf(place: string, { root, pictures }: RegionSource): FileFinder {
  const folder = path.dirname(place);
  const others = pictures.map((picture) => path.join(root, picture));
  return new FileFinder({ folders: [path.join(folder, 'images'), folder], others });
}

interface Element {
  readonly tag: string;
  readonly attributes: Readonly<Record<string, string>>;
  readonly content: string;
}

/** The elements with one of these tags, such as `box|polygon`. None of them holds another. */
function* elementsIn(text: string, tags: string): Generator<Element> {
  const element = new RegExp(`<(${tags})\\s([^>]*?)(?:/>|>([\\s\\S]*?)</\\1>)`, 'g');
  for (const [, tag = '', written = '', content = ''] of text.matchAll(element)) {
    const pairs = written.matchAll(/([\w:]+)=(?:"([^"]*)"|'([^']*)')/g);
    const attributes = Object.fromEntries(
      [...pairs].map(([, key, one, other]) => [key, unescaped(one ?? other ?? '')]),
    );
    yield { tag, attributes, content };
  }
}

const shapeTags = 'box|polygon|ellipse|mask|polyline|points|cuboid|skeleton';

function objectsIn(text: string, place: string, leftOut: Map<string, number>): ListedObject[] {
  const objects: ListedObject[] = [];
  const groups = new Map<string, number>();
  let number = 0;
  for (const { tag, attributes } of elementsIn(text, shapeTags)) {
    number += 1;
    const { label: name = '', group_id: group } = attributes;
    const shape = shapeIn(tag, attributes, `${place}: ${tag} ${number}`);
    const key = `${group} ${name}`;
    const other = group === undefined ? undefined : groups.get(key);
    const before = other === undefined ? undefined : objects[other];
    if (!shape) leftOut.set(tag, (leftOut.get(tag) ?? 0) + 1);
    // An object that is partly hidden is several shapes of one group.
    else if (other !== undefined && before?.polygons && shape.polygons)
      objects[other] = { ...before, polygons: [...before.polygons, ...shape.polygons] };
    else {
      if (group !== undefined) groups.set(key, objects.length);
      objects.push({ name, ...shape });
    }
  }
  return objects;
}

type Shape = Pick<ListedObject, 'edges' | 'polygons'>;

/** Reads one shape; null for one that is neither a box nor an outline. Throws DataInvalid. */
function shapeIn(tag: string, attributes: Element['attributes'], place: string): Shape | null {
  const numbersOf = (...keys: readonly string[]): number[] => {
    const numbers = keys.flatMap((key) => (attributes[key] ?? '').split(/[,;]/)).map(Number.parseFloat);
    if (!numbers.some(Number.isNaN)) return numbers;
    const found = keys.map((key) => `${key}="${attributes[key] ?? ''}"`).join(' ');
    throw new ThawError('DataInvalid', `${place}: found ${found}; expected numbers`);
  };
  if (tag === 'polygon') return { polygons: [numbersOf('points')] };
  if (tag === 'mask') return { polygons: rowsOf(numbersOf('left', 'top', 'width', 'height', 'rle'), place) };
  const degrees = Number(attributes.rotation ?? 0);
  if (tag === 'ellipse') {
    const [cos, sin] = [Math.cos((degrees * Math.PI) / 180), Math.sin((degrees * Math.PI) / 180)];
    const [x = 0, y = 0, across = 0, down = 0] = numbersOf('cx', 'cy', 'rx', 'ry');
    const corners = Array.from({ length: ellipseCorners }, (_, i) => {
      const around = (2 * Math.PI * i) / ellipseCorners;
      const [right, below] = [across * Math.cos(around), down * Math.sin(around)];
      return [x + right * cos - below * sin, y + right * sin + below * cos];
    });
    return { polygons: [corners.flat()] };
  }
  if (tag !== 'box') return null;
  const [left = 0, top = 0, right = 0, bottom = 0] = numbersOf('xtl', 'ytl', 'xbr', 'ybr');
  return { edges: turnedBox([left, top, right, bottom], degrees) };
}

/** Number of corners of the polygon that replaces an ellipse. */
const ellipseCorners = 64;

/**
 * Outlines of a mask, with each run of a row as a rectangle of its own: drawn, they cover the same pixels. The runs go
 * along the rows of the mask's box, and the first is outside of the object. Throws DataInvalid.
 */
function rowsOf([left = 0, top = 0, width = 0, height = 0, ...runs]: readonly number[], place: string): number[][] {
  const pixels = runs.reduce((sum, run) => sum + run, 0);
  if (pixels !== width * height) {
    const found = `found an rle of ${pixels} pixels in a mask of ${width} x ${height}`;
    throw new ThawError('DataInvalid', `${place}: ${found}; expected one for all of them`);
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
