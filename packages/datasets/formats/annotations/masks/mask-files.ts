// Lists images with their mask files, and accounts for the masks that are not read.

import path from 'node:path';
import { groupBy } from '@thaw/common/data/group-by.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { readFile } from '../../../storage/mounts.ts';
import { skipFiles } from '../../shared/skip-files.ts';
import { imageList } from '../image-list.ts';
import type { AnnotationSource, ListedImages } from '../listed-image.ts';
import { type ImageSets, readImageSets } from '../splits/image-sets.ts';
import { losslessFileNames, type MaskFile } from './decode-mask.ts';
import { masksAtOnce } from './legend/mask-summary.ts';
import { type ChosenMasks, chooseMasks } from './pairing/choose-masks.ts';
import type { FoundMasks } from './pairing/find-masks.ts';
import type { PublishedDataset } from './published-datasets.ts';
import { openMasks, whyEmpty } from './read-masks.ts';

/** Decodes every mask to infer the legend. Throws SourceNotFound or DataInvalid. */
export async function listMaskFiles(
  found: FoundMasks,
  source: AnnotationSource,
  published?: PublishedDataset,
): Promise<ListedImages> {
  const { root, ledger } = source;
  const chosen = chooseMasks(found);
  requireUsableMasks(found, chosen, source);
  const masksOf = new Map(
    [...chosen.masksOf].map(([image, names]) => [image, names.map((name) => fileAt(root, name))]),
  );
  const all = [...masksOf.values()].flat();
  const { legend, read, isUnlabeled } = await openMasks(all, source, published?.legend);
  const sets = await readImageSets(source, { images: found.images });
  const withheld = withheldImages(found.images, sets, (image) => masksOf.get(image)?.some((one) => !isUnlabeled(one)));
  const images = found.images.filter((image) => !withheld.has(image));
  const labelled = images.flatMap((image) => {
    const [labels] = chosen.masksOf.get(image) ?? [];
    return labels === undefined ? [] : [{ image, labels }];
  });
  for (const { location } of all) ledger.useFile(location);
  skipFiles([...withheld], source, { name: 'images without labels', remedy: 'their split has no labeled mask' });
  accountForOthers(found, chosen, source, published);
  const merging = mergingOf(chosen);
  ledger.describe({ labels: [`masks such as ${labelled[0]?.labels}`, ...merging.notes, legend.text].join('; ') });
  const byFirstMask = new Map([...masksOf.values()].map((masks) => [masks[0]?.location, masks]));
  const listed = imageList(source, {
    pairs: { images, labelled, lost: chosen.lost },
    read: (file) => read(byFirstMask.get(file) ?? []),
    ...sets,
    names: legend.names,
    warnings: [...(legend.warnings ?? []), ...merging.warnings],
    whyEmpty,
  });
  return { ...listed, atOnce: masksAtOnce };
}

function fileAt(root: string, name: string): MaskFile {
  const location = path.join(root, name);
  return { location, bytes: () => readFile(location) };
}

function requireUsableMasks(
  found: FoundMasks,
  { masksOf, lost }: ChosenMasks,
  { root, field }: AnnotationSource,
): void {
  const lossy = [...masksOf.values()].flat().find((file) => !losslessFileNames.test(file));
  if (lossy !== undefined) {
    const why = /\.jpe?g$/i.test(lossy) ? ', whose pixel values JPEG compression has changed' : '';
    throw new ThawError('DataInvalid', `${field}: ${root}: found the mask ${lossy}${why}; expected masks saved as PNG`);
  }
  const [image] = found.images;
  if (masksOf.size > 0 || image === undefined) return;
  const [ambiguous] = found.ambiguous;
  const problem = ambiguous
    ? `the mask ${ambiguous} matches several images; list the files that are not the model's input in data.ignore`
    : `no mask matches an image, such as ${lost[0]} and ${image}; rename the files so that their paths share an id`;
  throw new ThawError('DataInvalid', `${field}: ${root}: ${problem}`);
}

/** Returns the images of held-out splits without any label, such as the test set of a benchmark. */
function withheldImages(
  images: readonly string[],
  { setOf }: ImageSets,
  hasLabels: (image: string) => boolean | undefined,
): ReadonlySet<string> {
  const bySplit = groupBy(images, (image) => setOf(image) ?? 'train');
  const withheld = [...bySplit].filter(([set, members]) => set !== 'train' && !members.some(hasLabels));
  return new Set(withheld.flatMap(([, members]) => members));
}

function accountForOthers(
  { images, ambiguous }: FoundMasks,
  { masksOf, alternatives, lost }: ChosenMasks,
  source: AnnotationSource,
  published: PublishedDataset | undefined,
): void {
  const [[example] = []] = masksOf.values();
  const remedy =
    `they are further masks of the images, next to masks such as ${example}; ` +
    'list the unwanted type in data.ignore, or combine the masks of an image with one pixel value per class';
  skipFiles(alternatives, source, { name: 'further masks', remedy });
  skipFiles([...ambiguous], source, { name: 'ambiguous masks', remedy: 'a mask must match only one image' });
  const isVoc = /SegmentationClass/.test(example ?? '');
  const boxFiles = isVoc ? source.files.filter((file) => /(^|\/)Annotations\/.*\.xml$/.test(file)) : [];
  const isLost = new Set(lost);
  const extras = source.files.filter((file) => published?.extras?.test(file) && !isLost.has(file));
  skipFiles([...boxFiles, ...extras], source, { name: 'labels of other tasks', isMetadata: true });
  // Pascal VOC has masks for only a sixth of its images.
  const others = isVoc && published ? images.filter((image) => !masksOf.has(image)) : [];
  skipFiles(others, source, { name: 'images of other tasks', isMetadata: true });
}

/** Describes the merged masks. If most images have several, each mask may stand for a class or an annotator. */
function mergingOf({ masksOf }: ChosenMasks): { readonly notes: string[]; readonly warnings: string[] } {
  const several = [...masksOf.values()].filter(({ length }) => length > 1);
  const [example] = several;
  if (!example) return { notes: [], warnings: [] };
  const note = `several masks are merged for ${plural(several.length, 'image')}`;
  const remedy = 'if they stand for different classes, give each class its own pixel value';
  const warning = `${note}, such as ${example[0]} and ${example[1]}; ${remedy}`;
  return { notes: [note], warnings: 2 * several.length > masksOf.size ? [warning] : [] };
}
