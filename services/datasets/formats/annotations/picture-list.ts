// Lists images that each have their own label file, for the YOLO, Pascal VOC, LabelMe and mask readers.

import path from 'node:path';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { Listed, ListedPicture, ListedPictures, RegionSource } from './listed-picture.ts';
import { type Pairs, setOfPath } from './pair-files.ts';
import { setWarnings } from './splits/own-sets.ts';

interface OwnFiles extends Pick<ListedPictures, 'skeletons'> {
  readonly pairs: Pairs;
  /** Reads the labels in a file, given by its absolute path. */
  readonly read: (file: string, size: SampleSize) => Promise<Listed>;
  /** Returns the split of an image path, if the dataset defines one. */
  readonly setOf?: ((picture: string) => ListedPicture['set']) | undefined;
  /** Whether an image without a label file is known to contain no object. Default: false. */
  readonly isBackground?: (picture: string) => boolean;
  /** Whether to skip an image because no split file lists it. Default: false. */
  readonly isInNone?: (picture: string) => boolean;
  readonly names?: readonly string[];
  readonly warnings?: readonly string[];
  readonly whyEmpty?: string;
}

/** Lists the images. Images without labels are skipped with a warning. */
export function pictureList({ root }: RegionSource, own: OwnFiles): ListedPictures {
  const { pairs, read, setOf = setOfPath, isBackground = () => false, isInNone = () => false, ...more } = own;
  const files = new Map(pairs.labelled.map(({ picture, labels }) => [picture, path.join(root, labels)]));
  const [shown, left, others]: [string[], string[], string[]] = [[], [], []];
  for (const picture of pairs.pictures) {
    if (!files.has(picture) && !isBackground(picture)) left.push(picture);
    else (isInNone(picture) ? others : shown).push(picture);
  }
  const pictures = shown.map((picture): ListedPicture => {
    const labels = files.get(picture);
    return {
      id: picture,
      file: path.join(root, picture),
      location: labels ?? path.join(root, path.posix.dirname(picture)),
      set: setOf(picture),
      group: groupOf(picture),
      read: async (size) => (labels === undefined ? { kind: 'objects', objects: [] } : read(labels, size)),
    };
  });
  const leftOut = [
    ...(left.length > 0 ? [`skipped ${plural(left.length, 'image')} without labels, such as ${left[0]}`] : []),
    ...(others.length > 0 ? [`skipped ${plural(others.length, 'image')} not in any split, such as ${others[0]}`] : []),
  ];
  return {
    names: [],
    ...more,
    pictures,
    missing: pairs.lost.map((file) => `the image of ${file}`),
    warnings: [...(more.warnings ?? []), ...leftOut, ...setWarnings(pictures)],
  };
}

/** Returns the source image's name for a Roboflow file. Augmented copies share that name and differ in a suffix. */
export function groupOf(picture: string): string | undefined {
  return /([^/]+)\.rf\.\w+\.\w+$/.exec(picture)?.[1];
}
