// Builds the overlays for the worst mistakes: ground truth in white, and the model's predictions.

import { unpackAnnotations } from '@thaw/common/data/annotations.ts';
import { columnsOf, type DataManifest } from '@thaw/common/data/manifest.ts';
import type { KeptSample } from '@thaw/common/evaluation/totals.ts';
import type { ResolvedJob } from '@thaw/common/job/resolved-job.ts';
import { type Affine, composeAffine, type InputTransform, inverse } from '@thaw/common/modalities/affine.ts';
import type { Overlay } from '@thaw/common/modalities/modality.ts';
import { transformBoxes, transformMask } from '@thaw/common/modalities/transform-annotations.ts';
import { decodeRetainedAnnotations } from '@thaw/common/objectives/retained-annotations.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';

interface Tested {
  readonly job: Pick<ResolvedJob, 'task' | 'model'>;
  readonly manifest: DataManifest;
}

/** Returns the overlays of each retained test sample; empty for tasks without spatial labels. */
export function mistakeOverlays(samples: readonly KeptSample[], { job, manifest }: Tested): readonly Overlay[][] {
  const { regions } = columnsOf(manifest, 'test');
  const { skeleton } = manifest;
  const placing = modalityOf(job.task).coordinateTransformer?.({ settings: job.model.preprocessing, augment: [] });
  if (!regions || !placing || objectiveOf(job.task).labels === 'tags') return [];
  return samples.map(({ sample, about }) => {
    const truth = unpackAnnotations(regions.at(sample) as Uint8Array);
    const found = decodeRetainedAnnotations(about);
    const marks = found ? [{ regions: toOriginalCoordinates(found, placing(truth, null), truth) }] : [];
    return [...marks, { regions: truth, isTruth: true }].map((one) => ({ ...one, ...(skeleton && { skeleton }) }));
  });
}

type Regions = NonNullable<ReturnType<typeof decodeRetainedAnnotations>>;

/** Maps annotations from model input coordinates back to the original image. */
function toOriginalCoordinates(
  found: Regions,
  placement: InputTransform,
  { width, height }: Pick<Regions, 'width' | 'height'>,
): Regions {
  const back = { width, height, map: inverse(placement.map) };
  if (found.kind === 'answer' || found.kind === 'tags') return found;
  if (found.kind === 'boxes') return { ...transformBoxes(found.boxes, back), kind: 'boxes' };
  const { mask } = found;
  const toRow: Affine = { xx: found.width / mask.width, xy: 0, yx: 0, yy: found.height / mask.height, left: 0, top: 0 };
  return { kind: 'mask', width, height, mask: transformMask(mask, { ...back, map: composeAffine(toRow, back.map) }) };
}
