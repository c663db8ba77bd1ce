// Builds the COCO annotations of synthetic scenes: a bounding box, an RLE mask and optional keypoints for each object.

import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { Skeleton } from '@thaw/common/labels/skeleton.ts';
import { transformPose } from '@thaw/common/labels/transform-annotations.ts';
import { type Scene, visiblePixels } from './scene.ts';

interface CocoAnnotations {
  readonly images: (SampleSize & { readonly id: number; readonly file_name: string })[];
  readonly annotations: {
    readonly id: number;
    readonly image_id: number;
    readonly category_id: number;
    /** Left, top, width and height of the box. */
    readonly bbox: readonly number[];
    readonly area: number;
    readonly segmentation: {
      readonly size: readonly [height: number, width: number];
      readonly counts: readonly number[];
    };
    readonly iscrowd: 0;
    /** x, y and visibility of each keypoint: 0 if outside the image, 1 if occluded, 2 if visible. */
    readonly keypoints?: readonly number[];
    readonly num_keypoints?: number;
  }[];
  readonly categories: readonly { readonly id: number; readonly name: string; readonly supercategory: string }[];
}

export interface SceneAnnotations {
  readonly coco: CocoAnnotations;
  add(file: string, scene: Scene): void;
}

export function sceneAnnotations(classes: readonly string[], skeleton?: Skeleton): SceneAnnotations {
  const keypointFields = skeleton && {
    keypoints: skeleton.names,
    skeleton: skeleton.links.map(([from, to]) => [from + 1, to + 1]),
  };
  const coco: CocoAnnotations = {
    images: [],
    annotations: [],
    categories: classes.map((name, i) => ({ id: i + 1, name, supercategory: 'none', ...keypointFields })),
  };
  return {
    coco,
    add(file, scene) {
      const { labels, owners } = scene;
      const { width, height } = scene.image;
      const image = coco.images.length + 1;
      coco.images.push({ id: image, file_name: file, width, height });
      const areas = visiblePixels(owners, labels.length);
      for (const [object, label] of labels.entries()) {
        coco.annotations.push({
          id: coco.annotations.length + 1,
          image_id: image,
          category_id: classes.indexOf(label) + 1,
          bbox: boxOf(owners, object, width),
          area: areas[object] as number,
          segmentation: { size: [height, width], counts: runsOf(owners, object, { width, height }) },
          iscrowd: 0,
          ...(skeleton && keypointsOf(scene, object, skeleton)),
        });
      }
    },
  };
}

function keypointsOf({ image: { width, height }, owners, sources }: Scene, object: number, skeleton: Skeleton) {
  const { image, map } = sources[object] as Scene['sources'][number];
  const { points } = transformPose({ points: image.points ?? [], area: 0 }, { width, height, map }, skeleton);
  const keypoints = points.flatMap(([x, y, confidence]) => {
    const isVisible = owners[Math.floor(y) * width + Math.floor(x)] === object;
    return confidence === 0 ? [0, 0, 0] : [Math.round(10 * x) / 10, Math.round(10 * y) / 10, isVisible ? 2 : 1];
  });
  return { keypoints, num_keypoints: points.filter(([, , confidence]) => confidence > 0).length };
}

function boxOf(owners: Int8Array, object: number, width: number): number[] {
  let left = width;
  let right = 0;
  for (let at = 0; at < owners.length; at++) {
    if (owners[at] !== object) continue;
    left = Math.min(left, at % width);
    right = Math.max(right, (at % width) + 1);
  }
  const top = Math.floor(owners.indexOf(object) / width);
  return [left, top, right - left, Math.floor(owners.lastIndexOf(object) / width) + 1 - top];
}

/** Run-length encodes an object's mask in column-major order, starting with a run of background pixels. */
function runsOf(owners: Int8Array, object: number, { width, height }: SampleSize): number[] {
  const counts = [0];
  let isObject = false;
  for (let x = 0; x < width; x++) {
    for (let y = 0; y < height; y++) {
      if ((owners[y * width + x] === object) !== isObject) {
        isObject = !isObject;
        counts.push(0);
      }
      counts[counts.length - 1] = (counts.at(-1) as number) + 1;
    }
  }
  return counts;
}
