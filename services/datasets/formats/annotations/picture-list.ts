// Lists pictures whose labels are in a file of their own each, for the readers of YOLO, Pascal VOC, LabelMe and masks.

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
  /** Returns the set of a picture by its path, where a list gives one. */
  readonly setOf?: ((picture: string) => ListedPicture['set']) | undefined;
  /** Whether a picture without labels is known to have no object. By default this is unknown. */
  readonly isBackground?: (picture: string) => boolean;
  /** Whether a picture is left out, because the lists of sets do not name it. By default none is. */
  readonly isInNone?: (picture: string) => boolean;
  readonly names?: readonly string[];
  readonly warnings?: readonly string[];
  readonly whyEmpty?: string;
}

/** Lists the pictures. Those without labels are left out, with a warning. */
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
      place: labels ?? path.join(root, path.posix.dirname(picture)),
      set: setOf(picture),
      group: groupOf(picture),
      read: async (size) => (labels === undefined ? { kind: 'objects', objects: [] } : read(labels, size)),
    };
  });
  const leftOut = [
    ...(left.length > 0 ? [`${plural(left.length, 'picture')} without labels left out, such as ${left[0]}`] : []),
    ...(others.length > 0 ? [`${plural(others.length, 'picture')} in no set left out, such as ${others[0]}`] : []),
  ];
  return {
    names: [],
    ...more,
    pictures,
    missing: pairs.lost.map((file) => `the picture of ${file}`),
    warnings: [...(more.warnings ?? []), ...leftOut, ...setWarnings(pictures)],
  };
}

/** Name that several pictures from Roboflow share, which makes them from one and appends letters of its own. */
export function groupOf(picture: string): string | undefined {
  return /([^/]+)\.rf\.\w+\.\w+$/.exec(picture)?.[1];
}
