// Label types. Annotations use model input coordinates, after cropping, rotation and flipping, so losses need no
// knowledge of augmentation.

import type { InputTransform, SampleSize } from './affine.ts';
import type { InstanceMask } from './instance-mask.ts';

/** A sample's label: a class index or regression target, a set of tags, bounding boxes, a mask, or an answer span. */
export type Label = number | Tags | Boxes | Mask | AnswerSpan;

/** The labels of several samples. A numeric column also satisfies this type. */
export type LabelColumn = ArrayLike<Label> & Iterable<Label>;

/** The labels of a multi-label sample, possibly none. */
export interface Tags {
  readonly kind: 'tags';
  /** Tags apply to the whole sample, so width and height are 0. */
  readonly width: 0;
  readonly height: 0;
  /** Label indices, strictly increasing. */
  readonly tags: readonly number[];
}

/** Creates a tag set from indices in any order, removing duplicates. */
export function tagSet(numbers: Iterable<number>): Tags {
  return { kind: 'tags', width: 0, height: 0, tags: [...new Set(numbers)].sort((a, b) => a - b) };
}

export interface Boxes {
  readonly kind: 'boxes';
  /** The model's input size, which defines the boxes' pixel coordinates. */
  readonly width: number;
  readonly height: number;
  readonly boxes: readonly LabeledBox[];
  /**
   * The annotations in original image coordinates. Keypoints and masks are evaluated there, because resizing may change
   * the aspect ratio.
   */
  readonly original?: OriginalAnnotations;
}

export interface OriginalAnnotations extends SampleSize {
  readonly boxes: readonly LabeledBox[];
  /** The transform from original image coordinates to model input coordinates. */
  readonly placement: InputTransform;
}

export interface LabeledBox {
  readonly label: number;
  /** The box as left, top, right, bottom (xyxy). */
  readonly edges: readonly [number, number, number, number];
  /** Whether the object is marked as a crowd or as difficult. It is then excluded from the loss and from evaluation. */
  readonly isIgnored: boolean;
  /** A prediction's confidence, from 0 to 1; absent in the ground truth. */
  readonly score?: number;
  /** The object's keypoints. Either all objects of a dataset have them, or none do. */
  readonly pose?: Pose;
  /** The object's instance mask. Either all objects of a dataset have one, or none do. */
  readonly instanceMask?: InstanceMask;
}

export interface Pose {
  /** The keypoints in skeleton order. */
  readonly points: readonly Keypoint[];
  /** The object's area in pixels, which normalizes keypoint distances in OKS. */
  readonly area: number;
}

/** A keypoint. The score is 1 if labeled, 0 if unlabeled, or the model's confidence in a prediction. */
export type Keypoint = readonly [x: number, y: number, score: number];

export interface Mask {
  readonly kind: 'mask';
  readonly width: number;
  readonly height: number;
  /** The class of each pixel, [height, width]. */
  readonly classes: Uint8Array;
}

/**
 * The ignore index, for pixels that are unlabeled or outside the image. They are excluded from the loss and metrics.
 */
export const ignoreIndex = 255;

/** An answer span, as token positions in a sequence of length `width`. */
export interface AnswerSpan {
  readonly kind: 'answer';
  readonly width: number;
  readonly height: number;
  /** The answer's first token; `last` is its last. Both are 0 if the sequence does not contain the answer. */
  readonly first: number;
  readonly last: number;
  /** The reference answers; empty for an unanswerable question. */
  readonly right: readonly string[];
  /** The sequence's context window; absent in the training set, where answers are not scored. */
  readonly window?: ContextWindow;
}

/** The window of a question's context that fits into one sequence. */
export interface ContextWindow {
  readonly question: string;
  readonly text: string;
  /** The offset of `text` in the whole context, in Unicode code points. */
  readonly start: number;
  /** The words of `text`, with their tokens. */
  readonly words: readonly WordTokens[];
  /** The window's zero-based index; `count` is the question's number of windows. */
  readonly index: number;
  readonly count: number;
  /** Whether the question may be unanswerable. */
  readonly mayLack: boolean;
}

/** A word with the position of its first token, and its token count. */
export interface WordTokens extends TextWord {
  readonly token: number;
  readonly tokens: number;
}

/** A word's offsets in a string, in UTF-16 code units. `end` is exclusive. */
export interface TextWord {
  readonly start: number;
  readonly end: number;
}

/** Class name of the pixels that belong to no object. */
export const background = 'background';

/** Class name of an answer span. */
export const answer = 'answer';

/** Class name of an unanswerable question. */
export const noAnswer = 'no answer';

/** Summarizes a label in a few words. `names` are the class names. */
export function labelCaption(label: Label, names: readonly string[]): string {
  if (typeof label === 'number') return names.length > 0 ? (names[label] ?? '') : String(label);
  if (label.kind === 'answer') return label.right[0] ?? noAnswer;
  if (label.kind === 'tags') return label.tags.map((tag) => names[tag]).join(', ') || 'no label';
  const labels = label.kind === 'boxes' ? label.boxes.map((box) => box.label) : label.classes;
  const shown = [...new Set(labels)].flatMap((one) => names[one] ?? []);
  return shown.filter((name) => name !== background).join(', ');
}
