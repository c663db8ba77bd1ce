// What the readers of all formats share: pictures with their objects or masks as the files have them, and classes by
// name. Nothing is compared with the picture itself here.

import type { SplitName } from '@thaw/common/data/manifest.ts';
import type { SampleSize } from '@thaw/common/modalities/placement.ts';
import type { Point } from '@thaw/common/objectives/label.ts';
import type { SampleWishes } from '../sample-format.ts';

export type Wanted = 'boxes' | 'points' | 'outlines' | 'masks';

/** The files in which labels are searched for. */
export interface RegionSource extends Pick<SampleWishes, 'of'> {
  /** The job's field, which error messages name. */
  readonly field: string;
  /**
   * What labels are converted to. Masks come from masks, polygons or runs; boxes from boxes, or from the bounds of a
   * polygon, a run or a region of a mask; outlines from polygons or runs.
   */
  readonly wanted: Wanted;
  /** Whether labels and sets are read as the last release read them, for a run that it began. */
  readonly isAsBefore: boolean;
  /** Folder of the source; ids of pictures are paths below it. */
  readonly root: string;
  /** Paths of all files below the folder, in byte order. */
  readonly files: readonly string[];
  /** Those files that are pictures, some of which may be masks. */
  readonly pictures: readonly string[];
  /** A single file that is meant, in place of the whole folder. */
  readonly only?: string;
  /** Absolute path of a data.yaml that the job names in place of its folder. */
  readonly named?: string;
}

export interface ListedPictures {
  readonly pictures: readonly ListedPicture[];
  /** Names of classes that are listed separately; some may have no object. */
  readonly names: readonly string[];
  /** Ids of listed pictures whose files are missing. */
  readonly missing: readonly string[];
  readonly warnings: readonly string[];
  /** Number of pictures whose labels are read at once, where these take much memory. */
  readonly atOnce?: number;
  /** Why there may be no object at all, as a part of a sentence. */
  readonly whyEmpty?: string;
  /** The points that objects have, for each class or list that says it. */
  readonly skeletons?: readonly ListedSkeleton[];
}

/** The points of objects as a file describes them; what it leaves open is absent. */
export interface ListedSkeleton {
  /** The file and the part of it, for messages. */
  readonly place: string;
  readonly count: number;
  readonly names?: readonly string[] | undefined;
  /** Numbers of points, from 0. */
  readonly mirrored?: readonly number[] | undefined;
  readonly links?: readonly (readonly [number, number])[] | undefined;
  readonly sigmas?: readonly number[] | undefined;
}

export interface ListedPicture {
  /** Path of the picture relative to the source's root. */
  readonly id: string;
  /** Absolute path of the picture. */
  readonly file: string;
  /** The file that lists the picture, for messages. */
  readonly place: string;
  readonly set?: SplitName | undefined;
  readonly group?: string | undefined;
  /** Reads the picture's labels. `size`: of the upright picture. Throws DataInvalid. */
  read(size: SampleSize): Promise<Listed>;
}

export type Listed = ListedObjects | ListedMask;

export interface ListedObjects {
  readonly kind: 'objects';
  readonly objects: readonly ListedObject[];
  /** Size of the picture according to the list, which may be wrong. */
  readonly size?: SampleSize | undefined;
}

export interface ListedMask extends SampleSize {
  readonly kind: 'mask';
  /** Indices into `names`, of shape [height, width]. */
  readonly values: Uint8Array;
  /** Names of classes; null stands for unlabelled places. */
  readonly names: readonly (string | null)[];
  /** Size of the mask's file. */
  readonly size: SampleSize;
}

export type Edges = readonly [left: number, top: number, right: number, bottom: number];

/** An object in pixels of the upright picture. It has a box, an outline, or both. */
export interface ListedObject {
  readonly name: string;
  readonly edges?: Edges;
  /** Polygons as flat lists of x and y, each closed by itself. */
  readonly polygons?: readonly (readonly number[])[];
  readonly runs?: Runs;
  /** The object's points, where they are wanted and its class has some. */
  readonly points?: readonly Point[];
  /** How many pixels an object with points covers, where its list says it. */
  readonly area?: number;
  /** True for a crowd, or for an object that is too hard to judge. */
  readonly isIgnored?: boolean;
}

/** Run lengths as in COCO: down the columns, beginning with pixels outside of the object. */
export interface Runs extends SampleSize {
  readonly counts: readonly number[];
}
