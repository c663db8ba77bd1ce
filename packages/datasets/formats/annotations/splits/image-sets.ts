// Reads each image's split from Pascal VOC's ImageSets, from files such as train.txt, or from data.yaml. CVAT mentions
// background images only in these files.

import path from 'node:path';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { type Encoding, textOf } from '../../records/read-text.ts';
import { splitNamed } from '../../shared/split-names.ts';
import type { AnnotationSource } from '../listed-image.ts';
import { commonSplitOfPath, splitOfPath } from '../pair-files.ts';
import type { SplitPath } from './data-yaml.ts';
import { ListedNames } from './listed-names.ts';

export interface ImageSets {
  /** Absolute paths of the split files that were read. */
  readonly splitFiles: readonly string[];
  /** Returns the split of an image path, from the split files or the folder names. */
  readonly setOf: (image: string) => SplitName | undefined;
  /** Whether a split file lists the image, which makes it a background image if it has no labels. */
  readonly isBackground: (image: string) => boolean;
  /**
   * Whether to skip an image because it is in no split, although the dataset defines a training set and another split.
   */
  readonly isInNone: (image: string) => boolean;
}

/** A split file, with one image per line. */
interface SplitFile {
  /** Absolute path. */
  readonly location: string;
  /** The folder that contains the images, relative to the source; empty for the source itself. */
  readonly folder: string;
  readonly set: SplitName | undefined;
  readonly lines: readonly string[];
}

interface SplitInputs {
  /** Paths of the images, excluding masks. */
  readonly images: readonly string[];
  /** The split paths from data.yaml. */
  readonly splitPaths?: readonly SplitPath[];
}

type Source = Pick<AnnotationSource, 'root' | 'files' | 'wanted' | 'encoding'>;

export async function readImageSets(
  source: Source,
  { images, splitPaths: paths = [] }: SplitInputs,
): Promise<ImageSets> {
  const named = paths.filter(({ isFolder }) => !isFolder);
  const lists =
    paths.length === 0 ? await splitFilesIn(source) : await Promise.all(named.map((one) => readSplitFile(one, source)));
  const listed = new ListedNames(lists.length === 0 ? [] : images);
  for (const { folder, set, lines } of lists) for (const line of lines) listed.add(line, { folder, set });
  const folders = paths
    .filter(({ isFolder }) => isFolder)
    .map(({ set, location }) => ({ set, start: path.relative(source.root, location).replaceAll(path.sep, '/') }))
    .sort((one, other) => other.start.length - one.start.length);
  const setOf = (image: string): SplitName | undefined => {
    const folder = folders.find(({ start }) => start === '' || image.startsWith(`${start}/`));
    const entry = listed.get(image);
    // A folder named after a split takes precedence over a bare file name in a split file.
    return (
      folder?.set ?? (entry?.hasFolder ? entry.set : (commonSplitOfPath(image) ?? entry?.set ?? splitOfPath(image)))
    );
  };
  const sets = new Set(lists.length + paths.length === 0 ? [] : images.map(setOf));
  const areSplitsComplete = sets.has('train') && (sets.has('validation') || sets.has('test'));
  return {
    splitFiles: lists.map(({ location }) => location),
    setOf,
    isBackground: (image) => listed.get(image) !== undefined,
    isInNone: (image) => areSplitsComplete && listed.get(image) === undefined && setOf(image) === undefined,
  };
}

/** Matches split files, but not Pascal VOC's per-class files such as cat_train.txt. */
const vocSplitFiles = /^(?:(.+)\/)?ImageSets\/(?:(\w+)\/)?(?!.*_(?:train|val|trainval|test)\.txt$)([^/]+)\.txt$/i;
const plainSplitFiles = /^(?:(.+)\/)?()([A-Za-z]+)\.txt$/i;

async function splitFilesIn(source: Source): Promise<SplitFile[]> {
  const { root, files, wanted } = source;
  const kind = wanted === 'masks' ? 'Segmentation' : 'Main';
  const lists = files.flatMap((file) => {
    const [, folder = '', of, name] = vocSplitFiles.exec(file) ?? plainSplitFiles.exec(file) ?? [];
    if (name === undefined) return [];
    const set = splitNamed(name);
    const isSplitFile = of !== '' || set !== undefined;
    return isSplitFile ? [{ file, folder, of, set }] : [];
  });
  const taskLists = lists.filter(({ of }) => of === kind);
  const read = (taskLists.length > 0 ? taskLists : lists).map(async ({ file, folder, set }) => {
    const location = path.join(root, file);
    return { location, folder, set, lines: await linesIn(location, source) };
  });
  return Promise.all(read);
}

async function readSplitFile({ location, set }: SplitPath, source: Encoding): Promise<SplitFile> {
  return { location, folder: '', set, lines: await linesIn(location, source) };
}

async function linesIn(file: string, source: Encoding): Promise<string[]> {
  const lines = (await textOf(file, source, 'a list of images')).split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '');
}
