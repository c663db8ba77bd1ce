// Lists images that each have their own label file, for the YOLO, Pascal VOC, LabelMe and mask readers.

import path from 'node:path';
import type { SampleSize } from '@thaw/common/modalities/affine.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import type { AnnotationSource, ListedAnnotations, ListedImage, ListedImages } from './listed-image.ts';
import { type Pairs, splitOfPath } from './pair-files.ts';
import { predefinedSplitWarnings } from './splits/predefined-splits.ts';

interface PerImageLabels extends Pick<ListedImages, 'skeletons'> {
  readonly pairs: Pairs;
  /** Reads the labels in a file, given by its absolute path. */
  readonly read: (file: string, size: SampleSize) => Promise<ListedAnnotations>;
  /** Returns the split of an image path, if the dataset defines one. */
  readonly setOf?: ((image: string) => ListedImage['set']) | undefined;
  /** Whether an image without a label file is known to contain no object. Default: false. */
  readonly isBackground?: (image: string) => boolean;
  /** Whether to skip an image because no split file lists it. Default: false. */
  readonly isInNone?: (image: string) => boolean;
  readonly names?: readonly string[];
  readonly warnings?: readonly string[];
  readonly whyEmpty?: string;
}

/** Lists the images. Images without labels are skipped with a warning. */
export function imageList({ root }: AnnotationSource, options: PerImageLabels): ListedImages {
  const { pairs, read, setOf = splitOfPath, isBackground = () => false, isInNone = () => false, ...more } = options;
  const files = new Map(pairs.labelled.map(({ picture: image, labels }) => [image, path.join(root, labels)]));
  const [included, unlabeled, withoutSplit]: [string[], string[], string[]] = [[], [], []];
  for (const image of pairs.pictures) {
    if (!files.has(image) && !isBackground(image)) unlabeled.push(image);
    else (isInNone(image) ? withoutSplit : included).push(image);
  }
  const images = included.map((image): ListedImage => {
    const labels = files.get(image);
    return {
      id: image,
      file: path.join(root, image),
      location: labels ?? path.join(root, path.posix.dirname(image)),
      set: setOf(image),
      group: groupOf(image),
      read: async (size) => (labels === undefined ? { kind: 'objects', objects: [] } : read(labels, size)),
    };
  });
  const leftOut = [
    ...(unlabeled.length > 0
      ? [`skipped ${plural(unlabeled.length, 'image')} without labels, such as ${unlabeled[0]}`]
      : []),
    ...(withoutSplit.length > 0
      ? [`skipped ${plural(withoutSplit.length, 'image')} not in any split, such as ${withoutSplit[0]}`]
      : []),
  ];
  return {
    names: [],
    ...more,
    pictures: images,
    missing: pairs.lost.map((file) => `the image of ${file}`),
    warnings: [...(more.warnings ?? []), ...leftOut, ...predefinedSplitWarnings(images)],
  };
}

/** Returns the source image's name for a Roboflow file. Augmented copies share that name and differ in a suffix. */
export function groupOf(image: string): string | undefined {
  return /([^/]+)\.rf\.\w+\.\w+$/.exec(image)?.[1];
}
