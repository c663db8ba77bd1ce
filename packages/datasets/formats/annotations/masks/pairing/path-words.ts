// Splits the paths of images and masks into words, and finds the words that recur in many of them.

import path from 'node:path';
import { nameKey } from '@thaw/common/text/same-name.ts';

/** Returns the parts of a file name between separators, without the extension. Some tools write a.jpg.png for a.jpg. */
export function nameTokens(file: string): string[] {
  const stem = path.posix.parse(file).name.replace(/\.(jpe?g|png|bmp|tiff?|webp)$/i, '');
  return (
    nameKey(stem)
      .toLowerCase()
      .match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
  );
}

/** Returns the words and numbers of a file's folders, in snake case, camel case or any other notation. */
export function folderWords(file: string): string[] {
  const folder = nameKey(path.posix.dirname(file));
  return runsOf(folder.replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2').toLowerCase());
}

/** Returns the runs of letters and the runs of digits in a text. */
export function runsOf(text: string): string[] {
  return text.match(/[\p{L}\p{M}]+|\p{N}+/gu) ?? [];
}

export function hasLetter(word: string): boolean {
  return /\p{L}/u.test(word);
}

/** Minimum fraction of the files in which a word occurs if it describes a type of file, and does not identify one. */
const recurringFractionMin = 0.02;

/** Returns the words that occur in many of the lists, one of which describes each file. */
export function recurringWords(lists: readonly (readonly string[])[]): Set<string> {
  const counts = new Map<string, number>();
  for (const words of lists) for (const word of new Set(words)) counts.set(word, (counts.get(word) ?? 0) + 1);
  const countMin = Math.max(2, recurringFractionMin * lists.length);
  return new Set([...counts].flatMap(([word, count]) => (count >= countMin ? [word] : [])));
}

const maskFolder =
  /(^|[^a-z])(masks?|ann_dir|segmentationclass(png)?|annotations?|annots?|labels?|gt|groundtruth|trimaps?)([^a-z]|$)/i;
const maskName = /(^(mask|label|seg|gt)[ _-]|[ _.-](masks?|labels?|seg|segmentation|gt|l)$)/i;

/** Whether a path calls its file a mask. Pairing does not need this; it settles what the pixels leave open. */
export function isCalledMask(file: string): boolean {
  const { dir, name } = path.posix.parse(file);
  return maskFolder.test(dir) || maskName.test(name);
}

/** Whether a word states the role of a file, even if it does not recur. */
export function isRoleWord(word: string): boolean {
  return /^(image|img|masks?|labels?|seg|segmentation|gt)$/.test(word);
}

/** Whether a word in a folder's name announces the model's input. */
export function isImageWord(word: string): boolean {
  return /^(jpeg|png)?(image|img|photo|picture|rgb|data)s?$/.test(word);
}
