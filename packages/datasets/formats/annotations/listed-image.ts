// Types shared by the annotation readers. They describe images, objects, masks and class names as listed, before any
// check against the image files.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import type { Keypoint } from '@thaw/common/labels/label.ts';
import type { ReaderOptions } from '../sample-format.ts';

/** Number of annotation files that are read concurrently. */
export const filesAtOnce = 32;
/** The maximum number of files that are opened to recognize a format, since there may be one per image. */
export const openedMax = 16;

export type AnnotationType = 'boxes' | 'points' | 'outlines' | 'masks';

/** The files to search for annotations. */
export interface AnnotationSource extends ReaderOptions {
  /** The job field to name in errors. */
  readonly field: string;
  /**
   * The annotation type that the task needs. Semantic masks come from PNG masks, polygons or RLE. Boxes come from
   * boxes, or from the bounds of a polygon, RLE or connected mask component. Instance masks ('outlines') come from
   * polygons or RLE.
   */
  readonly wanted: AnnotationType;
  /** The dataset folder; image ids are paths relative to it. */
  readonly root: string;
  /** Paths of all files below the folder, in byte order. */
  readonly files: readonly string[];
  /** The image files, some of which may be masks. */
  readonly images: readonly string[];
  /** The only annotation file to read, if the job names a file instead of a folder. */
  readonly only?: string;
  /** Absolute path of the data.yaml, if the job names one instead of a folder. */
  readonly named?: string;
}

export interface ListedImages {
  readonly images: readonly ListedImage[];
  /** The declared class names; some classes may have no object. */
  readonly names: readonly string[];
  /** Ids of listed images whose files are missing. */
  readonly missing: readonly string[];
  /** Where missing images were looked for, as a phrase to follow "searched". */
  readonly searched?: string | undefined;
  readonly warnings: readonly string[];
  /** A limit below `filesAtOnce`, for annotations that need much memory. */
  readonly atOnce?: number;
  /** The remedy to show if the dataset contains no object. */
  readonly whyEmpty?: string;
  /** The keypoint definition of each class or file that has one. */
  readonly skeletons?: readonly ListedSkeleton[];
}

/** A keypoint definition as written in a file; unspecified fields are absent. */
export interface ListedSkeleton {
  /** The file and the location in it, for messages. */
  readonly location: string;
  readonly count: number;
  readonly names?: readonly string[] | undefined;
  /** The 0-based index of each keypoint's flip partner. */
  readonly mirrored?: readonly number[] | undefined;
  /** Skeleton edges, as pairs of 0-based keypoint indices. */
  readonly links?: readonly (readonly [number, number])[] | undefined;
  /** The OKS sigma of each keypoint. */
  readonly sigmas?: readonly number[] | undefined;
}

export interface ListedImage {
  /** Path of the image relative to the source's root. */
  readonly id: string;
  /** Absolute path of the image, or of the table that embeds it. */
  readonly file: string;
  /** Reads an embedded image; undefined if its cell is empty. Fast only in the order of the listing. */
  readonly embedded?: (() => Promise<Uint8Array | undefined>) | undefined;
  /** The file that lists the image, for messages. */
  readonly location: string;
  readonly set?: SplitName | undefined;
  /** Key shared by images that belong in the same split, such as augmented copies of one image. */
  readonly group?: string | undefined;
  /** Reads the image's annotations. `size` is the size after EXIF rotation. Throws DataInvalid. */
  read(size: SampleSize): Promise<ListedAnnotations>;
}

export type ListedAnnotations = ListedObjects | ListedMask;

export interface ListedObjects {
  readonly kind: 'objects';
  readonly objects: readonly ListedObject[];
  /** The image size according to the annotation file, which may be wrong. */
  readonly size?: SampleSize | undefined;
}

export interface ListedMask extends SampleSize {
  readonly kind: 'mask';
  /** Indices into `names`, of shape [height, width]. */
  readonly values: Uint8Array;
  /** Class names; null marks unlabeled pixels. */
  readonly names: readonly (string | null)[];
  /** Original size of the mask image. */
  readonly size: SampleSize;
}

export type Edges = readonly [left: number, top: number, right: number, bottom: number];

/** An object, in pixels of the upright image. It has a bounding box, a segmentation, or both. */
export interface ListedObject {
  /** The class name. */
  readonly name: string;
  /** The bounding box. */
  readonly edges?: Edges;
  /** Polygons as flat arrays of x and y, each implicitly closed. */
  readonly polygons?: readonly (readonly number[])[];
  readonly runs?: Rle;
  /** The object's keypoints, if the task needs them and its class has any. */
  readonly points?: readonly Keypoint[];
  /** Area in pixels of an object with keypoints, if the annotation gives one. */
  readonly area?: number;
  /** True for an object marked as crowd or difficult. */
  readonly isIgnored?: boolean;
}

/** COCO run-length encoding (RLE): column-major, starting with background. */
export interface Rle extends SampleSize {
  readonly counts: readonly number[];
}
