// Recognizes folders that only look like class folders: images and their masks, splits, file types, or numbered parts.

import path from 'node:path';
import { numberedFolders } from '../formats/folders/numbered-folders.ts';
import { splitInName, wordsOf } from '../formats/shared/split-names.ts';
import type { SampleList } from '../sample-list.ts';

interface Surroundings {
  readonly areVideos: boolean;
  /** Whether the dataset has unused tables. */
  readonly hasTables: boolean;
  /** Whether one of them names the files. */
  readonly hasRival: boolean;
}

/** Returns a noun phrase for the role of the folders that the labels come from; null if they can be classes. */
export function folderRole(
  { labels, ids }: SampleList,
  { hasTables, hasRival, areVideos }: Surroundings,
): string | null {
  // A single folder with subfolders probably contains the class folders, which another error explains.
  if (labels.length === 1) return hasTables && ids.at(0)?.split('/').length === 2 ? 'a folder of media' : null;
  const splits = new Set(labels.map((label) => splitInName(label)));
  if (splits.size > 1 && !splits.has(undefined)) return 'splits';
  if (labels.some((label) => /^(images|imgs|videos|jpegimages|annotations)$/i.test(label))) return 'file types';
  const evidence = numberedFolders(labels);
  // Image datasets often number their classes, such as the people in a face dataset.
  return evidence === 'certain' || (evidence && (hasRival || areVideos)) ? 'numbered parts or participants' : null;
}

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
      const [maskKeys = new Set<string>(), others] = [keys.get(masks), keys.get(images)];
      const paired = [...maskKeys].filter((key) => others?.has(key)).length;
      if (paired >= pairsMin && paired >= pairedShareMin * maskKeys.size) return { images, masks };
    }
  }
  return null;
}

/** Returns the numbers in a file's name, or else its first word. */
function keyOf(file: string, folder: string): string {
  const name = path.parse(file).name.replace(folder, '');
  return name.match(/\d+/g)?.map(Number).join() ?? wordsOf(name)[0] ?? name;
}
