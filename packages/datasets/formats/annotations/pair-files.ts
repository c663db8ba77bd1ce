// Pairs label files with images by file name and folder name, ignoring words such as "images" and "labels".

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import type { SplitName } from '@thaw/common/data/manifest.ts';
import { nameKey } from '@thaw/common/text/same-name.ts';
import { commonSplitNamed, splitNamed } from '../shared/split-names.ts';

export interface Pairs {
  readonly images: readonly string[];
  /** The pairs, in image order. Images without labels are omitted. */
  readonly labelled: readonly { readonly image: string; readonly labels: string }[];
  /** Label files whose image is missing. */
  readonly lost: readonly string[];
}

/** Words in folder names that describe the type of content. */
const roles = new Set(
  'images image imgs img photos pictures labels label masks mask annotations annotation annots annot anns gt json jsons xml xmls txt obj data'.split(
    ' ',
  ),
);
/** Compound folder names that describe the type of content. */
const joinedRoles = /jpegimages|segmentationclass(?:png)?|groundtruth|ground_truth|img_dir|ann_dir/gi;
/** Prefixes and suffixes added to the image's name, as in 0001_mask.png and mask_0001.png. */
const affixes =
  /^(image|img|mask|label|seg|gt)[ _-]|[ _.-](image|img|mask|masks|label|labels|seg|segmentation|gt|l)$/gi;

/** Pairs the files. All paths are below one folder. */
export function pairFiles(images: readonly string[], labels: readonly string[]): Pairs {
  const found = new Map<string, string>();
  const rest = new Set(labels);
  const match = (keyOf: (file: string) => string): void => {
    const files = groupBy(rest, keyOf);
    for (const image of found.size === images.length || files.size === 0 ? [] : images) {
      const [file] = files.get(keyOf(image)) ?? [];
      if (file === undefined || found.has(image)) continue;
      found.set(image, file);
      rest.delete(file);
    }
  };
  match((file) => `${folderKey(file)}/${stemOf(file)}`);
  match((file) => `${folderKey(file)}/${stemOf(file).replace(affixes, '')}`);
  const stems = rest.size === 0 ? new Map<string, string[]>() : groupBy(images, stemOf);
  for (const file of rest) {
    const [image, another] = stems.get(stemOf(file)) ?? [];
    if (image === undefined || another !== undefined || found.has(image)) continue;
    if (commonSplitOfPath(image) === commonSplitOfPath(file)) found.set(image, file);
  }
  return {
    images,
    labelled: images.flatMap((image) => {
      const file = found.get(image);
      return file === undefined ? [] : [{ image, labels: file }];
    }),
    lost: [...rest].filter((file) => !stems.has(stemOf(file))),
  };
}

/** Returns the split that a folder in the path is named after, as in images/train2017 or obj_valid_data. */
export function splitOfPath(file: string): SplitName | undefined {
  // In eval_data/train, the less common name is part of the dataset's name.
  return commonSplitOfPath(file) ?? firstSplitIn(file, splitNamed);
}

/** Like `splitOfPath`, without names such as dev and eval, which may have other meanings. */
export function commonSplitOfPath(file: string): SplitName | undefined {
  return firstSplitIn(file, commonSplitNamed);
}

function firstSplitIn(file: string, splitOf: typeof splitNamed): SplitName | undefined {
  return wordsOf(path.posix.dirname(file))
    .map(splitOf)
    .find((set) => set !== undefined);
}

/**
 * Whether an image is in a class folder: the first folder in its path that is not a split has a name other than a
 * content word such as `images`. A name without letters, such as `0`, counts as a class.
 */
export function isInClassFolder(file: string): boolean {
  for (const folder of file.split('/').slice(0, -1)) {
    const words = wordsOf(folder.replace(joinedRoles, ' images '));
    if (words.length === 0 || !words.every((word) => roles.has(word.toLowerCase()) || splitNamed(word))) return true;
    if (!words.some((word) => splitNamed(word))) return false;
  }
  return false;
}

/** Returns a file's folder without content words, so that images/train and labels/train have the same key. */
function folderKey(file: string): string {
  const folders = path.posix.dirname(file).split('/');
  const named = folders.map((folder) => {
    const otherWords = wordsOf(folder.replace(joinedRoles, ' ')).filter((word) => !roles.has(word.toLowerCase()));
    return otherWords.length === wordsOf(folder).length ? folder : otherWords.join('_');
  });
  return nameKey(named.filter((name) => name !== '' && name !== '.').join('/')).toLowerCase();
}

function wordsOf(name: string): string[] {
  return name.split(/[^\p{L}]+/u).filter((word) => word !== '');
}

/** Name of a file without its extension. Some tools write a.jpg.txt for a.jpg. */
function stemOf(file: string): string {
  const name = path.posix.basename(file);
  const stem = name.slice(0, name.length - path.posix.extname(name).length);
  return nameKey(stem.replace(/\.(jpe?g|png|bmp|tiff?|webp)$/i, '')).toLowerCase();
}
