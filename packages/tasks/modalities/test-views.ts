// Multi-view testing (test-time augmentation): predictions are averaged over several temporal clips and spatial crops,
// as in published video benchmarks. The views are deterministic, and the center view equals the ordinary single view.

import { plural } from '@thaw/common/text/number-text.ts';
import { z } from 'zod';

const clipsMax = 32;
/** Three crops (both ends and the center) cover an image up to three times as long as the model's input. */
const cropsMax = 3;

export const testViewsSchema = z.strictObject({
  clips: z
    .int()
    .min(1)
    .max(clipsMax)
    .default(1)
    .describe('Video only: number of temporal clips, evenly spaced over the video or its time range.'),
  crops: z
    .int()
    .min(1)
    .max(cropsMax)
    .default(1)
    .describe(
      'Number of spatial crops, evenly spaced along the longer side. More than one requires `model.input.resize: crop`.',
    ),
});

/**
 * The number of clips and crops per sample. Declared separately because the public report types must not depend on zod.
 */
export interface TestViews {
  readonly clips: number;
  readonly crops: number;
}

/** The temporal and spatial offset of a view. An absent field means the center. */
export interface Framing {
  /** Temporal offset, from 0 (the clip starts with the video) to 1 (the clip ends with it). */
  readonly moment?: number;
  /** Crop position along the longer side: 0 for left or top, 1 for right or bottom. */
  readonly crop?: number;
}

export function viewCount(views?: TestViews): number {
  return views ? views.clips * views.crops : 1;
}

/** Returns each view's framing in summation order; undefined is the center view. */
export function framingsOf({ clips, crops }: TestViews = { clips: 1, crops: 1 }): (Framing | undefined)[] {
  return evenOffsets(clips).flatMap((timeOffset) =>
    evenOffsets(crops).map((crop) =>
      timeOffset === undefined && crop === undefined
        ? undefined
        : { ...(timeOffset !== undefined && { moment: timeOffset }), ...(crop !== undefined && { crop }) },
    ),
  );
}

/** Returns `count` evenly spaced offsets from 0 to 1; undefined is the center. */
function evenOffsets(count: number): (number | undefined)[] {
  return Array.from({ length: count }, (_, i) => (2 * i === count - 1 ? undefined : i / (count - 1)));
}

/** Averages the predictions of all views, summing in order in float64. A single prediction is returned unchanged. */
export function meanOutputs(predictions: readonly Float32Array[]): Float32Array {
  const [first = new Float32Array()] = predictions;
  if (predictions.length === 1) return first;
  return first.map(
    (_, i) => predictions.reduce((sum, prediction) => sum + (prediction[i] as number), 0) / predictions.length,
  );
}

/** Formats the views: "15 views (5 clips x 3 crops)" or "3 crops". */
export function testViewsText(views: TestViews): string {
  const [clips, crops] = [plural(views.clips, 'clip'), plural(views.crops, 'crop')];
  if (views.clips > 1 && views.crops > 1) return `${viewCount(views)} views (${clips} x ${crops})`;
  return views.clips > 1 ? clips : crops;
}
