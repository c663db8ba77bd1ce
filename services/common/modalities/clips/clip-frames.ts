// What a clip shows of its video, and in which size.

import type { PictureSettings } from '../images/settings.ts';
import type { Framing } from '../test-views.ts';

export interface ClipFrames extends Pick<PictureSettings, 'height' | 'width' | 'resize' | 'cropFraction'>, ClipPart {
  readonly frames: number;
  readonly framesPerSecond: number;
}

/** The part of a video that its clip shows; by default all of the pictures, from the video's middle. */
export interface ClipPart extends Framing {
  readonly window?: ClipWindow;
}

/** A part of each picture, the same in all frames. */
export interface ClipWindow {
  /** The window's area as a share of the picture's, 0..1. */
  readonly area: number;
  /** The window's width / height, as it is shown. */
  readonly aspect: number;
  /** Where the window lies in the room that it leaves, 0..1; `top` is the same from above. */
  readonly left: number;
  readonly top: number;
}
