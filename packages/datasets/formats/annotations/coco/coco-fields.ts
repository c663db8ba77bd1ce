// The fields of COCO files that are read, and those that are the bookkeeping of COCO and of annotation tools.

import { isFields } from '@thaw/common/text/parsed-fields.ts';
import type { KnownFields } from '../../accounting/input-ledger.ts';
import type { AnnotationSource } from '../listed-image.ts';

const fields = (used: string, metadata: string) => ({ used: used.split(' '), metadata: metadata.split(' ') });

export const cocoFields = {
  file: fields('images annotations categories', 'info licenses type'),
  images: {
    parent: 'images',
    ...fields(
      'id file_name coco_url width height',
      'date_captured extra path depth category_ids annotated annotating num_annotations deleted milliseconds events regenerate_thumbnail crowdIndex',
    ),
  },
  categories: {
    parent: 'categories',
    ...fields('id name supercategory keypoints skeleton sigmas', 'color keypoint_colors creator isthing'),
  },
  annotations: {
    parent: 'annotations',
    ...fields(
      'id image_id category_id bbox bbox_mode segmentation area iscrowd ignore attributes',
      'keypoints num_keypoints score occluded truncated isbbox color creator width height',
    ),
  },
} satisfies Record<string, KnownFields>;

const withKeypoints = {
  ...cocoFields.annotations,
  used: [...cocoFields.annotations.used, 'keypoints', 'num_keypoints'],
};

/** The attributes that CVAT adds to every object in its COCO and Pascal VOC exports. */
export const cvatAttributes = { parent: 'attributes', ...fields('rotation', 'occluded keyframe') };

/** Accounts for an annotation's fields, and returns it without those in `data.ignore`. */
export function accountForAnnotation(value: unknown, { ledger, wanted }: AnnotationSource, file: string): unknown {
  if (!isFields(value)) return value;
  const annotation = ledger.withoutIgnored(value, file, 'annotations');
  ledger.useFields(annotation, wanted === 'points' ? withKeypoints : cocoFields.annotations, file);
  const { attributes } = annotation;
  if (isFields(attributes)) ledger.useFields(attributes, cvatAttributes, file);
  else if (attributes) ledger.useFields({ attributes }, { parent: 'annotations', used: [] }, file);
  return annotation;
}
