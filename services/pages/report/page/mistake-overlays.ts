// Builds the overlays for the worst mistakes: ground truth in white, and the model's predictions.

import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import type { KeptSample } from '@thaw/common/evaluation/totals.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { type Affine, composeAffine, type InputTransform, inverse } from '@thaw/common/labels/affine.ts';
import { unpackAnnotations } from '@thaw/common/labels/annotations.ts';
import { transformBoxes, transformMask } from '@thaw/common/labels/transform-annotations.ts';
import type { Overlay } from '@thaw/common/modalities/modality.ts';
import { decodeRetainedAnnotations } from '@thaw/common/objectives/retained-annotations.ts';
import { labelRulesOf, modalityOf } from '@thaw/common/tasks.ts';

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

type Regions = NonNullable<ReturnType<typeof decodeRetainedAnnotations>>;

/** Maps annotations from model input coordinates back to the original image. */
function toOriginalCoordinates(
  predicted: Regions,
  inputTransform: InputTransform,
  { width, height }: Pick<Regions, 'width' | 'height'>,
): Regions {
  const toOriginal = { width, height, map: inverse(inputTransform.map) };
  if (predicted.kind === 'answer' || predicted.kind === 'tags') return predicted;
  if (predicted.kind === 'boxes') return { ...transformBoxes(predicted.boxes, toOriginal), kind: 'boxes' };
  const { mask } = predicted;
  const maskToInput: Affine = {
    xx: predicted.width / mask.width,
    xy: 0,
    yx: 0,
    yy: predicted.height / mask.height,
    left: 0,
    top: 0,
  };
  return {
    kind: 'mask',
    width,
    height,
    mask: transformMask(mask, { ...toOriginal, map: composeAffine(maskToInput, toOriginal.map) }),
  };
}
