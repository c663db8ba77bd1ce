// Lists annotated images as samples: reads, converts and packs the annotations of each image. Only masks are decoded.

import { ThawError } from '@thaw/common/errors/thaw-error.ts';
import { type Annotations, packAnnotations } from '@thaw/common/labels/annotations.ts';
import { background, type LabeledBox } from '@thaw/common/labels/label.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import { listText } from '@thaw/common/text/list-text.ts';
import { plural } from '@thaw/common/text/number-text.ts';
import { hasKeypoints } from '@thaw/tasks/objectives/keypoints/targets.ts';
import { pMapIterable } from 'p-map';
import { type SampleListing as ListedSamples, SampleList } from '../../sample-list.ts';
import { ClassIndices } from './classes/class-indices.ts';
import { normalizeClassName } from './classes/reserved-classes.ts';
import { convertAnnotations } from './convert-annotations.ts';
import { resolveSkeleton } from './keypoints/resolve-skeleton.ts';
import { LabelMistakes } from './label-mistakes.ts';
import {
  type AnnotationSource,
  filesAtOnce,
  type ListedAnnotations,
  type ListedImage,
  type ListedImages,
} from './listed-image.ts';
import { haveSplits } from './splits/predefined-splits.ts';

/** Throws DataInvalid for invalid annotations, or if no image has an object to train on. */
export async function readAnnotations(
  listed: ListedImages,
  { root, field, of, wanted, ledger, mayMiss, written }: AnnotationSource,
): Promise<ListedSamples> {
  const samples = new SampleList(root);
  if (wanted === 'points') samples.skeleton = skeletonIn(listed, field);
  const classes = new ClassIndices();
  const mistakes = new LabelMistakes();
  const hasSets = haveSplits(listed.images);
  if (hasSets) ledger.describe({ splits: 'folder names' });
  const errors = new Map<ListedImage, ThawError>();
  const reject = (image: ListedImage, thrown: unknown): null => {
    if (!mayMiss || !(thrown instanceof ThawError) || thrown.code !== 'DataInvalid') throw thrown;
    errors.set(image, thrown);
    return null;
  };
  const readLabels = async (image: ListedImage) => {
    const bytes = await image.embedded?.();
    if (image.embedded && !bytes) return { image, size: unknownSize, labels: reject(image, emptyCellError(image)) };
    const size = await of.sizeOf?.(bytes ?? image.file);
    // An unreadable image is reported later, when it is decoded.
    const labels: ListedAnnotations | null = size
      ? await image.read(size).catch((thrown) => reject(image, thrown))
      : { kind: 'objects', objects: [] };
    return { image, size: size ?? unknownSize, labels, bytes };
  };
  let hasObjects = false;
  const concurrency = listed.atOnce ?? filesAtOnce;
  for await (const { image, size, labels, bytes } of pMapIterable(listed.images, readLabels, { concurrency })) {
    const { id, file, set, group } = image;
    let regions: Annotations | null = null;
    try {
      regions = labels && convertAnnotations(image, size, { listed: labels, classes, mistakes, wanted });
    } catch (thrown) {
      reject(image, thrown);
    }
    if (!regions) {
      samples.lacking.push({ id, problem: errors.get(image)?.message ?? '' });
      ledger.useFile(file);
      continue;
    }
    hasObjects ||= regions.kind !== 'boxes' || regions.boxes.some(isTrainable);
    samples.push({
      id,
      file,
      label: '',
      regions: packAnnotations(regions),
      ...(bytes && written?.add(bytes)),
      ...(hasSets && set && { set }),
      ...(group !== undefined && { group }),
    });
  }
  hasObjects &&= classes.names.some((name) => name !== background);
  const invalid = hasObjects ? undefined : listed.images.find((image) => errors.has(image));
  if (invalid) throw errors.get(invalid);
  requireLabels(listed, { mistakes, hasObjects, wanted }, field);
  samples.annotationClasses = classes.names;
  samples.searched = listed.searched;
  for (const id of listed.missing) samples.missing.push(id);
  const unused = unusedWarnings(classes.unused(listed.names));
  return { samples, warnings: [...listed.warnings, ...unused, ...mistakes.warnings] };
}

const unknownSize = { width: 1, height: 1 };

function emptyCellError({ location }: ListedImage): ThawError {
  return new ThawError(
    'DataInvalid',
    `${location}: found no image; expected its bytes, or the path of an existing file`,
  );
}

/** Throws DataInvalid if the dataset defines no keypoints. */
function skeletonIn({ skeletons: [first, ...others] = [], images }: ListedImages, field: string): Skeleton {
  if (first) return resolveSkeleton([first, ...others]);
  const expected = 'expected `keypoints` in the COCO categories, or `kpt_shape` in the YOLO data.yaml';
  const found = `found no keypoint definition for ${images[0]?.location}`;
  throw new ThawError('DataInvalid', `${field}: ${found}; ${expected}; to train on boxes, use task: objectDetection`);
}

function isTrainable(object: LabeledBox): boolean {
  return !object.isIgnored && (!object.pose || hasKeypoints(object));
}

interface LabelSummary {
  readonly wanted: AnnotationSource['wanted'];
  readonly mistakes: LabelMistakes;
  /** Whether any image has a box to train on, or a mask with more than background. */
  readonly hasObjects: boolean;
}

/** Throws DataInvalid if no image has an object to train on. */
function requireLabels(listed: ListedImages, found: LabelSummary, field: string): void {
  if (found.hasObjects) return;
  const { images } = listed;
  const [what, expected] = whyNone(listed, found);
  const where = `in ${plural(images.length, 'image')}, according to ${images[0]?.location}`;
  throw new ThawError('DataInvalid', `${field}: found ${what} ${where}; ${expected}`);
}

/** Returns the finding and the remedy for a dataset without objects to train on. */
function whyNone({ whyEmpty }: ListedImages, { mistakes, wanted }: LabelSummary): readonly [string, string] {
  const [boxes, withoutKeypoints] = [mistakes.countOf('noMask'), mistakes.countOf('noPoints')];
  const detectionHint = 'to train on boxes, use task: objectDetection';
  if (boxes > 0)
    return [`${plural(boxes, 'box', 'boxes')} but no segmentation`, `expected polygons or masks; ${detectionHint}`];
  if (withoutKeypoints > 0)
    return [`${plural(withoutKeypoints, 'object')} but no labeled keypoint`, `expected keypoints; ${detectionHint}`];
  const [empty, outside] = [mistakes.countOf('empty'), mistakes.countOf('outside')];
  if (empty > 0) {
    const remedy = wanted === 'points' ? ', also if it has only one keypoint' : '';
    return [`${plural(empty, 'box', 'boxes')} of zero width or height`, `expected a box around each object${remedy}`];
  }
  if (outside > 0) return [`${plural(outside, 'object')} outside the image`, 'expected coordinates within the image'];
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
  const unused = names.filter((name) => normalizeClassName(name) === name && name !== background);
  if (unused.length === 0) return [];
  const which = unused.length === 1 ? '1 class never occurs' : `${unused.length} classes never occur`;
  return [`${which}: ${listText(unused, namedMax)}`];
}
