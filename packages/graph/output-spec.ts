// The layout of a model's output, and the loss that it is trained with.

import type { Skeleton } from '@thaw/common/labels/skeleton.ts';

export interface OutputSpec {
  /** The number of outputs per sample, or per cell of `grid`. */
  readonly outputs: number;
  /** The size of the output grid; absent if the model makes one prediction per sample. */
  readonly grid?: GridSize | undefined;
  readonly scale: OutputScale;
  /** The keypoints predicted for each object, if any. */
  readonly skeleton?: Skeleton | undefined;
  /** The decision threshold of each label; absent before tuning and for other tasks. */
  readonly thresholds?: readonly number[] | undefined;
  /** A detector's tuned confidence threshold; absent before tuning and for other tasks. */
  readonly confidenceThreshold?: number | undefined;
}

export interface GridSize {
  readonly height: number;
  readonly width: number;
  /**
   * A detector's decoding, if it is not plain NMS: NMS with box voting, or one object query per cell. For a token
   * classifier, `viterbi` selects the most probable valid tag sequence instead of each word's most probable tag.
   */
  readonly decoding?: 'voting' | 'queries' | 'viterbi';
}

/** The transform of a final Rescaling layer: scale * x + offset. */
export interface OutputScale {
  readonly scale: number;
  readonly offset: number;
}

export const unscaled: OutputScale = { scale: 1, offset: 0 };

/** A loss of the task's objective, with its settings. Training and evaluation use the same one. */
export interface Loss {
  readonly kind: string;
  readonly [setting: string]: string | number;
}
