// Reads each image's split from Pascal VOC's ImageSets, from files such as train.txt, or from data.yaml. CVAT mentions
// background images only in these files.

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { decodeText } from '@thaw/common/text/decode-text.ts';
import { setNamed } from '../../folders/set-words.ts';
import type { RegionSource } from '../listed-picture.ts';
import { setOfPath } from '../pair-files.ts';
import type { SetPlace } from './data-yaml.ts';
import { ListedNames } from './listed-names.ts';

export interface ImageSets {
  /** Returns the split of an image path, from the split files or the folder names. */
  readonly setOf: (picture: string) => SplitName | undefined;
  /** Whether a split file lists the image, which makes it a background image if it has no labels. */
  readonly isBackground: (picture: string) => boolean;
  /**
   * Whether to skip an image because it is in no split, although the dataset defines a training set and another split.
   */
  readonly isInNone: (picture: string) => boolean;
}

/** A split file, with one image per line. */
interface SetList {
  /** The folder that contains the images, relative to the source; empty for the source itself. */
  readonly folder: string;
  readonly set: SplitName | undefined;
  readonly lines: readonly string[];
}

interface Asked {
  /** Paths of the images, excluding masks. */
  readonly pictures: readonly string[];
  /** The split paths from data.yaml. */
  readonly places?: readonly SetPlace[];
}

type Source = Pick<RegionSource, 'root' | 'files' | 'wanted' | 'isAsBefore'>;

export async function readImageSets(source: Source, { pictures, places = [] }: Asked): Promise<ImageSets> {
  if (source.isAsBefore) return setsByName(await listsIn(source));
  const named = places.filter(({ isFolder }) => !isFolder);
  const lists = places.length === 0 ? await listsIn(source) : await Promise.all(named.map(listAt));
  const listed = new ListedNames(lists.length === 0 ? [] : pictures);
  for (const { folder, set, lines } of lists) for (const line of lines) listed.add(line, { folder, set });
  const folders = places
    .filter(({ isFolder }) => isFolder)
    .map(({ set, location }) => ({ set, start: path.relative(source.root, location).replaceAll(path.sep, '/') }))
    .sort((one, other) => other.start.length - one.start.length);
  const setOf = (picture: string): SplitName | undefined => {
    const folder = folders.find(({ start }) => start === '' || picture.startsWith(`${start}/`));
    const said = listed.get(picture);
    // A folder named after a split takes precedence over a bare file name in a split file.
    return folder?.set ?? (said?.hasFolder ? said.set : (setOfPath(picture) ?? said?.set));
  };
  const sets = new Set(lists.length + places.length === 0 ? [] : pictures.map(setOf));
  const areAll = sets.has('train') && (sets.has('validation') || sets.has('test'));
  return {
    setOf,
    isBackground: (picture) => listed.get(picture) !== undefined,
    isInNone: (picture) => areAll && listed.get(picture) === undefined && setOf(picture) === undefined,
  };
}

/** Matches split files, but not Pascal VOC's per-class files such as cat_train.txt. */
const setLists = /^(?:(.+)\/)?ImageSets\/(?:(\w+)\/)?(?!.*_(?:train|val|trainval|test)\.txt$)([^/]+)\.txt$/;
const plainLists = /^(?:(.+)\/)?()(train|val|valid|validation|test)\.txt$/;

async function listsIn({ root, files, wanted, isAsBefore }: Source): Promise<SetList[]> {
  const kind = wanted === 'masks' ? 'Segmentation' : 'Main';
  const lists = files.flatMap((file) => {
    const [, folder = '', of, name] = setLists.exec(file) ?? plainLists.exec(file) ?? [];
    const isLeftOut = name === undefined || (isAsBefore && folder !== '');
    return isLeftOut ? [] : [{ file, folder, of, set: setNamed(name) }];
  });
  const own = lists.filter(({ of }) => of === kind);
  const read = (own.length > 0 ? own : lists).map(async ({ file, folder, set }) => {
    return { folder, set, lines: await linesIn(path.join(root, file), isAsBefore) };
  });
  return Promise.all(read);
}

async function listAt({ location, set }: SetPlace): Promise<SetList> {
  return { folder: '', set, lines: await linesIn(location) };
}

async function linesIn(file: string, isAsBefore = false): Promise<string[]> {
  const bytes = await readFile(file);
  const text = isAsBefore ? null : decodeText(bytes);
  const lines = (typeof text === 'string' ? text : bytes.toString()).split(/\r?\n/).map((line) => line.trim());
  return lines.filter((line) => line !== '');
}

/** Legacy data rules: matches images to splits by base name only. */
function setsByName(lists: readonly SetList[]): ImageSets {
  const listed = new Map<string, SplitName | undefined>();
  const stemOf = (file: string): string => path.posix.basename(file).replace(/\.(jpe?g|png|bmp|tiff?|webp)$/i, '');
  for (const { set, lines } of lists)
    for (const line of lines) listed.set(stemOf(line), set ?? listed.get(stemOf(line)));
  return {
    setOf: (picture) => setOfPath(picture) ?? listed.get(stemOf(picture)),
    isBackground: (picture) => listed.has(stemOf(picture)),
    isInNone: () => false,
  };
}
