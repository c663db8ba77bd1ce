// Builds the overlays for the worst mistakes: ground truth in white, and the model's predictions.

import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import type { SampleSize } from '@thaw/common/labels/affine.ts';
import { type InputTransform, inverse } from '@thaw/common/labels/affine.ts';
import type { Annotations } from '@thaw/common/labels/annotations.ts';
import { annotationsOfLabel, isSpatial, unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { transformAnnotations } from '@thaw/common/labels/transform-annotations.ts';
import type { ResolvedJob } from '@thaw/job/resolved-job.ts';
import type { KeptSample } from '@thaw/tasks/evaluation/totals.ts';
import type { Overlay } from '@thaw/tasks/modalities/modality.ts';
import { decodeRetainedAnnotations } from '@thaw/tasks/objectives/retained-annotations.ts';
import { labelRulesOf, modalityOf } from '@thaw/tasks/tasks.ts';

interface Tested {
  readonly job: Pick<ResolvedJob, 'task' | 'model'>;
  readonly manifest: DataManifest;
}

/** Returns the overlays of each retained test sample; empty for tasks without spatial labels. */
export function mistakeOverlays(samples: readonly KeptSample[], { job, manifest }: Tested): readonly Overlay[][] {
  const { regions } = columnsOf(manifest, 'test');
  const { skeleton } = manifest;
  const transformFor = modalityOf(job.task).coordinateTransformer?.({ settings: job.model.preprocessing, augment: [] });
  if (!regions || !transformFor || labelRulesOf(job.task).stored === 'classSet') return [];
  return samples.map(({ sample, about }) => {
    const truth = unpackAnnotations(regions.at(sample) as Uint8Array);
    const predicted = decodeRetainedAnnotations(about);
    const predictionOverlays = predicted
      ? [{ regions: toOriginalCoordinates(predicted, transformFor(truth, null), truth) }]
      : [];
    return [...predictionOverlays, { regions: truth, isTruth: true }].map((one) => ({
      ...one,
      ...(skeleton && { skeleton }),
    }));
  });
}

/** Maps annotations from model input coordinates back to the original image. */
function toOriginalCoordinates(
  predicted: Annotations,
  { map }: InputTransform,
  { width, height }: SampleSize,
): Annotations {
  if (!isSpatial(predicted)) return predicted;
  return annotationsOfLabel(transformAnnotations(predicted, { width, height, map: inverse(map) }));
}
