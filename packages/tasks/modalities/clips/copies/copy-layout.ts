// The frames, resolution and size of a clip's compact copy (ADR 45). They follow from the job's sampling and
// augmentation, and not from its model or seed. Training reads the copies, so any change here changes the weights. Pure.

import type { ClipAugmentation } from '../augment-clip.ts';
import { type ClipSampling, totalFrames } from '../sampling.ts';
import type { ClipSettings } from '../settings.ts';
import { type CopyRecipe, defaultCopyRecipe } from './copy-recipe.ts';

/** Center sampling has no copies. */
export type SegmentSampling = Exclude<ClipSampling, { readonly sampling?: undefined }>;

/** Everything besides the video and the recipe that determines a copy's bytes. */
export interface CopyFormat extends Pick<ClipSettings, 'height' | 'width' | 'resize'> {
  readonly clip: SegmentSampling;
  /** Whether a copy has the frames for temporal crops. */
  readonly hasShifts: boolean;
  /** All copies of a job have this size, so simple videos get a higher quality instead of a smaller file. */
  readonly bytes: number;
}

/** The keyframe and the shifts of a short clip get the bytes of this many more frames. */
const spareFrames = 8;
/** A copy for center crops keeps the frame's shape, up to this aspect ratio, and gets more bytes for that. */
const [aspectRatioMax, wideFrameFactor] = [2, 1.5];
const zoomMax = 2;
const macroblock = 16;

export function copyFormat(
  settings: ClipSettings,
  augment: readonly ClipAugmentation[],
  recipe = defaultCopyRecipe,
): CopyFormat | null {
  if (settings.sampling === undefined) return null;
  const { height, width, resize, cropFraction = 1, frames, segments } = settings;
  const [areaMin, areaMax] = augment.find((one) => one.kind === 'crop')?.area ?? [1, 1];
  // The average random crop is not upscaled, and neither is the center crop.
  const wanted = Math.max(Math.sqrt(2 / (areaMin + areaMax)), resize === 'crop' ? 1 / cropFraction : 1);
  const zoom = wanted < recipe.zoomMin ? 1 : Math.min(wanted, zoomMax);
  const zoomed = (side: number): number => roundUp(side * zoom, zoom > 1 ? macroblock : 2);
  const frameBytes = frameBudget(height * width, recipe) * (resize === 'crop' ? wideFrameFactor : 1);
  return {
    height: zoomed(height),
    width: zoomed(width),
    resize,
    clip:
      settings.sampling === 'dense'
        ? { sampling: 'dense', frames, segments, framesPerSecond: settings.framesPerSecond }
        : { sampling: 'uniform', frames, segments },
    hasShifts: augment.some(({ kind }) => kind === 'moment'),
    bytes: Math.round(frameBytes * (totalFrames(settings) + spareFrames)),
  };
}

/** Returns the bytes per frame. Smaller frames get the budget of 224 x 224, up to about the size of a raw frame. */
function frameBudget(pixels: number, { bytesPerSide, bytesPerPixelMax }: CopyRecipe): number {
  const [sideMin, headerBytes] = [224, 256];
  return Math.min(bytesPerSide * Math.max(sideMin, Math.sqrt(pixels)), bytesPerPixelMax * pixels + headerBytes);
}

/** The size at which a copy stores whole frames of this display aspect ratio. */
export function storedSize({ height, width, resize }: CopyFormat, aspectRatio: number) {
  if (resize !== 'crop') return { height, width };
  const stretched = (side: number, factor: number) => roundUp(side * Math.min(aspectRatioMax, Math.max(1, factor)), 2);
  const widening = (aspectRatio * height) / width;
  return { height: stretched(height, 1 / widening), width: stretched(width, widening) };
}

/** Locates a segment's views among its stored frames: frame k of view v is `v * hop + k * stride`. */
export interface ViewGrid {
  /** An odd number. The middle view has the frames of the unaugmented clip. */
  readonly views: number;
  readonly hop: number;
  readonly stride: number;
}

export interface StoredFrames {
  /** Selects the frames from the video. */
  readonly sampling: SegmentSampling;
  readonly grid: ViewGrid;
}

/** The frames of a copy without shifts. */
export function middleFrames(clip: SegmentSampling): StoredFrames {
  return { sampling: clip, grid: { views: 1, hop: 0, stride: 1 } };
}

/** The frames for the temporal crops of a video. There are at most three times as many as in the clip. */
export function shiftedFrames(clip: SegmentSampling, seconds: number): StoredFrames {
  const { frames, segments, framesPerSecond = 0 } = clip;
  /** The frames that fit in a segment on each side of its middle view. */
  const margin = Math.floor(((seconds / segments) * framesPerSecond - frames) / 2);
  if (margin > frames)
    return { sampling: { ...clip, segments: 3 * segments }, grid: { views: 3, hop: frames, stride: 1 } };
  if (margin > 0)
    return { sampling: { ...clip, frames: frames + 2 * margin }, grid: { views: 1 + 2 * margin, hop: 1, stride: 1 } };
  // A view fills its segment, so it shifts by a third of the time between two frames.
  const denser = clip.sampling === 'dense' ? { ...clip, framesPerSecond: 3 * framesPerSecond } : clip;
  return { sampling: { ...denser, frames: 3 * frames }, grid: { views: 3, hop: 1, stride: 3 } };
}

/** In every `period` stored frames, a view has those from `first` to `last` at the grid's stride. */
export function viewAt({ views, hop, stride }: ViewGrid, frames: number, moment = 0.5) {
  const first = hop * Math.min(views - 1, Math.floor(moment * views));
  const length = (frames - 1) * stride;
  return { first, last: first + length, period: (views - 1) * hop + length + 1 };
}

function roundUp(value: number, multiple: number): number {
  return multiple * Math.ceil(value / multiple);
}
