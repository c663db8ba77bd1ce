// Describes the frames to extract from a video: time, crop and size.

import type { ImageGeometry } from '../images/settings.ts';
import type { Sample } from '../modality.ts';
import type { Framing } from '../test-views.ts';
import type { YuvLayout } from './copies/copy-recipe.ts';
import type { ClipSampling } from './sampling.ts';

export type ClipFrames = FrameGeometry & ClipSampling & Pick<Sample, 'concealsDamage'>;

/** The size and crop of the decoded frames. */
export interface FrameGeometry extends ImageGeometry, ClipPart {
  /** Set for an encoder's input: whole frames in planar YUV, in the video's own color space. Both sides must be even. */
  readonly yuv?: YuvLayout;
}

/** The temporal and spatial crop of a clip. The default is whole frames, centered in time. */
export interface ClipPart extends Framing {
  readonly window?: ClipWindow;
}

/** A spatial crop, identical in all frames. */
export interface ClipWindow {
  /** The crop's area as a fraction of the frame, 0..1. */
  readonly area: number;
  /** The crop's display aspect ratio (width / height). */
  readonly aspect: number;
  /** Set if `aspect` is a factor on the frame's own aspect ratio. The crop is then resized like a whole frame. */
  readonly isRelative?: true;
  /** Horizontal offset as a fraction of the available range, 0..1. `top` is the vertical equivalent. */
  readonly left: number;
  readonly top: number;
}
