// Warns about a center crop that hides much of the typical training image or video frame from the model.

import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { ImageGeometry } from '@thaw/tasks/modalities/images/settings.ts';
import type { Modality, UnreadSample } from '@thaw/tasks/modalities/modality.ts';
import { modalityOf } from '@thaw/tasks/tasks.ts';

/** Minimum share of the longer side that fits the input's shape. A square has 67 % of 3:2, and 56 % of 16:9. */
const lengthShareMin = 0.6;
/** Minimum share of the area. The usual 87.5 % crop keeps 57 % of a 4:3 photo, and 51 % of a 3:2 photo. */
const areaShareMin = 0.5;

export interface CenterCrop {
  /** Width / height of the model's input. */
  readonly aspectRatio: number;
  readonly cropFraction: number;
  readonly testCrops: number;
  readonly hasRandomCrops: boolean;
}

/** Returns the settings that the warning depends on, or null if the job does not crop. */
export function centerCropOf({ task, model, data }: ResolvedJob): CenterCrop | null {
  if (!modalityOf(task).isCropped?.(model.preprocessing)) return null;
  const { width, height, cropFraction = 1 } = model.preprocessing as ImageGeometry;
  return {
    aspectRatio: width / height,
    cropFraction,
    testCrops: data.testViews?.crops ?? 1,
    hasRandomCrops: data.augment.some(({ kind }) => kind === 'crop'),
  };
}

/** Judges the crop by the median of some training samples. The spot check reports those that are unreadable. */
export async function cropWarnings(
  { aspectRatio, cropFraction, testCrops, hasRandomCrops }: CenterCrop,
  { aspectRatioOf, hasTimeRanges }: Pick<Modality, 'aspectRatioOf' | 'hasTimeRanges'>,
  samples: readonly UnreadSample[],
): Promise<string[]> {
  // Both training and testing then reach the edges.
  if (!aspectRatioOf || (hasRandomCrops && testCrops > 1)) return [];
  const ratios = await Promise.all(samples.map(({ read }) => read().then(aspectRatioOf, () => null)));
  const shares = ratios.flatMap((ratio) => (ratio ? [Math.min(ratio / aspectRatio, aspectRatio / ratio)] : []));
  const lengthShare = shares.sort((a, b) => a - b)[(shares.length - 1) >> 1];
  if (lengthShare === undefined) return [];
  const areaShare = lengthShare * cropFraction ** 2;
  if (lengthShare >= lengthShareMin && areaShare >= areaShareMin) return [];
  const noun = hasTimeRanges ? 'video frame' : 'image';
  const found = `the center crop keeps only ${Math.round(100 * areaShare)} % of a typical ${noun}`;
  const remedy = 'if the edges matter, set model.input.resize to squash or pad';
  if (testCrops > 1) return [`${found} in training; ${remedy} and remove data.testViews.crops, or add random crops`];
  return [`${found}${hasRandomCrops ? ' in evaluation and inference' : ''}; ${remedy}`];
}
