// Computes the affine transform from original image coordinates to model input coordinates. It mirrors the resizing and
// augmentation of the pixels, from the same sampled view.

import { assertNever } from '@thaw/common/errors/thaw-error.ts';
import {
  type Affine,
  type CoordinateTransformer,
  composeAffine,
  identityAffine,
  inverse,
  type SampleSize,
} from '@thaw/common/labels/affine.ts';
import type { ImageGeometry } from '../settings.ts';
import type { Augmentation } from './augmentation.ts';
import { warpOf } from './rand-augment.ts';
import { type Step, sampleView, type Window } from './sample-view.ts';
import type { Warp } from './warp.ts';

export function imageTransformer(geometry: ImageGeometry, augment: readonly Augmentation[]): CoordinateTransformer {
  const { width, height } = geometry;
  return (size, stream) => {
    if (stream === null) return { width, height, map: resizeTransform(size, geometry) };
    const { window, steps } = sampleView(augment, stream, size);
    const start = window ? cropTransform(window, geometry) : resizeTransform(size, geometry);
    return { width, height, map: steps.map((step) => stepTransform(step, geometry)).reduce(composeAffine, start) };
  };
}

const scaled = (xx: number, yy: number, left = 0, top = 0): Affine => ({ xx, xy: 0, yx: 0, yy, left, top });

/** Returns the transform that resizeTo applies: squash, center crop or letterbox. */
function resizeTransform(size: SampleSize, { width, height, resize, cropFraction = 1 }: ImageGeometry): Affine {
  const [scaleX, scaleY] = [width / size.width, height / size.height];
  if (resize === 'squash') return scaled(scaleX, scaleY);
  const [resizedWidth, resizedHeight] =
    resize === 'crop' ? [Math.floor(width / cropFraction), Math.floor(height / cropFraction)] : [width, height];
  const scale = (resize === 'crop' ? Math.max : Math.min)(resizedWidth / size.width, resizedHeight / size.height);
  return scaled(scale, scale, (width - scale * size.width) / 2, (height - scale * size.height) / 2);
}

function cropTransform({ left, top, ...window }: Window, { width, height }: ImageGeometry): Affine {
  const [scaleX, scaleY] = [width / window.width, height / window.height];
  return scaled(scaleX, scaleY, -left * scaleX, -top * scaleY);
}

function stepTransform(step: Step, geometry: ImageGeometry): Affine {
  const { width, height } = geometry;
  switch (step.kind) {
    case 'mirror':
      return step.axis === 'horizontal' ? scaled(-1, 1, width, 0) : scaled(1, -1, 0, height);
    case 'warp':
      return invertWarp(step.warp, geometry);
    case 'operation':
      return invertWarp(warpOf(step.drawn, geometry) ?? identityAffine, geometry);
    case 'brightness':
    case 'contrast':
      return scaled(1, 1);
    default:
      return assertNever(step, 'step');
  }
}

/** Inverts a warp, which maps output pixels to source pixels relative to the image center. */
function invertWarp({ left, top, ...warp }: Warp, { width, height }: ImageGeometry): Affine {
  const [x, y] = [width / 2, height / 2];
  const from = { ...warp, left: x + left - warp.xx * x - warp.xy * y, top: y + top - warp.yx * x - warp.yy * y };
  return inverse(from);
}
