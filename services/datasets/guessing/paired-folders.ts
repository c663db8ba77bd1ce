// Recognizes "classes" that are really a folder of images and a folder with a mask for each of them.

import path from 'node:path';
import { wordsOf } from '../formats/shared/split-names.ts';
import type { SampleList } from '../sample-list.ts';

export interface PairedFolders {
  readonly images: string;
  readonly masks: string;
}

/** A dataset with more folders has real classes. */
const foldersMax = 6;
const [pairsMin, pairedShareMin] = [4, 0.8];

const maskWord = /^(gts?|groundtruths?|truths?|masks|labels?|annotations?|seg|segmentations?|trimaps?|manual)$/;
const imageWord = /^(images?|imgs?|jpegimages|originals?|inputs?|rgb|frames)$/;

/**
 * Returns two class folders whose files correspond by their numbers. Real classes often number their files alike, so
 * the folder names must also suggest the two roles.
 */
export function pairedFolders(samples: SampleList): PairedFolders | null {
  const { labels } = samples;
  if (labels.length > foldersMax) return null;
  const keys = new Map(labels.map((label) => [label, new Set<string>()]));
  for (const { file, label } of samples) keys.get(label)?.add(keyOf(file, label));
  const has = (word: RegExp, label: string): boolean => wordsOf(label).some((one) => word.test(one));
  const isMasks = (label: string): boolean => has(maskWord, label) || /^mask$/i.test(label);
  for (const masks of labels.filter(isMasks)) {
    for (const images of labels.filter((label) => !isMasks(label) && has(imageWord, label))) {
      const [own = new Set<string>(), others] = [keys.get(masks), keys.get(images)];
      const paired = [...own].filter((key) => others?.has(key)).length;
      if (paired >= pairsMin && paired >= pairedShareMin * own.size) return { images, masks };
    }
  }
  return null;
}

/** Returns the numbers in a file's name, or else its first word. */
function keyOf(file: string, folder: string): string {
  const name = path.parse(file).name.replace(folder, '');
  return name.match(/\d+/g)?.map(Number).join() ?? wordsOf(name)[0] ?? name;
}
