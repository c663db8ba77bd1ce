// Lists images that each have their own label file, for the YOLO, Pascal VOC, LabelMe and mask readers.

import path from 'node:path';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { skipFiles } from '../shared/skip-files.ts';
import type { AnnotationSource, ListedAnnotations, ListedImage, ListedImages } from './listed-image.ts';
import { type Pairs, splitOfPath } from './pair-files.ts';
import { haveSplits, predefinedSplitWarnings } from './splits/predefined-splits.ts';

interface PerImageLabels extends Pick<ListedImages, 'skeletons'> {
  readonly pairs: Pairs;
  /** Absolute paths of the files that `setOf` is based on. */
  readonly splitFiles?: readonly string[];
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
export function imageList(source: AnnotationSource, options: PerImageLabels): ListedImages {
  const { root, ledger } = source;
  const {
    pairs,
    read,
    splitFiles = [],
    setOf = splitOfPath,
    isBackground = () => false,
    isInNone = () => false,
    ...more
  } = options;
  const files = new Map(pairs.labelled.map(({ image, labels }) => [image, path.join(root, labels)]));
  const [included, unlabeled, withoutSplit]: [string[], string[], string[]] = [[], [], []];
  for (const image of pairs.images) {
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
  skipFiles(unlabeled, source, { name: 'images without labels', remedy: 'an image needs a label file with its name' });
  skipFiles(withoutSplit, source, { name: 'images without a split', remedy: 'an image must be in one of the splits' });
  for (const file of [...files.values(), ...splitFiles]) ledger.useFile(file);
  for (const file of pairs.lost) ledger.useFile(path.join(root, file));
  if (splitFiles.length > 0) {
    const otherLists = source.files.filter((file) => /(^|\/)ImageSets\//.test(file));
    skipFiles(otherLists, source, { name: 'other image sets', isMetadata: true });
    if (haveSplits(images)) ledger.describe({ splits: splitFiles.map((file) => path.basename(file)).join(', ') });
  }
  ledger.describe({ labels: `one file per image, such as ${pairs.labelled[0]?.labels}` });
  return {
    names: [],
    ...more,
    images,
    missing: pairs.lost.map((file) => `the image of ${file}`),
    warnings: [...(more.warnings ?? []), ...predefinedSplitWarnings(images)],
  };
}

/** Returns the source image's name for a Roboflow file. Augmented copies share that name and differ in a suffix. */
export function groupOf(image: string): string | undefined {
  return /([^/]+)\.rf\.\w+\.\w+$/.exec(image)?.[1];
}
