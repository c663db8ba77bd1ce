// Lists annotated images as samples: reads, converts and packs the annotations of each image. Only masks are decoded.

import { packRegions } from '@thaw/common/data/regions.ts';
import type { Skeleton } from '@thaw/common/data/skeleton.ts';
import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { hasPoints } from '@thaw/common/objectives/keypoints/point-places.ts';
import type { LabelledBox } from '@thaw/common/objectives/label.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { eachAhead } from '../../each-ahead.ts';
import { type Listed as ListedSamples, SampleList } from '../../sample-list.ts';
import { ClassNumbers } from './classes/class-numbers.ts';
import { background, meantName } from './classes/class-words.ts';
import { fitRegions } from './fit-regions.ts';
import { settleSkeleton } from './keypoints/settle-skeleton.ts';
import { LabelMistakes } from './label-mistakes.ts';
import type { Listed, ListedPicture, ListedPictures, RegionSource } from './listed-picture.ts';
import { haveSets } from './splits/own-sets.ts';

/** Throws DataInvalid for invalid annotations, or if no image has an object to train on. */
export async function readRegions(
  listed: ListedPictures,
  { root, field, of, wanted }: RegionSource,
): Promise<ListedSamples> {
  const samples = new SampleList(root);
  if (wanted === 'points') samples.skeleton = skeletonIn(listed, field);
  const classes = new ClassNumbers();
  const mistakes = new LabelMistakes();
  const hasSets = haveSets(listed.pictures);
  const readLabels = async (picture: ListedPicture) => {
    const size = await of.sizeOf?.(picture.file);
    // An unreadable image is reported later, when it is decoded.
    const labels: Listed = size ? await picture.read(size) : { kind: 'objects', objects: [] };
    return { picture, size: size ?? { width: 1, height: 1 }, labels };
  };
  let hasObjects = false;
  for await (const { picture, size, labels } of eachAhead(listed.pictures, readLabels, listed.atOnce)) {
    const { id, file, set, group } = picture;
    const regions = fitRegions(picture, size, { listed: labels, classes, mistakes, wanted });
    hasObjects ||= regions.kind !== 'boxes' || regions.boxes.some(isLearned);
    samples.push({
      ...{ id, file, label: '', regions: packRegions(regions) },
      ...(hasSets && set && { set }),
      ...(group !== undefined && { group }),
    });
  }
  requireLabels(listed, { classes, mistakes, hasObjects, wanted }, field);
  samples.regionNames = classes.names;
  for (const id of listed.missing) samples.missing.push(id);
  const unused = unusedWarnings(classes.unused(listed.names));
  return { samples, warnings: [...listed.warnings, ...unused, ...mistakes.warnings] };
}

/** Throws DataInvalid if the dataset defines no keypoints. */
function skeletonIn({ skeletons: [first, ...others] = [], pictures }: ListedPictures, field: string): Skeleton {
  if (first) return settleSkeleton([first, ...others]);
  const expected = 'expected `keypoints` in the COCO categories, or `kpt_shape` in the YOLO data.yaml';
  const found = `found no keypoint definition for ${pictures[0]?.location}`;
  throw new ThawError('DataInvalid', `${field}: ${found}; ${expected}; to train on boxes, use task: objectDetection`);
}

function isLearned(object: LabelledBox): boolean {
  return !object.isIgnored && (!object.pose || hasPoints(object));
}

interface Found {
  readonly wanted: RegionSource['wanted'];
  readonly classes: ClassNumbers;
  readonly mistakes: LabelMistakes;
  /** Whether any image has a mask or a box to train on. */
  readonly hasObjects: boolean;
}

/** Throws DataInvalid if no image has an object to train on. */
function requireLabels(listed: ListedPictures, found: Found, field: string): void {
  if (found.hasObjects && found.classes.names.some((name) => name !== background)) return;
  const { pictures } = listed;
  const [what, expected] = whyNone(listed, found);
  const where = `in ${plural(pictures.length, 'image')}, according to ${pictures[0]?.location}`;
  throw new ThawError('DataInvalid', `${field}: found ${what} ${where}; ${expected}`);
}

/** Returns the finding and the remedy for a dataset without objects to train on. */
function whyNone({ whyEmpty }: ListedPictures, { mistakes, wanted }: Found): readonly [string, string] {
  const [boxes, pointless] = [mistakes.countOf('noOutline'), mistakes.countOf('noPoints')];
  const ofBoxes = 'to train on boxes, use task: objectDetection';
  if (boxes > 0) return [`${boxes} boxes but no segmentation`, `expected polygons or masks; ${ofBoxes}`];
  if (pointless > 0)
    return [`${plural(pointless, 'object')} but no labeled keypoint`, `expected keypoints; ${ofBoxes}`];
  const ignored = mistakes.countOf('ignored');
  if (ignored === 0) return ['no object', whyEmpty ?? 'expected annotated objects'];
  const other = wanted === 'outlines' ? 'CVAT for images' : 'Segmentation mask';
  return [
    `${plural(ignored, 'object')}, all marked as crowd or difficult,`,
    `expected regular objects; CVAT's COCO export marks all masks as crowds, so use its "${other}" export`,
  ];
}

const namedMax = 5;

function unusedWarnings(names: readonly string[]): string[] {
  const unused = names.filter((name) => meantName(name) === name && name !== background);
  if (unused.length === 0) return [];
  const more = unused.length > namedMax ? ` and ${unused.length - namedMax} more` : '';
  const which = unused.length === 1 ? '1 class never occurs' : `${unused.length} classes never occur`;
  return [`${which}: ${unused.slice(0, namedMax).join(', ')}${more}`];
}
